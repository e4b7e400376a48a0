import { eventually } from "../support/eventually";
import { maintain, offerUpdate, whileHostsReboot } from "../support/faults/maintenance";
import { bootsOf } from "../support/faults/reboots";
import { testTwoCallers } from "../support/faults/twoCallers";
import { deploy, expectAvailable } from "../support/restore/workload";
import type { Edit } from "../support/suite/stackFile";
import { allRolesWork, machines, three, threeMachines } from "../support/suite/threeMachines";
import { startWriter } from "../support/writes/writer";

/** Adds a worker, on which the client runs. */
const withWorker =
  (more: object = {}): Edit =>
  (stack) => {
    threeMachines(stack);
    stack.config["kubeadm-ha:workers"].push({ ...three.hostEntry("w1", 21), ...more });
  };

beforeAll(async () => {
  await three.ensureCluster(withWorker());
  await allRolesWork();
  await deploy(three, "budgeted");
  await three.kubectl(
    "create poddisruptionbudget budgeted --selector=app=budgeted --min-available=1",
  );
});

afterAll(async () => {
  three.writeStackFile(withWorker());
  await three.kubectl("delete poddisruptionbudget,deployment budgeted");
});

describe("kubeadm-ha maintenance", () => {
  it("reboots each host once while a client writes, also if it is interrupted, and leaves out one in maintenance", async () => {
    // Only for this command: Pulumi does not run with this stack file.
    three.writeStackFile(withWorker({ maintenance: true }));
    await three.kubectl("cordon cp1");
    const hosts = [...machines, "w1"];
    const before = await bootsOf(three, hosts);
    const writer = await startWriter(three, { on: "w1" });
    const stop = new AbortController();
    const onLine = (line: string): void => {
      if (line === "cp2: rebooting") stop.abort();
    };
    const lines = await whileHostsReboot(three, async () => {
      const first = maintain(three, ["--reboot", "always"], { onLine, signal: stop.signal });
      await expect(first).rejects.toThrow("was stopped");
      // cp2 does not answer at first.
      return eventually(180, () => maintain(three, ["--reboot", "always"]));
    });
    await writer.steady(Date.now());
    const { lost, gap } = await writer.stop();
    console.log(`gap: all machines rebooted one after the other: ${gap.toFixed(1)} s`);
    expect(lost).toEqual([]);
    expect(gap).toBeLessThan(10);
    expect(lines.slice(0, 2)).toEqual([
      "cp2: an earlier call was interrupted here",
      "cp2: back in service",
    ]);
    expect(lines.filter((line) => line.endsWith(": rebooting"))).toEqual(["cp3: rebooting"]);
    const after = await bootsOf(three, hosts);
    expect(after.map((boot, i) => boot !== before[i])).toEqual([true, true, true, false]);
    const cordoned = "get nodes --field-selector spec.unschedulable=true -o name";
    expect(await three.kubectl(cordoned)).toBe("node/cp1");
    await three.kubectl("uncordon cp1");
    await expectAvailable(three, "budgeted");
    await allRolesWork();
  });

  it("installs updates, and reboots only a host that needs it then", async () => {
    three.writeStackFile(withWorker());
    await offerUpdate(three, "w1");
    const lines = await whileHostsReboot(three, () => maintain(three, ["--packages", "w1", "cp1"]));
    expect(lines.slice(0, 3)).toEqual([
      "w1: draining",
      "w1: installing package updates: 1",
      "w1: rebooting",
    ]);
    expect(lines).toContain("cp1: nothing to do");
    expect(lines.at(-1)).toBe("the probe has passed");
    expect(await three.outputOf("w1", "dpkg-query -W -f '${Version}' kha-update")).toBe("2");
  });
});

describe("two callers", () => testTwoCallers(three, withWorker()));
