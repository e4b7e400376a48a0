// Works out what `kubeadm-ha convert` must change on each node, and what stands in the way. An annotation of the Node records each node's
// turn, so an interrupted conversion can go on.
import { asFailure, Failure, failureText, objectionText } from "../../../config/common/failure";
import type { Tree } from "../../../config/common/tree";
import { forAllHosts } from "../../shared/hosts/pool";
import type { NodeFacts } from "../adopt/nodeObjects";
import {
  endpointIn,
  isWithoutLoadBalancer,
  otherKeysDirectory,
  textAt,
  usualKeysDirectory,
} from "../adopt/record";
import { unfitNodeRefusals } from "../adopt/refusals";
import type { ClusterToConvert, ReachedNode, RunStep } from "./cluster";
import type { ConvertOptions } from "./options";

/** What the script read-layout.sh has found on a node. */
export interface Layout {
  /** The parts that must be converted: any of `containerd`, `kubernetes` and `keys`. */
  readonly parts: readonly string[];
  /** The installed packages of containerd. */
  readonly packages: readonly string[];
  /** The tools that the node lacks, such as jq. The conversion installs them before any node is drained. */
  readonly missingPrograms: readonly string[];
  /** kubespray's systemd timer that renews certificates, if the conversion disables it. */
  readonly timer: string | undefined;
  /** The Node's name, if a file on the node says that its conversion has begun and not ended. */
  readonly interruptedNode: string | undefined;
  /** Why the distribution's package cannot replace the node's containerd, if it is too old. */
  readonly whyPackageIsTooOld: string | undefined;
  /** What the user has to change first, each as its text, a tab and its fix. */
  readonly obstacles: readonly string[];
}

/** What a conversion will do. */
export interface ConversionPlan {
  readonly nodes: readonly (ReachedNode & Layout)[];
  readonly controlPlanes: readonly [ReachedNode, ...ReachedNode[]];
  /** The nodes that are drained, in their order. */
  readonly nodesToDrain: readonly (ReachedNode & Layout)[];
  /** The package that all nodes get: the distribution's "containerd", or Docker's "containerd.io". */
  readonly containerdPackage: string;
  /** The directory from which the keys are copied; empty if they are in /etc/kubernetes/pki already. */
  readonly keysDirectory: string;
  /** The new endpoint as `host:port`; empty if the endpoint stays. */
  readonly endpoint: string;
  /** Whether Calico's ConfigMap names the API's host, and so must get the new endpoint too. */
  readonly movesCalico: boolean;
  /** The ClusterConfiguration in the ConfigMap kubeadm-config. */
  readonly configuration: Tree;
  /** What the user has to change first. Each message ends with its fix. */
  readonly obstacles: readonly string[];
}

/**
 * Asks a node what it needs. The script prints a line `KIND VALUE` for each thing, such as "part containerd".
 *
 * @param keysDirectory the directory from which the keys are to be copied; empty if they stay.
 * @throws Failure if a stack manages the node.
 */
export async function layoutOf(run: RunStep, keysDirectory: string): Promise<Layout> {
  const printed = await run("read-layout", { KEYS_FOLDER: keysDirectory });
  const values = (kind: string): string[] =>
    printed.match(new RegExp(`(?<=^${kind} ).+`, "gm")) ?? [];
  return {
    parts: values("part"),
    packages: values("package"),
    missingPrograms: values("missing"),
    timer: values("timer")[0],
    interruptedNode: values("begun")[0],
    whyPackageIsTooOld: values("outdated")[0],
    obstacles: values("obstacle"),
  };
}

/** Reads and checks all nodes, and changes nothing. @throws Failure */
export async function planConversion(
  cluster: ClusterToConvert,
  options: ConvertOptions,
): Promise<ConversionPlan> {
  const { configuration, nodes: allNodes, calicoHost } = await cluster.read();
  const certificatesDir = otherKeysDirectory(configuration);
  const keysDirectory = canCopy(certificatesDir) ? certificatesDir : "";
  // A node whose drain was interrupted does not count as unfit, because the conversion itself may have stopped its kubelet or containerd.
  const unfit = allNodes.filter(
    (node) => !hasInterruptedDrain(node) && unfitNodeRefusals(node).length > 0,
  );
  const clusterObstacles = unfit.flatMap(unfitNodeRefusals).map(objectionText);
  if (certificatesDir !== "" && !canCopy(certificatesDir))
    clusterObstacles.push(keysDirectoryObstacle(certificatesDir));
  const fit = allNodes.filter((node) => !unfit.includes(node));
  const reached = await cluster.reach(fit, configuration, unfit).catch((error: unknown) => {
    // The obstacles that are known so far are shown with the failed login, so that the user can correct all at once.
    throw new Failure([...clusterObstacles, asFailure(error).message].join("\n"));
  });
  const nodes = await forAllHosts(reached, async (node) => ({
    ...node,
    ...(await layoutOf(node.run, keysDirectory)),
  }));
  const [first, ...others] = nodes.filter(({ role }) => role === "control-plane");
  if (first === undefined) {
    // The control plane nodes may all be unfit. Then the obstacles say more than the message below.
    if (clusterObstacles.length > 0) throw new Failure(clusterObstacles.join("\n"));
    const fix = "kubectl label node NODE node-role.kubernetes.io/control-plane=";
    throw new Failure("no Node has the label of a control plane", fix);
  }
  // An interrupted node comes first. Then come the workers, so that a fault shows there before it can harm the API.
  const rank = (node: NodeFacts): number => {
    if (hasInterruptedDrain(node)) return 0;
    return node.role === "worker" ? 1 : 2;
  };
  const endpoint = options.endpoint ?? "";
  const plan: ConversionPlan = {
    nodes,
    keysDirectory,
    endpoint,
    configuration,
    // The obstacles are filled in at the end, because their checks need the rest of the plan.
    obstacles: [],
    controlPlanes: [first, ...others],
    // Besides the nodes with something to convert, this takes the nodes that an earlier conversion has left halfway. Either the node's
    // file (`interruptedNode`) or the Node's annotation (`hasInterruptedDrain`) shows that.
    nodesToDrain: nodes
      .filter(
        (node) =>
          node.parts.length > 0 || node.interruptedNode !== undefined || hasInterruptedDrain(node),
      )
      .sort((node, other) => rank(node) - rank(other)),
    // The user's choice wins, then a package that a node has already. Otherwise it is the distribution's, unless that is too old.
    containerdPackage:
      options.containerdPackage ??
      nodes.flatMap(({ packages }) => packages)[0] ??
      (nodes.some(({ whyPackageIsTooOld }) => whyPackageIsTooOld) ? "containerd.io" : "containerd"),
    movesCalico: endpoint !== "" && calicoHost !== "",
  };
  const nodeObstacles = nodes.flatMap((node) => obstaclesOf(node, plan.containerdPackage));
  const endpointObstacles: string[] = [];
  if (endpoint !== "") {
    await checkEndpoint(plan).catch((error: unknown) =>
      endpointObstacles.push(asFailure(error).message),
    );
  }
  return { ...plan, obstacles: [...clusterObstacles, ...nodeObstacles, ...endpointObstacles] };
}

/** Formats a node's obstacles for the user. An outdated package is only an obstacle if the plan uses the distribution's package. */
function obstaclesOf(node: ReachedNode & Layout, containerdPackage: string): string[] {
  const isTooOld = node.whyPackageIsTooOld !== undefined && containerdPackage === "containerd";
  // The step prints each obstacle as its problem, a tab, and its fix.
  const obstacles = node.obstacles.map((line) => {
    const [problem = "", ...fix] = line.split("\t");
    return { problem, fix: fix.length === 0 ? undefined : fix.join("\t") };
  });
  if (isTooOld) {
    const fix = "use Docker's package on all nodes: --containerd-package containerd.io";
    obstacles.push({ problem: `${node.whyPackageIsTooOld}`, fix });
  }
  return obstacles.map(({ problem, fix }) => failureText(problem, fix, node.name));
}

/**
 * Runs a stage of the move to the plan's endpoint on a node: `check` tests that the node reaches the cluster there, `certify` adds the
 * endpoint to the API server's certificate, and `use` points the node's kubeconfigs at it.
 *
 * @throws Failure
 */
export function runEndpointStage(
  { endpoint }: ConversionPlan,
  { run, role, address }: ReachedNode,
  stage: "check" | "certify" | "use",
): Promise<string> {
  return run("convert-endpoint", {
    ROLE: role,
    ADDRESS: address,
    ENDPOINT: endpoint,
    STAGE: stage,
  });
}

/**
 * Returns the kind of the turn that an earlier conversion has left unfinished on a node; `undefined` if there is no such turn.
 * The kinds are "drain", "restart" and "returned". A "returned" node takes pods again, and only the wait for its applications is left.
 */
export function unfinishedTurnOf({ node }: NodeFacts): string | undefined {
  const annotation = (name: string): string =>
    textAt(node, `metadata.annotations.kubeadm-ha/${name}`);
  // Earlier releases marked a drain with the annotation `converting`.
  if (annotation("converting") !== "") return "drain";
  // The annotation `turn` is JSON, in which `by` names the command that has begun the turn. Turns of other commands do not count.
  const turn = annotation("turn");
  return turn.includes('"by":"kubeadm-ha convert"') ? /"kind":"(\w+)"/.exec(turn)?.[1] : undefined;
}

/** Whether an earlier conversion has begun to drain the node, and has not let it take pods again. */
function hasInterruptedDrain(node: NodeFacts): boolean {
  return unfinishedTurnOf(node) === "drain";
}

/** Whether the keys' directory has a plain absolute path, and neither contains /etc/kubernetes/pki nor lies in it. */
function canCopy(directory: string): boolean {
  const isNested =
    usualKeysDirectory.startsWith(`${directory}/`) ||
    directory.startsWith(`${usualKeysDirectory}/`);
  return /^(\/\w[\w.-]*)+$/.test(directory) && !isNested;
}

function keysDirectoryObstacle(directory: string): string {
  return failureText(
    `the cluster's keys are in ${directory} (certificatesDir), which cannot be copied to ${usualKeysDirectory} as a whole`,
    "copy the keys yourself, and correct their paths in the static pods, in the kubelets' settings and in the ConfigMap kubeadm-config",
  );
}

/** Checks that each node reaches the cluster at the new endpoint, and that the endpoint is not that node itself. @throws Failure */
async function checkEndpoint(plan: ConversionPlan): Promise<void> {
  // The two helpers of `adopt` read the endpoint from a ClusterConfiguration, so the new endpoint is wrapped in one.
  const configuration = { controlPlaneEndpoint: plan.endpoint };
  const { host } = endpointIn(configuration);
  const endpointIsOnlyControlPlane = isWithoutLoadBalancer(configuration, plan.controlPlanes);
  await forAllHosts(plan.nodes, async (node) => {
    // A node's own name or address is only allowed as the endpoint if that node is the only control plane node.
    // Any other name is refused if it resolves to localhost on the node, as the name of a local proxy does.
    const isNodesAddress = [node.name, ...node.addresses].includes(host);
    const isRefused = isNodesAddress
      ? !endpointIsOnlyControlPlane
      : await node.resolvesToLocalhost(host);
    if (isRefused) {
      throw new Failure(
        `${node.name}: --endpoint ${host} leads to this node itself, and so to no load balancer that a new node could use`,
        "name a load balancer in front of the API servers (kubeadm-ha/docs/start/adopting.md#a-proxy-on-localhost)",
      );
    }
    await runEndpointStage(plan, node, "check");
  });
}
