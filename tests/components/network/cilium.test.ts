import { loadAll } from "js-yaml";

import { downloadsOf } from "../../../cli/shared/downloads/downloads";
import { podNetworkOf } from "../../../components/network/podNetwork";
import { preflightParameters } from "../../../components/render/hosts/requirements";
import { initConfiguration } from "../../../components/render/kubernetes/kubeadm";
import { kubeadmCluster } from "../../../components/render/kubernetes/kubeadmCluster";
import { controlPlaneAffinity } from "../../../config/addons/onControlPlanes";
import { ciliumVersion } from "../../../config/constants/cilium";
import type { Spec, SpecInput } from "../../../config/schema/spec";
import { specOf } from "../../support/spec";
import { hosts, stackFile } from "../../support/stackFile";

const withCilium = (cni: object = {}, more: Partial<SpecInput> = {}): Spec =>
  specOf(stackFile({}, { network: { cni: { plugin: "cilium", ...cni } }, ...more }));

const manifestOf = (spec: Spec): string => podNetworkOf(spec).manifest(undefined) ?? "";

const objectOf = (spec: Spec, kind: string): any =>
  loadAll(manifestOf(spec)).find((object: any) => object.kind === kind);

it("is the pinned release, and has no placeholder", () => {
  expect(objectOf(withCilium(), "DaemonSet").metadata.labels).toMatchObject({
    "helm.sh/chart": `cilium-${ciliumVersion}`,
  });
  expect(manifestOf(withCilium())).not.toContain("endpoint.invalid");
});

it.each(["DaemonSet", "Deployment"])("the pods of its %s change with the configuration", (kind) => {
  const [plain, changed] = [{}, { mtu: 1400 }].map((cni) => objectOf(withCilium(cni), kind));
  expect(changed.spec.template).not.toEqual(plain.spec.template);
});

it("only exclusive: false leaves the files of other CNI plugins alone, and it restarts the agents", () => {
  const [plain, shared] = [withCilium(), withCilium({ exclusive: false })];
  expect(manifestOf(withCilium({ exclusive: true }))).toBe(manifestOf(plain));
  const { data } = objectOf(plain, "ConfigMap");
  expect(data["cni-exclusive"]).toBe("true");
  expect(objectOf(shared, "ConfigMap").data).toEqual({ ...data, "cni-exclusive": "false" });
  expect(objectOf(shared, "DaemonSet").spec).not.toEqual(objectOf(plain, "DaemonSet").spec);
});

it("with failover: fast it follows a Service's preference, and pings the API", () => {
  const [plain, fast] = [withCilium(), withCilium({}, { failover: "fast" })];
  const { data } = objectOf(plain, "ConfigMap");
  expect(data["enable-service-topology"]).not.toBe("true");
  expect(objectOf(fast, "ConfigMap").data).toEqual({ ...data, "enable-service-topology": "true" });
  for (const kind of ["DaemonSet", "Deployment"]) {
    const { env } = objectOf(fast, kind).spec.template.spec.containers[0];
    expect(env).toContainEqual({ name: "HTTP2_PING_TIMEOUT_SECONDS", value: "4" });
  }
  expect(manifestOf(plain)).not.toContain("HTTP2_PING_TIMEOUT_SECONDS");
});

it("does not change with another worker, or another Kubernetes", () => {
  const more = { workers: hosts("w", 3, 100), kubernetes: { version: "1.30.14" } };
  expect(manifestOf(withCilium({}, more))).toBe(manifestOf(withCilium()));
});

it("the operator runs only on control planes, and tolerates their taints", () => {
  const taints = [{ key: "only-cp", effect: "NoSchedule" as const }];
  const controlPlanes = hosts("cp", 1, 20).map((host) => ({ ...host, taints }));
  const { spec } = objectOf(withCilium({}, { controlPlanes }), "Deployment");
  expect(spec.replicas).toBe(1);
  expect(spec.template.spec).toMatchObject({
    affinity: { ...controlPlaneAffinity, podAntiAffinity: expect.anything() },
  });
  expect(spec.template.spec.tolerations.at(-1)).toEqual({ key: "only-cp", operator: "Exists" });
});

it("a node needs its ports and its kernel", () => {
  expect(preflightParameters("worker", withCilium({ encryption: "wireguard" }))).toMatchObject({
    PORTS: expect.stringContaining(" 4240 "),
    KERNEL_NEEDS: "5.10 btf wireguard",
  });
  expect(preflightParameters("load-balancer", withCilium()).KERNEL_NEEDS).toBe("");
});

it("replaceKubeProxy takes kube-proxy out of kubeadm's configuration and of the images", () => {
  const spec = withCilium({ replaceKubeProxy: true });
  const cluster = kubeadmCluster({ ...spec, name: "prod" });
  expect(initConfiguration(cluster, spec.controlPlanes[0]!)).toContain("proxy:\n  disabled: true");
  const images = downloadsOf(spec).images.map(({ source }) => source);
  expect(images.filter((image) => /kube-proxy|cilium/.test(image))).toEqual([
    `quay.io/cilium/cilium:v${ciliumVersion}`,
    `quay.io/cilium/operator-generic:v${ciliumVersion}`,
  ]);
});

it.each([
  [{ replaceKubeProxy: true }, { version: "1.30.14" }, "needs Kubernetes 1.31"],
  [{ replaceKubeProxy: true }, { kubeProxy: { mode: "nftables" } }, "has no effect"],
  [{ replaceKubeProxy: true }, { cluster: { proxy: { disabled: false } } }, "contradicts"],
  [{}, { cluster: { proxy: { disabled: true } } }, "contradicts"],
  [{}, { kubelet: { maxPods: 300 } }, "has only 256 addresses"],
  [{ image: "example.com:5000/cilium:v1.18.2" }, {}, "must be an image of Cilium 1."],
  [{ operatorImage: `example.com/op:v1.18.2@sha256:${"0".repeat(64)}` }, {}, "must be an image of"],
])("%j with kubernetes %j is refused", (cni, kubernetes, message) => {
  expect(() => withCilium(cni, { kubernetes: { version: "1.37.2", ...kubernetes } })).toThrow(
    message,
  );
});

it.each([ciliumVersion.replace(/\d+$/, "99"), "approved"])(
  "an image may have the tag %s",
  (tag) => {
    const image = `example.com/cilium:${tag}`;
    expect(manifestOf(withCilium({ image }))).toContain(`image: ${image}\n`);
  },
);
