import yaml from "js-yaml";

import { existingHost, stopHost } from "../../../lab/hosts/machine";
import { clusterStatus } from "../../../lab/pulumi";
import { nodes } from "../support/cluster/nodes";
import { sandboxImage } from "../support/cluster/sandboxImage";
import { eventually } from "../support/eventually";
import { powerOff, powerOn, reboot } from "../support/faults/machines";
import { LabReader } from "../support/manual/labReader";
import { procedures } from "../support/manual/procedures";
import { write, written } from "../support/restore/workload";
import { entriesOf } from "../support/suite/smallCluster";
import type { Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const cluster = suite("special");
const reader = new LabReader(cluster);
/** The tests also work with cp1 to cp3, which takes about twice as long. */
const controlPlanes = ["cp1"];
const hosts = ["lb", ...controlPlanes, "w1"];
const [oldSubnet, newSubnet] = [cluster.origin.network[1], "198.18.126"];
const ledger = "/srv/ledger";

function writeStackFile(...edits: readonly Edit[]): void {
  cluster.writeStackFile((stack) => {
    stack.config["kubeadm-ha:controlPlanes"].splice(controlPlanes.length);
    stack.config["kubeadm-ha:workers"].splice(1);
    for (const edit of edits) edit(stack);
  });
}

async function apply(...objects: readonly object[]): Promise<void> {
  const input = JSON.stringify({ apiVersion: "v1", kind: "List", items: objects });
  await cluster.kubectl("apply -f -", { input });
}

/** A StatefulSet with one pod that does nothing. */
async function statefulSet(name: string, pod: object, container: object = {}): Promise<object> {
  const labels = { app: name };
  const containers = [{ name, image: await sandboxImage(cluster), ...container }];
  const template = { metadata: { labels }, spec: { containers, ...pod } };
  const spec = { serviceName: name, selector: { matchLabels: labels }, template };
  return { apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name }, spec };
}

const onWorker = {
  matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["w1"] }],
};

/** Starts the pod ledger-0, with a file in a local volume of w1. */
async function openLedger(): Promise<void> {
  await cluster.outputOf("w1", `mkdir -p ${ledger} && echo kept > ${ledger}/entry`);
  const metadata = { name: "ledger" };
  const size = { storage: "1Mi" };
  const common = { accessModes: ["ReadWriteOnce"], storageClassName: "" };
  const nodeAffinity = { required: { nodeSelectorTerms: [onWorker] } };
  const volume = { ...common, capacity: size, hostPath: { path: ledger }, nodeAffinity };
  const claim = { ...common, resources: { requests: size }, volumeName: "ledger" };
  await apply(
    { apiVersion: "v1", kind: "PersistentVolume", metadata, spec: volume },
    { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: claim },
    await statefulSet(
      "ledger",
      { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "ledger" } }] },
      { volumeMounts: [{ name: "data", mountPath: "/data" }] },
    ),
  );
}

/** Waits until a container on w1 has the ledger's file. The pod's status would not show that, because it may be from before a reboot. */
function expectLedger(): Promise<void> {
  return eventually(120, async () =>
    expect(await cluster.outputOf("w1", "cat /proc/[0-9]*/root/data/entry")).toBe("kept"),
  );
}

/** Waits until a table of `kubectl get pods` has this pod as Ready, and the pattern matches the rest of its line. */
function expectRunning(command: string, pod: string, rest = ""): Promise<void> {
  return eventually(120, async () =>
    expect(await reader.run(command)).toMatch(new RegExp(`\\b${pod} +1/1 +Running .*${rest}`)),
  );
}

const powerAllOn = (): Promise<unknown> => Promise.all(hosts.map((host) => powerOn(cluster, host)));

/** A test that gives the next one a working cluster, also if it fails. */
function procedure(name: string, test: () => Promise<void>): void {
  it(name, async () => {
    try {
      await test();
    } catch (error) {
      await powerAllOn();
      await eventually(90, () => cluster.kubectl("uncordon w1")).catch(console.log);
      await cluster.kubectl("taint node w1 node.kubernetes.io/out-of-service-").catch(() => "");
      console.log((await clusterStatus(cluster.lab, ["--wait", "1m"])).stdout);
      throw error;
    }
  });
}

beforeAll(async () => {
  writeStackFile();
  await cluster.freshHosts();
  await cluster.pulumiUp();
  await openLedger();
  await expectLedger();
});

afterAll(async () => {
  if (process.env["KUBEADM_HA_KEEP"] !== "1") await cluster.removeHosts();
});

procedure("`out-of-service` lets a StatefulSet's pod leave a dead node", async () => {
  const { declare, pods, end, status } = procedures.deadNode();
  const preferred = [{ weight: 100, preference: onWorker }];
  await apply(
    await statefulSet("roaming", {
      affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: preferred } },
      tolerations: [
        { key: "node-role.kubernetes.io/control-plane", operator: "Exists" },
        // This stands for the five minutes of other pods.
        {
          key: "node.kubernetes.io/unreachable",
          effect: "NoExecute",
          operator: "Exists",
          tolerationSeconds: 0,
        },
      ],
    }),
  );
  await expectRunning(pods, "roaming-0", " w1 ");
  await powerOff(cluster, "w1");
  await eventually(120, async () =>
    expect(await reader.run(pods)).toMatch(/roaming-0 .* Terminating .* w1 /),
  );

  await reader.run(`${declare} --yes`);
  await expectRunning(pods, "roaming-0", " cp\\d ");
  await powerOn(cluster, "w1");
  await reader.run(end);
  await reader.healthy(status);
  await expectLedger();
});

procedure("the cluster returns from a power outage of all hosts", async () => {
  const { status, pods } = procedures.powerOutage();
  await write(cluster, "before-outage");
  await Promise.all(hosts.map((host) => powerOff(cluster, host)));
  await powerAllOn();
  await reader.healthy(status);
  await expectRunning(pods, "ledger-0");
  await expectLedger();
  expect(await written(cluster)).toContain("before-outage");
});

procedure("the cluster is shut down and started", async () => {
  const { before, backup, workers, others, after } = procedures.shutdown();
  await reader.healthy(before);
  await reader.run(backup);
  for (const command of [workers, others]) {
    // A host may close the connection before `ssh` has the exit code.
    await reader.run(command.replace("; done", " || true; done"));
    await Promise.all(reader.hostsIn(command).map(awaitShutdown));
  }
  await powerAllOn();
  await reader.healthy(after);
  await expectLedger();
});

/** Expects that the host's shutdown has begun, and gives it the lab's time limit. */
async function awaitShutdown(host: string): Promise<void> {
  await eventually(20, async () => {
    const { stdout } = await cluster.onHost(host, "systemctl is-system-running");
    expect(stdout).not.toMatch(/running|degraded|starting/);
  });
  await stopHost(await existingHost(cluster.lab, host));
}

procedure("a changed SSH host key is accepted, and the node is left as it is", async () => {
  const { scan, print, fingerprint, onConsole, planned, up, status } = procedures.hostKey();
  const identify = async (): Promise<object> => ({
    node: (await nodes(cluster)).get("w1")?.uid,
    kubelet: await cluster.outputOf("w1", "systemctl show --value -p MainPID kubelet"),
  });
  const before = await identify();
  await cluster.outputOf("w1", "rm /etc/ssh/ssh_host_* && ssh-keygen -A && systemctl restart ssh");

  const { host, port } = cluster.hostEntry("w1", 21).ssh;
  const script = [scan.replace("192.168.1.21", `-p ${port} ${host}`), print, fingerprint];
  const [hostKey, shown] = (await eventually(20, () => reader.run(script.join("\n")))).split("\n");
  expect(shown).toContain((await cluster.outputOf("w1", onConsole)).split(" ")[1]);
  writeStackFile(({ config }) => {
    for (const worker of config["kubeadm-ha:workers"]) Object.assign(worker.ssh, { hostKey });
  });
  const output = await reader.run(up);
  await reader.healthy(status);
  expect(await identify()).toEqual(before);
  expect(output).toContain(planned);
  // This gives the lab's known_hosts the new key.
  await powerOn(cluster, "w1");
});

// The lab has no packages of another release, so a reboot stands for the upgrade itself.
procedure("a worker is taken out of service for a release upgrade, and returns", async () => {
  const { before, drain, drift, uncordon, after } = procedures.osUpgrade();
  await reader.healthy(before);
  await reader.run(drain);
  await reboot(cluster, ["w1"]);
  expect(await eventually(30, () => reader.run(drift))).toContain("without drift");
  await reader.run(uncordon);
  await reader.healthy(after);
  await expectLedger();
});

/** A host keeps its previous address, at which the lab publishes its SSH server. But it no longer reaches those of the other hosts. */
async function giveNewAddress(host: string): Promise<void> {
  const address = cluster.addressOf(host).replace(oldSubnet, newSubnet);
  await cluster.outputOf(
    host,
    `ip address add ${address}/24 dev eth0 && ip route add unreachable ${oldSubnet}.0/24`,
  );
}

const newAddresses: Edit = (stack) => {
  for (const entry of entriesOf(stack)) entry.address = entry.address.replace(oldSubnet, newSubnet);
};

/** Adds the sections of a block of the manual. */
function sectionsOf(block: string): Edit {
  const own = yaml.load(block.replaceAll("192.168.1", oldSubnet)) as { config: object };
  return ({ config }) => {
    for (const [key, value] of Object.entries(own.config)) config[`kubeadm-ha:${key}`] = value;
  };
}

// This is the last test, because the new addresses do not outlast a reboot.
it("all hosts move to another subnet, with etcd's data, its snapshots and the local volume", async () => {
  const { before, release, settings, move, planned, finish, after, status } = procedures.subnet();
  const [, snapshot] = /^created the snapshot (\S+)/m.exec(await reader.run(before)) ?? [];
  await write(cluster, "after-backup");
  await reader.run(release);
  await reboot(cluster, hosts);
  await Promise.all(hosts.map(giveNewAddress));

  writeStackFile(newAddresses, sectionsOf(settings));
  const output = await reader.run(move);
  expect(await cluster.stackOutput("endpoint")).toBe(`https://${newSubnet}.10:6443`);
  const addresses = `jsonpath='{.items[*].status.addresses[?(@.type=="InternalIP")].address}'`;
  expect((await cluster.kubectl(`get nodes -o ${addresses}`)).split(" ")).toEqual(
    [...controlPlanes, "w1"].map((name) => cluster.addressOf(name)),
  );
  expect(await written(cluster)).toContain("after-backup");
  const snapshots = controlPlanes.map((name) =>
    cluster.outputOf(name, "ls /var/lib/kubeadm-ha/snapshots"),
  );
  expect((await Promise.all(snapshots)).join("\n").split("\n")).toContain(snapshot);
  await expectLedger();

  writeStackFile(newAddresses);
  await reader.run(finish);
  await reader.run(after);
  await reader.healthy(status);
  expect(output).toContain(planned);
  expect(output).not.toContain("loses the data");
});
