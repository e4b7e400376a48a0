// Assembles the alerts that `kubeadm-ha monitoring` writes for Prometheus. An alert is named after the problem in `kubeadm-ha status`.
import type { NamedSpec } from "../../../config/schema/spec";
import {
  clusterProblems,
  lastingProblems,
  runbookOf,
  type AlertName,
} from "../status/clusterProblems";
import { componentRules } from "./componentRules";
import { hostRules } from "./hostRules";
import { nodeAndPodRules } from "./nodeAndPodRules";

/** An alert in the format of Prometheus. */
export interface Alert {
  readonly alert: AlertName;
  readonly expr: string;
  readonly for: string;
  readonly labels: Readonly<Record<"cluster" | "severity", string>>;
  readonly annotations: Readonly<Record<"summary" | "description" | "runbook_url", string>>;
}

/**
 * Returns the alerts of a cluster, in the order of the runbooks.
 *
 * @param source with `hosts`, only the alerts that kube-prometheus-stack lacks, which need no scrape jobs but those of `hostJobs`.
 * @param runbooks the address of the page with the runbooks.
 */
export function alertsOf(
  spec: NamedSpec,
  { source, runbooks }: { readonly source: "all" | "hosts"; readonly runbooks: string },
): readonly Alert[] {
  const rules = {
    ...hostRules(spec),
    ...(source === "all" && { ...componentRules(spec), ...nodeAndPodRules(spec) }),
  };
  const meanings: Readonly<Record<AlertName, string>> = { ...clusterProblems, ...lastingProblems };
  return (Object.keys(meanings) as AlertName[]).flatMap((name) => {
    const rule = rules[name];
    if (rule === undefined) return [];
    const { severity, summary, ...condition } = rule;
    return {
      alert: name,
      ...condition,
      labels: { cluster: spec.name, severity },
      annotations: {
        summary,
        description: meanings[name],
        runbook_url: runbookOf(name, runbooks),
      },
    };
  });
}
