import { Adoption } from "../support/adoption/adoption";
import { expectPackagedPrograms } from "../support/adoption/archives";
import { expectAnswers, podSubnet } from "../support/adoption/kubesprayAddons";
import {
  buildInKubespraysLayout,
  controlPlanes,
  localName,
  nodeName,
  openFiles,
  renewalTimer,
  reservedPorts,
} from "../support/adoption/kubesprayLayout";
import { expectPodNetwork } from "../support/cluster/podNetwork";
import { eventually } from "../support/eventually";
import { powerOff, powerOn } from "../support/faults/machines";
import { whileHostsReboot } from "../support/faults/maintenance";
import { bootsOf } from "../support/faults/reboots";
import { conversions, flagsOf } from "../support/manual/conversions";
import { deploy, expectAvailable } from "../support/restore/workload";
import { suite } from "../support/suite/suites";

const cluster = suite("special");
const adoption = new Adoption(cluster);
const { stack } = adoption;

const hosts = ["w1", ...controlPlanes];
const all = [...hosts, "w2"];
const newWorker = cluster.hostEntry("w2", 22);

const endpoint = (): string => `${cluster.addressOf("lb")}:6443`;

/** The flags of a command of the manual, with the lab's load balancer. */
const flags = (name: "plan" | "convert" | "adopt"): string[] =>
  flagsOf(conversions.kubespray()[name].replace("192.168.1.9:6443", endpoint()));

const workloads = (): Promise<string> =>
  cluster.kubectl(
    "get pods -l app=shop -o 'jsonpath={.items[*].status.containerStatuses[*].containerID}'",
  );

async function maintenance(...args: string[]): Promise<{ code: number; printed: string }> {
  const { code, stdout, stderr } = await whileHostsReboot(cluster, () =>
    adoption.kubeadmHa("maintenance", "--yes", "--reboot", "always", ...args),
  );
  console.log(`${stdout}${stderr}`);
  return { code, printed: `${stdout}${stderr}` };
}

let before: string;

beforeAll(async () => {
  cluster.writeStackFile(({ config }) => void config["kubeadm-ha:workers"].splice(1));
  await cluster.freshHosts();
  await Promise.all([
    buildInKubespraysLayout(cluster, [newWorker.address]),
    adoption.project.install(),
  ]);
  await deploy(cluster, "shop");
});

afterAll(() => adoption.remove());

describe("a cluster with kubespray's defaults, with the commands of adopting.md,", () => {
  it("is refused at first", async () => {
    await expectAnswers(cluster, hosts, "localhost:6443");
    expect(await adoption.adopt()).toMatchObject({
      code: 1,
      stdout: expect.stringContaining(
        '"A cluster of kubespray" in kubeadm-ha/docs/start/adopting.md',
      ),
    });
  });

  it("is not converted with an endpoint that does not answer, or that leads to localhost", async () => {
    for (const [given, why] of [
      [`${cluster.addressOf("lb")}:6444`, "the cluster does not answer this host"],
      [localName, "leads to this node itself"],
    ] as const) {
      expect(await adoption.convert("--endpoint", given)).toMatchObject({
        code: 1,
        stderr: expect.stringContaining(why),
      });
    }
  });

  it("has obstacles for adopt in a dry run without an endpoint, and none with one", async () => {
    const { stdout } = await adoption.convert("--dry-run");
    expect(stdout.split("will meet these obstacles:")[1]?.match(/^ {2}- .*/gm)).toEqual([
      expect.stringContaining("the cluster has no stable endpoint"),
      expect.stringContaining("w1.example.test: the kubelet reaches the API at localhost"),
      expect.stringContaining("kube-system/calico-node asks the API at localhost"),
    ]);
    const planned = await adoption.convert(...flags("plan"));
    expect(planned).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("nothing stands in the way of `kubeadm-ha adopt`"),
    });
    expect(planned.stdout).toContain(`kubectl is first installed on ${nodeName("w1")}.`);
    expect(planned.stdout).toContain(`${renewalTimer} is disabled on`);
    expect(await cluster.onHost("w1", "type kubectl")).toMatchObject({ code: 1 });
  });

  it("gets packages, kubeadm's files and the endpoint, although a control plane loses power meanwhile", async () => {
    expect(await cluster.outputOf("w1", conversions.proxy().clients)).toContain("kubelet");
    const interrupted = adoption.convert(...flags("convert"));
    const unpacking = "until [ -e /usr/bin/containerd ]; do sleep 0.05; done";
    await Promise.race([cluster.onHost("cp1", unpacking, { timeout: 600 }), interrupted]);
    await powerOff(cluster, "cp1");
    await powerOn(cluster, "cp1");
    expect(await interrupted).toMatchObject({ code: 1 });
    expect(await adoption.convert(...flags("convert"))).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(`${nodeName("cp1")} was interrupted`),
    });
    await expectPackagedPrograms(cluster, hosts);
    for (const host of controlPlanes) {
      const state = `systemctl show --property ActiveState,UnitFileState ${renewalTimer} | sort`;
      expect(await cluster.outputOf(host, state)).toBe(
        "ActiveState=inactive\nUnitFileState=disabled",
      );
    }
    const maps = await cluster.kubectl("get configmaps -A -o yaml");
    expect(maps).not.toMatch(/\/etc\/kubernetes\/ssl|127\.0\.0\.1:6443/);
    await expectAnswers(cluster, hosts, endpoint());
    await expectAvailable(cluster, "shop");
    before = await workloads();
  });

  it("is adopted without a loss, with its names and its networks", async () => {
    const { code, stdout, stderr } = await adoption.adopt(...flags("adopt"));
    console.log(`${stdout}${stderr}`);
    expect(code).toBe(0);
    expect(stdout).toMatch(/Notes:[^]*overlaps with network.podSubnet[^]*is too small/);
    expect(stdout).not.toMatch(/apt has no source|and `kubeadm-ha backup`/);
    const text = adoption.stackFile();
    console.log(text.replace(/(secure: ).*/g, "$1…"));
    for (const part of [
      ...["name: cluster.local", "name: w1.example.test", "allowConflicts: true"],
      ...["topology: existing", "disabled: true", `openFiles: ${openFiles}`],
    ])
      expect(text).toContain(part);
  });

  it("is taken over without a restart of a workload, and keeps the kubelets' settings", async () => {
    await stack.pulumiUp();
    expect(await workloads()).toBe(before);
    expect(await cluster.kubectl("get nodes -o 'jsonpath={..status.capacity.pods}'")).toBe(
      "77 77 77 77",
    );
    expect(await cluster.outputOf("w1", "ps -o args= -C kubelet")).toContain("--v=2");
    expect(await cluster.outputOf("w1", "ss -Hltn 'sport = :10250'")).toContain(
      `${cluster.addressOf("w1")}:10250`,
    );
    await eventually(60, () => adoption.expectContent());
    await expectAnswers(cluster, hosts, endpoint());
  });

  it("uses neither the proxy nor the keys' former folder any more", async () => {
    const { pods, files } = conversions.keys();
    const asAdmin = `export KUBECONFIG=/etc/kubernetes/admin.conf; ${pods}`;
    expect(await cluster.onHost("cp1", asAdmin)).toMatchObject({ stdout: "", stderr: "" });
    const { clients, plugins } = conversions.proxy();
    expect(await cluster.outputOf("w1", clients)).toBe("");
    expect(await cluster.onHost("w1", plugins)).toMatchObject({ code: 1, stdout: "" });
    await cluster.outputOf("w1", "rm /etc/kubernetes/manifests/nginx-proxy.yml");
    for (const host of hosts) {
      expect(await cluster.onHost(host, files)).toMatchObject({ code: 1, stdout: "" });
      await cluster.outputOf(host, "rm -r /etc/kubernetes/ssl");
    }
  });
});

describe("the adopted cluster", () => {
  it("gets a new worker with a pod network, DNS and the same limit of open files", async () => {
    cluster.writeStackFile();
    await cluster.addHosts();
    const hostKey = await cluster.outputOf(
      "w2",
      "cut -d ' ' -f 1,2 /etc/ssh/ssh_host_ed25519_key.pub",
    );
    const entry = { name: "w2", address: newWorker.address, "ssh.hostKey": hostKey };
    const values = Object.entries(entry).flatMap(([key, value]) => [
      "--plaintext",
      `workers[1].${key}=${value}`,
    ]);
    await adoption.config("set-all", "--path", ...values);
    await adoption.config("rm", "adopt");
    const { output } = await stack.pulumiUp();
    expect(output).toContain(`network.podSubnet ${podSubnet} is too small`);
    expect(await workloads()).toBe(before);
    await expectAnswers(cluster, all, endpoint());
    await expectPodNetwork(cluster, all.length);
    for (const host of ["w1", "w2"]) {
      const ports = await cluster.outputOf(host, "cat /proc/sys/net/ipv4/ip_local_reserved_ports");
      expect(ports).toBe(reservedPorts);
      const limits = await cluster.outputOf(host, "grep files /proc/$(pgrep -n -x coredns)/limits");
      expect(limits).toMatch(new RegExp(`open files +${openFiles} +${openFiles} `));
    }
  });

  it("reboots no control plane while another one's etcd is down", async () => {
    const boots = await bootsOf(cluster, controlPlanes);
    await cluster.outputOf("cp2", "systemctl stop etcd");
    const { code, printed } = await maintenance(nodeName("cp3")).finally(() =>
      cluster.outputOf("cp2", "systemctl start etcd"),
    );
    expect(code).toBe(1);
    expect(printed).toContain("your etcd has 3 voting members and needs 2");
    expect(await bootsOf(cluster, controlPlanes)).toEqual(boots);
  });

  it("goes through a maintenance that reboots a converted worker, and two of etcd's hosts in a row", async () => {
    const some = ["w1", "cp1", "cp2"];
    const boots = await bootsOf(cluster, some);
    expect(await maintenance(...some.map(nodeName))).toMatchObject({ code: 0 });
    expect((await bootsOf(cluster, some)).filter((boot) => boots.includes(boot))).toEqual([]);
    await expectAnswers(cluster, all, endpoint());
    await expectAvailable(cluster, "shop");
    await expectPackagedPrograms(cluster, all);
    await eventually(60, () => adoption.expectContent());
  });
});
