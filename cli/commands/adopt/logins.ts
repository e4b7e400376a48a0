// The SSH logins of `kubeadm-ha adopt` and `convert`. The user names one control plane node. Every other host is reached at its address
// in the cluster, as the same user, unless `--ssh NAME=TARGET` gives another login.
import { Failure, joinFailures } from "../../../config/common/failure";
import { ipv4 } from "../../../config/schema/values";
import type { SshLogin } from "../../../config/sources/logins";
import { Pool } from "../../shared/hosts/pool";
import { cannotConnect, type SshRoute } from "../../shared/setup/connections";
import {
  survey,
  surveyMore,
  type SetupContext,
  type SurveyedHost,
} from "../../shared/setup/survey";
import { parseTarget, targetText, type Target } from "../../shared/setup/target";
import type { FoundHost } from "./foundCluster";
import { HostReader } from "./hostReader";

type WantedHost = Pick<FoundHost, "name" | "address" | "role">;

/** Reads the values of `--ssh`: where to log in, by a host's name or cluster address. @throws Failure */
export function parseTargets(values: readonly string[] = []): ReadonlyMap<string, Target> {
  const targets = new Map<string, Target>();
  for (const value of values) {
    const [, name, target] = /^([^=]+)=(.+)$/.exec(value) ?? [];
    if (name === undefined || target === undefined) {
      throw new Failure(`--ssh ${value}: a name and a host are expected`, {
        fix: "write it like --ssh w1=admin@203.0.113.7:2222",
      });
    }
    if (targets.has(name)) throw new Failure(`--ssh has ${name} twice`, "name each host once");
    targets.set(name, parseTarget(target));
  }
  return targets;
}

/** The logins to the hosts of a running cluster, with one key and one jump host. */
export class Logins {
  /** The first host, which the user has named. Its Node is not known yet, so its `name` is the address at which it was reached. */
  readonly first: FoundHost;
  /** The hosts that have been reached, by their addresses in the cluster. */
  private readonly readers = new Map<string, HostReader>();
  /** The names and addresses that have been looked up in `--ssh`. */
  private readonly usedNames = new Set<string>();
  /** Limits the parallel SSH connections, because the checks ask all hosts at once. */
  private readonly pool = new Pool();

  private constructor(
    /** The host that the user has named, with its login and its facts. */
    private readonly firstSurveyed: SurveyedHost,
    /** The key and the jump host. */
    readonly access: SshRoute,
    /** The values of `--ssh`. */
    private readonly targets: ReadonlyMap<string, Target>,
    private readonly context: SetupContext,
  ) {
    const { host, port } = firstSurveyed.login;
    const name = targetText({ host, port });
    const reader = this.newReader(firstSurveyed.login);
    this.first = reader.as({ name, address: host, role: "control-plane" });
  }

  /**
   * Logs in to the first host.
   *
   * @param targets the values of `--ssh`.
   * @throws Failure
   */
  static async open(
    target: Target,
    jump: Target | undefined,
    targets: ReadonlyMap<string, Target>,
    context: SetupContext,
  ): Promise<Logins> {
    const { hosts, access } = await survey([{ target, role: "control-plane" }], jump, context);
    return new Logins(hosts[0] as SurveyedHost, access, targets, context);
  }

  /** How the first host was reached. */
  get firstLogin(): SshLogin {
    return this.firstSurveyed.login;
  }

  /** The addresses that the first host has. */
  get firstAddresses(): readonly string[] {
    return this.firstSurveyed.facts.addresses.map(({ address }) => address);
  }

  /** The names in `--ssh` that have matched no host so far. */
  get unusedNames(): readonly string[] {
    return [...this.targets.keys()].filter((name) => !this.usedNames.has(name));
  }

  /**
   * Records which Node the first host is, so that its login is reused, unless `--ssh` has another login for that Node.
   *
   * @param endpoint the host of the API's load balancer, or "" if there is none. A login to it is not reused, as it may lead to any node.
   */
  identifyFirst(host: WantedHost, endpoint: string): void {
    const { target, login } = this.firstSurveyed;
    const hasSshOption = this.targetOf(host) !== undefined;
    const wentThroughEndpoint = [target.host, login.host].includes(endpoint);
    if (hasSshOption || wentThroughEndpoint) return;
    // The host gets a new reader with an empty cache. `adopt` must read a host's files after it has taken their digest, with which the
    // takeover notices later edits.
    this.readers.set(host.address, this.newReader(login));
  }

  /** Logs in to the hosts that have not been reached yet, and returns all. @throws Failure with the problems of all hosts. */
  async reach(hosts: readonly WantedHost[]): Promise<FoundHost[]> {
    const wanted = hosts.flatMap((host) => {
      // The lookup comes first, so that a name in `--ssh` counts as used even if its host has been reached already.
      const target: Target = this.targetOf(host) ?? { host: host.address };
      if (this.readers.has(host.address)) return [];
      return [{ ...host, target: { ...target, user: target.user ?? this.firstLogin.user } }];
    });
    const found =
      wanted.length === 0 ? [] : (await surveyMore(wanted, this.access, this.context)).hosts;
    const failures = found.flatMap(wrongMachineFailures);
    if (failures.length > 0) {
      const { problem, fix } = joinFailures(failures);
      throw new Failure(problem, { fix, code: "wrong-machine" });
    }
    for (const { address = "", login } of found) this.readers.set(address, this.newReader(login));
    return hosts.map((host) => this.readerAt(host.address).as(host));
  }

  /** How a host was reached. */
  loginOf({ address }: WantedHost): SshLogin {
    return this.readerAt(address).login;
  }

  private readerAt(address: string): HostReader {
    const reader = this.readers.get(address);
    if (reader === undefined) throw new Error(`${address} was not reached`);
    return reader;
  }

  /** Returns what `--ssh` says for a host, and records its name and address for `unusedNames`. */
  private targetOf({ name, address }: WantedHost): Target | undefined {
    this.usedNames.add(name).add(address);
    return this.targets.get(name) ?? this.targets.get(address);
  }

  private newReader(login: SshLogin): HostReader {
    return new HostReader(login, async (script) => {
      const result = await this.pool.run(() =>
        this.context.connections.run(this.access, login, script),
      );
      // ssh exits with 255 if the connection has failed.
      if (result.code === 255) throw cannotConnect(this.access, login, result.stderr);
      return result;
    });
  }
}

/** Checks that the host has the expected address. Another machine may answer at a private address, and `--ssh` may be mistyped. */
function wrongMachineFailures({ name = "", address = "", login, facts }: SurveyedHost): Failure[] {
  const actualAddresses = facts.addresses.map((entry) => entry.address);
  // The facts only list IPv4 addresses. A host that is known by a DNS name cannot be checked against them, and passes.
  if (actualAddresses.includes(address) || !ipv4.safeParse(address).success) return [];
  const problem = `${targetText(login)} is not ${name}: it has ${actualAddresses.join(", ")}, but not ${address}`;
  return [new Failure(problem, `name the right machine with --ssh ${name}=[USER@]ADDRESS[:PORT]`)];
}
