import { clusterProblems } from "../clusterProblems";
import type { Status } from "./status";

/** The metric that is 1 for each problem that `kubeadm-ha status` has found. */
export const problemMetric = "kubeadm_ha_status_problem";

/** A status in the text format of Prometheus. */
export function metricsOf({ name: cluster, problems, probe }: Status): string {
  const lines = Object.keys(clusterProblems)
    .filter((problem) => problem !== "ProbeFailed" || probe !== null)
    .map((problem) => {
      const value = problems.some(({ name }) => name === problem) ? 1 : 0;
      return `${problemMetric}{cluster="${cluster}",problem="${problem}"} ${value}\n`;
    });
  return `# HELP ${problemMetric} Whether kubeadm-ha status has found this problem.\n# TYPE ${problemMetric} gauge\n${lines.join("")}`;
}
