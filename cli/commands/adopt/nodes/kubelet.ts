// Translates a node's kubelet configuration into the setting `kubelet`, for `kubeadm-ha adopt`. It keeps what differs from the file that
// kubeadm would write anyway.
import { kubeletConfiguration } from "../../../../components/render/kubernetes/kubeadm";
import { isTree, listAt, valueAt, type Tree } from "../../../../config/common/tree";
import { addressIn, cidr } from "../../../../config/schema/values";
import { shellLine } from "../../../shared/terminal/commandFor";
import type { Finding } from "../description";
import { ipv4SubnetIn } from "../dualStack";
import { loss, findingIfAny, note, obstacle } from "../findings";
import { whileDrained } from "../fixes";
import type { FoundCluster } from "../foundCluster";
import { textAt } from "../record";
import { resolverFiles, type Inventory } from "./inventory";
import { argumentsOf, thresholdArguments } from "./kubeletArguments";
import {
  isAmong,
  isAt,
  isZero,
  leavesOf,
  leafPathOf,
  type Leaf,
  type ProgramSettings,
} from "./leaves";
import { yamlTree } from "./yamlTree";

const configFile = "/var/lib/kubelet/config.yaml";

/** These keys are never copied to the stack file. If a node's value matters, `obstacles` or `lossesAndNotes` reports it. */
const uncopiedKeys = [
  "apiVersion",
  "kind",
  "cgroupDriver",
  "containerRuntimeEndpoint",
  "staticPodPath",
  "rotateCertificates",
  "failSwapOn",
  "memorySwap",
  "staticPodURLHeader",
];

/** The keys that kubeadm fills in if a configuration lacks them, while the kubelet itself leaves them unset. */
const addedByKubeadm = [
  "staticPodPath",
  "clusterDNS",
  "clusterDomain",
  "rotateCertificates",
  "authentication.x509.clientCAFile",
];

/** Returns the settings that make kubeadm write a configuration with the same meaning as this node's. */
export function readKubelet(inventory: Inventory, cluster: FoundCluster): ProgramSettings {
  const fileConfig = yamlTree(inventory.files.get(configFile));
  if (fileConfig === undefined) {
    const fix = "correct it, or let kubeadm write it: kubeadm upgrade node phase kubelet-config";
    return { leaves: [], remarks: [obstacle(`${configFile} is missing, or is not YAML`, fix)] };
  }
  const args = argumentsOf(inventory);
  const configuration = {
    // The fact "resolver" means that the node uses systemd-resolved. kubeadm would then point an unset `resolvConf` at that service's
    // file. Writing out the kubelet's default prevents that.
    ...(inventory.facts("resolver").length > 0 && { resolvConf: "/etc/resolv.conf" }),
    ...fileConfig,
    ...substitutesForEmptyValues(fileConfig),
    ...evictionThresholdsIn(args),
  };
  const defaultLeaves = leavesOf(kubeletConfiguration(kubeadmDefaults(cluster)));
  const leaves = leavesOf(configuration).filter(
    (leaf) =>
      !isUnset(leaf) &&
      !isAmong(leaf, defaultLeaves) &&
      !uncopiedKeys.some((key) => isAt(leaf, key)),
  );
  const resolverNotes = resolverRemarks(inventory, fileConfig);
  return {
    leaves,
    remarks: [
      ...obstacles(fileConfig, args),
      ...lossesAndNotes(fileConfig, args),
      ...resolverNotes,
    ],
  };
}

/** Reports a host that uses the cluster's DNS as its own name server, which kubespray sets up. */
function resolverRemarks({ files }: Inventory, configuration: Tree): Finding[] {
  const text = resolverFiles.map((path) => files.get(path) ?? "").join("\n");
  const nameServers: readonly string[] = text.match(/(?<=^nameserver[ \t]+)\S+/gm) ?? [];
  const clusterDns = listAt(configuration, "clusterDNS");
  return findingIfAny(
    nameServers.filter((address) => clusterDns.includes(address)),
    (list) =>
      note(
        `the host itself asks the cluster's DNS at ${list}, which a new node does not; pods are not affected`,
        "if the host needs the names of Services, as for a registry or an NFS server in the cluster, give each new machine that name server",
      ),
  );
}

/** The values that kubeadm puts into a kubelet's configuration by default. The cluster's DNS has the tenth address of the Services. */
function kubeadmDefaults({ configuration }: FoundCluster): Tree {
  const services = ipv4SubnetIn(configuration, "serviceSubnet") || "10.96.0.0/12";
  return {
    authentication: {
      anonymous: { enabled: false },
      webhook: { enabled: true },
      x509: { clientCAFile: "/etc/kubernetes/pki/ca.crt" },
    },
    authorization: { mode: "Webhook" },
    clusterDNS: cidr.safeParse(services).success ? [addressIn(services, 10)] : [],
    clusterDomain: textAt(configuration, "networking.dnsDomain") || "cluster.local",
    healthzBindAddress: "127.0.0.1",
    healthzPort: 10248,
  };
}

/**
 * Whether a value only stands for "not set". kubeadm writes out all durations and log settings, and gives the unset ones an empty value,
 * such as "0s", 0 or false. In all other keys, 0 and false are real settings.
 */
function isUnset(leaf: Leaf): boolean {
  const { keys, value } = leaf;
  if (value === null) return true;
  if (isAt(leaf, "logging")) return isZero(value);
  // An empty `resolvConf` turns the pods' name servers off, so it is a real setting.
  if (value === "") return leafPathOf(leaf) !== "resolvConf";
  // kubeadm writes "0s" for the unset durations at the top level, and in the `webhook` of authentication and authorization.
  return value === "0s" && (keys.length === 1 || keys[1] === "webhook");
}

/** An empty value turns off the default of these two keys, but kubeadm would drop it. Returns equivalent values that are not empty. */
function substitutesForEmptyValues({ evictionHard, enforceNodeAllocatable: enforced }: Tree): Tree {
  return {
    ...(isTree(evictionHard) &&
      Object.keys(evictionHard).length === 0 && { evictionHard: { "memory.available": "0%" } }),
    ...(Array.isArray(enforced) && enforced.length === 0 && { enforceNodeAllocatable: ["none"] }),
  };
}

/**
 * Turns arguments such as `--eviction-hard=memory.available<100Mi` into keys of the configuration. They cannot stay arguments, because
 * the setting `kubeletArguments` does not accept a `<`.
 */
function evictionThresholdsIn(args: ReadonlyMap<string, string>): Tree {
  const thresholdsByKey = Object.entries(thresholdArguments).flatMap(([name, key]) => {
    const value = args.get(name);
    if (value === undefined) return [];
    const pairs = value.split(",").flatMap((pair) => {
      const [signal = "", amount] = pair.split("<").map((part) => part.trim());
      return amount === undefined ? [] : [[signal, amount] as const];
    });
    return [[key, Object.fromEntries(pairs)] as const];
  });
  const tree = Object.fromEntries(thresholdsByKey);
  return { ...tree, ...substitutesForEmptyValues(tree) };
}

/** Refuses what the takeover cannot change: the cgroup driver, containerd's socket, and the directory of the static pods. */
function obstacles(fileConfig: Tree, args: ReadonlyMap<string, string>): Finding[] {
  const driver = args.get("cgroup-driver") ?? textAt(fileConfig, "cgroupDriver");
  const socket =
    args.get("container-runtime-endpoint") ?? textAt(fileConfig, "containerRuntimeEndpoint");
  const staticPodPath = textAt(fileConfig, "staticPodPath");
  const findings: Finding[] = [];
  if (driver !== "systemd") {
    findings.push(
      obstacle(
        "the kubelet's cgroup driver is not systemd, and it must not change under running pods",
        whileDrained(
          `set \`cgroupDriver: systemd\` in ${configFile} and \`SystemdCgroup = true\` in /etc/containerd/config.toml, remove the kubelet's --cgroup-driver if it has one`,
        ),
      ),
    );
  }
  // The patterns for the socket and for the static pods also accept an empty value.
  if (!/^((unix:\/\/)?(\/var)?\/run\/containerd\/containerd\.sock)?$/.test(socket)) {
    findings.push(
      obstacle(
        `the kubelet uses the container runtime at ${socket}`,
        whileDrained(
          "let containerd listen at /run/containerd/containerd.sock, put that into the files that `grep -ril 'runtime-\\?endpoint' /var/lib/kubelet/*.{yaml,env} /etc/default/kubelet` lists",
        ),
      ),
    );
  }
  if (!/^(\/etc\/kubernetes\/manifests\/?)?$/.test(staticPodPath)) {
    findings.push(
      obstacle(
        `the kubelet's static pods are in ${staticPodPath}`,
        `on the node, run \`cp -rT ${shellLine([staticPodPath])} /etc/kubernetes/manifests && sed -i 's|^staticPodPath:.*|staticPodPath: /etc/kubernetes/manifests|' ${shellLine([configFile])} && systemctl restart kubelet\``,
      ),
    );
  }
  return findings;
}

/** Reports the settings that the takeover adds or drops. */
function lossesAndNotes(fileConfig: Tree, args: ReadonlyMap<string, string>): Finding[] {
  const addedKeys = addedByKubeadm.filter((path) => isZero(valueAt(fileConfig, path)));
  const findings = findingIfAny(addedKeys, (list) =>
    loss(
      `the kubelet does without ${list}, which kubeadm always sets`,
      `try kubeadm's values in ${configFile} first`,
    ),
  );
  if (isTree(fileConfig["staticPodURLHeader"])) {
    findings.push(
      loss(
        "the kubelet's staticPodURLHeader ends: it may be secret, and the stack file is not",
        "move it to a file in the kubelet's --config-dir",
      ),
    );
  }
  const swapKeys: string[] = [];
  if (fileConfig["failSwapOn"] === false || args.has("fail-swap-on")) swapKeys.push("failSwapOn");
  if (textAt(fileConfig, "memorySwap.swapBehavior") !== "") swapKeys.push("memorySwap");
  if (swapKeys.length > 0)
    findings.push(note(`the kubelet's ${swapKeys.join(", ")} ends, because no node has swap`));
  return findings;
}
