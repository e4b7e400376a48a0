// The first look of `kubeadm-ha adopt` at a cluster. It reads the Nodes and kubeadm's record (the ConfigMap kubeadm-config) through the
// host that the user has named, refuses clusters that cannot be adopted at all, and logs in to the other nodes.
import { asFailure, Failure } from "../../../config/common/failure";
import { jsonIn } from "../../../config/common/json";
import { isTree, type Tree } from "../../../config/common/tree";
import type { Finding } from "./description";
import { withCanonicalSubnets } from "./dualStack";
import { obstacle, obstacleOf } from "./findings";
import { converting, moveWorkloads, withEndpoint } from "./fixes";
import type { FoundCluster, FoundHost } from "./foundCluster";
import type { Logins } from "./logins";
import { nodesIn } from "./nodeObjects";
import {
  endpointIn,
  isWithoutLoadBalancer,
  readRecord,
  versionIn,
  withImpliedEndpoint,
} from "./record";
import {
  endpointRefusals,
  nodeRefusals,
  pressureRefusals,
  recordRefusals,
  unfitNodeRefusals,
  versionDifferences,
} from "./refusals";

/** A cluster as far as it could be read. */
export interface ClusterReading {
  /** `undefined` if the obstacles prevent a closer look. */
  readonly cluster?: FoundCluster;
  /** Whether a stack file can express the cluster's endpoint and its nodes. If not, the caller skips its checks of the stack file. */
  readonly isDescribable: boolean;
  /** The obstacles, and the other findings about the Nodes. */
  readonly findings: readonly Finding[];
}

/** The path of the API server's static pod manifest on a control plane node. */
export const apiServerManifest = "/etc/kubernetes/manifests/kube-apiserver.yaml";

/** Wraps a host to change what the checks read from it. With a view, `kubeadm-ha convert` checks a host as if it were converted already. */
export type View = (host: FoundHost) => FoundHost;

/** kubespray's file with the kubelet's arguments, which a conversion removes. */
export const kubesprayVariables = "/etc/kubernetes/kubelet.env";

/** A host that has both of these files was set up by kubespray. */
const kubesprayFiles = ["/etc/kubernetes/ssl/ca.crt", kubesprayVariables];

/**
 * Reads kubeadm's record and the Nodes from the first host, and logs in to all nodes.
 *
 * @throws Failure if that host or its API cannot be read.
 */
export async function readCluster(
  logins: Logins,
  view: View = (host) => host,
): Promise<ClusterReading> {
  const refused = (...findings: Finding[]): ClusterReading => ({ isDescribable: false, findings });
  const hostObstacle = await firstHostObstacle(view(logins.first));
  if (hostObstacle !== undefined) return refused(hostObstacle);

  const get = apiOf(view(logins.first));
  const [record, nodeList] = await Promise.all([readRecord(get), get("/api/v1/nodes")]);
  const nodes = nodesIn(nodeList);
  const version = versionIn(record);
  const configuration = withImpliedEndpoint(withCanonicalSubnets(record), nodes);
  const fitNodes = nodes.filter((node) => unfitNodeRefusals(node).length === 0);
  const recordObstacles = recordRefusals(configuration, nodes);
  // No stack file can describe an endpoint or a node with one of these obstacles.
  const stackFileObstacles = [
    ...endpointRefusals(configuration, nodes),
    ...nodeRefusals(configuration, nodes),
  ];
  const findings = [
    ...recordObstacles,
    ...nodes.flatMap(unfitNodeRefusals),
    ...stackFileObstacles,
    ...versionDifferences(version, fitNodes),
    ...fitNodes.flatMap(pressureRefusals),
  ];
  // The reading ends here if the later checks would report untrue things, as with an unfit control plane node, or two nodes at one address.
  const hasUnfitControlPlane = nodes.some(
    (node) => node.role === "control-plane" && !fitNodes.includes(node),
  );
  const sharesAddress = new Set(fitNodes.map(({ address }) => address)).size < fitNodes.length;
  const lacksEndpoint = endpointIn(configuration).host === "";
  if (recordObstacles.length > 0 || lacksEndpoint || hasUnfitControlPlane || sharesAddress)
    return refused(...findings);

  const firstNode = fitNodes.find(
    ({ role, address }) => role === "control-plane" && logins.firstAddresses.includes(address),
  );
  if (firstNode === undefined) {
    const problem =
      "no Node with the label node-role.kubernetes.io/control-plane has an address of this host as its InternalIP";
    const fix =
      "name another control plane, or run `kubectl label node NODE node-role.kubernetes.io/control-plane=`";
    return refused(...findings, obstacle(problem, fix, [logins.first.name]));
  }
  const hasNoLoadBalancer = isWithoutLoadBalancer(
    configuration,
    nodes.filter(({ role }) => role === "control-plane"),
  );
  const balancedEndpoint = hasNoLoadBalancer ? "" : endpointIn(configuration).host;
  logins.identifyFirst(firstNode, balancedEndpoint);
  const ordered = [firstNode, ...fitNodes.filter((node) => node !== firstNode)];
  let hosts: readonly FoundHost[];
  try {
    hosts = (await logins.reach(ordered)).map(view);
  } catch (error) {
    const { problem, fix = "" } = obstacleOf(error);
    // The fix for a wrong machine already names the option --ssh.
    const fixNamesOption = asFailure(error).code === "wrong-machine";
    const optionHint = fixNamesOption
      ? ""
      : "; --ssh NAME=[USER@]ADDRESS[:PORT] gives a node another login";
    return refused(...findings, obstacle(problem, fix + optionHint));
  }
  // `reach` keeps the order of its argument, so the index finds each host's Node object.
  const found = hosts.map((host, i) => ({ ...host, node: ordered[i]?.node ?? {} }));
  const cluster: FoundCluster = {
    version,
    configuration,
    get,
    controlPlanes: found.filter(({ role }) => role === "control-plane"),
    workers: found.filter(({ role }) => role === "worker"),
    reach: (others) => logins.reach(others),
  };
  return { cluster, isDescribable: stackFileObstacles.length === 0, findings };
}

/** Refuses a host that kubespray has set up, or that is no control plane node of kubeadm. */
async function firstHostObstacle(host: FoundHost): Promise<Finding | undefined> {
  const needed = [apiServerManifest, "/etc/kubernetes/admin.conf"];
  const files = await host.readFiles([...needed, ...kubesprayFiles]);
  if (kubesprayFiles.every((file) => files.has(file))) {
    return obstacle(
      "kubespray has built this cluster: its keys, programs and proxies on localhost are not where kubeadm-ha manages them",
      `${converting("A cluster of kubespray", withEndpoint)}; or ${moveWorkloads}`,
      [host.name],
    );
  }
  const missing = needed.filter((file) => !files.has(file));
  if (missing.length === 0) return undefined;
  return obstacle(
    `is not a control plane of kubeadm: it has no ${missing.join(" and no ")}`,
    `name a control plane; if kubeadm has not built the cluster, ${moveWorkloads}`,
    [host.name],
  );
}

/** Returns a function that reads the API through a control plane node. It caches the answer for each path. */
export function apiOf(host: FoundHost): FoundCluster["get"] {
  const answers = new Map<string, Promise<Tree | undefined>>();
  const ask = async (path: string): Promise<Tree | undefined> => {
    const printed = await host.inspect("read-object", { API_PATH: path });
    if (printed === "") return undefined;
    const object = jsonIn(printed);
    if (isTree(object)) return object;
    throw new Failure(`${host.name}: the API's answer for ${path} is no object`, {
      fix: `check \`kubectl get --raw ${path}\` there`,
    });
  };
  return (path) => answers.getOrInsertComputed(path, ask);
}
