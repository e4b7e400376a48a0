import { nodes } from "../support/cluster/nodes";
import { powerOff, powerOn } from "../support/faults/machines";
import { expectClean } from "../support/hosts/leftovers";
import type { Edit, StackFile } from "../support/suite/stackFile";
import { stackedCluster } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");
const cluster = stackedCluster(stacked);

const withSecondWorker: Edit = ({ config }) =>
  void config["kubeadm-ha:workers"].push(stacked.hostEntry("w2", 22));

beforeAll(() => stacked.ensureCluster());

/** The hosts that the last verification skipped. */
const unavailable = async (): Promise<unknown> =>
  (await stacked.stackOutput<{ unavailable: unknown }>("health")).unavailable;

describe("a worker that is down, without `maintenance: true`", () => {
  it("does not prevent another worker from joining", async () => {
    // The lab starts all hosts of the stack file, so the new host is created before w1 is powered off.
    stacked.writeStackFile(withSecondWorker);
    await stacked.addHosts();
    await powerOff(stacked, "w1");
    const run = await stacked.pulumiUp();
    expect(run.output).toContain("w1 does not answer, so this run leaves its firewall as it is");
    expect(run.output).toMatch(/cp1: verify: down, and so not verified: w1\n/);
    expect(await unavailable()).toEqual(["w1"]);
    expect((await nodes(stacked)).get("w2")?.ready).toBe(true);
  });
});

describe("the first control plane, down and in maintenance", () => {
  /** Changes a label, removes the second worker, and changes a setting of every control plane. */
  const meanwhile = (maintenance: boolean) => (stack: StackFile) => {
    const [first] = stack.config["kubeadm-ha:controlPlanes"];
    const [worker] = stack.config["kubeadm-ha:workers"];
    if (maintenance) Object.assign(first ?? {}, { maintenance });
    Object.assign(worker ?? {}, { labels: { "example.com/disk": "ssd" } });
    stack.config["kubeadm-ha:loginUserKubeconfig"] = false;
  };

  it("does not prevent other changes", async () => {
    await powerOn(stacked, "w1");
    await cluster.healthy();
    await powerOff(stacked, "cp1");
    stacked.writeStackFile(meanwhile(true));
    const preview = await stacked.pulumiPreview();
    expect(preview.output).toContain("in maintenance: cp1.");
    const run = await stacked.pulumiUp();
    console.log(`changes without the first control plane: ${run.seconds.toFixed(1)} s`);
    expect(run.output).toContain("in maintenance: cp1.");
    expect(run.changed.filter((line) => / cp1-/.test(line))).toEqual([]);
    expect(run.changed).toContain("updated cp2-join");
    expect(await unavailable()).toEqual(["cp1"]);
    const found = await nodes(stacked, "cp2");
    expect([...found.keys()].sort()).toEqual(["cp1", "cp2", "cp3", "w1"]);
    expect(found.get("w1")?.labels).toMatchObject({ "example.com/disk": "ssd" });
    expect(run.changed).toContain("deleted w2-teardown");
    await expectClean(stacked, ["w2"]);
    await stacked.removeSurplus();
  });

  it("receives the missed changes when it is back", async () => {
    const before = (await nodes(stacked, "cp2")).get("cp1")?.uid;
    await powerOn(stacked, "cp1");
    await cluster.healthy();
    stacked.writeStackFile(meanwhile(false));
    const run = await stacked.pulumiUp();
    expect(run.output).not.toContain("in maintenance");
    const missed = run.changed.filter((line) => / cp1-/.test(line)).sort();
    const forSetting = ["certificates", "join", "update", "verify-kubelets"];
    const forRemovedWorker = ["preflight", "firewall", "dismiss-hosts"];
    expect(missed).toEqual(
      [...forSetting, ...forRemovedWorker].map((step) => `updated cp1-${step}`).sort(),
    );
    expect(await stacked.stackOutput("health")).toMatchObject({
      nodes: 4,
      etcdMembers: 3,
      unavailable: [],
    });
    expect((await nodes(stacked)).get("cp1")).toMatchObject({ uid: before, ready: true });
    await stacked.pulumiUp(["--expect-no-changes"]);
  });
});
