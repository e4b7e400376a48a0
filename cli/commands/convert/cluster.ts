// Gives `kubeadm-ha convert` its access to a cluster that has no stack yet. It logs in with SSH, takes the cluster's lock, and runs steps.
import type { ClusterLock } from "../../../components/lock/clusterLock";
import { lockHost, type LockHost } from "../../../components/lock/lockHosts";
import { timeLimit } from "../../../components/programs/stepCommand";
import type { ConversionStep, Values } from "../../../components/steps/steps";
import { Failure } from "../../../config/common/failure";
import type { Tree } from "../../../config/common/tree";
import type { SshLogin } from "../../../config/sources/logins";
import { lockForCommand } from "../../shared/hosts/commandLock";
import type { SshResult } from "../../shared/hosts/sshClient";
import { cannotConnect, Connections } from "../../shared/setup/connections";
import { stackFileName } from "../../shared/setup/newStack";
import { overridesOf, proposedStack } from "../../shared/setup/options";
import { Questions } from "../../shared/setup/questions";
import { runAsRoot } from "../../shared/setup/rootProgram";
import { parseTarget } from "../../shared/setup/target";
import { examine, type Examination } from "../adopt/examine";
import { apiVariable, calicoEndpoint } from "../adopt/localClients";
import { leadsToItself } from "../adopt/localProxy";
import { Logins, parseTargets } from "../adopt/logins";
import { nodesIn, type NodeFacts } from "../adopt/nodeObjects";
import { apiOf, type View } from "../adopt/readCluster";
import { endpointIn, isWithoutLoadBalancer, readRecord, textAt } from "../adopt/record";
import type { ConvertOptions } from "./options";

/** Runs a step on one host. @returns what it has printed. @throws Failure */
export type RunStep = <S extends ConversionStep>(step: S, parameters: Values<S>) => Promise<string>;

/** A node that we have logged in to. */
export interface ReachedNode extends NodeFacts {
  readonly run: RunStep;
  /** Whether a name or an address resolves to localhost on this node. */
  readonly resolvesToLocalhost: (name: string) => Promise<boolean>;
}

/** A running cluster that no stack has yet. */
export interface ClusterToConvert {
  /** Takes the lock that keeps other operations off the cluster, until this process ends. @throws Failure if one is under way. */
  lock(): Promise<void>;
  /** Runs steps on the host that the user has named, even while the API is down. @param name the name of its Node, if that is known. */
  onFirst(name?: string): RunStep;
  /**
   * Reads kubeadm's ClusterConfiguration and the Nodes. `calicoHost` is the host at which Calico reaches the API, or "" if Calico's
   * ConfigMap names none.
   *
   * @throws Failure
   */
  read(): Promise<{
    readonly configuration: Tree;
    readonly nodes: readonly NodeFacts[];
    readonly calicoHost: string;
  }>;
  /** Runs the checks of `kubeadm-ha adopt`. @param view shows the checks each host as it will be after the conversion. @throws Failure */
  examine(view: View): Promise<Examination>;
  /**
   * Logs in to these nodes.
   *
   * @param others the cluster's remaining nodes. They are not contacted, but it is no error if the option `--ssh` names them.
   * @throws Failure
   */
  reach(
    nodes: readonly NodeFacts[],
    configuration: Tree,
    others: readonly NodeFacts[],
  ): Promise<readonly ReachedNode[]>;
}

/** Logs in to the control plane node at this address. @throws Failure */
export async function openCluster(
  address: string,
  options: ConvertOptions,
): Promise<ClusterToConvert> {
  const target = parseTarget(address);
  const targets = parseTargets(options.ssh);
  const jump = options.jump === undefined ? undefined : parseTarget(options.jump);
  const questions = new Questions(options.yes === true);
  const connections = new Connections();
  const overrides = overridesOf(options);
  const logins = await Logins.open(target, jump, targets, { connections, questions, overrides });

  const lockHostOf = (name: string, login: SshLogin): LockHost =>
    lockHost({ name, isControlPlane: true }, login.user, () => ({
      args: connections.loginArguments(logins.access, login),
    }));
  // The lock is kept on the control plane nodes. Only the first host is known yet, and `reach` replaces this list with all of them.
  let lockHosts = [lockHostOf(logins.first.name, logins.firstLogin)];
  let lock: ClusterLock | undefined;

  const stepRunnerFor =
    (name: string, login: SshLogin): RunStep =>
    async (step, parameters) => {
      // No node may be drained without the lock. `confirm(true)` throws if another operation has taken the lock meanwhile.
      if (step === "begin-conversion-turn") await lock?.confirm(true);
      // A node that is already drained is converted even if the lock is lost. `confirm(false)` only records that a step is about to run.
      if (step === "convert-node") await lock?.confirm(false);
      const run = async (script: string): Promise<SshResult> => {
        // The extra minute lets the host's own time limit end the step first, with a better message.
        const milliseconds = (timeLimit(step) + 60) * 1000;
        const result = await connections.run(logins.access, login, script, milliseconds);
        // ssh exits with 255 if the connection has failed.
        if (result.code !== 255) return result;
        const { problem, fix } = cannotConnect(logins.access, login, result.stderr);
        throw new Failure(problem, `${fix}; then run the same \`kubeadm-ha convert\` again`);
      };
      return runAsRoot({ name, user: login.user, run }, step, parameters);
    };

  return {
    async lock() {
      lock = await lockForCommand("kubeadm-ha convert", () => lockHosts);
    },
    onFirst: (name = logins.first.name) => stepRunnerFor(name, logins.firstLogin),
    async read() {
      const get = apiOf(logins.first);
      return {
        configuration: await readRecord(get),
        nodes: nodesIn(await get("/api/v1/nodes")),
        calicoHost: textAt(await get(calicoEndpoint), `data.${apiVariable}`),
      };
    },
    examine(view) {
      // The checks need the name of a stack, but nothing is written.
      const stack = { name: proposedStack, fileName: stackFileName(proposedStack) };
      return examine(logins, { connections, overrides, stack, view });
    },
    async reach(nodes, configuration, others) {
      const controlPlanes = nodes.filter(({ role }) => role === "control-plane");
      const first = controlPlanes.find((node) => logins.firstAddresses.includes(node.address));
      // The address that the user has given is used again for the Node that it has led to. The exception is the load balancer's address,
      // which may lead to another node next time.
      const hasLoadBalancer = !isWithoutLoadBalancer(configuration, controlPlanes);
      const loadBalancerHost = hasLoadBalancer ? endpointIn(configuration).host : "";
      if (first) logins.identifyFirst(first, loadBalancerHost);
      // `hosts` has the order of `nodes`.
      const hosts = await logins.reach(nodes);
      const otherNodesNames = others.flatMap(({ name, address }) => [name, address]);
      const unknown = logins.unusedNames.filter((name) => !otherNodesNames.includes(name));
      if (unknown.length > 0) {
        throw new Failure(
          `--ssh names ${unknown.join(", ")}, which is no Node or address of this cluster`,
          "use the names of `kubectl get nodes`",
        );
      }
      lockHosts = hosts
        .filter((_, i) => nodes[i]?.role === "control-plane")
        .map((host) => lockHostOf(host.name, logins.loginOf(host)));
      return hosts.map((host, i) => ({
        ...(nodes[i] as NodeFacts),
        run: stepRunnerFor(host.name, logins.loginOf(host)),
        resolvesToLocalhost: (name) => leadsToItself(host, name),
      }));
    },
  };
}
