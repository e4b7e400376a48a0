import { loadAll } from "js-yaml";

import { flannelManifest } from "../../../components/network/flannel";
import { testGoldens } from "../../support/golden";

const cluster = { podSubnet: "10.244.0.0/16", endpoint: { host: "api.example.com", port: 6443 } };
const flannel = {
  plugin: "flannel" as const,
  backend: "vxlan" as const,
  image: "registry.example.com/flannel:v0.28.10",
  cniPluginImage: "registry.example.com/flannel-cni-plugin:v1.9.1-flannel3",
};
const vxlan = flannelManifest(flannel, cluster);
const hostGateway = flannelManifest({ ...flannel, backend: "host-gw" }, cluster);

testGoldens("flannel", { "vxlan.yaml": () => vxlan, "host-gw.yaml": () => hostGateway });

interface Container {
  name: string;
  image: string;
  command: string[];
  args: string[];
  env?: object[];
  volumeMounts: { name: string; mountPath: string }[];
}
interface Item {
  kind: string;
  metadata: { name: string; namespace?: string };
  data: Record<string, string>;
  spec: {
    selector: { matchLabels: object };
    template: {
      metadata: { labels: object; annotations: Record<string, string> };
      spec: {
        initContainers: Container[];
        containers: Container[];
        volumes: { name: string }[];
        tolerations: unknown;
        hostNetwork: boolean;
      };
    };
  };
}

function item(text: string, kind: string): Item {
  const found = (loadAll(text) as Item[]).filter((one) => one.kind === kind);
  expect(found).toHaveLength(1);
  return found[0] as Item;
}

function configuration(text: string, name: string): unknown {
  return JSON.parse(item(text, "ConfigMap").data[name] ?? "");
}

it("has flannel's objects in the order in which they can be created", () => {
  expect((loadAll(vxlan) as Item[]).map(({ kind }) => kind)).toEqual([
    "Namespace",
    "ServiceAccount",
    "Role",
    "RoleBinding",
    "ClusterRole",
    "ClusterRoleBinding",
    "ValidatingAdmissionPolicy",
    "ValidatingAdmissionPolicyBinding",
    "ConfigMap",
    "DaemonSet",
  ]);
});

it("has the pod subnet and the backend of the stack file", () => {
  expect(configuration(vxlan, "net-conf.json")).toMatchObject({
    Network: "10.244.0.0/16",
    Backend: { Type: "vxlan" },
  });
  expect(configuration(hostGateway, "net-conf.json")).toMatchObject({
    Backend: { Type: "host-gw" },
  });
});

it("uses a CNI version that the oldest plugin in use supports", () => {
  expect(configuration(vxlan, "cni-conf.json")).toMatchObject({ cniVersion: "0.3.1" });
});

it("runs on every node, on the host network, with the control-plane endpoint", () => {
  const { spec } = item(vxlan, "DaemonSet").spec.template;
  expect(spec).toMatchObject({ hostNetwork: true, tolerations: [{ operator: "Exists" }] });
  expect(spec.containers[0]?.env).toEqual(
    expect.arrayContaining([
      { name: "KUBERNETES_SERVICE_HOST", value: "api.example.com" },
      { name: "KUBERNETES_SERVICE_PORT", value: "6443" },
    ]),
  );
});

it("uses the interface with the node's address, not the one with the default route", () => {
  expect(item(vxlan, "DaemonSet").spec.template.spec.containers[0]?.env).toContainEqual({
    name: "FLANNELD_IFACE",
    valueFrom: { fieldRef: { fieldPath: "status.hostIP" } },
  });
});

it("mounts exactly its volumes", () => {
  const { initContainers, containers, volumes } = item(vxlan, "DaemonSet").spec.template.spec;
  const mounted = [...initContainers, ...containers].flatMap(({ volumeMounts }) => volumeMounts);
  expect(new Set(mounted.map(({ name }) => name))).toEqual(
    new Set(volumes.map(({ name }) => name)),
  );
});

it("uses the stack file's images", () => {
  const { initContainers, containers } = item(vxlan, "DaemonSet").spec.template.spec;
  expect([...initContainers, ...containers].map(({ name, image }) => [name, image])).toEqual([
    ["install-cni-plugin", flannel.cniPluginImage],
    ["install-cni", flannel.image],
    ["kube-flannel", flannel.image],
  ]);
});

it("selects its own pods", () => {
  const { selector, template } = item(vxlan, "DaemonSet").spec;
  expect(template.metadata.labels).toMatchObject(selector.matchLabels);
});

it("replaces its pods if its configuration changes", () => {
  const digest = (text: string): unknown =>
    item(text, "DaemonSet").spec.template.metadata.annotations["kubeadm-ha/configuration"];
  expect(digest(hostGateway)).not.toBe(digest(vxlan));
  expect(digest(flannelManifest({ ...flannel, image: "a/b:v2" }, cluster))).toBe(digest(vxlan));
});

it("has an MTU only if one is set", () => {
  expect(vxlan).not.toContain("MTU");
  expect(flannelManifest({ ...flannel, mtu: 1400 }, cluster)).toMatch(/"vxlan",\s+"MTU": 1400\n/);
});
