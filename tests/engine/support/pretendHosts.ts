import { markBeginning } from "../../../components/programs/ownOutput";
import { readAssignments } from "../../../components/text/assignments";
import { issuedKubeconfigs } from "../../support/issuedKubeconfigs";
import { startSshServer, type Answer, type Ssh2, type SshServer } from "./sshServer";

/** The hosts that a stack file may have. */
export type HostName = "lb" | "cp1" | `w${number}`;

const workers = Array.from({ length: 29 }, (_, i): HostName => `w${i + 1}`);
const names: readonly HostName[] = ["lb", "cp1", ...workers];

/** What the steps so far have done. */
export interface World {
  /** The hosts that have a claim, so that their teardown does nothing. */
  claimed: Set<string>;
  /** The hosts that have joined, and that `reconcile-members` has not drained and removed. */
  nodes: Set<string>;
  /** The hosts that a teardown has cleaned. One that was still a node is listed as `w2 (undrained)`. */
  erased: string[];
}

/** Hosts that answer each step as a healthy cluster does, and remember what it would have done. Steps that they do not know succeed. */
export class PretendHosts {
  world: World = { claimed: new Set(), nodes: new Set(), erased: [] };
  /** The steps that were begun, each as `HOST STEP`. */
  ran: string[] = [];
  /** What fails: `HOST STEP`, or `HOST login`. */
  failing: string | undefined;

  /** A step, as `HOST STEP`, that gets its answer only when the promise resolves. */
  held: { readonly step: string; readonly until: Promise<void> } | undefined;

  /** The last state that the backup repository has got. */
  keptState: string | undefined;

  /** Who has the cluster's lock. */
  holder: string | undefined;

  private readonly servers = new Map<HostName, SshServer>();
  private clock = 0;

  /** Starts the SSH server of each host. */
  async start(ssh2: Ssh2): Promise<void> {
    for (const host of names) {
      const server = await startSshServer(ssh2, {
        acceptsLogin: () => this.failing !== `${host} login`,
        answer: (command, input) => this.answer(host, command, input),
      });
      this.servers.set(host, server);
    }
  }

  stop(): void {
    this.servers.forEach((server) => server.close());
  }

  /** A host's entry in a stack file. Nothing connects to its `address`. */
  entry(name: HostName): Record<string, any> {
    const { port, hostKey } = this.servers.get(name) ?? {};
    const ssh = { host: "127.0.0.1", port, hostKey };
    return { name, address: `192.0.2.${10 + names.indexOf(name)}`, ssh };
  }

  private async answer(host: HostName, command: string, input: string): Promise<Answer> {
    const { ACTION, HOLDER } = readAssignments(input.replace(markBeginning, ""));
    if (HOLDER !== undefined) return { status: 0, printed: this.lock(ACTION, HOLDER) };
    const step = stepOf(command, input);
    this.ran.push(`${host} ${step}`);
    if (this.held?.step === `${host} ${step}`) await this.held.until;
    if (this.failing === `${host} ${step}`) {
      return { status: 1, printed: `${host}: ${step}: fails on demand\n` };
    }
    return { status: 0, printed: this.perform(host, step, readAssignments(input)) ?? "" };
  }

  /** Answers `lock-cluster`, which the program runs itself. It does not count among the steps. */
  private lock(action: string | undefined, holder: string): string {
    if (action === "members")
      return [...this.world.nodes].map((name) => `member\t${name}\t192.0.2.1\n`).join("");
    if (action !== "look") this.holder = action === "take" ? holder : undefined;
    return action === "take" ? "taken\n" : "";
  }

  private perform(
    host: HostName,
    step: string,
    parameters: Record<string, string>,
  ): string | undefined {
    const { claimed, nodes, erased } = this.world;
    const now = new Date(++this.clock * 1000).toISOString();
    switch (step) {
      case "host-key":
        return `${this.servers.get(host)?.hostKey}\n`;
      case "preflight":
        return `sftp yes\nmachine-id of-${host}\n`;
      case "claim":
        return void claimed.add(host);
      case "release":
        return void claimed.delete(host);
      case "teardown":
        if (!claimed.has(host)) erased.push(nodes.delete(host) ? `${host} (undrained)` : host);
        return undefined;
      case "check-members":
        return `${now}\n`;
      case "keep-stack":
        return void (this.keptState = parameters["STATE_EXPORT"]);
      case "begin-turn":
        return "begun\n";
      case "issue-kubeconfig":
        return issuedKubeconfigs(parameters["PERSON"] ?? "", now);
      case "join":
        nodes.add(host);
        return `uid-of-${host}\n`;
      case "reconcile-members": {
        const wanted = (parameters["NODES"] ?? "").split("\n").map((line) => line.split(" ")[0]);
        for (const node of nodes) if (!wanted.includes(node)) nodes.delete(node);
        return undefined;
      }
      case "verify": {
        const found = { nodes: nodes.size, controlPlanes: 1, etcdMembers: 1, podNetwork: true };
        return `${JSON.stringify({ ...found, unavailable: [], verifiedAt: now })}\n`;
      }
      default:
        return undefined;
    }
  }
}

/** Installed steps have their name on the command line. The others are known by their parameters. */
function stepOf(command: string, input: string): string {
  // The second run of `configure-firewall`, which shuts the removed hosts out.
  if (readAssignments(input)["DISMISS"] === "yes") return "dismiss-hosts";
  const named = /(?:\/run|bash -s) ([a-z-]+)$/.exec(command)?.[1];
  if (named !== undefined) return named;
  if (command.startsWith("cat ")) return "host-key";
  if (command === "bash -s") return "preflight";
  if (input.startsWith("umask 077;")) return "send-addons";
  const parameters = readAssignments(input);
  if ("PROGRAM_FILE" in parameters) return "prepare";
  return input.includes('/run" teardown') ? "teardown" : "unknown";
}
