// The alerts for problems that no exporter shows. They use the metric that `kubeadm-ha status --metrics` prints, which the user must schedule.
import type { NamedSpec } from "../../../config/schema/spec";
import {
  clusterProblems,
  problemMetric,
  type ClusterProblem,
} from "../../shared/health/clusterProblems";
import { seriesOf } from "./jobs";
import type { Rule } from "./rule";

/** Users notice these problems at once. EtcdMemberDown only gets such a rule for an existing etcd, where no guard takes the member out. */
const criticalProblems: readonly ClusterProblem[] = [
  "GoneHostRuns",
  "EtcdMemberDown",
  "EtcdAlarm",
  "PodsStuck",
  "VolumesUnavailable",
  "VolumeDiskMissing",
  "VolumeDataMissing",
  "ProbeFailed",
];

/** Returns the rule that fires while `kubeadm-ha status` reports a problem. */
export function statusRule(spec: NamedSpec, problem: ClusterProblem): Rule {
  const isCritical = criticalProblems.includes(problem);
  return {
    expr: `${seriesOf(spec)(problemMetric, `problem="${problem}"`)} == 1`,
    for: isCritical ? "1m" : "15m",
    severity: isCritical ? "critical" : "warning",
    summary: clusterProblems[problem],
  };
}
