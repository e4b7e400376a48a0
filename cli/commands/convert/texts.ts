// The texts of `kubeadm-ha convert`: the plan, what `adopt` will say afterwards, and what is left for the user.
import type { Examination } from "../adopt/examine";
import { usualKeysDirectory } from "../adopt/record";
import { linesOf } from "../adopt/report";
import type { ConversionPlan } from "./plan";

/** The answer for a cluster that needs no conversion. */
export const nothingToConvert = `There is nothing to convert: all nodes have packages, and their keys in ${usualKeysDirectory}. To leave a proxy on localhost, add --endpoint.`;

/** What a conversion will do, as lines; none if there is nothing to convert. */
export function planLines(plan: ConversionPlan): string[] {
  const { nodesToDrain, keysDirectory, endpoint, movesCalico } = plan;
  const changeLines = nodesToDrain.length > 0 ? turnLines(plan) : [];
  changeLines.push(...timerLines(plan));
  if (keysDirectory) {
    changeLines.push(
      `kubeadm's ConfigMaps get ${usualKeysDirectory} in place of ${keysDirectory}.`,
    );
  }
  if (endpoint) {
    changeLines.push(
      `The API servers' certificates, the nodes and kube-proxy get the endpoint ${endpoint}. Each component whose kubeconfig changes restarts. No node is drained for that, but a kubelet's restart may evict pods, for example if all replicas of an application are on its node.`,
    );
  }
  if (movesCalico) {
    changeLines.push(
      "Calico's ConfigMap kubernetes-services-endpoint gets that endpoint, and the pods that read it restart.",
    );
  }
  // Missing programs alone are no reason for a conversion, so the plan is then empty.
  return changeLines.length > 0 ? [...programLines(plan), ...changeLines] : [];
}

/** Names the programs that the conversion itself needs, and the nodes that lack them. */
function programLines({ nodes }: ConversionPlan): string[] {
  const programs = new Set(nodes.flatMap(({ missingPrograms }) => missingPrograms));
  return [...programs].map((program) => {
    const lacking = nodes.filter(({ missingPrograms }) => missingPrograms.includes(program));
    return `The package ${program} is first installed on ${namesOf(lacking)}.`;
  });
}

/** Announces that kubespray's systemd timer, which renews the certificates, is disabled. */
function timerLines({ nodesToDrain }: ConversionPlan): string[] {
  const withTimer = nodesToDrain.filter(({ timer }) => timer !== undefined);
  const timer = withTimer[0]?.timer;
  if (timer === undefined) return [];
  return [
    `kubespray's ${timer} is disabled on ${namesOf(withTimer)}, because it calls a kubeadm that the conversion removes. Nothing renews the certificates until kubeadm-ha has taken the cluster over.`,
  ];
}

function namesOf(nodes: ConversionPlan["nodes"]): string {
  return nodes.map(({ name }) => name).join(", ");
}

/** What will still stop `kubeadm-ha adopt` after the conversion, as lines. */
export function adoptionLines({ findings, isChecked }: Examination): string[] {
  const list = (kind: "obstacle" | "loss", heading: string): string[] => {
    const lines = findings.filter((finding) => finding.kind === kind).flatMap(linesOf);
    return lines.length > 0
      ? [`After the conversion, \`kubeadm-ha adopt\` ${heading}:`, ...lines]
      : [];
  };
  const lines = [
    ...list("loss", "will ask you to accept these losses"),
    ...list("obstacle", "will meet these obstacles"),
    ...(isChecked ? [] : ["Its last checks can only run when these are out of the way."]),
  ];
  return lines.length > 0
    ? lines
    : ["After the conversion, nothing stands in the way of `kubeadm-ha adopt`."];
}

/** Lists the nodes that are drained, and what each gets. A node without `parts` to convert only finishes an interrupted conversion. */
function turnLines({ nodesToDrain, controlPlanes, containerdPackage }: ConversionPlan): string[] {
  const rows = nodesToDrain.map(({ name, parts, version }) => {
    const textOfPart: Readonly<Record<string, string>> = {
      containerd: `the package ${containerdPackage}`,
      kubernetes: `the packages of Kubernetes ${version}`,
      keys: `its keys in ${usualKeysDirectory}`,
    };
    return `  ${name} gets ${parts.map((part) => textOfPart[part]).join(", ") || "the rest of an interrupted conversion"}`;
  });
  const hasOutage =
    controlPlanes.length < 3 && nodesToDrain.some(({ role }) => role === "control-plane");
  return [
    "One node at a time is drained, and all its containers restart:",
    ...rows,
    "A drain deletes the data in emptyDir volumes, and pods that have no controller.",
    ...(hasOutage
      ? [
          "With fewer than three control planes, expect the API to be down while a control plane restarts.",
        ]
      : []),
  ];
}

/** What is left for the user after a conversion, as lines. */
export function nextLines({ keysDirectory, endpoint }: ConversionPlan): string[] {
  return [
    "The cluster is converted. What is left for you (kubeadm-ha/docs/start/adopting.md#convert-a-cluster-before-you-adopt-it):",
    "  - Run `kubeadm-ha adopt`. It names the DaemonSets that still ask the API at localhost.",
    ...(endpoint
      ? [
          `  - Give ${endpoint} to whatever else uses the previous address. Keep a node's proxy on localhost until the manual's checks find no client of it there.`,
        ]
      : []),
    ...(keysDirectory
      ? [
          `  - Keep ${keysDirectory} as long as a file or a pod of yours names that directory. Nothing renews its certificates.`,
        ]
      : []),
  ];
}
