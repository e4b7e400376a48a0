import { existsSync } from "node:fs";

import { lockHolders } from "../../../lab/state";
import { readyNodes } from "../support/cluster/nodes";
import { eventually } from "../support/eventually";
import { disturbUp, logged } from "../support/faults/disturbedRun";
import { forwardTo } from "../support/faults/loopback";
import { powerOff, powerOn } from "../support/faults/machines";
import { expectClean } from "../support/hosts/leftovers";
import { addVpn, behindVpn } from "../support/hosts/vpn";
import { refusedUp } from "../support/messages/refusal";
import { failureOf } from "../support/messages/stepFailure";
import { bastionPort, writeBehindBastion, writeForTheLab } from "../support/suite/bastion";
import { agentSocketOf, startCertifiedAgent } from "../support/suite/certifiedAgent";
import { Project, settingsOf } from "../support/suite/project";
import { runPulumi } from "../support/suite/pulumiRun";
import { small, smallHosts, smallNodes } from "../support/suite/smallCluster";
import type { Edit } from "../support/suite/stackFile";
import { balancer } from "../support/suite/stackedCluster";

const withThirdWorker: Edit = (stack) => {
  stack.config["kubeadm-ha:workers"].push(small.hostEntry("w3", 23));
};

beforeAll(async () => {
  writeForTheLab();
  await small.freshHosts();
});

afterAll(() => small.removeHosts());

describe("hosts behind a jump host", () => {
  it("become a cluster, with all logins through the jump host", async () => {
    const address = small.addressOf(balancer);
    writeBehindBastion();
    // Before, the lab has logged in directly.
    const since = (Date.now() / 1000).toFixed(3);
    const run = await small.pulumiUp();
    console.log(`creation through a jump host: ${run.seconds.toFixed(1)} s`);
    expect(await readyNodes(small)).toEqual(smallNodes);
    for (const host of smallHosts) {
      const logins = await small.outputOf(
        host,
        `journalctl --since @${since} --no-pager -t sshd | grep 'Accepted publickey'`,
      );
      const from = new Set([...logins.matchAll(/ from (\S+) port /g)].map(([, at]) => at));
      // The jump host also has logins from outside.
      if (host === balancer) expect(from).toContain(address);
      else expect([...from]).toEqual([address]);
    }
    expect((await small.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });
});

describe("a jump host that refuses connections", () => {
  it("is reported as the cause for every host", async () => {
    const forwarder = await forwardTo(bastionPort());
    await forwarder.close();
    writeBehindBastion(undefined, forwarder.port);
    const output = await refusedUp(small, "a jump host that refuses connections");
    for (const host of smallHosts) {
      const { what, fix } = failureOf(output, host);
      expect(what).toMatch(/^nothing accepts SSH connections: the jump host at 127\.0\.0\.1:\d+$/);
      expect(fix).toMatch(/ssh\.bastion.*run `pulumi up` again/);
    }
    expect(output).not.toContain("gone: true");
    writeBehindBastion();
    expect((await small.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });
});

describe("a host behind a jump host that is powered off during a step", () => {
  it("keeps the run waiting until Ctrl-C is pressed twice; the next run continues when it is back", async () => {
    writeForTheLab(withThirdWorker);
    await small.addHosts();
    writeBehindBastion(withThirdWorker);
    const run = await disturbUp(
      small,
      logged(small, "w3", "prepare-node: installing"),
      async () => {
        await small.outputOf("w3", "timeout 60 bash -c 'until pgrep -x dpkg; do sleep 0.05; done'");
        await powerOff(small, "w3");
        // After the first Ctrl-C Pulumi waits for running steps, and this one does not end.
        await staysFor(5, pressCtrlC());
        pressCtrlC();
      },
    );
    console.log(`ended ${run.secondsAfter.toFixed(1)} s after the second Ctrl-C`);
    expect(run.code).not.toBe(0);
    expect(run.secondsAfter).toBeLessThan(60);
    await runPulumi(small.lab, ["cancel", "--yes"]);
    writeForTheLab(withThirdWorker);
    await powerOn(small, "w3");
    writeBehindBastion(withThirdWorker);
    await small.pulumiUp();
    expect(await readyNodes(small)).toEqual([...smallNodes, "w3"]);
    expect((await small.pulumiUp(["--expect-no-changes"])).changed).toEqual([]);
  });
});

describe("pulumi destroy through the jump host", () => {
  it("cleans every host, the jump host among them", async () => {
    await small.pulumiDestroy();
    await expectClean(small, [...smallHosts, "w3"]);
  });
});

describe("with a certificate among the agent's ten keys, and hosts in a VPN", () => {
  const project = new Project();
  const env = { SSH_AUTH_SOCK: agentSocketOf(project) };
  const nodes = ["cp1", "w1"];
  let endAgent: (() => void) | undefined;

  afterAll(() => {
    endAgent?.();
    project.remove();
  });

  it("init and pulumi up create a cluster through the jump host", async () => {
    const jump = `admin@127.0.0.1:${bastionPort()}`;
    const { kubernetes, containerd } = settingsOf(small);
    // For Debian 12, `init` would propose Docker's package, which the lab would have to build.
    containerd.package = "containerd";
    project.write("lab.yaml", JSON.stringify({ kubernetes, containerd }));
    await Promise.all([project.install(), addVpn(small, nodes, [behindVpn])]);
    endAgent = await startCertifiedAgent(project, small, [balancer, ...nodes]);
    const hosts = nodes.map((name) => `admin@${small.addressOf(name)}`);
    const options = ["--jump", jump, "--pod-network", "flannel", "--settings", "lab.yaml", "--yes"];
    const init = await project.kubeadmHa(["init", ...hosts, ...options], { env });
    expect(init).toMatchObject({ code: 0 });
    await project.pulumi(["up", "--yes", "--skip-preview"], { env });
    expect(await project.kubeadmHa(["status", "--probe"], { env })).toMatchObject({ code: 0 });
    const flannel = await small.outputOf("w1", "cat /run/flannel/subnet.env");
    expect(flannel).toContain("FLANNEL_MTU=1450");
    expect(flannel).not.toContain(behindVpn);
    const last = "journalctl --no-pager -t sshd | grep 'Accepted publickey' | tail -n 1";
    expect(await small.outputOf("w1", last)).toMatch(
      new RegExp(` from ${small.addressOf(balancer)} .*-CERT .* ID person `),
    );
  });
});

/** Ctrl-C, which a terminal sends to the whole foreground process group. @returns Pulumi's process id. */
function pressCtrlC(): number {
  const [engine, ...more] = lockHolders(small.lab);
  if (engine === undefined || more.length > 0)
    throw new Error("there is not exactly one running Pulumi");
  process.kill(-engine, "SIGINT");
  return engine;
}

/** Expects that a process keeps running for some seconds. */
async function staysFor(seconds: number, pid: number): Promise<void> {
  const end = Date.now() + seconds * 1000;
  await eventually(seconds + 5, () => {
    expect(existsSync(`/proc/${pid}`)).toBe(true);
    return Date.now() < end ? Promise.reject(new Error("not long enough")) : Promise.resolve();
  });
}
