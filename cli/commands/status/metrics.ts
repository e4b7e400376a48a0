// The output of `kubeadm-ha status --metrics`.
import { clusterProblems, problemMetric } from "../../shared/health/clusterProblems";
import type { Status } from "../../shared/health/status";
import type { Waiting } from "../../shared/health/waiting";

/** Formats a status as metrics, in the text format of Prometheus. */
export function metricsOf({ name: cluster, problems, probe, waiting }: Status): string {
  const lines = Object.keys(clusterProblems)
    // Without the smoke test (`--probe`), a 0 for ProbeFailed would claim that the test has passed.
    .filter((problem) => problem !== "ProbeFailed" || probe !== null)
    .map((problem) => {
      const value = problems.some(({ name }) => name === problem) ? 1 : 0;
      return `${problemMetric}{cluster="${cluster}",problem="${problem}"} ${value}\n`;
    });
  const header = gaugeHeader(problemMetric, "Whether kubeadm-ha status has found this problem.");
  return header + lines.join("") + (waiting === undefined ? "" : waitingMetrics(cluster, waiting));
}

/** Returns the metrics about pending updates, restarts and reboots. Hosts that were not checked have no values. */
function waitingMetrics(cluster: string, { hosts }: Waiting): string {
  const metric = "kubeadm_ha_status_waiting";
  const lines = hosts.flatMap(({ name, updates, restarts, reboot }) =>
    Object.entries({
      updates: updates.length,
      restarts: restarts.length,
      reboot: Number(reboot),
    }).map(
      ([what, count]) => `${metric}{cluster="${cluster}",host="${name}",what="${what}"} ${count}\n`,
    ),
  );
  const help =
    "How many updates, restarts of services and reboots wait for kubeadm-ha maintenance.";
  return gaugeHeader(metric, help) + lines.join("");
}

function gaugeHeader(metric: string, help: string): string {
  return `# HELP ${metric} ${help}\n# TYPE ${metric} gauge\n`;
}
