import { stackedFaults } from "../support/faults/stackedFaults";
import { expectSurvival } from "../support/faults/trials";
import { stackedCluster } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");
const { healthy } = stackedCluster(stacked);

/** One control plane that is powered off is enough: that with etcd's leader. */
const faults = stackedFaults(stacked).filter(({ name }) => !/^cp\d.* powered off$/.test(name));

beforeAll(async () => {
  await stacked.ensureCluster();
  await healthy();
});

describe("no acknowledged write is lost, the API recovers quickly, and the cluster heals without Pulumi when", () => {
  it.each(faults.map((fault) => [fault.name, fault] as const))("%s", (_, fault) =>
    expectSurvival(stacked, fault, healthy),
  );
});
