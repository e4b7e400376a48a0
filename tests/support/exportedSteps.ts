import { assignments } from "../../components/text/assignments";

/** What `pulumi stack export` prints for a cluster whose steps have succeeded with these parameters. */
export function exportedSteps(applied: Record<string, Record<string, string>>): string {
  const parent = "urn::cluster";
  const steps = Object.entries(applied).map(([name, parameters]) => ({
    ...{ urn: `${parent}-${name}`, parent, type: "command:remote:Command" },
    outputs: { create: "run", stdin: assignments(parameters) },
  }));
  const root = { urn: parent, type: "kubeadm-ha:index:HighlyAvailableCluster" };
  return JSON.stringify({ deployment: { resources: [root, ...steps] } });
}
