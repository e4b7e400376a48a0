import { setTimeout as sleep } from "node:timers/promises";

import { Suite } from "../../../tests/e2e/support/suite/suite";
import { lines, type Progress } from "../../output";
import { prepareHosts } from "../../up";
import type { Measurement, PartResult } from "../report";
import { place } from "../suite";

const seconds = 60;

/** The lab's stack with external etcd takes the place of the benchmark's stack, so this part comes last. */
const suite = new Suite({
  stack: "bench",
  from: "external",
  network: ["198.18.2", place.network],
  ports: ["24", place.ports],
});

/** The processor time of the guards on an idle control plane node that has both: its etcd is external, and it runs nginx. */
export async function guards(report: Progress): Promise<PartResult> {
  await suite.removeHosts();
  suite.writeStackFile(({ config }) => {
    const balancer = { kind: "nginx", hosts: [], onControlPlanes: true, port: 8443 };
    Object.assign(config["kubeadm-ha:loadBalancer"], balancer);
    config["kubeadm-ha:controlPlanes"].push(suite.hostEntry("cp3", 13));
  });
  await prepareHosts(suite.lab, {}, lines());
  try {
    await report.step(
      "a cluster with both guards",
      () => suite.pulumiUp(),
      () => "created",
    );
    const measurements = await Promise.all([
      shareOf("etcd", "the guard of an API server"),
      shareOf("api", "the guard of nginx"),
    ]);
    return { measurements };
  } finally {
    await suite.removeHosts();
  }
}

async function shareOf(guard: string, what: string): Promise<Measurement> {
  const before = await ticksOf(guard);
  await sleep(seconds * 1000);
  const ticks = (await ticksOf(guard)) - before;
  // A core has a hundred ticks a second.
  return {
    what: `${what}: share of one core`,
    value: ticks / seconds,
    unit: "%",
    from: `${seconds} s`,
  };
}

/** The processor time of a guard and of the programs that it has started, in hundredths of a second. */
async function ticksOf(guard: string): Promise<number> {
  const pid = `$(systemctl show --value -p MainPID kubeadm-ha-guard-${guard})`;
  return Number(
    await suite.outputOf("cp2", `awk '{ print $14 + $15 + $16 + $17 }' /proc/${pid}/stat`),
  );
}
