import { loadAll } from "js-yaml";

import {
  apiServerNames,
  type KubeadmCluster,
} from "../../../components/render/kubernetes/kubeadmCluster";
import {
  imagesConfiguration,
  initConfiguration,
  joinConfiguration,
} from "../../../components/render/kubernetes/kubeadm";
import { testGoldens } from "../../support/golden";
import { kubeadmCluster } from "../../support/kubeadmCluster";

const node = { name: "cp1", address: "192.168.1.21" };
const worker = { name: "w1", address: "192.168.1.101" };

/** Settings of a user, with the lab's. */
const withFragments: Partial<KubeadmCluster> = {
  ignorePreflightErrors: ["SystemVerification", "Swap"],
  fragments: {
    cluster: {
      apiServer: { extraArgs: [{ name: "audit-log-maxage", value: "30" }] },
      controllerManager: { extraArgs: [{ name: "bind-address", value: "0.0.0.0" }] },
      imageRepository: "registry.example.com/k8s",
    },
    kubelet: { failCgroupV1: false, maxPods: 200, cgroupDriver: "cgroupfs" },
    kubeProxy: { mode: "nftables", conntrack: { maxPerCore: 0 } },
  },
};

const v4 = kubeadmCluster();
const v3 = kubeadmCluster({ kubernetesVersion: "1.30.14" });
const fragments = kubeadmCluster(withFragments);
const monitored = kubeadmCluster({ isMonitored: true });
const oldMonitored = kubeadmCluster({ kubernetesVersion: "1.30.14", isMonitored: true });
const etcdEndpoints = [31, 32, 33].map((i) => `https://192.168.1.${i}:2379`);
const external = kubeadmCluster({ etcdEndpoints, certificateValidityHours: 1000 });
const oldExternal = kubeadmCluster({ kubernetesVersion: "1.30.14", etcdEndpoints });

// tests/validation checks each file with the kubeadm version in its name.
testGoldens("kubeadm", {
  "init-1.37.2.yaml": () => initConfiguration(v4, node),
  "init-fragments-1.37.2.yaml": () => initConfiguration(fragments, node),
  "join-control-plane-1.37.2.yaml": () => joinConfiguration(v4, node, "control-plane"),
  "join-worker-1.37.2.yaml": () => joinConfiguration(fragments, worker, "worker"),
  "init-external-etcd-1.37.2.yaml": () => initConfiguration(external, node),
  "init-external-etcd-1.30.14.yaml": () => initConfiguration(oldExternal, node),
  "init-1.30.14.yaml": () => initConfiguration(v3, node),
  "init-monitoring-1.37.2.yaml": () => initConfiguration(monitored, node),
  "init-monitoring-1.30.14.yaml": () => initConfiguration(oldMonitored, node),
  "images-1.37.2.yaml": () => imagesConfiguration("1.37.2", fragments.fragments.cluster),
  "join-control-plane-1.30.14.yaml": () => joinConfiguration(v3, node, "control-plane"),
  "join-worker-1.30.14.yaml": () => joinConfiguration(v3, worker, "worker"),
});

type Document = Record<string, unknown>;

function document(text: string, kind: string): Document {
  const found = (loadAll(text) as Document[]).filter((one) => one["kind"] === kind);
  expect(found).toHaveLength(1);
  return found[0] ?? {};
}

it("lets control planes join while a member of external etcd is down", () => {
  const ignored = (more: Partial<KubeadmCluster>): unknown =>
    document(joinConfiguration(kubeadmCluster(more), node, "control-plane"), "JoinConfiguration")[
      "nodeRegistration"
    ];
  expect(ignored({ etcdEndpoints, ignorePreflightErrors: ["Swap"] })).toMatchObject({
    ignorePreflightErrors: ["ExternalEtcdVersion", "Swap"],
  });
  expect(ignored({ etcdEndpoints, ignorePreflightErrors: ["all"] })).toMatchObject({
    ignorePreflightErrors: ["all"],
  });
  expect(ignored({})).toMatchObject({ ignorePreflightErrors: ["DirAvailable--var-lib-etcd"] });
});

describe("the init configuration", () => {
  it("has one document of each kind", () => {
    for (const cluster of [v4, v3]) {
      const kinds = (loadAll(initConfiguration(cluster, node)) as Document[]).map((one) => [
        one["apiVersion"],
        one["kind"],
      ]);
      expect(kinds).toEqual([
        [`kubeadm.k8s.io/${cluster.api}`, "InitConfiguration"],
        [`kubeadm.k8s.io/${cluster.api}`, "ClusterConfiguration"],
        ["kubelet.config.k8s.io/v1beta1", "KubeletConfiguration"],
        ["kubeproxy.config.k8s.io/v1alpha1", "KubeProxyConfiguration"],
      ]);
    }
  });

  it("has the endpoint, the networks and the names of the stack file", () => {
    expect(document(initConfiguration(v4, node), "ClusterConfiguration")).toEqual({
      apiVersion: "kubeadm.k8s.io/v1beta4",
      kind: "ClusterConfiguration",
      clusterName: "prod",
      kubernetesVersion: "v1.37.2",
      controlPlaneEndpoint: "api.example.com:6443",
      networking: {
        podSubnet: "10.244.0.0/16",
        serviceSubnet: "10.96.0.0/12",
        dnsDomain: "cluster.local",
      },
      encryptionAlgorithm: "ECDSA-P256",
      etcd: { local: { extraArgs: [{ name: "initial-cluster-state", value: "existing" }] } },
      apiServer: {
        certSANs: ["api.example.com", "192.168.1.11", "127.0.0.1"],
        extraArgs: [{ name: "shutdown-watch-termination-grace-period", value: "3s" }],
      },
    });
  });

  it("lets other hosts read metrics with monitoring, unless the user has set another address", () => {
    const configuration = (more: Partial<KubeadmCluster>): Document =>
      document(
        initConfiguration(kubeadmCluster({ isMonitored: true, ...more }), node),
        "ClusterConfiguration",
      );
    const everywhere = { extraArgs: [{ name: "bind-address", value: "0.0.0.0" }] };
    expect(configuration({})).toMatchObject({
      controllerManager: everywhere,
      scheduler: everywhere,
      etcd: {
        local: {
          extraArgs: [
            { name: "initial-cluster-state", value: "existing" },
            { name: "listen-metrics-urls", value: "http://0.0.0.0:2381" },
          ],
        },
      },
    });
    const own = [
      { name: "v", value: "4" },
      { name: "bind-address", value: "192.168.1.21" },
    ];
    const fragments = { cluster: { scheduler: { extraArgs: own } }, kubelet: {}, kubeProxy: {} };
    expect(configuration({ fragments })["scheduler"]).toEqual({ extraArgs: own });
    expect(configuration({ etcdEndpoints })["etcd"]).not.toHaveProperty("local");
  });

  it("has the host's name, address and container runtime", () => {
    expect(document(initConfiguration(v4, node), "InitConfiguration")).toMatchObject({
      localAPIEndpoint: { advertiseAddress: "192.168.1.21", bindPort: 6443 },
      nodeRegistration: {
        name: "cp1",
        criSocket: "unix:///run/containerd/containerd.sock",
        kubeletExtraArgs: [
          { name: "node-ip", value: "192.168.1.21" },
          { name: "hostname-override", value: "cp1" },
        ],
      },
    });
  });

  it("uses v1beta3 if the version does not support v1beta4", () => {
    const text = initConfiguration(v3, node);
    expect(document(text, "InitConfiguration")).toMatchObject({
      nodeRegistration: {
        kubeletExtraArgs: { "node-ip": "192.168.1.21", "hostname-override": "cp1" },
      },
    });
    expect(document(text, "ClusterConfiguration")).not.toHaveProperty("encryptionAlgorithm");
  });

  it("gives a slow API server four minutes for kubeadm's first request, and changes no other timeout", () => {
    const timeouts = (cluster: KubeadmCluster): unknown =>
      initConfiguration(cluster, node).match(/.*(timeout|APICall).*/gi);
    expect(timeouts(v4)).toEqual(["timeouts:", "  kubernetesAPICall: 4m0s"]);
    // v1beta3 has no such setting.
    expect(timeouts(v3)).toBeNull();
  });

  it("merges the user's settings over the generated ones", () => {
    const text = initConfiguration(fragments, node);
    expect(document(text, "ClusterConfiguration")).toMatchObject({
      imageRepository: "registry.example.com/k8s",
      apiServer: {
        certSANs: ["api.example.com", "192.168.1.11", "127.0.0.1"],
        extraArgs: [
          { name: "shutdown-watch-termination-grace-period", value: "3s" },
          { name: "audit-log-maxage", value: "30" },
        ],
      },
    });
    expect(document(text, "KubeletConfiguration")).toMatchObject({
      cgroupDriver: "cgroupfs",
      failCgroupV1: false,
      maxPods: 200,
    });
    expect(document(text, "KubeProxyConfiguration")).toMatchObject({ mode: "nftables" });
    expect(document(text, "InitConfiguration")).toMatchObject({
      nodeRegistration: {
        ignorePreflightErrors: ["DirAvailable--var-lib-etcd", "SystemVerification", "Swap"],
      },
    });
  });
});

describe("the API server", () => {
  const name = "shutdown-watch-termination-grace-period";
  const apiServer = (kubernetesVersion: string, apiServer: object): unknown => {
    const fragments = { cluster: { apiServer }, kubelet: {}, kubeProxy: {} };
    const text = initConfiguration(kubeadmCluster({ kubernetesVersion, fragments }), node);
    return document(text, "ClusterConfiguration")["apiServer"];
  };

  it.each([
    [
      "1.37.2",
      [{ name: "v", value: "4" }],
      [
        { name, value: "3s" },
        { name: "v", value: "4" },
      ],
    ],
    ["1.37.2", [{ name, value: "9s" }], [{ name, value: "9s" }]],
    ["1.30.14", { v: "4" }, { [name]: "3s", v: "4" }],
    ["1.30.14", { [name]: "9s" }, { [name]: "9s" }],
  ])("of %s with the user's arguments %j has %j", (version, extraArgs, expected) => {
    expect(apiServer(version, { extraArgs })).toMatchObject({ extraArgs: expected });
  });

  it("has the user's names in its certificate in addition to the stack's, each once", () => {
    const certSANs = ["k8s.example.com", "127.0.0.1"];
    const wanted = ["api.example.com", "192.168.1.11", "127.0.0.1", "k8s.example.com"];
    expect(apiServer("1.37.2", { certSANs, timeoutForControlPlane: "5m" })).toMatchObject({
      certSANs: wanted,
      timeoutForControlPlane: "5m",
    });
    const fragments = { cluster: { apiServer: { certSANs } }, kubelet: {}, kubeProxy: {} };
    expect(apiServerNames(kubeadmCluster({ fragments }))).toEqual(wanted);
  });
});

describe("the join configuration", () => {
  it("uses the discovery file, without a token", () => {
    for (const role of ["control-plane", "worker"] as const) {
      const text = joinConfiguration(v4, worker, role);
      expect(document(text, "JoinConfiguration")).toMatchObject({
        discovery: { file: { kubeConfigPath: "/var/lib/kubeadm-ha/join.conf" } },
        nodeRegistration: {
          name: "w1",
          kubeletExtraArgs: [
            { name: "node-ip", value: "192.168.1.101" },
            { name: "hostname-override", value: "w1" },
          ],
        },
      });
      expect(text).not.toMatch(/token/i);
    }
  });

  it("gives a worker its taints, and a control plane kubeadm's", () => {
    const taints = [{ key: "dedicated", value: "database", effect: "NoSchedule" as const }];
    const registration = (role: "control-plane" | "worker", own = taints): unknown =>
      document(joinConfiguration(v4, { ...worker, taints: own }, role), "JoinConfiguration")[
        "nodeRegistration"
      ];
    expect(registration("worker")).toMatchObject({ taints });
    expect(registration("worker", [])).not.toHaveProperty("taints");
    expect(registration("control-plane")).not.toHaveProperty("taints");
  });

  it("creates an API server only on control planes", () => {
    const join = (role: "control-plane" | "worker"): Document =>
      document(joinConfiguration(v4, node, role), "JoinConfiguration");
    expect(join("control-plane")).toMatchObject({
      controlPlane: { localAPIEndpoint: { advertiseAddress: "192.168.1.21", bindPort: 6443 } },
    });
    expect(join("worker")).not.toHaveProperty("controlPlane");
  });
});
