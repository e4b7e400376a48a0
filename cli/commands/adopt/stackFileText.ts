// Writes the text of the stack file for `kubeadm-ha adopt`, from the description of the running cluster and the user's --set options.
import { conflictWarnings } from "../../../config/checks/rules/all";
import { validPartOf } from "../../../config/checks/validPart";
import { asTree, isTree, type Tree } from "../../../config/common/tree";
import type { Role } from "../../../config/facts/topology";
import { specSchema } from "../../../config/schema/spec";
import { commonLogin, withAccess } from "../../shared/setup/loginSettings";
import type { Overrides } from "../../shared/setup/overrides";
import { docsDirectory } from "../../shared/setup/project";
import { stackText } from "../../shared/setup/stackText";
import type { WholeDescription } from "./describeCluster";
import type { Finding } from "./description";
import type { Logins } from "./logins";
import { linesOf } from "./report";

/** The comments that the stack file gets above these settings. */
const comments = {
  name: "kubeadm's clusterName. It cannot change.",
  protect: "`pulumi destroy` refuses to erase the cluster.",
  controlPlanes:
    "`address` is the one that the other hosts use. `hostKey` pins the machine: change it after a reinstallation.",
  "kubernetes.kubeletServingCertificates":
    "Without this line, the kubelets get certificates of the cluster's CA, which the API servers verify.",
  "kubernetes.kubelet.systemReserved":
    "What pods leave to the node's system. Without this setting, they leave a minimum of memory.",
  firewall:
    "Who reaches etcd, the kubelets and the pod network. By default, only the hosts and pods do: docs/configure/firewall.md.",
  staticPods:
    "Your static pods on all control planes: docs/configure/load-balancers.md#static-pods-of-your-own.",
  loginUserKubeconfig:
    "With true, ~/.kube/config of the login user on the control planes is replaced, and renewed from then on.",
  adopt:
    "What the first `pulumi up` takes over. Remove this section afterwards: docs/start/adopting.md.",
};

/**
 * Returns the text of the stack file without its secrets: the cluster as it runs now, with the user's `--set` options applied over it.
 *
 * @throws Failure
 */
export function stackFileText(
  description: WholeDescription,
  logins: Logins,
  overrides: Overrides,
): string {
  const { hosts, settings, entries } = description;
  const listOf = (role: Role): Tree[] =>
    hosts
      .filter((host) => host.role === role)
      .map((host) => ({
        name: host.name,
        address: host.address,
        ssh: logins.loginOf(host),
        ...(Object.hasOwn(entries, host.name) && entries[host.name]),
      }));
  const etcdHosts = listOf("etcd");
  const etcd = isTree(settings["etcd"]) ? settings["etcd"] : {};
  const described = {
    ...settings,
    ssh: commonLogin(hosts.map((host) => logins.loginOf(host))),
    ...(etcdHosts.length > 0 && { etcd: { ...etcd, hosts: etcdHosts } }),
    controlPlanes: listOf("control-plane"),
    workers: listOf("worker"),
  };
  const finalSettings = withAccess(overrides.applyTo(described), logins.access);
  return stackText(inOrder(withConflictsAllowed(finalSettings)), docsDirectory(), comments);
}

/** Returns comments for the end of the stack file that list the accepted losses. */
export function lossesText(losses: readonly Finding[]): string {
  if (losses.length === 0) return "";
  const lines = [
    "This file does not express the following, which the takeover ends:",
    ...losses.flatMap(linesOf),
  ];
  return `\n${lines.map((line) => `# ${line}\n`).join("")}`;
}

/**
 * Sets `network.allowConflicts` if the cluster's networks have a conflict, such as subnets that overlap. A new cluster would be refused
 * with such networks, but a running cluster cannot change them. Only the sections that pass the schema (`validPartOf`) are examined.
 */
function withConflictsAllowed(settings: Tree): Tree {
  const network = asTree(settings["network"]);
  if (conflictWarnings(validPartOf(settings)).length === 0) return settings;
  return {
    ...settings,
    network: { ...network, allowConflicts: network["allowConflicts"] ?? true },
  };
}

/** Sorts the sections as in the schema, and puts `adopt` last, because the user removes that section after the takeover. */
function inOrder(settings: Tree): Tree {
  const keys = [...Object.keys(specSchema.shape).filter((key) => key !== "adopt"), "adopt"];
  return Object.fromEntries(
    Object.entries(settings).sort(([key], [other]) => keys.indexOf(key) - keys.indexOf(other)),
  );
}
