// Faults of whole machines, on the README's three with a worker. A pod writes to the API, and a client outside asks the application.
import { setTimeout as sleep } from "node:timers/promises";

import { clusterStatus } from "../../../lab/pulumi";
import { eventually } from "../support/eventually";
import { runCommand } from "../support/faults/deadMachine";
import { HalfWorking, type Injection } from "../support/faults/halfWorking";
import {
  isolate,
  powerOff,
  powerOn,
  powerOnLost,
  reconnect,
  wipe,
} from "../support/faults/machines";
import {
  expectAdvice,
  hostKeyOf,
  recover,
  spareMachine,
  withLabFile,
  withoutLostWrites,
} from "../support/faults/recovery";
import { repair, statusOf } from "../support/faults/repair";
import { expectServing, expectStoodDown } from "../support/faults/standDown";
import { inNetworkOf } from "../support/hosts/hostSnapshot";
import { say } from "../support/life/stages";
import { restoring, snapshotOn } from "../support/restore/backup";
import { read, type Edit } from "../support/suite/stackFile";
import { machines, three, threeMachines, virtualIp } from "../support/suite/threeMachines";
import { expectVisit, publishApplication, writeVolume } from "../support/trust/application";
import { kubernetesVersion } from "../support/upgrade";
import { failedAfter, startClientPod, withClients } from "../support/writes/clients";

const hosts = [...machines, "w1"];
const cluster = new HalfWorking({
  suite: three,
  virtualIp,
  controlPlanes: machines,
  etcdHosts: machines,
  balancers: machines,
});
const holder = () => cluster.parts["the load balancer with the virtual IP"].host();
const standby = () => cluster.parts["the standby load balancer"].host();

const readme: Edit = (stack) => {
  const { config } = stack;
  [threeMachines, kubernetesVersion("1.34.3")].forEach((edit) => edit(stack));
  delete config["kubeadm-ha:monitoring"];
  config["kubeadm-ha:workers"] = [three.hostEntry("w1", 21)];
  config["kubeadm-ha:failover"] = "fast";
  config["kubeadm-ha:ingress"] = { enabled: true };
  config["kubeadm-ha:localStorage"] = { enabled: true };
};

async function expectHealthy(): Promise<void> {
  const { code, stdout } = await clusterStatus(three.lab, ["--wait", "6m"]);
  if (code !== 0) throw new Error(stdout);
}

/** Waits until `status` has this problem. @returns the text of all its problems. */
function problem(name: string, host: string): Promise<string> {
  return eventually(90, async () => {
    const { problems } = await statusOf(three);
    expect(problems).toContainEqual(
      expect.objectContaining({ name, text: expect.stringContaining(host) }),
    );
    const texts = problems.map((found) => `${found.name}: ${found.text}`).join("\n");
    say(texts);
    return texts;
  });
}

/** The load balancers that have taken the virtual IP since a time. */
async function takeoversSince(time: number): Promise<string[]> {
  const look = `journalctl -u keepalived --since @${Math.floor(time / 1000)} | grep -q 'Entering MASTER'`;
  const results = await Promise.all(machines.map((host) => three.onHost(host, look)));
  return machines.filter((_, i) => results[i].code === 0);
}

async function during(inject: Injection, host: string, work: () => Promise<unknown>) {
  const end = await inject(host);
  await work().finally(end);
}

beforeAll(async () => {
  three.writeStackFile(readme);
  await three.freshHosts();
  await three.pulumiUp();
  await Promise.all([
    publishApplication(three),
    writeVolume(three, "data", "w1"),
    startClientPod(three),
  ]);
}, 1_800_000);

afterAll(() => (process.env["KUBEADM_HA_KEEP"] === "1" ? undefined : three.removeHosts()));

describe("a cluster with all its machines", () => {
  beforeEach(expectHealthy);

  it("moves the virtual IP away from a link that loses packets, and `status` names the link", async () => {
    const host = await holder();
    const seen = await withClients(three, () =>
      during(cluster.lossyLink(30), host, async () => {
        await sleep(60_000);
        await problem("LinkLossy", host);
      }),
    );
    const failed = failedAfter("a lossy holder", seen, 20);
    expect(Math.max(failed.writes, failed.requests)).toBeLessThan(0.02);
    expect(await holder()).not.toBe(host);
  });

  it("keeps the virtual IP in place through an overload, a lossy standby and a lossy worker", async () => {
    const began = Date.now();
    // The loops are services, because `podman exec` would run them outside of the host's share of the processors.
    const busy = "systemd-run --quiet --collect timeout 120 bash -c 'while :; do :; done'";
    for (const host of hosts) await three.outputOf(host, `for _ in 1 2 3 4; do ${busy}; done`);
    await sleep(120_000);
    await during(cluster.lossyLink(30), await standby(), () => sleep(40_000));
    await during(cluster.lossyLink(30), "w1", () => sleep(40_000));
    expect(await takeoversSince(began)).toEqual([]);
  });

  it.each(["etcd's leader", "an etcd follower"] as const)(
    "passes over %s, frozen",
    async (name) => {
      const part = cluster.parts[name];
      const host = await part.host();
      const seen = await withClients(three, () =>
        during(cluster.faultsOf(part).freezes, host, () => sleep(25_000)),
      );
      expect(failedAfter(`${name} freezes`, seen, 15).writes).toBe(0);
    },
  );

  it("keeps the virtual IP from a standby that has lost its routes", async () => {
    const host = await standby();
    const seen = await withClients(three, () =>
      during(cluster.routeLoss, host, () => sleep(25_000)),
    );
    // The standby's API server and its etcd member are cut off too, which costs some writes at first.
    expect(failedAfter("a standby without routes", seen, 15).writes).toBe(0);
    expect(await takeoversSince(seen.began)).toEqual([]);
  });

  it("gets a node's ingress and firewall back after a flush", async () => {
    const [node, balancer] = [await standby(), await holder()];
    const seen = await withClients(three, async () => {
      await inNetworkOf(three, node, "nft flush ruleset");
      const began = Date.now();
      const seconds = async (host: string, command: string): Promise<number> => {
        await eventually(60, () => three.outputOf(host, command));
        return Math.round((Date.now() - began) / 1000);
      };
      const [ingress, firewall] = await Promise.all([
        seconds(balancer, `curl -sk -m 2 https://${three.addressOf(node)}:10443`),
        seconds(node, "nft list tables | grep kubeadm-ha-firewall"),
      ]);
      say(`back after a flush: ingress ${ingress} s, firewall ${firewall} s`);
      await sleep(began + 75_000 - Date.now());
    });
    expect(failedAfter("a flush", seen, 60)).toEqual({ writes: 0, requests: 0 });
  });

  describe("when the rules cannot come back by themselves", () => {
    let node: string;
    beforeEach(async () => {
      node = await standby();
      await three.outputOf(node, "sed -i s/portMappings/hidden/g /var/lib/cni/results/*");
    });

    it("names the ingress that does not answer, with a command that brings it back", async () => {
      await three.outputOf(node, "iptables -t nat -F CNI-HOSTPORT-DNAT");
      const [, command = ""] = /`kubectl (.*?)`/.exec(await problem("IngressNodeDown", node)) ?? [];
      await three.kubectl(command);
      await expectHealthy();
    });

    it("repairs the node's firewall and its ingress", async () => {
      await three.outputOf(node, "systemctl stop kubeadm-ha-restore-rules.timer");
      await inNetworkOf(three, node, "nft flush ruleset");
      await problem("FirewallDown", node);
      const { code, output } = await repair(three, [node, "--yes"]);
      say(output);
      expect({ code, output }).toMatchObject({
        code: 0,
        output: expect.stringContaining("IngressNodeDown"),
      });
      await three.outputOf(node, "systemctl is-active kubeadm-ha-restore-rules.timer");
      await expectHealthy();
    });
  });

  it("lets a standby take the virtual IP after its interface was created again", async () => {
    const first = await holder();
    const others = machines.filter((host) => host !== first);
    for (const host of others) await cluster.interfaceRecreation(host);
    await sleep(15_000);
    const seen = await withClients(three, () =>
      during(
        cluster.shell("systemctl stop keepalived", "systemctl start keepalived"),
        first,
        async () => {
          await eventually(15, async () => expect(others).toContain(await holder()));
          await sleep(20_000);
        },
      ),
    );
    expect(failedAfter("the holder stops beside new interfaces", seen, 15).writes).toBe(0);
  });
});

describe("the site's power returns", () => {
  /** The seconds from the kubelet's first start after a boot to etcd's. */
  async function etcdDelayOn(host: string, boot: number): Promise<number> {
    const started = "grep 'Starting kubelet' | awk 'NR == 1 { print $1 }'";
    const kubelet = `journalctl --since @${Math.floor(boot / 1000)} -u kubelet -o short-unix | ${started}`;
    const etcd = 'date +%s -d "$(ps -o lstart= -p "$(pgrep -xo etcd)")"';
    const [first, second] = await Promise.all(
      [kubelet, etcd].map(async (command) => Number(await three.outputOf(host, command))),
    );
    return second - first;
  }

  /** Cuts the power of all these hosts, and gives it back to one group after the other. */
  async function cutPower(name: string, order: readonly (readonly string[])[]): Promise<void> {
    await Promise.all(order.flat().map((host) => powerOff(three, host)));
    const boot = Date.now();
    for (const group of order) {
      await Promise.all(group.map((host) => powerOn(three, host)));
      await sleep(20_000);
    }
    await expectHealthy();
    await expectVisit(three, "hello");
    for (const host of machines) await expectServing(three, host);
    const delays = await Promise.all(machines.map((host) => etcdDelayOn(host, boot)));
    say(
      `${name}: etcd starts ${delays.map((one) => one.toFixed(1)).join(", ")} s after its kubelet`,
    );
    expect(Math.max(...delays)).toBeLessThan(30);
  }

  it("to the three machines at once, and the worker's client loses no write", async () => {
    const seen = await withClients(three, () => cutPower("at once", [machines]));
    failedAfter("the power of the three machines", seen, 0);
    expect(seen.lost).toEqual([]);
  });

  it.each([
    ["cp3 first", [["cp3"], ["w1", "cp2"], ["cp1"]]],
    ["cp3 last", [["w1", "cp1"], ["cp2"], ["cp3"]]],
  ])("to %s, and no host stands down", cutPower);
});

describe("two machines are lost, and the third is restored", () => {
  const lost = ["cp2", "cp3"];
  const namespace = "both-clusters";
  const state = "/var/lib/kubeadm-ha";

  it("names a volume whose directory is gone before the restore, after it, and in `status`", async () => {
    await three.kubectl(`create namespace ${namespace}`);
    await three.outputOf("w1", "rm -r /var/lib/local-storage/*_data");
    await problem("VolumeDataMissing", "default/data");
    for (const host of lost) await three.outputOf(host, `cp ${state}/roster /root && sync`);
    const from = await snapshotOn(three, "cp1");
    const restore = restoring({ reason: "two machines lost", from, host: "cp1" });
    await Promise.all(lost.map((host) => powerOff(three, host)));
    three.writeStackFile((stack) => {
      [readme, restore].forEach((edit) => edit(stack));
      for (const entry of stack.config["kubeadm-ha:controlPlanes"].slice(1)) entry["gone"] = true;
    });
    const plan = await runCommand(three, ["plan", "--live"]);
    const { output } = await three.pulumiUp();
    expect(plan).toMatchObject({ stdout: expect.stringContaining("default/data") });
    expect(output).toContain("default/data");
  });

  it("gives the application an empty volume after the printed fix", async () => {
    expect(await problem("VolumeDataMissing", "default/data")).toContain("delete the claim");
    await three.kubectl("delete job/data persistentvolumeclaim/data");
    await writeVolume(three, "data", "w1");
    const { problems } = await statusOf(three);
    expect(problems.map(({ name }) => name)).not.toContain("VolumeDataMissing");
  });

  it("is not healthy with one etcd member", () => problem("RedundancyLost", "cp2"));

  it("loses no write when they return", async () => {
    const seen = await withClients(three, async () => {
      await Promise.all(lost.map((host) => powerOnLost(three, host)));
      await sleep(45_000);
    });
    failedAfter("the lost machines return", seen, 0);
    for (const host of lost) await expectStoodDown(three, host);
    await expectServing(three, "cp1");
    expect(seen.lost).toEqual([]);
    expect(await three.kubectl("get nodes -o name")).toBe("node/cp1\nnode/w1");
    say((await clusterStatus(three.lab, [])).stdout);
  });

  it("prevails when they have booted before it", async () => {
    const asTheyWereLost = `cp /root/roster ${state} && rm ${state}/stood-down &&
      mv /var/lib/kubeadm-ha/stopped-manifests/*.yaml /etc/kubernetes/manifests && sync`;
    for (const host of lost) await three.outputOf(host, asTheyWereLost);
    await Promise.all(lost.map((host) => powerOff(three, host)));
    const seen = await withClients(
      three,
      async () => {
        await powerOff(three, "cp1");
        await Promise.all(lost.map((host) => powerOnLost(three, host)));
        await eventually(180, () => three.kubectl("get --raw /readyz", { on: "cp2" }));
        const served = Date.now();
        await sleep(20_000);
        await powerOn(three, "cp1");
        const returned = Date.now();
        for (const host of lost) await eventually(180, () => expectStoodDown(three, host));
        const seconds = (time: number) => Math.round((Date.now() - time) / 1000);
        say(
          `they served for ${seconds(served)} s, ${seconds(returned)} s of them after cp1's boot`,
        );
      },
      namespace,
    );
    say(`${seen.lost.length} acknowledged writes are lost`);
    await expectServing(three, "cp1");
  });

  it("takes them back in a run", async () => {
    three.writeStackFile(readme);
    await three.pulumiUp();
    await expectHealthy();
    for (const host of machines) await expectServing(three, host);
  });
});

describe("one command after `status`", () => {
  const withoutGone: Edit = ({ config }) => {
    for (const entry of config["kubeadm-ha:controlPlanes"]) delete entry["gone"];
  };
  const keep = (name: string) => three.kubectl(`create configmap ${name}`);
  const expectKept = (name: string) => three.kubectl(`get configmap ${name}`);

  beforeEach(expectHealthy);

  it("brings a deleted namespace back, although it is killed twice, and only once", async () => {
    await three.kubectl("create namespace shop");
    await snapshotOn(three, "cp2");
    await three.kubectl("delete namespace shop");
    await three.kubectl("create namespace newer");
    const words = ["restore", "latest", "--yes"];
    const shown = await recover(three, words, /fetch-snapshot creating/);
    expect(shown).toContain("the restore loses these namespaces: newer");
    await recover(three, words, /cluster-restore creating/);
    await recover(three, words);
    await three.kubectl("get namespace shop");
    await keep("restored");
    expect(await recover(three, words)).toContain("This restore has ended");
    await expectKept("restored");
    expect(read(three.lab.stackFile).config).not.toHaveProperty("restore");
    await three.pulumiPreview(["--expect-no-changes"]);
  });

  it("replaces a worker by its reinstalled self, although it is killed twice", async () => {
    await wipe(three, "w1");
    await expectAdvice(three, "replace w1");
    const words = ["replace", "w1", "--yes"];
    const shown = await recover(three, words, /w1-prepare updating/);
    expect(shown).toContain("the claim default/data loses its data");
    await recover(three, words, /w1-join updating/);
    await recover(three, words);
    expect(await recover(three, words)).toContain("w1 has been replaced; nothing was changed");
    await three.kubectl("delete job/data persistentvolumeclaim/data");
    await expectVisit(three, "hello");
  });

  it("goes on with one machine of three, and takes the others back erased", async () => {
    await writeVolume(three, "third", "cp3");
    await withoutLostWrites(three, async () => {
      await Promise.all(["cp2", "cp3"].map((host) => powerOff(three, host)));
      await expectAdvice(three, "restore");
      const shown = await recover(three, ["restore", "member", "--gone", "cp2,cp3", "--yes"]);
      expect(shown).toContain("default/third on cp3");
      await three.kubectl("delete job/third persistentvolumeclaim/third");
      for (const host of ["cp2", "cp3"]) {
        await withLabFile(three, withoutGone, () => wipe(three, host));
        await expectAdvice(three, `replace ${host}`);
        const hostKey = await hostKeyOf(three, host);
        await recover(three, ["replace", host, "--host-key", hostKey, "--yes"]);
      }
    });
    await expectHealthy();
  });

  it("replaces a dead control plane node by a spare machine, after the one that comes and goes is mended", async () => {
    const { login, hostKey } = await spareMachine(three, "spare", 14);
    // `status` takes a fault shortly after a run for that run's work.
    await sleep(90_000);
    await withoutLostWrites(three, async () => {
      await powerOff(three, "cp2");
      await expectAdvice(three, "replace cp2");
      const cutOff = async (seconds: number): Promise<void> => {
        await isolate(three, "cp3");
        await sleep(seconds * 1000);
      };
      for (const seconds of [15, 15]) {
        await cutOff(seconds).finally(() => reconnect(three, "cp3"));
        await sleep(20_000);
      }
      const whileThere = await clusterStatus(three.lab, []);
      await cutOff(10);
      const whileAway = await clusterStatus(three.lab, []).finally(() => reconnect(three, "cp3"));
      for (const { stdout } of [whileThere, whileAway]) {
        say(stdout);
        expect(stdout).toMatch(/cp3( or cp1)? comes and goes, and etcd needs it while cp2 is away/);
      }
      await expectAdvice(three, "replace cp2");
      await recover(three, ["replace", "cp2", "--with", login, "--host-key", hostKey, "--yes"]);
    });
    await expectHealthy();
    await expectVisit(three, "hello");
  });
});
