import { readFileSync } from "node:fs";
import { join } from "node:path";

import { load, loadAll } from "js-yaml";

import { containerdConfig } from "../../../components/render/kubernetes/containerd";
import { initConfiguration } from "../../../components/render/kubernetes/kubeadm";
import { kubeadmCluster } from "../../../components/render/kubernetes/kubeadmCluster";
import { adviceOf } from "../../../config/checks/advice";
import { objectionText } from "../../../config/common/failure";
import { supportedMinors } from "../../../config/constants/versions";
import { keyTable } from "../../../config/schema/fragments/keyTable";
import type { Spec, SpecInput } from "../../../config/schema/spec";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";
import { problemsOf } from "../problemLines";

/** A stack file with these lines of YAML below `kubernetes`. */
function file(yaml: string, more: Partial<SpecInput> = {}): SpecInput {
  const kubernetes = { version: "1.37.2", ...(load(`{ ${yaml} }`) as object) };
  return stackFile({}, { name: "prod", kubernetes, ...more });
}

const problems = (yaml: string, more?: Partial<SpecInput>): string[] =>
  problemsOf(file(yaml, more));
const read = (yaml: string): Spec["kubernetes"] => specOf(file(yaml)).kubernetes;
const args = (yaml: string): string => `cluster: { apiServer: { extraArgs: ${yaml} } }`;

function rendered(input: SpecInput): string {
  const cluster = kubeadmCluster({ ...specOf(input), name: "prod" });
  return initConfiguration(cluster, { name: "cp1", address: "192.168.1.21" });
}

describe("unknown keys", () => {
  it("are refused with the nearest right one", () => {
    const yaml = "cluster: { apiserver: { certSANs: [a] } }, kubelet: { maxpods: 200 }";
    expect(problems(`${yaml}, kubeProxy: { ipvs: { strictArp: true } }`)).toEqual([
      "kubernetes.cluster.apiserver: unknown key; did you mean apiServer?",
      "kubernetes.kubelet.maxpods: unknown key; did you mean maxPods?",
      "kubernetes.kubeProxy.ipvs.strictArp: unknown key; did you mean strictARP?",
    ]);
  });

  it.each([
    ["cluster: { maxPods: 9 }", "cluster.maxPods: unknown key; it belongs in kubernetes.kubelet"],
    ["cluster: { apiServer.certSANs: [a] }", "cluster.apiServer.certSANs: unknown key"],
    ["cluster: { networking: { podsubnet: a } }", "did you mean podSubnet?"],
    ["kubelet: { systemReserved: { memroy: 1Gi } }", "did you mean memory?"],
    ["kubelet: { evictionHard: { memory.availabel: 1Gi } }", "did you mean memory.available?"],
    ["kubelet: { reservedSystemCPUs: 0,1 }", "kubelet.1: unknown key; if it belongs to a value"],
    ["kubelet: { constructor: 1 }", "add its path to kubernetes.allowUnknownKeys"],
    ["version: 1.30.3, kubelet: { failCgroupV1: false }", "only from 1.31 on, and not in 1.30.3"],
    ["cluster: { featureGates: { EtcdLearnerMode: true } }", "only up to 1.32, and not in 1.37.2"],
  ])("%s", (yaml, message) => {
    expect(problems(yaml)).toEqual([expect.stringContaining(message)]);
  });

  it("are passed on as they are if the stack file allows them, one by one", () => {
    const allow = "allowUnknownKeys: [kubernetes.kubelet.future]";
    expect(rendered(file(`${allow}, kubelet: { future: { a: 1 } }`))).toContain(
      "future:\n  a: 1\n",
    );
    expect(problems(`${allow}, kubelet: { future: 1, maxpods: 1 }`)).toHaveLength(1);
  });

  it("are known for all supported versions: `npm run keys:update`", () => {
    const { lowest, highest } = supportedMinors;
    const minors = (name: string) => keyTable("cluster").children.get(name)?.minors;
    expect(minors("proxy")).toEqual([lowest + 1, highest]);
  });
});

describe("extraArgs", () => {
  const list = "[{ name: v, value: 4 }, { name: profiling, value: false }]";
  const map = "{ v: 4, profiling: false }";

  it.each([list, map])("%s gets the form that the version's kubeadm reads", (yaml) => {
    expect(read(`version: 1.30.14, ${args(yaml)}`).cluster).toEqual({
      apiServer: { extraArgs: { v: "4", profiling: "false" } },
    });
    const extraArgs = [
      { name: "v", value: "4" },
      { name: "profiling", value: "false" },
    ];
    expect(read(`version: 1.31.0, ${args(yaml)}`).cluster).toEqual({ apiServer: { extraArgs } });
  });

  it.each([
    [
      "[{ name: enable-admission-plugins, value: NodeRestriction,AlwaysPullImages }]",
      "[0].AlwaysPullImages: YAML ends a value at a comma, and reads the rest as this key; put the value in quotes",
    ],
    ["{ authorization-mode: Node,RBAC }", "put the value in quotes"],
    ["{ feature-gates: AllAlpha=true,AllBeta=true }", "put the value in quotes"],
    [
      "[--event-ttl=2h]",
      '[0]: must have a name and a value: write { name: event-ttl, value: "2h" }',
    ],
    ["[{ name: --event-ttl, value: 2h }]", "[0].name: must be the name of an argument, without"],
    ["[{ event-ttl: 2h }]", "[0].event-ttl: unknown key; an argument is written as"],
    ["[{ name: profiling }]", "[0].value: is missing"],
    ["[{ name: v, value: [4] }]", "[0].value: must be text, not a list"],
    ["{ emulated-version: 1.30 }", ".emulated-version: put the value in quotes"],
    ["--v=4", ": must be a list such as"],
  ])("%s is refused", (yaml, message) => {
    expect(problems(args(yaml))).toEqual([expect.stringContaining(message)]);
  });

  it("can repeat a name, but not in the map of 1.30", () => {
    const twice = args("[{ name: api-audiences, value: a }, { name: api-audiences, value: b }]");
    expect(problems(twice)).toEqual([]);
    expect(problems(`version: 1.30.14, ${twice}`)).toEqual([
      "kubernetes.cluster.apiServer.extraArgs: has api-audiences twice, which needs Kubernetes 1.31 or later",
    ]);
  });
});

describe("names of arguments and feature gates", () => {
  it.each([
    [
      args("[{ name: audit-log-pth, value: a }]"),
      "kubernetes.cluster.apiServer.extraArgs.audit-log-pth: unknown argument; did you mean audit-log-path?",
    ],
    ["cluster: { scheduler: { extraArgs: { event-ttl: 2h } } }", "event-ttl: unknown argument"],
    [
      "cluster: { etcd: { local: { extraArgs: { quota-backend-byte: 1 } } } }",
      "quota-backend-bytes?",
    ],
    ["kubeletArguments: { cloudprovider: external }", "did you mean cloud-provider?"],
    ["kubeletArguments: { pod-infra-container-image: a }", "only up to 1.34, and not in 1.37.2"],
    ["kubelet: { featureGates: { KubeletInUserNamespaces: true } }", "KubeletInUserNamespace?"],
    [args('{ feature-gates: "AllBeta=true,AllAlfa=true" }'), "did you mean AllAlpha?"],
  ])("%s is refused", (yaml, message) => {
    expect(problems(yaml)).toEqual([expect.stringContaining(message)]);
  });

  it("pass if the component has them, or if the stack file allows them", () => {
    const known = 'audit-log-mode: batch, event_ttl: 2h, feature-gates: "kube:AllBeta=true,"';
    const allow = "allowUnknownKeys: [kubernetes.cluster.apiServer.extraArgs.future]";
    expect(problems(`${allow}, ${args(`{ ${known}, future: 1 }`)}`)).toEqual([]);
  });
});

describe("values", () => {
  it("are taken as they are meant", () => {
    const { kubelet, kubeletArguments } = read(`kubeletArguments: { v: 3, register-node: true },
      kubelet: { systemReserved: { cpu: 1 }, kubeReserved: { cpu: 0.5 }, serverTLSBootstrap: yes, maxPods: "200",
        cpuManagerPolicy: static, reservedSystemCPUs: 0, syncFrequency: 0 }`);
    expect(kubeletArguments).toEqual({ v: "3", "register-node": "true" });
    expect(kubelet).toEqual({
      systemReserved: { cpu: "1" },
      kubeReserved: { cpu: "0.5" },
      serverTLSBootstrap: true,
      maxPods: 200,
      cpuManagerPolicy: "static",
      reservedSystemCPUs: "0",
      syncFrequency: "0s",
    });
  });

  it.each([
    ["kubelet: { maxPods: many }", "kubelet.maxPods: must be a whole number"],
    ["kubelet: { serverTLSBootstrap: 1 }", "kubelet.serverTLSBootstrap: must be true or false"],
    ["kubelet: { shutdownGracePeriod: 30 }", "must be a duration such as 90s or 2h"],
    ["kubelet: { imageMaximumGCAge: 7d }", "must be a duration such as 90s or 2h"],
    ["kubelet: { systemReserved: { memory: 1GB } }", "must be an amount such as 500m or 1Gi"],
    ["kubelet: { cpuManagerPolicy: Static }", "must be one of none, static"],
    ["kubeProxy: { mode: nft }", "must be one of iptables, ipvs, nftables"],
    ["cluster: { dns: { imageTag: 1.10 } }", "imageTag: must be text; put the value in quotes"],
    ["cluster: { controllerManager: none }", "cluster.controllerManager: must be a map"],
    ["cluster: { apiServer: { certSANs: a } }", "cluster.apiServer.certSANs: must be a list"],
    [
      "cluster: { scheduler: { extraVolumes: [{ name: a, hostPath: /a }] } }",
      "mountPath: is missing",
    ],
    ["kubeletArguments: { node-labels: a=b,c=d }", "put a value with a comma in quotes"],
    [
      "kubeletArguments: { enforce-node-allocatable: pods,none }",
      "put a value with a comma in quotes",
    ],
  ])("%s is refused", (yaml, message) => {
    expect(problems(yaml)).toEqual([expect.stringContaining(message)]);
  });

  it("that a program reads keep their text and their order, so that nothing restarts", () => {
    const yaml = `kubelet: { resolvConf: null, memorySwap: {}, logging: { flushFrequency: 0 } },
      cluster: { scheduler: { extraArgs: [{ value: "4", name: v }] }, dns: {}, etcd: { local: {} } }`;
    const [before, after] = [file(yaml).kubernetes, read(yaml)];
    expect(JSON.stringify([after.cluster, after.kubelet])).toBe(
      JSON.stringify([before.cluster, before.kubelet]),
    );
  });
});

describe("what kubeadm-ha decides", () => {
  it("can be repeated, with the same result as without it", () => {
    const yaml = `cluster: { apiVersion: kubeadm.k8s.io/v1beta3, kind: ClusterConfiguration, clusterName: prod,
        kubernetesVersion: v1.37.2, controlPlaneEndpoint: "192.168.1.11:6443", certificateValidityPeriod: 8760h,
        networking: { podSubnet: 10.244.0.0/16 }, certificatesDir: /etc/kubernetes/pki,
        apiServer: { timeoutForControlPlane: 4m0s }, etcd: { local: { dataDir: /var/lib/etcd } } },
      kubelet: { cgroupDriver: systemd, staticPodPath: /etc/kubernetes/manifests }`;
    expect(specOf(file(yaml))).toEqual(specOf(file("")));
  });

  it.each([0, 3])("can be pasted from the generated file, with %i etcd hosts", (etcd) => {
    const plain = stackFile({ etcd }, { name: "prod" });
    const [, cluster, kubelet, kubeProxy] = loadAll(rendered(plain)) as Record<string, unknown>[];
    const kubernetes = { ...plain.kubernetes, cluster, kubelet, kubeProxy };
    expect(loadAll(rendered({ ...plain, kubernetes }))).toEqual(loadAll(rendered(plain)));
  });

  it.each(["1.30.3", "1.34.3"])("kubeadm %s's defaults can be pasted", (version) => {
    const text = readFileSync(join(__dirname, "kubeadmDefaults", `${version}.yaml`), "utf8");
    const [cluster, kubelet, kubeProxy] = loadAll(text) as Record<string, unknown>[];
    const input = file("", { kubernetes: { version, cluster, kubelet, kubeProxy } });
    expect(loadAll(rendered(input))[1]).toMatchObject({
      clusterName: "prod",
      kubernetesVersion: `v${version}`,
    });
    expect(adviceOf(specOf(input)).map(objectionText)).toEqual([
      expect.stringContaining("kubernetes.cluster.clusterName has kubeadm's placeholder"),
      expect.stringContaining("kubernetes.cluster.kubernetesVersion has kubeadm's placeholder"),
    ]);
  });

  it.each([
    ["cluster: { clusterName: other }", "set name instead"],
    ["cluster: { kubernetesVersion: v1.37.1 }", "set kubernetes.version instead"],
    [
      "cluster: { controlPlaneEndpoint: api.example.com }",
      "the cluster's endpoint, 192.168.1.11:6443",
    ],
    ["cluster: { networking: { podSubnet: 10.0.0.0/16 } }", "set network.podSubnet instead"],
    ["cluster: { certificateValidityPeriod: 100h }", "set kubernetes.certificates.validityHours"],
    ["cluster: { caCertificateValidityPeriod: 100h }", "Pulumi creates the CAs"],
    ["cluster: { etcd: { external: {} } }", "set etcd instead"],
    ["cluster: { kind: InitConfiguration }", "can only be ClusterConfiguration"],
    ["cluster: { certificatesDir: /pki }", "can only be /etc/kubernetes/pki"],
    ["cluster: { etcd: { local: { dataDir: /data } } }", "can only be /var/lib/etcd"],
    ["kubelet: { cgroupDriver: cgroupfs }", "can only be systemd"],
    ["kubelet: { staticPodPath: /pods }", "can only be /etc/kubernetes/manifests"],
    ['kubeletArguments: { pod-manifest-path: "" }', "can only be /etc/kubernetes/manifests"],
    ["kubeletArguments: { node-ip: 10.0.0.1 }", "set the node's address instead"],
    ["kubeProxy: { hostnameOverride: a }", "set the node's name instead"],
  ])("cannot differ: %s", (yaml, message) => {
    expect(problems(yaml)).toEqual([expect.stringContaining(message)]);
  });
});

describe("settings that cannot have their effect", () => {
  it("swap is off on all nodes", () => {
    const yaml = "kubelet: { failSwapOn: false, memorySwap: { swapBehavior: LimitedSwap } }";
    expect(problems(yaml)).toEqual([
      "kubernetes.kubelet.memorySwap.swapBehavior: has no effect: kubeadm-ha turns swap off on all nodes; remove this setting",
    ]);
    expect(adviceOf(specOf(file("kubelet: { failSwapOn: false }"))).map(objectionText)).toEqual([
      expect.stringContaining("does not keep swap on"),
    ]);
  });

  it.each([
    ["kubelet: { maxPods: 500 }", "kubelet.maxPods: a node's /24 has only 256 addresses"],
    ["kubeletArguments: { max-pods: 500 }", "max-pods: a node's /24 has only 256 addresses"],
    ["cluster: { proxy: { disabled: yes } }", "proxy.disabled: Services do not work with flannel"],
  ])("%s needs another pod network than flannel", (yaml, message) => {
    expect(problems(yaml)).toEqual([expect.stringContaining(message)]);
    expect(problems(yaml, { network: { cni: { plugin: "none" } } })).toEqual([]);
  });

  it("a larger subnet has room for more pods", () => {
    const cluster = "cluster: { controllerManager: { extraArgs: { node-cidr-mask-size: 23 } } }";
    expect(problems(`kubelet: { maxPods: 500 }, ${cluster}`)).toEqual([]);
  });
});

describe("containerd.settings", () => {
  const withSettings = (yaml: string, allowUnknownKeys: string[] = []): SpecInput =>
    file("", { containerd: { settings: load(yaml) as Record<string, unknown>, allowUnknownKeys } });
  const runc = (yaml: string): string => `containerd: { runtimes: { runc: { options: ${yaml} } } }`;

  it.each([
    ["root: /data/containerd", "root: has no effect here: containerd.settings is only the CRI"],
    ["enable-cdi: true", "enable-cdi: unknown key; did you mean enable_cdi?"],
    ["snapshotter: zfs", "snapshotter: unknown key"],
    [runc("{ SystemdCGroup: true }"), "did you mean SystemdCgroup?"],
    [runc("{ SystemdCgroup: no }"), "can only be true"],
    ["systemd_cgroup: true", "is for an old runtime"],
    ["containerd: { runtimes: { kata: {} } }", "kata.runtime_type: is missing"],
    ["registry: { mirrors: { docker.io: { endpoint: [a] } } }", "set registries or mirror.images"],
  ])("%s is refused", (yaml, message) => {
    expect(problemsOf(withSettings(yaml))).toEqual([expect.stringContaining(message)]);
  });

  it("has the options of other runtimes, converted values, and allowed keys", () => {
    const yaml = `{ enable_cdi: yes, future: 1,
      containerd: { runtimes: { runsc: { runtime_type: io.containerd.runsc.v1, options: { TypeUrl: a } } } } }`;
    const { settings } = specOf(withSettings(yaml, ["containerd.settings.future"])).containerd;
    expect(containerdConfig(settings).split("\n")).toEqual(
      expect.arrayContaining(["enable_cdi = true", "future = 1", 'TypeUrl = "a"']),
    );
  });
});
