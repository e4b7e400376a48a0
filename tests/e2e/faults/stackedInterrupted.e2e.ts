import { readyNodes } from "../support/cluster/nodes";
import { stackedMembers } from "../support/cluster/stackedEtcd";
import { eventually } from "../support/eventually";
import { ctrlCDuringUp, killDuringUp } from "../support/faults/interruption";
import { moments } from "../support/faults/moments";
import { controlPlanes, stackedCluster } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");

beforeAll(async () => {
  stacked.writeStackFile();
  await stacked.freshHosts();
});

describe("a creation that is interrupted in several runs, each time later", () => {
  // First, because the pending operations of a killed run stay in the state.
  it("by Ctrl-C while packages are installed: running steps end, the run fails, and no lock remains", async () => {
    expect(await ctrlCDuringUp(stacked, moments.packages("w1"))).toBeLessThan(300);
  });

  it.each([moments.init, moments.controlPlaneJoins, moments.verification])(
    "by kill -9 while $when",
    (moment) => killDuringUp(stacked, moment),
  );

  it("is completed by the next run without manual work", async () => {
    const { output } = await stacked.pulumiUp();
    // Pulumi reports the operations that the killed runs had started.
    expect(output).toMatch(/pending operations/);
    expect(await readyNodes(stacked)).toEqual([...controlPlanes, "w1"]);
    expect(await stackedMembers(stacked, "cp1")).toMatchObject(
      controlPlanes.map((name) => ({ name, learner: false })),
    );
    await stackedCluster(stacked).healthy();
    // The pods of the interrupted verification are gone, too.
    await eventually(30, async () => {
      const daemons = await stacked.kubectl("-n kube-system get daemonsets -o name");
      expect(daemons.split("\n")).toEqual(["daemonset.apps/kube-proxy"]);
    });
    expect((await stacked.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });
});
