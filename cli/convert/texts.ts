import { usualKeysFolder } from "../adopt/record";
import type { Plan } from "./plan";

/** The answer for a cluster that needs no conversion. */
export const nothingToConvert = `There is nothing to convert: all nodes have packages, and their keys in ${usualKeysFolder}. To leave a proxy on localhost, add --endpoint.`;

/** What a conversion will do, as lines. */
export function planLines(plan: Plan): string[] {
  const { turns, keysFolder, endpoint } = plan;
  return [
    ...(turns.length > 0 ? turnLines(plan) : []),
    ...(keysFolder
      ? [`kubeadm's ConfigMaps get ${usualKeysFolder} in place of ${keysFolder}.`]
      : []),
    ...(endpoint
      ? [
          `The API servers' certificates, the nodes and kube-proxy get the endpoint ${endpoint}. Each component whose kubeconfig changes restarts.`,
        ]
      : []),
  ];
}

function turnLines({ turns, controlPlanes, containerdPackage }: Plan): string[] {
  const rows = turns.map(({ name, parts, version }) => {
    const gets: Readonly<Record<string, string>> = {
      containerd: `the package ${containerdPackage}`,
      kubernetes: `the packages of Kubernetes ${version}`,
      keys: `its keys in ${usualKeysFolder}`,
    };
    return `  ${name} gets ${parts.map((part) => gets[part]).join(", ") || "the rest of an interrupted conversion"}`;
  });
  const hasOutage = controlPlanes.length < 3 && turns.some(({ role }) => role === "control-plane");
  return [
    "One node after the other is drained, and all its containers restart:",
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
export function nextLines({ keysFolder, endpoint }: Plan): string[] {
  return [
    "The cluster is converted. What is left for you (kubeadm-ha/docs/start/converting.md):",
    ...(endpoint
      ? [
          `  - Give ${endpoint} to whatever else uses the former address, such as Cilium. Then remove the proxies on localhost.`,
        ]
      : []),
    ...(keysFolder
      ? [`  - Delete ${keysFolder} on all nodes, when no file of yours names that folder any more.`]
      : []),
    "  - Run `kubeadm-ha adopt`.",
  ];
}
