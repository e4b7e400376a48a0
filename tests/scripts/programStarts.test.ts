// Times are too noisy for a test, so these goldens count their causes: the programs that the steps of a creation and of `kubeadm-ha status`
// start on a host where nothing goes wrong. After an intended change, run `npm run test:golden:update`.
import { accessRbac } from "../../components/render/keys/accessRbac";
import { drainRbac } from "../../components/render/kubernetes/addonParameters";
import { fixedSettings } from "../../components/render/kubernetes/fixedSettings";
import {
  initConfiguration,
  kubeProxyConfiguration,
} from "../../components/render/kubernetes/kubeadm";
import { yamlDocument } from "../../components/text/yaml";
import { FakeCluster } from "../support/fakeCluster";
import { pkiFiles } from "../support/files";
import { testGoldens } from "../support/golden";
import { HostToPrepare } from "../support/hostToPrepare";
import { controlPlane, endpoint, JoiningNode, worker } from "../support/joiningNode";
import { kubeadmCluster } from "../support/kubeadmCluster";
import { programStarts } from "../support/programStarts";
import { RunningControlPlane } from "../support/runningControlPlane";
import { addressOf, RunningNode } from "../support/runningNode";
import { Sandbox, type Outcome } from "../support/sandbox";
import { VerifiedCluster } from "../support/verifiedCluster";

const cp1 = { HOST_NAME: "cp1", ADDRESS: addressOf("cp1") };
const cluster = kubeadmCluster();
const SETTINGS = fixedSettings(cluster, "stacked");
const KUBEADM_CONFIG = initConfiguration(cluster, { name: "cp1", address: cp1.ADDRESS });
const unused = { BACKEND: "", VIRTUAL_IP: "", NODE_NAMES: "cp1\nw1", NETWORK_PODS: "" };

/** A golden's text: the starts of a step on a new machine. */
function startsOf<M extends Sandbox>(create: () => M, step: (machine: M) => Outcome): () => string {
  return () => {
    const machine = create();
    try {
      return programStarts(machine, () => step(machine));
    } finally {
      machine.remove();
    }
  };
}

function beforeInit(): Sandbox {
  const machine = new Sandbox();
  new FakeCluster(machine);
  machine.listen("127.0.0.1", 6443);
  machine.stub("systemctl");
  machine.stub("systemd-run", "mkdir -p /var/lib/etcd/member");
  for (const file of pkiFiles) machine.write(`/var/lib/kubeadm-ha/pki/${file}`, `our ${file}\n`);
  machine.write("/var/lib/kubeadm-ha/files/audit.yaml", "the audit policy\n");
  return machine;
}

function afterInit(): RunningControlPlane {
  const machine = new RunningControlPlane();
  machine.cluster.setRecord("settings", SETTINGS);
  machine.extendStub("kubectl", '[[ $* != *" get clusterrolebinding "* ]] || exit 0');
  machine.cluster.setRecord("kubeadmRbac", "v1.37.2");
  return machine;
}

/** A control plane whose API server answers each list that `observe` asks for. */
function observed(): VerifiedCluster {
  const machine = new VerifiedCluster();
  machine.stub("systemctl", "exit 3");
  machine.extendStub("curl", `[[ $* != *--compressed* ]] || { echo '{"items":[]}'; exit; }`);
  return machine;
}

const podNetwork = ["Namespace", "ServiceAccount", "ConfigMap", "DaemonSet"]
  .map((kind) => `${JSON.stringify({ apiVersion: "v1", kind, metadata: { name: "network" } })}\n`)
  .join("");

testGoldens("programStarts", {
  "prepare-worker.txt": startsOf(
    () => new HostToPrepare(),
    (machine) => machine.prepare(),
  ),
  "prepare-control-plane.txt": startsOf(
    () => new HostToPrepare(),
    (machine) =>
      machine.prepare({ ...cp1, ROLE: "control-plane", HAS_ETCD: "yes", KUBEADM_IMAGES: "[^/]+" }),
  ),
  "init.txt": startsOf(beforeInit, (machine) =>
    machine.step("init", {
      ...cp1,
      CLUSTER_ID: "c1",
      ENDPOINT: endpoint,
      SETTINGS,
      KUBEADM_CONFIG,
      BALANCER: "built",
      EXISTS: "",
      ETCD_TOPOLOGY: "stacked",
    }),
  ),
  "check-members.txt": startsOf(afterInit, (machine) =>
    machine.step("check-members", {
      HOST_NAME: "cp1",
      CLUSTER_ID: "c1",
      SETTINGS,
      MEMBERS: ["cp1", "cp2", "cp3"]
        .map((name) => `${name} ${addressOf(name)} key/1 control-plane\n`)
        .join(""),
      REMOVED: "w1",
      KUBERNETES_VERSION: "1.37.2",
      KUBEADM_CONFIG,
      IGNORED_CHECKS: "",
      NETWORK_PLUGIN: "flannel",
      OTHER_NETWORKS: "cilium kube-system cilium uninstall it\n",
      CILIUM_SETTINGS: "",
      ETCD_TOPOLOGY: "stacked",
      CREDENTIALS: "1",
      ACCESS_RBAC: accessRbac(1),
    }),
  ),
  "update-control-plane.txt": startsOf(afterInit, (machine) => machine.update()),
  "join-control-plane.txt": startsOf(
    () => new JoiningNode(),
    (machine) => {
      // The step polls while kubeadm runs beside it. The count does not depend on timing if kubeadm outlasts the first poll, which succeeds.
      const outlast = "until grep -q 'restart kubelet' /stubs/calls; do /usr/bin/sleep 0.05; done";
      machine.extendStub("kubeadm", outlast);
      machine.cluster.answers(`${controlPlane.ADDRESS}:6443`);
      return machine.join(controlPlane);
    },
  ),
  "join-worker.txt": startsOf(
    () => new JoiningNode(),
    (machine) => machine.join(worker),
  ),
  "addons.txt": startsOf(afterInit, (machine) =>
    machine.step("addons", {
      HOST_NAME: "cp1",
      CNI_MANIFEST: podNetwork,
      KUBE_PROXY_CONFIG: yamlDocument(kubeProxyConfiguration(cluster)),
      POD_NETWORK_HELP: "check the pod network",
      KUBEADM_CONFIG,
      DRAIN_RBAC: drainRbac(),
      DNS_ADDRESS: "127.0.0.10",
      DNS_DOMAIN: "cluster.local",
    }),
  ),
  "update-worker.txt": startsOf(
    () => new RunningNode("w1", "192.168.1.101"),
    (machine) =>
      machine.step("update-worker", {
        HOST_NAME: "w1",
        KUBERNETES_VERSION: "1.37.2",
        KUBELET_ARGUMENTS: "",
        DRAIN_SECONDS: "20",
        CONTAINERD_PACKAGE: "containerd",
        OPEN_FILES: "1048576",
      }),
  ),
  "reconcile-members.txt": startsOf(
    () => new VerifiedCluster(),
    (machine) =>
      machine.step("reconcile-members", {
        HOST_NAME: "cp1",
        ETCD_TOPOLOGY: "stacked",
        CONTROL_PLANES: "cp1 dedicated\ncp2 dedicated\ncp3 dedicated\n",
        DRAIN_SECONDS: "300",
        NODES: ["cp1", "cp2", "cp3", "w1"].map((name) => `${name} uid - -\n`).join(""),
      }),
  ),
  "verify.txt": startsOf(
    () => new VerifiedCluster(),
    (machine) => machine.verify(),
  ),
  "observe.txt": startsOf(observed, (machine) =>
    machine.step(
      "observe",
      { ...cp1, ...unused, PARTS: "control-plane etcd waiting" },
      "control-plane",
    ),
  ),
});
