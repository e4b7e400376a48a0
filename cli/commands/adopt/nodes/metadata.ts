// Copies a Node's labels and taints into its entry in the stack file, for `kubeadm-ha adopt`. Labels and taints that kubeadm, the kubelet,
// a cloud or an operator sets are left out. These programs would set them on a new machine too, if they apply there.
import { asTree, listAt, valueAt, type Tree } from "../../../../config/common/tree";
import { zoneLabel } from "../../../../config/facts/pools";
import type { Finding } from "../description";
import { findingIfAny, note } from "../findings";
import type { FoundNode } from "../foundCluster";
import { textAt } from "../record";

const controlPlaneRole = "node-role.kubernetes.io/control-plane";
const excludeFromBalancers = "node.kubernetes.io/exclude-from-external-load-balancers";

const kubeletLabels = /^(beta\.)?kubernetes\.io\/(arch|os|hostname)$/;
/** Labels that a cloud provider sets. They are only left out on a Node that has a `providerID`. */
const cloudLabels =
  /^((beta|node)\.kubernetes\.io\/instance-type|failure-domain\.beta\.kubernetes\.io\/.*|topology\.kubernetes\.io\/region|k8s\.io\/cloud-provider-.*|topology\.k8s\.aws\/.*|instance\.hetzner\.cloud\/.*)$/;
/** Labels in which programs record what they have detected on a machine. They may not be true for a new machine. */
const operatorLabels =
  /^([^/]*\.)?(feature\.node\.kubernetes\.io|nvidia\.com|kubevirt\.io|csi(\.[^/]+)?|cluster\.x-k8s\.io|karpenter\.sh)\/|^topology\.(?!kubernetes\.io\/)[^/]+\//;
/** Taints that programs set for a node's present state, such as not ready or cordoned. They are left out of the entry. */
const stateTaints =
  /^(node\.kubernetes\.io|node\.cloudprovider\.kubernetes\.io|node\.cilium\.io|node\.cluster\.x-k8s\.io|karpenter\.sh|weave\.works)\/|ClusterAutoscaler$|not-ready$/;

/** Returns the keys of a node's entry that give a new machine this Node's labels and taints. */
export function readMetadata(host: FoundNode): { entry: Tree; remarks: readonly Finding[] } {
  const { node } = host;
  const isControlPlane = host.role === "control-plane";
  const allTaints = listAt(node, "spec.taints").map((taint) => ({
    key: textAt(taint, "key"),
    ...(textAt(taint, "value") !== "" && { value: textAt(taint, "value") }),
    effect: textAt(taint, "effect"),
  }));
  // The entry does not list kubeadm's taint of a control plane node. If the Node lacks that taint, the entry has `schedulable: true`.
  const controlPlaneTaint = allTaints.find(
    ({ key, effect }) => isControlPlane && key === controlPlaneRole && effect === "NoSchedule",
  );
  const taints = allTaints.filter(
    (taint) => taint !== controlPlaneTaint && !stateTaints.test(taint.key),
  );

  const allLabels = asTree(valueAt(node, "metadata.labels"));
  // A new control plane node gets its role's label from kubeadm. It also gets `excludeFromBalancers`, unless it is schedulable.
  const kubeadmLabels = [
    ...(isControlPlane ? [controlPlaneRole] : []),
    ...(controlPlaneTaint ? [excludeFromBalancers] : []),
  ];
  const isSetByProgram = (key: string): boolean =>
    operatorLabels.test(key) || (textAt(node, "spec.providerID") !== "" && cloudLabels.test(key));
  // The zone's label is left out here, because the entry has the key `zone` for it.
  const labels = Object.entries(allLabels).filter(
    ([key]) =>
      key !== zoneLabel &&
      !kubeadmLabels.includes(key) &&
      !kubeletLabels.test(key) &&
      !isSetByProgram(key),
  );
  // If programs have set labels, one note lists them. It only shows their prefixes, because an operator may set dozens.
  const programLabelPrefixes = Object.keys(allLabels)
    .filter(isSetByProgram)
    .map((key) => key.replace(/\/.*/, "/…"));
  const remarks = findingIfAny(programLabelPrefixes, (list) =>
    note(`the labels ${list} stay, and are left to the programs that have set them`),
  );
  if (controlPlaneTaint !== undefined && !(excludeFromBalancers in allLabels)) {
    remarks.push(
      note(
        `the Node stays without the label ${excludeFromBalancers}, but a machine that replaces it gets it`,
      ),
    );
  }
  if (valueAt(node, "spec.unschedulable") === true) remarks.push(note("the Node stays cordoned"));
  return {
    entry: {
      ...(zoneLabel in allLabels && { zone: allLabels[zoneLabel] }),
      ...(isControlPlane && controlPlaneTaint === undefined && { schedulable: true }),
      ...(labels.length > 0 && { labels: Object.fromEntries(labels) }),
      ...(taints.length > 0 && { taints }),
    },
    remarks,
  };
}
