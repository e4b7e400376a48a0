import { Adoption } from "../support/adoption/adoption";
import { expectPackagedPrograms } from "../support/adoption/archives";
import {
  buildInKubespraysLayout,
  localName,
  nodeName,
  podSubnet,
} from "../support/adoption/kubesprayLayout";
import { eventually } from "../support/eventually";
import { powerOff, powerOn, reboot } from "../support/faults/machines";
import { conversions, flagsOf } from "../support/manual/conversions";
import { deploy, expectAvailable } from "../support/restore/workload";
import { suite } from "../support/suite/suites";

const cluster = suite("special");
const adoption = new Adoption(cluster);
const { stack } = adoption;

const hosts = ["w1", "cp1"];

async function refusal(): Promise<string> {
  const { code, stdout, stderr } = await adoption.adopt();
  console.log(`${stdout}${stderr}`);
  expect(code).toBe(1);
  return stdout.slice(stdout.indexOf("Obstacles:"));
}

const workloads = (): Promise<string> =>
  cluster.kubectl(
    "get pods -l app=web -o 'jsonpath={.items[*].status.containerStatuses[*].containerID}'",
  );

let before: string;

beforeAll(async () => {
  cluster.writeStackFile(({ config }) => {
    config["kubeadm-ha:controlPlanes"].splice(1);
    config["kubeadm-ha:workers"].splice(1);
  });
  await cluster.freshHosts();
  await Promise.all([buildInKubespraysLayout(cluster), adoption.project.install()]);
  await deploy(cluster, "web");
});

afterAll(() => adoption.remove());

describe("a cluster in kubespray's layout, with the commands of converting.md,", () => {
  it("is refused at first", async () => {
    expect(await refusal()).toContain(
      '"A cluster of kubespray" in kubeadm-ha/docs/start/converting.md',
    );
  });

  it("is not converted with an endpoint that does not answer, or that leads to localhost", async () => {
    for (const [endpoint, why] of [
      [`${cluster.addressOf("lb")}:6444`, "the cluster does not answer this host"],
      [localName, "leads to this node itself"],
    ] as const) {
      expect(await adoption.convert("--endpoint", endpoint)).toMatchObject({
        code: 1,
        stderr: expect.stringContaining(why),
      });
    }
  });

  it("gets packages and kubeadm's files, although its control plane loses power meanwhile", async () => {
    const interrupted = adoption.convert();
    const unpacking = "until [ -e /usr/bin/containerd ]; do sleep 0.05; done";
    await Promise.race([cluster.onHost("cp1", unpacking, { timeout: 600 }), interrupted]);
    await powerOff(cluster, "cp1");
    await powerOn(cluster, "cp1");
    expect(await interrupted).toMatchObject({ code: 1 });
    expect(await adoption.convert()).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(`${nodeName("cp1")} was interrupted`),
    });
    await expectPackagedPrograms(cluster, hosts);
    expect(await cluster.kubectl("get configmaps -A -o yaml")).not.toContain("/etc/kubernetes/ssl");
  });

  it("boots without the keys' former folder", async () => {
    await expectAvailable(cluster, "web");
    const former = await workloads();
    for (const host of hosts) await cluster.outputOf(host, "rm -r /etc/kubernetes/ssl");
    await reboot(cluster, hosts);
    await eventually(180, async () => {
      before = await workloads();
      expect(before.split(" ").filter((id) => former.includes(id))).toEqual([]);
    });
    await expectAvailable(cluster, "web");
    await expectPackagedPrograms(cluster, hosts);
  });

  it("is still refused, because its endpoint's name leads to localhost", async () => {
    const obstacles = await refusal();
    expect(obstacles).toContain(`the endpoint's name, ${localName}, leads to the host itself`);
    expect(obstacles.match(/^ {2}- /gm)).toHaveLength(1);
  });

  it("moves to a load balancer", async () => {
    const command = conversions.kubespray().convert.replace("192.168.1.9", cluster.addressOf("lb"));
    expect(await adoption.convert(...flagsOf(command))).toMatchObject({ code: 0 });
    await cluster.outputOf("w1", "systemctl disable --now haproxy");
    expect(await cluster.kubectl("get configmaps -A -o yaml")).not.toContain(localName);
  });

  it("is adopted with its names and its networks", async () => {
    const flags = flagsOf(conversions.kubespray().adopt);
    // A loss must not keep the next tests from running.
    const { code, stdout, stderr } = await adoption.adopt(...flags, "--accept-losses");
    console.log(`${stdout}${stderr}`);
    expect(code).toBe(0);
    expect(stdout).toMatch(/Notes:[^]*overlaps with network.podSubnet[^]*is too small/);
    const text = adoption.stackFile();
    console.log(text.replace(/(secure: ).*/g, "$1…"));
    for (const part of ["name: cluster.local", "name: w1.example.test", "allowConflicts: true"])
      expect(text).toContain(part);
    expect(stdout).not.toContain("Losses");
  });

  it("is taken over without a restart of a workload, and keeps the kubelets' settings", async () => {
    await stack.pulumiUp();
    expect(await workloads()).toBe(before);
    expect(await cluster.kubectl("get nodes -o 'jsonpath={..status.capacity.pods}'")).toBe("77 77");
    expect(await cluster.outputOf("w1", "ps -o args= -C kubelet")).toContain("--v=2");
    await eventually(60, () => adoption.expectContent());
  });

  it("is only warned of its networks without the section adopt", async () => {
    await adoption.config("rm", "adopt");
    const { output } = await stack.pulumiUp();
    expect(output).toContain(`network.podSubnet ${podSubnet} is too small`);
    expect(await workloads()).toBe(before);
  });
});
