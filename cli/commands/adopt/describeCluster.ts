// Builds the description of a running cluster for `kubeadm-ha adopt`. It runs all describers, and merges their results.
import { isDeepStrictEqual } from "node:util";

import { isTree, type Tree } from "../../../config/common/tree";
import { forAllHosts } from "../../shared/hosts/pool";
import type { Overrides } from "../../shared/setup/overrides";
import { withProgress } from "../../shared/terminal/progress";
import { describeBasics } from "./basics";
import { describeControlPlanes } from "./controlPlanes/describe";
import { describeCredentials } from "./credentials";
import type { Describer, Description } from "./description";
import { describeDualStack } from "./dualStack";
import { describeEtcd } from "./etcd/describe";
import { describeFailover } from "./failover";
import { obstacleOf } from "./findings";
import { describeFirewall } from "./firewall";
import { describeFormerStack } from "./formerStack";
import type { FoundCluster } from "./foundCluster";
import { describeIdentity, digestOf } from "./identity";
import { describeKeys } from "./keys";
import { describeLocalClients } from "./localClients";
import { describeLocalProxy } from "./localProxy";
import { describeNodes } from "./nodes/describe";
import { describePodNetwork } from "./podNetwork";
import { describePodSubnet, withPodSubnet } from "./podSubnet";
import { withSafeDefaults } from "./safeDefaults";
import { describeStackedMembers } from "./stackedMembers";
import { describeStaticPods } from "./staticPods/describe";
import { describeWayToApi } from "./wayToApi";

/** The describers that need no argument but the cluster, and log in to no host but its nodes. */
const describers: readonly Describer[] = [
  describeWayToApi,
  describeLocalProxy,
  describeLocalClients,
  describeCredentials,
  describeKeys,
  describeStackedMembers,
  describeControlPlanes,
  describeStaticPods,
  describeNodes,
];

/** The merged results of all describers. `hosts` has the nodes, and further hosts such as the members of an external etcd. */
export interface WholeDescription extends Required<Description> {
  /** Whether every subject could be read. */
  readonly isComplete: boolean;
}

/**
 * Runs all describers. If a describer fails, its error becomes an obstacle, and the others go on.
 *
 * @param etcdCaKey the file that the option `--etcd-ca-key` names.
 * @throws Failure if a node does not let us run commands as root, or if the user's pod subnet is invalid.
 */
export async function describeCluster(
  cluster: FoundCluster,
  overrides: Overrides,
  etcdCaKey: string | undefined,
): Promise<WholeDescription> {
  const nodes = [...cluster.controlPlanes, ...cluster.workers];
  const parts: Description[] = [describeBasics(cluster), describeDualStack(cluster)];
  const clusterWithPodSubnet = withPodSubnet(cluster, overrides);
  let isComplete = true;
  const add = async (work: Promise<Description>): Promise<void> => {
    try {
      parts.push(await work);
    } catch (error) {
      isComplete = false;
      parts.push({ settings: {}, findings: [obstacleOf(error)] });
    }
  };
  // The stack file gets a digest of each node's settings, by which the takeover notices later edits. The digests are taken before the
  // describers read the nodes, so that an edit during the reading is noticed too.
  const pendingDigests = forAllHosts(
    nodes,
    async (host) => [host.address, await digestOf(host)] as const,
  );
  const digests = new Map(
    await withProgress("asking the nodes for their settings", pendingDigests),
  );
  const readNodes = async (): Promise<void> => {
    await add(describeFormerStack(cluster, overrides));
    await add(describeFailover(cluster));
    await add(describePodSubnet(cluster, overrides));
    await add(describePodNetwork(cluster, overrides));
    for (const describe of describers) await add(describe(clusterWithPodSubnet));
  };
  await withProgress("reading the nodes", readNodes());
  // This describer runs without a progress line, because it may log in to further hosts, and ask whether to trust them.
  await add(describeEtcd(cluster, { overrides, caKeyFile: etcdCaKey }));
  const hosts = [...nodes, ...parts.flatMap((part) => part.hosts ?? [])];
  await add(describeFirewall(cluster, hosts, overrides));
  // This comes last, because it needs all hosts.
  await add(describeIdentity(hosts, digests));

  const mergedField = <T extends Tree>(pick: (part: Description) => T | undefined): T =>
    parts.map((part) => pick(part) ?? {}).reduce(combined, {}) as T;
  const found = {
    settings: mergedField((part) => part.settings),
    entries: mergedField((part) => part.entries),
    secrets: mergedField((part) => part.secrets),
  };
  const nodeNames = nodes.map(({ name }) => name);
  const { settings, findings } = withSafeDefaults({ ...found, nodeNames }, overrides);
  return {
    ...found,
    hosts,
    isComplete,
    settings,
    files: mergedField((part) => part.files),
    // If a describer has failed, a default may only seem to be off.
    findings: [...parts.flatMap((part) => part.findings), ...(isComplete ? findings : [])],
  };
}

/**
 * Merges two trees of settings. Lists are joined without duplicates, and for other values the later one wins. A `null` is kept, because in
 * the stack file it removes a key that kubeadm-ha would generate.
 */
function combined(earlier: Tree, later: Tree): Tree {
  const both = (first: unknown, second: unknown): unknown => {
    if (isTree(first) && isTree(second)) return combined(first, second);
    if (!Array.isArray(first) || !Array.isArray(second)) return second;
    const isNew = (entry: unknown): boolean => !first.some((old) => isDeepStrictEqual(old, entry));
    return [...(first as unknown[]), ...(second as unknown[]).filter(isNew)];
  };
  const entries = Object.entries(later).map(
    ([key, value]) => [key, both(earlier[key], value)] as const,
  );
  return { ...earlier, ...Object.fromEntries(entries) };
}
