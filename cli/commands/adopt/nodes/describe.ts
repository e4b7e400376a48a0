// For `kubeadm-ha adopt`, turns what runs on the nodes into settings of the stack file, and into findings for the report. Each
// node's settings are read as leaves. The leaves that all nodes share go into the stack file's common sections, and the others into the
// nodes' own entries.
import { minor } from "semver";

import { listAt, type Tree } from "../../../../config/common/tree";
import { forAllHosts } from "../../../shared/hosts/pool";
import { commonItems } from "../controlPlanes/settings";
import type { Describer, Description, Finding } from "../description";
import { isDualStack } from "../dualStack";
import { about, merged, findingIfAny, note, obstacle, restart, unchecked } from "../findings";
import type { FoundCluster, FoundHost } from "../foundCluster";
import { describeAptSources } from "./aptSources";
import { dropInObstacles, readContainerd, sandboxImageOf, type Containerd } from "./containerd";
import { describeCoreDns } from "./coreDns";
import { imageRemarks } from "./images";
import { inventoryOf, type Inventory } from "./inventory";
import { readKubelet } from "./kubelet";
import { readKubeletArguments } from "./kubeletArguments";
import { describeKubeProxy } from "./kubeProxy";
import { isAmong, leavesOf, leafPathOf, treeOf, type Leaf } from "./leaves";
import { readMetadata } from "./metadata";
import { describePackages } from "./packages";
import { dropRefusedSettings, type Accepted } from "./refused";
import { describeRegistries } from "./registries";
import { describeReservedPorts } from "./reservedPorts";
import { withoutRuntimeSpec } from "./runtimeSpec";
import { preparationRemarks, systemRemarks } from "./system";

/** Maps each key of a node's entry to the path of the common section that does the same for all nodes. */
const commonPaths = {
  kubelet: ["kubernetes", "kubelet"],
  kubeletArguments: ["kubernetes", "kubeletArguments"],
  containerdSettings: ["containerd", "settings"],
} as const;
type EntryKey = keyof typeof commonPaths;
const entryKeys = Object.keys(commonPaths) as readonly EntryKey[];

/**
 * Whether a setting belongs in a node's entry even if all nodes have it. A specific listening address, a provider id and a pod range only
 * fit one machine. `base_runtime_spec` names a file that a new machine lacks, and containerd does not start without that file.
 */
function isMachineSpecific(leaf: Leaf): boolean {
  if (leafPathOf(leaf) === "address")
    return !/^(0\.0\.0\.0|::1?|127\..*)$/.test(String(leaf.value));
  return /^(providerID|provider-id|podCIDR|pod-cidr|.*\.base_runtime_spec)$/.test(leafPathOf(leaf));
}

/** What `readNode` finds on one node. Under each of `entryKeys`, such as `kubelet`, it has the leaves that a stack file accepts. */
interface NodeReading extends Readonly<Record<EntryKey, Accepted>> {
  readonly inventory: Inventory;
  readonly containerd: Containerd & { readonly openFiles?: number };
  /** The Node's labels and taints, as they go into its entry. */
  readonly metadata: Tree;
  readonly remarks: readonly Finding[];
}

/** Describes the kubelets, containerd, their packages, the Nodes, kube-proxy and CoreDNS. */
export const describeNodes: Describer = async (cluster) => {
  const hosts = [...cluster.controlPlanes, ...cluster.workers];
  const inventories = await forAllHosts(hosts, inventoryOf);
  // From Kubernetes 1.35 on, cgroup v1 needs two settings: the kubelet's `failCgroupV1: false`, and an ignored check of kubeadm.
  const keepsCgroupV1 =
    minor(cluster.version) >= 35 &&
    inventories.some((inventory) => inventory.facts("cgroup").includes("v1"));
  const nodes = await forAllHosts(inventories, (inventory) =>
    readNode(inventory, cluster, keepsCgroupV1),
  );
  const restartedServices =
    "the kubelet and containerd, one node at a time; containers keep running";
  const addons = [await describeKubeProxy(cluster), await describeCoreDns(cluster)];
  const addonSettings = addons.map(({ settings }) => settings);
  const [first] = nodes;
  return combined([
    describeSettings(nodes),
    {
      settings: keepsCgroupV1
        ? { kubernetes: { ignorePreflightErrors: ["SystemVerification"] } }
        : {},
      findings: [
        restart(
          restartedServices,
          hosts.map(({ name }) => name),
        ),
        ...preparationRemarks,
        ...nodes.flatMap(({ inventory, containerd }) =>
          about([inventory.host.name], imageRemarks(inventory, containerd, cluster, addonSettings)),
        ),
        ...(first
          ? await admissionFindings(first.inventory.host, sandboxImageOf(first.containerd, cluster))
          : []),
      ],
    },
    describePackages(inventories),
    describeAptSources(inventories),
    describeReservedPorts(inventories),
    await describeRegistries(nodes.map(({ inventory, containerd }) => [inventory, containerd])),
    ...addons,
  ]);
};

/**
 * Reads one node's settings and findings.
 *
 * @param keepsCgroupV1 whether any node has cgroup v1. The preflight only accepts such a node if the settings of all nodes allow cgroup v1.
 */
async function readNode(
  inventory: Inventory,
  cluster: FoundCluster,
  keepsCgroupV1: boolean,
): Promise<NodeReading> {
  const { version } = cluster;
  const found = readKubelet(inventory, cluster);
  const leaves = leavesOf({
    ...treeOf(found.leaves),
    ...(keepsCgroupV1 && { failCgroupV1: false }),
  });
  const containerd = await withoutRuntimeSpec(inventory, readContainerd(inventory, cluster));
  const settings = {
    kubelet: dropRefusedSettings("kubernetes.kubelet", { ...found, leaves }, version),
    kubeletArguments: dropRefusedSettings(
      "kubernetes.kubeletArguments",
      readKubeletArguments(inventory, isDualStack(cluster.configuration)),
      version,
    ),
    containerdSettings: dropRefusedSettings("containerd.settings", containerd, version),
  };
  const { entry, remarks } = readMetadata(inventory.host);
  return {
    ...settings,
    inventory,
    containerd,
    metadata: entry,
    remarks: [
      ...entryKeys.flatMap((key) => settings[key].remarks),
      ...(await dropInObstacles(inventory, settings.containerdSettings.leaves, cluster)),
      ...machineRemarks(entryKeys.flatMap((key) => settings[key].leaves)),
      ...systemRemarks(inventory),
      ...remarks,
    ],
  };
}

/** Reports settings that name something on this machine, which a machine that replaces it would lack. */
function machineRemarks(leaves: readonly Leaf[]): Finding[] {
  // Every machine has /etc/resolv.conf, and systemd or the kubelet creates these cgroups. kubeReservedCgroup is not among them, because
  // that cgroup must exist beforehand.
  const isProvided = (leaf: Leaf): boolean =>
    /^(kubelet|runtime|system)-?cgroups$/i.test(leafPathOf(leaf)) ||
    leaf.value === "/etc/resolv.conf";
  const paths = leaves
    .filter((leaf) => !isProvided(leaf))
    .flatMap(({ value }) => (typeof value === "string" && /^\/./.test(value) ? [value] : []));
  return [
    ...findingIfAny(paths, (list) =>
      note(`settings of the kubelet or containerd name ${list}, which a new machine needs too`),
    ),
    ...findingIfAny(leaves.filter(isMachineSpecific).map(leafPathOf), (list) =>
      note(
        `the node's entry has ${list}, which a new node does not get; correct that when you replace the machine`,
      ),
    ),
  ];
}

/** Puts what all nodes have into the shared settings, and the rest into the nodes' entries. */
function describeSettings(nodes: readonly NodeReading[]): Description {
  const shared = new Map(
    entryKeys.map((key) => [key, shareable(commonItems(nodes.map((node) => node[key].leaves)))]),
  );
  const entries = nodes.flatMap((node) => {
    const ownSettings = entryKeys.flatMap((key) =>
      node[key].leaves
        .filter((leaf) => !isAmong(leaf, shared.get(key) ?? []))
        .map((leaf) => nestedUnder([key], leaf)),
    );
    const entry = { ...node.metadata, ...treeOf(ownSettings) };
    return Object.keys(entry).length > 0 ? [[node.inventory.host.name, entry] as const] : [];
  });
  const unknown = nodes.flatMap((node) => entryKeys.flatMap((key) => node[key].unknown));
  const allowUnknownKeys = ["kubernetes", "containerd"].flatMap((section) => {
    const value = [...new Set(unknown.filter((path) => path.startsWith(`${section}.`)))];
    return value.length > 0 ? [{ keys: [section, "allowUnknownKeys"], value }] : [];
  });
  const commonSettings = [...shared].flatMap(([key, leaves]) =>
    leaves.map((leaf) => nestedUnder(commonPaths[key], leaf)),
  );
  // `containerd.openFiles` holds for all nodes, so it gets the highest limit. It is left out if any node has no limit.
  const highestLimit = Math.max(...nodes.map(({ containerd }) => containerd.openFiles ?? Infinity));
  const openFiles = Number.isFinite(highestLimit)
    ? [{ keys: ["containerd", "openFiles"], value: highestLimit }]
    : [];
  return {
    settings: treeOf([...commonSettings, ...allowUnknownKeys, ...openFiles]),
    entries: Object.fromEntries(entries),
    findings: nodes.flatMap(({ inventory, remarks }) => about([inventory.host.name], remarks)),
  };
}

/**
 * Of the settings that all nodes have, keeps those that may go into the common sections. The settings of a containerd runtime are invalid
 * without its `runtime_type`, so they are only shared if that type is shared too.
 */
function shareable(common: readonly Leaf[]): Leaf[] {
  // The keys of a runtime's setting are containerd.runtimes.NAME.KEY. runc needs no type, because our configuration defines it.
  const hasType = (name: string): boolean =>
    name === "runc" || common.some(({ keys }) => keys[2] === name && keys[3] === "runtime_type");
  return common.filter((leaf) => {
    const [, section, name = ""] = leaf.keys;
    return !isMachineSpecific(leaf) && (section !== "runtimes" || hasType(name));
  });
}

function nestedUnder(parents: readonly string[], { keys, value }: Leaf): Leaf {
  return { keys: [...parents, ...keys], value };
}

/** Merges descriptions. No two of them have the same setting, except for `kubernetes.allowUnknownKeys`, whose lists are joined. */
function combined(parts: readonly Description[]): Description {
  const unknownKeys = parts.flatMap(({ settings }) =>
    listAt(settings, "kubernetes.allowUnknownKeys"),
  );
  const mergedField = <T>(pick: (part: Description) => Readonly<Record<string, T>> | undefined) =>
    Object.fromEntries(parts.flatMap((part) => Object.entries(pick(part) ?? {})));
  return {
    settings: treeOf([
      ...parts.flatMap(({ settings }) => leavesOf(settings)),
      ...(unknownKeys.length > 0
        ? [{ keys: ["kubernetes", "allowUnknownKeys"], value: unknownKeys }]
        : []),
    ]),
    entries: mergedField(({ entries }) => entries),
    secrets: mergedField(({ secrets }) => secrets),
    files: mergedField(({ files }) => files),
    findings: merged(parts.flatMap(({ findings }) => findings)),
  };
}

const admissionSubject = "whether the API accepts kubeadm-ha's test pods";

/** Asks the API, in a dry run, whether admission accepts the pods of our smoke tests. */
async function admissionFindings(host: FoundHost, image: string): Promise<Finding[]> {
  let printed: string;
  try {
    printed = await host.inspect("try-test-pods", { IMAGE: image });
  } catch (error) {
    return [unchecked(admissionSubject, error)];
  }
  // The script prints nothing if the pods are accepted, `refused ANSWER` if a policy refuses them, and `failed ERROR` otherwise.
  const [result = "", ...words] = printed.trim().split(/\s+/);
  const answer = words.join(" ");
  if (result === "") return [];
  if (result === "refused") {
    return [
      note(
        `admission refuses kubeadm-ha's test pods, so no run will check that pods start and have a network: ${answer}`,
        "let that policy leave out what has the label app.kubernetes.io/name=kubeadm-ha-verify in kube-system",
      ),
    ];
  }
  if (!answer.includes("failed calling webhook"))
    return [unchecked(admissionSubject, answer.slice(0, 300))];
  return [
    obstacle(
      `a webhook that must admit kubeadm-ha's test pods does not answer: ${answer.slice(0, 600)}`,
      "find it with `kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations`; repair it, or exempt the namespace kube-system in its namespaceSelector with `kubectl edit`",
    ),
  ];
}
