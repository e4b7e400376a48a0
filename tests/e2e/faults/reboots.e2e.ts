import { powerOff, powerOn } from "../support/faults/machines";
import { rebooted } from "../support/faults/reboots";
import { expectSurvival } from "../support/faults/trials";
import { balancer, stackedCluster } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");
const { healthy, nodeReady } = stackedCluster(stacked);

/** How long the API may be unavailable while the only load balancer restarts, in seconds. */
const withoutBalancer = 60;

beforeAll(async () => {
  await stacked.ensureCluster();
  await healthy();
});

describe("no acknowledged write is lost, and the cluster heals without Pulumi when", () => {
  it("the only load balancer is rebooted", () =>
    expectSurvival(
      stacked,
      { name: "lb rebooted", inject: () => rebooted(stacked, [balancer]) },
      healthy,
      { gap: withoutBalancer },
    ));

  it("w1 is rebooted while cp1 is down: w1 becomes Ready", () =>
    expectSurvival(
      stacked,
      {
        name: "w1 rebooted while cp1 is down",
        async inject() {
          await powerOff(stacked, "cp1");
          await rebooted(stacked, ["w1"]);
          await nodeReady("w1", { on: "cp2" });
          expect((await stacked.onHost("cp1", "true")).code).not.toBe(0);
        },
        repair: () => powerOn(stacked, "cp1"),
      },
      healthy,
      { writerOn: "cp3" },
    ));
});
