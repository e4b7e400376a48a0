// Translates the command line of a node's kubelet into the setting `kubeletArguments`, for `kubeadm-ha adopt`, and reports the arguments
// that cannot be kept. They come from the running process, and from two environment files: kubeadm's and the user's.
import { listAt } from "../../../../config/common/tree";
import { canonicalList } from "../../../../config/schema/ipv6";
import { kubernetes } from "../../../../config/schema/kubernetes";
import type { Finding } from "../description";
import { ipv6AddressIn } from "../dualStack";
import { failoverVariablesIn } from "../failover";
import { loss, findingIfAny, note, obstacle } from "../findings";
import { setKubeletArgument } from "../fixes";
import { textAt } from "../record";
import { linesOf, type Inventory } from "./inventory";
import type { ProgramSettings } from "./leaves";

const kubeadmFile = "/var/lib/kubelet/kubeadm-flags.env";
const usersFile = "/etc/default/kubelet";

/** The arguments that must keep kubeadm's values, because our scripts on the hosts rely on them. */
const fixedArguments: Readonly<Record<string, RegExp>> = {
  config: /^\/var\/lib\/kubelet\/config\.yaml$/,
  kubeconfig: /^\/etc\/kubernetes\/kubelet\.conf$/,
  "bootstrap-kubeconfig": /^\/etc\/kubernetes\/bootstrap-kubelet\.conf$/,
  "pod-manifest-path": /^\/etc\/kubernetes\/manifests\/?$/,
};

/**
 * The arguments that identify a node. For each of them, the takeover keeps the value in kubeadm's file. If that file has none, the takeover
 * adds the host's address or name there (components/scripts/node/adopted-node.sh). A value in the user's file is not carried over.
 */
const identityArguments = ["node-ip", "hostname-override"];
/** The arguments that a stack file expresses through other settings. */
const coveredElsewhere = [
  ...identityArguments,
  "node-labels",
  "register-with-taints",
  "pod-infra-container-image",
  "cgroup-driver",
  "container-runtime-endpoint",
  "fail-swap-on",
];

/**
 * The values of these arguments contain a `<`, which `kubeletArguments` does not accept. So each argument is mapped to the key of the
 * kubelet's configuration file that replaces it.
 */
export const thresholdArguments = {
  "eviction-hard": "evictionHard",
  "eviction-soft": "evictionSoft",
};

/** Matches the arguments whose values are lists or maps. A repetition of such an argument adds to the earlier value. */
const additive =
  /^(feature-gates|cluster-dns|tls-cipher-suites|allowed-unsafe-sysctls|enforce-node-allocatable|(kube|system|qos)-reserved|eviction-(hard|soft|soft-grace-period|minimum-reclaim)|.*-policy-options)$/;

/** The arguments of the running kubelet, plus those in its files that only take effect with its next start. */
export function argumentsOf(inventory: Inventory): ReadonlyMap<string, string> {
  return new Map([
    ...argumentsInFiles(inventory, kubeadmFile, usersFile),
    ...runningArguments(inventory),
  ]);
}

/** Returns the entries of `kubeletArguments` that give this node, or its replacement, the present arguments. */
export function readKubeletArguments(inventory: Inventory, isDualStack = false): ProgramSettings {
  const args = argumentsOf(inventory);
  const { host } = inventory;
  const ipv6 = isDualStack ? ipv6AddressIn(host) : undefined;
  // The takeover adds these addresses as --node-ip if kubeadm's file lacks that argument.
  const wantedNodeIps = ipv6 === undefined ? [host.address] : [host.address, ipv6];
  const custom = [...args].filter(
    ([name]) =>
      !(coveredElsewhere.includes(name) || name in fixedArguments || name in thresholdArguments),
  );
  const fitsStackFile = ([name, value]: readonly [string, string]): boolean =>
    kubernetes.shape.kubeletArguments.safeParse({ [name]: value }).success;
  const leaves = custom.filter(fitsStackFile).map(([name, value]) => ({ keys: [name], value }));
  const unsupported = custom
    .filter((argument) => !fitsStackFile(argument))
    .map(([name]) => `--${name}`);
  return {
    leaves,
    remarks: [
      ...obstacles(inventory, args),
      ...findingIfAny(unsupported, (list) =>
        loss(
          `kubeletArguments cannot have the values of the kubelet's ${list}; they end when ${usersFile} or the machine is replaced`,
          "move them to /var/lib/kubelet/config.yaml, and restart the kubelet",
        ),
      ),
      ...findingIfAny(replacedNodeIps(inventory, args, wantedNodeIps.join()), (address) =>
        loss(
          `the kubelet's --node-ip ${address} becomes ${wantedNodeIps.join()}`,
          `to keep it, move it to ${kubeadmFile}`,
        ),
      ),
      ...addressFindings(inventory, args, wantedNodeIps.length),
      ...pendingFindings(inventory),
      ...variableFindings(inventory, leaves.length > 0),
    ],
  };
}

function obstacles(inventory: Inventory, args: ReadonlyMap<string, string>): Finding[] {
  if (runningArguments(inventory).size === 0) {
    return [obstacle("the kubelet does not run as the service kubelet", "systemctl start kubelet")];
  }
  const otherPaths = Object.entries(fixedArguments).flatMap(([name, usual]) => {
    const value = args.get(name);
    return value === undefined || usual.test(value) ? [] : [`--${name}=${value}`];
  });
  // If kubeadm's file contradicts the running kubelet, the takeover would change the node's address or name.
  const inKubeadmFile = argumentsInFiles(inventory, kubeadmFile);
  const conflicting = identityArguments.filter(
    (name) => inKubeadmFile.has(name) && inKubeadmFile.get(name) !== args.get(name),
  );
  return [
    ...findingIfAny(otherPaths, (list) =>
      obstacle(
        `the kubelet has other paths than kubeadm's: ${list}`,
        "copy these files to kubeadm's paths (/var/lib/kubelet/config.yaml, and kubelet.conf, bootstrap-kubelet.conf and manifests in /etc/kubernetes); correct the arguments in the files that `systemctl cat kubelet` names; then run `systemctl daemon-reload && systemctl restart kubelet`",
      ),
    ),
    ...conflicting.map((name) =>
      obstacle(
        `the kubelet runs with another ${name} than ${kubeadmFile} has, which would count after the takeover`,
        setKubeletArgument(name, args.get(name) ?? ""),
      ),
    ),
  ];
}

/** Lists the kubelet's --node-ip if it comes from outside kubeadm's file, and the takeover would change it to `wanted`. */
function replacedNodeIps(
  inventory: Inventory,
  args: ReadonlyMap<string, string>,
  wanted: string,
): string[] {
  const address = args.get("node-ip") ?? wanted;
  const stays =
    canonicalList(address) === wanted || argumentsInFiles(inventory, kubeadmFile).has("node-ip");
  return stays ? [] : [address];
}

/**
 * Reports a kubelet without any --node-ip if the added argument may change the Node's addresses, which it or a cloud provider has chosen.
 *
 * @param families the number of IP families: 1, or 2 with dual stack.
 */
function addressFindings(
  { host }: Inventory,
  args: ReadonlyMap<string, string>,
  families: number,
): Finding[] {
  const internal = listAt(host.node, "status.addresses").filter(
    (entry) => textAt(entry, "type") === "InternalIP",
  );
  const losesAddresses = internal.length > families;
  if (args.has("node-ip") || !(losesAddresses || args.get("cloud-provider") === "external"))
    return [];
  return [
    (losesAddresses ? loss : note)(
      `the kubelet gets --node-ip with the host's address, which becomes the Node's only InternalIP${families > 1 ? ", in each family" : ""}`,
      `to choose otherwise, put your own --node-ip into ${kubeadmFile} first`,
    ),
  ];
}

/** Reports arguments that were added to the files after the kubelet's last start. */
function pendingFindings(inventory: Inventory): Finding[] {
  const running = runningArguments(inventory);
  const waiting = [...argumentsInFiles(inventory, kubeadmFile, usersFile).keys()].filter(
    (name) => running.size > 0 && !running.has(name),
  );
  return findingIfAny(waiting, (list) =>
    note(`the kubelet's files have arguments that it only gets with its restart: ${list}`),
  );
}

/**
 * Reports the variables in the user's file that the takeover does not write again.
 *
 * @param isFileReplaced whether kubeadm-ha overwrites that file, which it does if the node gets `kubeletArguments`.
 */
function variableFindings(inventory: Inventory, isFileReplaced: boolean): Finding[] {
  const names = [...variablesIn(inventory, usersFile).keys()];
  const kept = ["KUBELET_EXTRA_ARGS", ...failoverVariablesIn(inventory.files.get(usersFile))];
  const fix = "move them to a drop-in of the service kubelet: systemctl edit kubelet";
  return findingIfAny(
    names.filter((name) => !kept.includes(name)),
    (list) =>
      isFileReplaced
        ? loss(`${usersFile} is replaced, and its variables ${list} end`, fix)
        : note(
            `the variables ${list} in ${usersFile} end as soon as you set kubeletArguments`,
            fix,
          ),
  );
}

function runningArguments(inventory: Inventory): Map<string, string> {
  // This section of the inventory has the program in its first line, and then one argument in each line.
  return parseArguments(linesOf(inventory.part("kubelet-command")).slice(1));
}

function argumentsInFiles(inventory: Inventory, ...files: readonly string[]): Map<string, string> {
  const variables = new Map(files.flatMap((file) => [...variablesIn(inventory, file)]));
  const text = ["KUBELET_KUBEADM_ARGS", "KUBELET_EXTRA_ARGS"].map((name) => variables.get(name));
  return parseArguments(text.join(" ").replace(/["']/g, "").split(/\s+/).filter(Boolean));
}

/** Parses one of systemd's environment files. A value can span lines: after a backslash at the end of a line, or inside quotes. */
function variablesIn({ files }: Inventory, file: string): Map<string, string> {
  const text = (files.get(file) ?? "").replace(/^\s*[#;].*$/gm, "").replaceAll("\\\n", "");
  const found = text.matchAll(/^[ \t]*(\w+)[ \t]*=[ \t]*("[^"]*"|'[^']*'|.*)/gm);
  return new Map([...found].map(([, name = "", value = ""]) => [name, value]));
}

/** Parses `--name=value`, `--name value` and `--switch`. The last value of an argument wins, unless the argument is `additive`. */
function parseArguments(words: readonly string[]): Map<string, string> {
  const args = new Map<string, string>();
  for (const [i, word] of words.entries()) {
    const [, rawName, valueAfterEquals] = /^--?([\w-]+)(?:=(.*))?$/.exec(word) ?? [];
    if (rawName === undefined) continue;
    const name = rawName.replaceAll("_", "-");
    const next = words[i + 1];
    const value =
      valueAfterEquals ?? (next === undefined || /^--?[a-z]/.test(next) ? "true" : next);
    const earlierValue = additive.test(name) ? args.get(name) : undefined;
    args.set(
      name,
      earlierValue ? [...new Set(`${earlierValue},${value}`.split(","))].join(",") : value,
    );
  }
  return args;
}
