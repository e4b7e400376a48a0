// The reasons for which `kubeadm-ha adopt` refuses a cluster once it has logged in to one node, and before it logs in to the others.
// The checks only need the Nodes and `configuration`: the ClusterConfiguration in the ConfigMap kubeadm-config ("kubeadm's record").
import { parse } from "semver";

import type { Tree } from "../../../config/common/tree";
import { supportedMinors, unknownMinor } from "../../../config/constants/versions";
import { dottedName } from "../../../config/schema/values";
import type { Finding } from "./description";
import { familyRefusals } from "./dualStack";
import { loss, note, obstacle } from "./findings";
import {
  converting,
  installCommand,
  howToJoinControlPlane,
  moveWorkloads,
  howToRemoveNode,
  setKubeletArgument,
  whileDrained,
  withEndpoint,
} from "./fixes";
import type { NodeFacts } from "./nodeObjects";
import {
  endpointIn,
  isStacked,
  isWithoutLoadBalancer,
  otherKeysDirectory,
  versionIn,
} from "./record";

/** Refuses an unsupported version, unsupported IP families (such as IPv6 alone), and keys outside of /etc/kubernetes/pki. */
export function recordRefusals(configuration: Tree, nodes: readonly NodeFacts[]): Finding[] {
  const unusualDirectory = otherKeysDirectory(configuration);
  const findings = [
    ...versionRefusals(versionIn(configuration)),
    ...familyRefusals(configuration, nodes),
  ];
  if (unusualDirectory !== "") {
    findings.push(
      obstacle(
        `the cluster's keys are in ${unusualDirectory} (certificatesDir), and kubeadm-ha needs them in /etc/kubernetes/pki`,
        converting("Keys in another folder"),
      ),
    );
  }
  return findings;
}

function versionRefusals(version: string): Finding[] {
  const { lowest, highest } = supportedMinors;
  const { major = 0, minor = 0 } = parse(version) ?? {};
  // `unknownMinor` is the minor version after `highest`. It is accepted here, because the user can allow it in the stack file.
  if (major === 1 && minor >= lowest && minor <= unknownMinor) return [];
  return [
    obstacle(
      `the cluster has Kubernetes ${version || "of an unknown version"}, and kubeadm-ha supports 1.${lowest} to 1.${highest}`,
      minor > highest
        ? "update kubeadm-ha: `npm install PATH-OF-A-NEWER-TARBALL` (kubeadm-ha/docs/operate/updating.md)"
        : `upgrade it to 1.${lowest} first, one minor version at a time. For each, put that version into apt's source of pkgs.k8s.io, and run \`apt-get update\`. Then on one node at a time, the control planes first: \`${installCommand("VERSION", "kubeadm")}\`; \`kubeadm upgrade apply vVERSION\` on the first and \`kubeadm upgrade node\` on the others; and while the node is drained, \`${installCommand("VERSION", "kubelet", "kubectl")} && systemctl restart kubelet\``,
    ),
  ];
}

/** Refuses a cluster whose API endpoint is missing, is localhost, or is just one of its control plane nodes. */
export function endpointRefusals(configuration: Tree, nodes: readonly NodeFacts[]): Finding[] {
  const controlPlanes = nodes.filter(({ role }) => role === "control-plane");
  // A cluster with one control plane node may use that node as its endpoint.
  if (isWithoutLoadBalancer(configuration, controlPlanes)) return [];
  const { host } = endpointIn(configuration);
  const fix = `put a load balancer or a DNS name in front of the API servers, ${converting("A proxy on localhost", withEndpoint)}; or ${moveWorkloads}`;
  const refusal = (why: string): Finding[] => [
    obstacle(`the cluster has no stable endpoint: ${why}`, fix),
  ];
  if (host === "") return refusal("the ConfigMap kubeadm-config has no controlPlaneEndpoint");
  if (isLoopback(host)) {
    return [
      obstacle(`the cluster's controlPlaneEndpoint, ${host}, is each host itself`, replaceProxy),
    ];
  }
  const nodeAtEndpoint = controlPlanes.find(({ name, address, addresses }) =>
    [name, address, ...addresses].includes(host),
  );
  return nodeAtEndpoint === undefined
    ? []
    : refusal(`its controlPlaneEndpoint, ${host}, is the control plane ${nodeAtEndpoint.name}`);
}

/** The fix for a cluster whose nodes reach the API through a proxy on localhost. */
export const replaceProxy = `set up a load balancer, ${converting("A proxy on localhost", withEndpoint)}`;

/** Whether a name or an address always means the host that uses it. */
export function isLoopback(host: string): boolean {
  return /^(localhost|127\.[\d.]+)$/.test(host);
}

/** Refuses a node that is not Ready, or lacks Linux, an IPv4 address or containerd. The command does not even log in to such a node. */
export function unfitNodeRefusals({
  name,
  address,
  system,
  runtime,
  isReady,
}: NodeFacts): Finding[] {
  const refusal = (what: string, fix: string): Finding[] => [obstacle(what, fix, [name])];
  if (!isReady) {
    return refusal(
      "the Node is not Ready",
      "repair what `kubectl describe node NODE` and `journalctl -u kubelet` on the node show; if the machine is gone, run `kubectl delete node NODE`",
    );
  }
  if (system !== "linux")
    return refusal(`runs ${system}, and kubeadm-ha only manages Linux`, howToRemoveNode);
  if (address === "") {
    return refusal(
      "the Node has no IPv4 address as its InternalIP",
      setKubeletArgument("node-ip", "ADDRESS"),
    );
  }
  if (runtime.startsWith("containerd:")) return [];
  return refusal(
    `the container runtime is ${runtime.split(":")[0] ?? ""}, and kubeadm-ha only manages containerd`,
    `${howToRemoveNode}; after the takeover, reinstall the machine and add it to the stack file, which gives it containerd`,
  );
}

/** Refuses a node that is short of disk, memory or PIDs, because it would fail the smoke test after its update. */
export function pressureRefusals({ name, pressures }: NodeFacts): Finding[] {
  return pressures.map((pressure) =>
    obstacle(
      `the Node has ${pressure}, and so takes no test pod`,
      "end that shortage (on the node: `df -h`, `free -m`, `ps -eL | wc -l`), and wait until `kubectl describe node NODE` no longer shows it",
      [name],
    ),
  );
}

/** Refuses what a stack file cannot describe: invalid names, shared addresses, and an even number of stacked etcd members. */
export function nodeRefusals(configuration: Tree, nodes: readonly NodeFacts[]): Finding[] {
  const misnamed = nodes.filter(({ name }) => !dottedName.safeParse(name).success);
  const sharingAddress = nodes.filter(
    ({ address }) =>
      address !== "" && nodes.filter((other) => other.address === address).length > 1,
  );
  const controlPlaneCount = nodes.filter(({ role }) => role === "control-plane").length;
  const refusals = [
    ...misnamed.map(({ name }) =>
      obstacle(
        "a stack file takes no Node's name that is an IP address, or has more than 63 characters",
        `a Node cannot be renamed, so ${howToRemoveNode}. Then join it again: a worker with what \`kubeadm token create --print-join-command\` prints; for a control plane, ${howToJoinControlPlane}. Add \`--node-name NAME\` to the join command`,
        [name],
      ),
    ),
    ...sharingAddress.map(({ name, address }) =>
      obstacle(
        `the Nodes have the same InternalIP, ${address}`,
        `give each kubelet its host's own address: ${setKubeletArgument("node-ip", "ADDRESS")}`,
        [name],
      ),
    ),
  ];
  if (isStacked(configuration) && controlPlaneCount % 2 === 0) {
    refusals.push(
      obstacle(
        `the cluster has ${controlPlaneCount} control planes with stacked etcd, and kubeadm-ha needs an odd number`,
        `to add one, ${howToJoinControlPlane}; to remove one, ${howToRemoveNode}`,
      ),
    );
  }
  return refusals;
}

/**
 * Reports kubelets whose version is not the cluster's. Another minor version means a half-done upgrade, and is an obstacle. The node's first
 * update replaces another patch release, without a drain. That is a loss if the kubelet is newer, because it loses its fixes.
 */
export function versionDifferences(version: string, nodes: readonly NodeFacts[]): Finding[] {
  const minorOf = (text: string): string => text.split(".", 2).join(".");
  return nodes
    .filter((node) => node.version !== version)
    .map((node) => {
      // The fixes below put this version into commands that the user runs as root. A compromised kubelet could report any text here.
      if (!/^\d+\.\d+\.\d+([-+][\w.+-]+)?$/.test(node.version)) {
        return obstacle(
          "what the Node reports as its kubelet's version is no version",
          "run `systemctl restart kubelet` on the node. No kubelet writes such a text, so find out who else has used its credential",
          [node.name],
        );
      }
      const what = `the kubelet has version ${node.version}, and the ConfigMap kubeadm-config has ${version}`;
      const isNewer = node.version.localeCompare(version, "en", { numeric: true }) > 0;
      const upgrade = `upgrade the control planes: on a control plane, run \`${installCommand(node.version, "kubeadm")} && kubeadm upgrade apply v${node.version}\`, and on the others the same with \`kubeadm upgrade node\``;
      if (minorOf(node.version) === minorOf(version)) {
        return isNewer
          ? loss(`${what}, to which the takeover would downgrade it`, upgrade, [node.name])
          : note(`${what}, which the takeover installs; containers keep running`, undefined, [
              node.name,
            ]);
      }
      if (isNewer) return obstacle(what, upgrade, [node.name]);
      const install = installCommand(version, "kubeadm", "kubelet", "kubectl");
      const upgradeKubelet = whileDrained(
        `put v${minorOf(version)} into apt's source of pkgs.k8s.io, run \`apt-get update && ${install} && kubeadm upgrade node\``,
      );
      return obstacle(what, upgradeKubelet, [node.name]);
    });
}
