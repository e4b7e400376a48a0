import { benchmark, expectBenchmarkPasses } from "../support/cluster/benchmark";
import { anonymousStatus, hardened, runPrivileged } from "../support/cluster/hardening";
import { eventually } from "../support/eventually";
import { expectNoDrift } from "../support/hosts/drift";
import type { Edit } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const cluster = suite("specialExternal");
const hosts = ["lb1", "etcd1", "cp1", "w1"];

/** One host of each role. */
const smallest: Edit = ({ config }) => {
  config["kubeadm-ha:loadBalancer"].hosts?.splice(1);
  delete config["kubeadm-ha:loadBalancer"]["virtualIp"];
  config["kubeadm-ha:etcd"].hosts?.splice(1);
  config["kubeadm-ha:etcd"]["allowSingle"] = true;
  config["kubeadm-ha:controlPlanes"].splice(1);
};

beforeAll(async () => {
  cluster.writeStackFile((stack) => [smallest, hardened].forEach((edit) => edit(stack)));
  await cluster.freshHosts();
  await cluster.pulumiUp();
});

afterAll(() => cluster.removeHosts());

describe("a new cluster with external etcd and the hardened profile", () => {
  it("passes the benchmark, and has not drifted", async () => {
    await expectBenchmarkPasses(cluster, ["etcd1", "cp1", "w1"]);
    await expect(runPrivileged(cluster, "default", "agent")).rejects.toThrow(
      /violates PodSecurity/,
    );
    await expectNoDrift(cluster, hosts);
  });

  it("keeps the modes when the packages are installed again, and when flannel writes its file anew", async () => {
    const apt =
      "apt-get -qy -o Dir::Etc::sourcelist=/dev/null -o Dir::Etc::sourceparts=/var/lib/kubeadm-ha/sources.list.d";
    await cluster.outputOf(
      "w1",
      `cd /tmp && ${apt} download kubeadm && dpkg --install kubeadm_*.deb && apt-mark hold kubeadm`,
    );
    await cluster.outputOf("w1", "rm /etc/cni/net.d/10-flannel.conflist");
    await cluster.kubectl(
      "-n kube-flannel delete pod --field-selector spec.nodeName=w1 --wait=false",
    );
    await eventually(120, async () => expect((await benchmark(cluster, "w1")).failed).toEqual([]));
  });

  it("works without the profile again", async () => {
    cluster.writeStackFile(smallest);
    await cluster.pulumiUp();
    expect((await benchmark(cluster, "cp1")).failed).toEqual(
      expect.arrayContaining(["1.2.15", "1.2.16"]),
    );
    expect((await benchmark(cluster, "w1")).failed).toEqual(
      expect.arrayContaining(["4.1.1", "4.2.14"]),
    );
    expect(await anonymousStatus(cluster, "cp1", "/version")).toBe(200);
    await runPrivileged(cluster, "default", "agent");
    await expectNoDrift(cluster, hosts);
  });
});
