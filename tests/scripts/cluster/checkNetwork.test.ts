import { imagesConfiguration } from "../../../components/render/kubernetes/kubeadm";
import { networkCheckParameters } from "../../../components/render/kubernetes/networkCheck";
import { ciliumVersion } from "../../../config/constants/cilium";
import type { SpecInput } from "../../../config/schema/spec";
import { checked } from "../../support/checkedMembers";
import { FakeCluster } from "../../support/fakeCluster";
import { Sandbox, type Outcome } from "../../support/sandbox";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

type Cni = NonNullable<SpecInput["network"]>["cni"];

const member = "cp1 192.168.1.21 key/1 control-plane";
const [flannel, cilium, none] = [
  { plugin: "flannel" },
  { plugin: "cilium" },
  { plugin: "none" },
] as const;
const manifest = { plugin: "manifest", file: "package.json" } as const;
const calico = "kind: Namespace\nmetadata: {name: calico-system}\n";
let host: Sandbox;
let cluster: FakeCluster;

beforeEach(() => {
  host = new Sandbox();
  cluster = new FakeCluster(host);
  cluster.setRecord("clusterId", "c1");
  cluster.setRecord("settings", "name=prod\n");
  cluster.setRecord("members", member);
  cluster.addNode("cp1");
});
afterEach(() => host.remove());

/** @param own the text of the user's manifest. */
const check = (cni: Cni, own?: string): Outcome =>
  host.step("check-members", {
    HOST_NAME: "cp1",
    CLUSTER_ID: "c1",
    SETTINGS: "name=prod\n",
    MEMBERS: `${member}\n`,
    KUBERNETES_VERSION: "1.37.2",
    KUBEADM_CONFIG: imagesConfiguration("1.37.2", {}),
    IGNORED_CHECKS: "",
    ETCD_TOPOLOGY: "stacked",
    ...networkCheckParameters(specOf(stackFile({}, { network: { cni } })), own),
  });

const refused = (text: string): Outcome => ({
  code: 1,
  stdout: "",
  stderr: expect.stringContaining(text) as string,
});

const markAsOurs = (): void =>
  host.write("/cluster/annotations", '{"kubeadm-ha/configuration":"1"}');

/** @param minors how many minor versions it is ahead of ours. */
function installCilium(minors = 0): void {
  const version = ciliumVersion.replace(
    /\.(\d+)\.\d+/,
    (_, minor) => `.${Number(minor) + minors}.1`,
  );
  cluster.setDaemon("kube-system", "cilium", {});
  host.write(
    "/cluster/cilium",
    JSON.stringify({ metadata: { labels: { "helm.sh/chart": `cilium-${version}` } } }),
  );
  host.write("/cluster/cilium-config/routing-mode", "tunnel");
  host.write("/cluster/cilium-config/kube-proxy-replacement", "false");
  host.write("/etc/cni/net.d/05-cilium.conflist", "{}");
}

it.each([flannel, cilium, manifest, none])("a cluster without a network may get $plugin", (cni) => {
  host.write("/etc/cni/net.d/87-podman-bridge.conflist", "{}");
  expect(check(cni, calico)).toEqual(checked);
});

describe("flannel", () => {
  beforeEach(() => cluster.setDaemon("kube-flannel", "kube-flannel-ds", {}));

  it.each([cilium, manifest])("cannot be replaced by $plugin", (cni) => {
    const outcome = check(cni, calico);
    expect(outcome).toEqual(refused("cp1: check-members: flannel is the cluster's pod network"));
    expect(outcome.stderr).toContain("`kubectl delete namespace kube-flannel`");
  });

  it("may come from the user's manifest", () => {
    markAsOurs();
    expect(check(manifest, "kind: Namespace\nmetadata: {name: kube-flannel}\n")).toEqual(checked);
  });

  it("cannot leave the stack file while ours runs; the user's own may run", () => {
    expect(check(none)).toEqual(checked);
    markAsOurs();
    expect(check(none)).toEqual(refused("flannel is the cluster's pod network"));
  });

  it("is the user's in a cluster that was released and taken over, until the stack applies it", () => {
    markAsOurs();
    cluster.setRecord("adopted", "yes");
    expect(check(none)).toEqual(checked);
    cluster.setRecord("objects.pod-network", "Namespace - default kube-flannel");
    expect(check(none)).toEqual(refused("flannel is the cluster's pod network"));
  });

  it("may have the user's Cilium on top", () => {
    installCilium();
    expect(check(flannel)).toEqual(checked);
  });
});

describe("a network that kubeadm-ha does not know", () => {
  beforeEach(() => host.write("/etc/cni/net.d/10-calico.conflist", "{}"));

  it.each([flannel, cilium])("cannot be replaced by $plugin", (cni) => {
    expect(check(cni)).toEqual(
      refused(
        `another pod network than ${cni.plugin}: this node has /etc/cni/net.d/10-calico.conflist\n`,
      ),
    );
  });

  it.each([manifest, none])("stays with $plugin", (cni) => {
    expect(check(cni, calico)).toEqual(checked);
  });
});

it("the user's own Cilium is not taken over or replaced, and may stay", () => {
  installCilium();
  expect(check(cilium)).toEqual(refused("a Cilium that kubeadm-ha did not install"));
  expect(check(flannel)).toEqual(refused("another pod network than flannel"));
  expect(check(none)).toEqual(checked);
});

describe("our Cilium", () => {
  beforeEach(markAsOurs);

  it.each([flannel, manifest, none])("cannot be replaced by $plugin", (cni) => {
    installCilium();
    expect(check(cni, calico)).toEqual(refused("cilium is the cluster's pod network"));
  });

  it.each([-1, 0, 1])("may be %d minor versions ahead, and get other settings", (minors) => {
    installCilium(minors);
    expect(check({ ...cilium, mtu: 1400 })).toEqual(checked);
  });

  it("cannot turn WireGuard on or off with the tunnel, until the user has done that on all nodes", () => {
    installCilium();
    const encrypted = { ...cilium, encryption: "wireguard" } as const;
    expect(check(encrypted)).toEqual(refused("encryption is none in the cluster, wireguard in"));
    host.write("/cluster/cilium-config/enable-wireguard", "true");
    expect(check(encrypted)).toEqual(checked);
    expect(check(cilium)).toEqual(refused("encryption is wireguard in the cluster, none in"));
    host.write("/cluster/cilium-config/enable-wireguard", "false");
    expect(check(cilium)).toEqual(checked);
  });

  it("gets WireGuard with native routing, and gets a deleted ConfigMap back", () => {
    installCilium();
    host.write("/cluster/cilium-config/routing-mode", "native");
    expect(check({ ...cilium, routing: "native", encryption: "wireguard" })).toEqual(checked);
    host.delete("/cluster/cilium-config");
    expect(check({ ...cilium, encryption: "wireguard" })).toEqual(checked);
  });

  it.each([-2, 2])("must not be %d minor versions ahead", (minors) => {
    installCilium(minors);
    const between = Number(ciliumVersion.split(".")[1]) + minors / 2;
    expect(check(cilium)).toEqual(refused(`a release of kubeadm-ha that has Cilium 1.${between}:`));
  });

  it.each([
    [{ routing: "native" }, "network.cni.routing is tunnel in the cluster, native in"],
    [{ replaceKubeProxy: true }, "network.cni.replaceKubeProxy is false in the cluster, true in"],
  ] as const)("cannot change to %j", (settings, text) => {
    installCilium();
    expect(check({ ...cilium, ...settings })).toEqual(refused(text));
  });
});

it("a new Cilium only replaces kube-proxy in a cluster that has none", () => {
  const replacing = { ...cilium, replaceKubeProxy: true };
  expect(check(replacing)).toEqual(checked);
  cluster.setDaemon("kube-system", "kube-proxy", {});
  expect(check(replacing)).toEqual(refused("the cluster has kube-proxy"));
});
