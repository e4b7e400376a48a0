import type { Progress } from "../../output";
import { prepareHosts } from "../../up";
import type { PartResult } from "../report";
import { bench, createCluster, healthy } from "../suite";
import type { Shared } from "./shared";

/** One worker more, against the creation of the cluster in the same run. */
export async function worker(report: Progress, shared: Shared): Promise<PartResult> {
  const all =
    shared.creation ??
    (await report.step("create the cluster", createCluster, () => "done")).seconds;
  bench.writeStackFile((stack) => {
    stack.config["kubeadm-ha:workers"].push(bench.hostEntry("w3", 23));
  });
  await prepareHosts(bench.lab, {}, report);
  const run = await report.step(
    "a worker is added",
    () => bench.pulumiUp(),
    () => "done",
  );
  await healthy();
  bench.writeStackFile();
  await report.step(
    "it is removed again",
    () => bench.pulumiUp(),
    () => "done",
  );
  await bench.removeSurplus();
  return {
    measurements: [
      { what: "a worker added", value: run.seconds, unit: "s" },
      {
        what: "a worker added / creation",
        value: run.seconds / all,
        unit: "×",
        from: `the creation in the same run took ${all.toFixed(1)} s`,
        goal: 0.33,
      },
    ],
  };
}
