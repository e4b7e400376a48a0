import { spawn } from "node:child_process";
import { createInterface } from "node:readline";

import { attempt, type Result } from "../../../../lab/process";
import { clusterStatus, productCommand } from "../../../../lab/pulumi";
import { eventually } from "../eventually";
import type { Suite } from "../suite/suite";
import { powerOff, powerOn } from "./machines";

/** What `kubeadm-ha status` prints when the cluster is healthy. @throws if it is not within ten minutes. */
async function healthy({ lab }: Suite): Promise<string> {
  const { code, stdout, stderr } = await clusterStatus(lab, ["--wait", "10m"]);
  if (code !== 0) throw new Error(`the cluster is not healthy (${code}):\n${stderr}${stdout}`);
  return stdout;
}

/** Runs `kubeadm-ha drill`, and accepts any exit status. */
async function drill({ lab }: Suite, fault: string): Promise<Result> {
  const { program, args, options } = await productCommand(lab, "drill", [fault, "--yes"]);
  return attempt(program, args, { ...options, timeout: 600 });
}

/** Starts a drill, and kills it with `kill -9` when the fault has begun. @throws if it ends before. */
async function killedDrill({ lab }: Suite, fault: string): Promise<void> {
  const { program, args, options } = await productCommand(lab, "drill", [fault, "--yes"]);
  const child = spawn(program, args, {
    cwd: options.cwd,
    env: { ...process.env, ...options.env },
    stdio: ["ignore", "pipe", "inherit"],
  });
  const ended = new Promise<NodeJS.Signals | null>((resolve) =>
    child.on("close", (_, signal) => resolve(signal)),
  );
  createInterface({ input: child.stdout }).on("line", (line) => {
    if (line.endsWith("the fault has begun")) child.kill("SIGKILL");
  });
  expect(await ended).toBe("SIGKILL");
}

/** What a drill leaves on a host until its fault has ended. */
async function faultOn(suite: Suite, host: string): Promise<string> {
  const timer = "systemctl list-units --no-legend --plain 'kubeadm-ha-end-drill.*'";
  return suite.outputOf(host, `${timer}; nft list tables | grep kubeadm-ha-drill || true`);
}

/**
 * Tests drills on a suite's cluster, which has two control planes and two load balancers at least.
 *
 * @param controlPlanes their names. The last one is powered off once.
 */
export function testDrills(suite: Suite, controlPlanes: readonly string[]): void {
  beforeEach(() => healthy(suite));

  // A fault of a service, and one of a static pod. That of the network is in the next test.
  it.each(["virtual-ip", "etcd-leader"])(
    "%s: the cluster recovers, and the downtime is short",
    async (fault) => {
      // A backup may be running on a host, which refuses the drill then.
      const { code, stdout, stderr } = await eventually(120, async () => {
        const result = await drill(suite, fault);
        if (result.stderr.includes("is under way")) throw new Error(result.stderr);
        return result;
      });
      console.log(`drill ${fault} (${suite.lab.stack}):\n${stdout}${stderr}`);
      expect([code, stdout]).toEqual([0, expect.stringMatching(/^downtime: \d\.\d s$/m)]);
      expect(stdout).toMatch(/^the probe has passed$/m);
    },
  );

  it("a fault whose drill was killed ends by itself", async () => {
    const begin = Date.now();
    await eventually(120, () => killedDrill(suite, "control-plane"));
    const killed = Date.now();
    const left = await Promise.all(controlPlanes.map((name) => faultOn(suite, name)));
    expect(left.join("\n")).toMatch(/kubeadm-ha-end-drill\.timer[^]*table ip kubeadm-ha-drill/);
    await eventually(60, async () => {
      for (const name of controlPlanes)
        expect([name, await faultOn(suite, name)]).toEqual([name, ""]);
    });
    const seconds = (since: number): string => ((Date.now() - since) / 1000).toFixed(0);
    console.log(`the fault of a killed drill ended ${seconds(killed)} s later`);
    const status = await healthy(suite);
    console.log(`healthy ${seconds(begin)} s after the drill was started:\n${status}`);
  });

  it("no drill begins when a control plane is down", async () => {
    const down = controlPlanes.at(-1) ?? "";
    await powerOff(suite, down);
    try {
      const refused = /^error: the cluster is degraded, so no fault was caused:\n/m;
      // At first the API may be unavailable.
      await eventually(60, async () => {
        const { code, stdout, stderr } = await drill(suite, "api-server");
        expect([code, stdout, stderr]).toEqual([1, "", expect.stringMatching(refused)]);
        expect(stderr).toContain(`HostUnreachable: ${down}: `);
      });
    } finally {
      await powerOn(suite, down);
    }
    await healthy(suite);
  });
}
