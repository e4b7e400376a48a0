import { spawn } from "node:child_process";
import { createInterface } from "node:readline";

import { clusterStatus, maintenance, productCommand } from "../../../../lab/pulumi";
import { eventually } from "../eventually";
import type { Edit } from "../suite/stackFile";
import type { Suite } from "../suite/suite";
import { startWriter } from "../writes/writer";
import { maintain, whileHostsReboot } from "./maintenance";
import { bootsOf } from "./reboots";

/** `KUBEADM_HA_ROUNDS` repeats the race. */
const rounds = Array.from(
  { length: Number(process.env["KUBEADM_HA_ROUNDS"] ?? 1) },
  (_, i) => i + 1,
);

const refusalBy = (operation: string): RegExp =>
  new RegExp(`another operation is under way on this cluster: ${operation} by .+, since .+ UTC`);

/**
 * Tests that the cluster admits one caller at a time. The suite has the control planes cp1 to cp3, and the worker w1.
 *
 * @param shape gives the stack file with which the cluster runs.
 */
export function testTwoCallers(suite: Suite, shape: Edit): void {
  /** Each of these ends with `undefined` if it has succeeded, and otherwise with what it has printed. */
  const reboot = async (host: string): Promise<string | undefined> => {
    const { code, stderr } = await maintenance(suite.lab, ["--reboot", "always", host], {});
    return code === 0 ? undefined : stderr;
  };
  const up = (): Promise<string | undefined> => suite.pulumiUp().then(() => undefined, String);
  const restartApiServers = (round: number): void =>
    suite.writeStackFile((stack) => {
      shape(stack);
      const extraArgs = [{ name: "event-ttl", value: `${60 + round}m` }];
      stack.config["kubeadm-ha:kubernetes"].cluster = { apiServer: { extraArgs } };
    });
  const holder = async (): Promise<string | undefined> =>
    JSON.parse((await clusterStatus(suite.lab, ["--json"])).stdout).operation?.holder;

  async function whileWriting<T>(what: string, run: () => Promise<T>): Promise<T> {
    const writer = await startWriter(suite, { on: "w1" });
    const result = await whileHostsReboot(suite, run);
    await writer.steady(Date.now());
    const { lost, gap } = await writer.stop();
    console.log(`gap: ${what}: ${gap.toFixed(1)} s\n${JSON.stringify(result)}`);
    expect(lost).toEqual([]);
    expect(gap).toBeLessThan(10);
    expect(await suite.kubectl("-n kube-system get leases -o name")).not.toContain("/kubeadm-ha");
    return result;
  }

  it.each(rounds)(
    "of two maintenances and a run that restarts API servers, which begin together, two are refused (%i)",
    async (round) => {
      const hosts = ["cp1", "cp3"];
      const before = await bootsOf(suite, hosts);
      restartApiServers(round);
      const ends = await whileWriting("two maintenances and a run", () =>
        Promise.all([up(), ...hosts.map(reboot)]),
      );
      const [ofRun, ...ofMaintenances] = ends;
      const winner = ofRun === undefined ? "pulumi up" : "kubeadm-ha maintenance";
      const refusal = expect.stringMatching(refusalBy(winner));
      expect(ends.filter(Boolean)).toEqual([refusal, refusal]);
      const rebooted = (await bootsOf(suite, hosts)).map((boot, i) => boot !== before[i]);
      expect(rebooted).toEqual(ofMaintenances.map((end) => end === undefined));
    },
  );

  it("after kill -9 of a maintenance, the same command continues", async () => {
    const args = ["--reboot", "always", "cp2", "--yes"];
    const { program, args: all, options } = await productCommand(suite.lab, "maintenance", args);
    const lines = await whileWriting("a killed maintenance", async () => {
      const env = { ...process.env, ...options.env };
      const child = spawn(program, all, {
        cwd: options.cwd,
        env,
        stdio: ["ignore", "pipe", "ignore"],
      });
      for await (const line of createInterface({ input: child.stdout })) {
        if (line === "cp2: rebooting") child.kill("SIGKILL");
      }
      expect(child.killed).toBe(true);
      return maintain(suite, args);
    });
    expect(lines.slice(0, 2)).toEqual([
      "cp2: an earlier call was interrupted here",
      "cp2: back in service",
    ]);
    expect(lines).not.toContain("cp2: rebooting");
  });

  it("status shows the run that has the lock, and a maintenance is refused meanwhile", async () => {
    restartApiServers(0);
    const later = async (): Promise<string | undefined> => {
      await eventually(90, async () => expect(await holder()).toMatch(/^pulumi up by /));
      return reboot("cp3");
    };
    const ends = await whileWriting("a run, and then a maintenance", () =>
      Promise.all([up(), later()]),
    );
    expect(ends).toEqual([undefined, expect.stringMatching(refusalBy("pulumi up"))]);
  });
}
