import yaml from "js-yaml";

import type { FoundHost } from "../../../cli/commands/adopt/foundCluster";
import { calicoEndpoint } from "../../../cli/commands/adopt/localClients";
import { inventoryOf } from "../../../cli/commands/adopt/nodes/inventory";
import { readKubeletArguments } from "../../../cli/commands/adopt/nodes/kubeletArguments";
import { describePackages } from "../../../cli/commands/adopt/nodes/packages";
import { apiOf } from "../../../cli/commands/adopt/readCluster";
import { readRecord, recordPath } from "../../../cli/commands/adopt/record";
import { viewAfter } from "../../../cli/commands/convert/afterwards";
import type { ConversionPlan } from "../../../cli/commands/convert/plan";

const manifest = "/etc/kubernetes/manifests/kube-apiserver.yaml";
const kubeProxy = "/api/v1/namespaces/kube-system/configmaps/kube-proxy";
const configuration = { certificatesDir: "/srv/keys", controlPlaneEndpoint: "10.0.0.1:6443" };

const files: Record<string, string> = {
  "/srv/keys/ca.crt": "the CA",
  "/etc/kubernetes/kubelet.env": "",
  "/etc/kubernetes/kubelet.conf": "server: https://localhost:6443\n",
  "/etc/kubernetes/own.yaml": "clientCAFile: /srv/keys/ca.crt\n",
  "/var/lib/kubelet/config.yaml": "unused: true\n",
  [manifest]: "- --ca=/srv/keys/ca.crt\npath: /srv/keys\npath: /srv/keys2\n",
};
const objects: Record<string, object> = {
  [recordPath]: { data: { ClusterConfiguration: yaml.dump(configuration) } },
  [calicoEndpoint]: { data: { KUBERNETES_SERVICE_HOST: "localhost" } },
  [kubeProxy]: { data: { "kubeconfig.conf": "server: https://127.0.0.1:6443\nname: default\n" } },
};
const node = Object.entries({
  facts: "program /opt/bin/kubeadm\ntimer k8s-certs-renew.timer\nprogram /opt/bin/containerd",
  "kubelet-command": "/opt/bin/kubelet\n--config\n/etc/kubernetes/own.yaml\n--v=2",
  "containerd-command": "/opt/bin/containerd",
});

const host: FoundHost = {
  ...{ name: "cp1", address: "10.0.0.1", role: "control-plane" },
  readFiles: async (paths) => new Map(Object.entries(files).filter(([one]) => paths.includes(one))),
  inspect: async (step, parameters: any) =>
    step === "read-node"
      ? node.map(([name, text]) => `\u001e${name}\n${text}\n`).join("")
      : JSON.stringify(objects[parameters.API_PATH]),
};

function after(parts: string[], more: Partial<ConversionPlan> = {}): FoundHost {
  const nodesToDrain = [{ name: "cp1", parts }];
  const plan = {
    nodesToDrain,
    configuration,
    keysDirectory: "/srv/keys",
    containerdPackage: "containerd.io",
  };
  return viewAfter({
    ...plan,
    endpoint: "api.test:443",
    movesCalico: true,
    ...more,
  } as ConversionPlan)(host);
}

it("a host has its keys and the kubelet's settings in kubeadm's files, and the endpoint", async () => {
  const paths = ["/etc/kubernetes/pki/ca.crt", ...Object.keys(files).slice(1)];
  expect(Object.fromEntries(await after(["kubernetes", "keys"]).readFiles(paths))).toEqual({
    "/etc/kubernetes/pki/ca.crt": "the CA",
    "/etc/kubernetes/kubelet.conf": "server: https://api.test:443\n",
    "/etc/kubernetes/own.yaml": files["/etc/kubernetes/own.yaml"],
    "/var/lib/kubelet/config.yaml": "clientCAFile: /etc/kubernetes/pki/ca.crt\n",
    [manifest]: "- --ca=/etc/kubernetes/pki/ca.crt\npath: /etc/kubernetes/pki\npath: /srv/keys2\n",
  });
});

it.each([
  [["containerd", "kubernetes"], []],
  [["containerd"], ["/opt/bin/kubeadm, /opt/bin/kubelet", "--config=/etc/kubernetes/own.yaml"]],
])("the conversion of %j leaves the obstacles %j", async (parts, left) => {
  const inventory = await inventoryOf({ ...after(parts), node: {} });
  const { settings, findings } = describePackages([inventory]);
  const { leaves, remarks } = readKubeletArguments(inventory);
  expect([...findings, ...remarks].filter(({ kind }) => kind === "obstacle")).toMatchObject(
    left.map((text) => ({ problem: expect.stringContaining(text) })),
  );
  expect(settings).toEqual({ containerd: { package: "containerd.io" } });
  expect(leaves).toEqual([{ keys: ["v"], value: "2" }]);
});

it("the ConfigMaps have the endpoint only if the conversion sets one", async () => {
  const get = apiOf(after([]));
  expect([await readRecord(get), await get(calicoEndpoint), await get(kubeProxy)]).toEqual([
    { certificatesDir: "/etc/kubernetes/pki", controlPlaneEndpoint: "api.test:443" },
    { data: { KUBERNETES_SERVICE_HOST: "api.test" } },
    { data: { "kubeconfig.conf": "server: https://api.test:443\nname: default\n" } },
  ]);
  const unmoved = apiOf(after([], { endpoint: "", movesCalico: false }));
  expect(await readRecord(unmoved)).toMatchObject({ controlPlaneEndpoint: "10.0.0.1:6443" });
  for (const path of [calicoEndpoint, kubeProxy])
    expect(await unmoved(path)).toEqual(objects[path]);
});

it.each([
  [["kubernetes"], []],
  [["containerd"], ["k8s-certs-renew.timer"]],
])("the conversion of %j leaves the timers %j", async (parts, timers) => {
  const inventory = await inventoryOf({ ...after(parts), node: {} });
  expect(inventory.facts("timer")).toEqual(timers);
});
