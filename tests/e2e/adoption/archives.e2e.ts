import { Adoption } from "../support/adoption/adoption";
import { asArchives, expectPackagedPrograms, withoutKubectl } from "../support/adoption/archives";
import { buildByHand, runOn } from "../support/adoption/byHand";
import { conversions, flagsOf } from "../support/manual/conversions";
import { suite } from "../support/suite/suites";
import { underLoad } from "../support/writes/underLoad";
import { deployWeb } from "../support/writes/visitor";

const cluster = suite("special");
const adoption = new Adoption(cluster);
const hosts = ["w1", "cp1", "cp2", "cp3"];

const convert = () => adoption.convert(...flagsOf(conversions.archives().convert));
const cordoned = () =>
  cluster.kubectl("get nodes -o 'jsonpath={.items[?(@.spec.unschedulable)].metadata.name}'");

beforeAll(async () => {
  cluster.writeStackFile(({ config }) => void config["kubeadm-ha:workers"].splice(1));
  await cluster.freshHosts();
  const beforeInit = async () => {
    await Promise.all(hosts.map((host) => runOn(cluster, host, asArchives)));
    await runOn(cluster, "w1", withoutKubectl);
  };
  await Promise.all([buildByHand(cluster, { beforeInit }), adoption.project.install()]);
  await cluster.kubectl("taint nodes cp1 cp2 node-role.kubernetes.io/control-plane-");
  await cluster.kubectl("cordon cp3");
  await deployWeb(cluster);
  await cluster.kubectl("expose deployment web --name shop --port 8080");
});

afterAll(() => adoption.remove());

it("a dry run names the nodes in their order, and writes nothing on them", async () => {
  const { code, stdout } = await adoption.convert(...flagsOf(conversions.archives().plan));
  expect(code).toBe(0);
  expect(stdout.match(/\w+(?= gets the package containerd, the packages of)/g)).toEqual(hosts);
  expect(stdout).toContain("The package kubectl is first installed on w1.");
  for (const host of hosts)
    expect(
      await cluster.outputOf(host, "find /var/{lib,log} /run -maxdepth 1 -name kubeadm-ha"),
    ).toBe("");
});

it("a node whose containerd does not start is set back, and the others stay as they are", async () => {
  const dropIn = "/etc/systemd/system/containerd.service.d/own.conf";
  const text = "[Service]\nExecStartPre=/usr/local/bin/ctr --version\n";
  await cluster.outputOf("w1", `mkdir -p $(dirname ${dropIn}); cat >${dropIn}`, text);
  const { code, stderr } = await convert();
  await cluster.outputOf("w1", `rm ${dropIn}; systemctl daemon-reload`);
  expect(code).toBe(1);
  expect(stderr).toMatch(
    /w1: convert-node: containerd does not start[^]*w1 works with its previous/,
  );
  expect(await cordoned()).toBe("cp3 w1");
  for (const host of hosts)
    expect(await cluster.outputOf(host, "ps -o args= -C kubelet,containerd")).not.toMatch(
      /^\/usr\/bin/m,
    );
});

it("the next run converts all nodes while the API and a Deployment answer", async () => {
  const kubeconfig = await cluster.outputOf("cp1", "cat /etc/kubernetes/admin.conf");
  const { code } = await underLoad(cluster, "the conversion", convert, { kubeconfig });
  expect(code).toBe(0);
  await expectPackagedPrograms(cluster, hosts);
  expect(await cordoned()).toBe("cp3");
  expect((await convert()).stdout).toContain("nothing to convert");
});

it("adopt accepts the cluster", async () => {
  const { code, stdout, stderr } = await adoption.adopt();
  console.log(`${stdout}${stderr}`);
  expect(code).toBe(0);
});
