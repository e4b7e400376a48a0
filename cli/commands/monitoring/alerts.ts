// Assembles the alerts that `kubeadm-ha monitoring` writes for Prometheus. An alert has the name under which `kubeadm-ha status` reports
// the same problem. Each name has a runbook, a section of docs/runbooks.md that says what to do.
import type { NamedSpec } from "../../../config/schema/spec";
import {
  clusterProblems,
  alertOnlyProblems,
  runbookOf,
  type AlertName,
  type ClusterProblem,
} from "../../shared/health/clusterProblems";
import { componentRules } from "./componentRules";
import { hostRules } from "./hostRules";
import { nodeAndPodRules } from "./nodeAndPodRules";
import type { Rule } from "./rule";
import { statusRule } from "./statusRules";

/** An alert in the format of Prometheus. */
export interface Alert {
  readonly alert: AlertName;
  readonly expr: string;
  readonly for: string;
  readonly labels: Readonly<Record<"cluster" | "severity", string>>;
  readonly annotations: Readonly<Record<"summary" | "description" | "runbook_url", string>>;
}

/**
 * Returns the alerts of a cluster, in the order of the runbooks. Each problem of `kubeadm-ha status` has one: if no exporter shows the
 * problem in this cluster, the alert uses that command's metrics.
 *
 * @param source `all` gives every alert. `hosts` is for users of the chart kube-prometheus-stack, and gives only the alerts that this
 *   chart lacks.
 * @param runbooks the URL of the page with the runbooks.
 */
export function alertsOf(
  spec: NamedSpec,
  { source, runbooks }: { readonly source: "all" | "hosts"; readonly runbooks: string },
): readonly Alert[] {
  const kubernetesRules = { ...componentRules(spec), ...nodeAndPodRules(spec) };
  const ownRules = { ...hostRules(spec), ...kubernetesRules };
  const meanings: Readonly<Record<AlertName, string>> = {
    ...clusterProblems,
    ...alertOnlyProblems,
  };
  const rules = [
    ...(Object.keys(clusterProblems) as ClusterProblem[]).map(
      (name) => [name, ownRules[name] ?? statusRule(spec, name)] as const,
    ),
    // These only have a rule if the cluster has their subject, such as an ingress.
    ...(Object.entries(ownRules) as [AlertName, Rule][]).filter(
      ([name]) => name in alertOnlyProblems,
    ),
  ];
  const order = Object.keys(meanings);
  const wanted = rules
    .filter(([name]) => source === "all" || !(name in kubernetesRules))
    .sort(([a], [b]) => order.indexOf(a) - order.indexOf(b));
  return wanted.map(([name, rule]) => {
    // `condition` has Prometheus' fields `expr` and `for`.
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
