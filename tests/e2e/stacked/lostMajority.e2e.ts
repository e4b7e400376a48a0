import { nodes } from "../support/cluster/nodes";
import { powerOff } from "../support/faults/machines";
import { restoring } from "../support/restore/backup";
import { deploy, write, written } from "../support/restore/workload";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");

beforeAll(async () => {
  await stacked.ensureAnyCluster();
});

// The lost machines still have the data of a majority: started again, they would be a second cluster.
afterAll(() => stacked.removeHosts());

describe("a cluster that has lost two of three etcd members", () => {
  it("is restored from the data of the last one, which are newer than any snapshot", async () => {
    await write(stacked, "last");
    await Promise.all(["cp1", "cp2"].map((name) => powerOff(stacked, name)));
    stacked.writeStackFile((stack) => {
      const entries = stack.config["kubeadm-ha:controlPlanes"];
      for (const entry of entries.slice(0, 2)) entry["gone"] = true;
      entries.push(stacked.hostEntry("cp4", 14), stacked.hostEntry("cp5", 15));
      restoring({ reason: "cp1 and cp2 lost", from: "member", host: "cp3" })(stack);
    });
    await stacked.addHosts();
    const { seconds } = await stacked.pulumiUp();
    console.log(`two of three control planes lost: restored in ${seconds.toFixed(1)} s`);
    expect(await written(stacked, "cp3")).toContain("last");
    const found = await nodes(stacked, "cp3");
    expect([...found.keys()].sort()).toEqual(["cp3", "cp4", "cp5", "w1"]);
    await deploy(stacked, "newest", "cp3");
  });
});
