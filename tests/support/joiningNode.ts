import type { StepParameters } from "../../components/steps/steps";
import { joinConfiguration } from "../../components/render/kubernetes/kubeadm";
import { FakeCluster } from "./fakeCluster";
import { FakeEtcd } from "./fakeEtcd";
import { pkiFiles } from "./files";
import { kubeadmCluster } from "./kubeadmCluster";
import { Sandbox, type Outcome } from "./sandbox";

/** Where the load balancer of {@link JoiningNode}'s cluster is. */
export const endpoint = "127.0.0.1:6443";

/** A machine that joins a cluster with the control plane cp1, which has stacked etcd. */
export class JoiningNode extends Sandbox {
  readonly cluster = new FakeCluster(this);
  readonly etcd = new FakeEtcd(this);

  constructor() {
    super();
    const { cluster } = this;
    cluster.answers(endpoint);
    cluster.answers("192.168.1.21:6443");
    cluster.addNode("cp1");
    cluster.setRecord("clusterId", "c1");
    cluster.setRecord("members", "cp1 192.168.1.21 key/1 control-plane\n");
    this.etcd.add("cp1", "192.168.1.21");
    this.stub("systemctl");
    for (const file of pkiFiles) this.write(`/var/lib/kubeadm-ha/pki/${file}`, `our ${file}\n`);
    this.write("/var/lib/kubeadm-ha/files/audit.yaml", "the audit policy\n");
    this.write("/var/lib/kubeadm-ha/join.conf", "the join credential\n");
  }

  join(parameters: StepParameters["join"]): Outcome {
    return this.step("join", parameters);
  }

  /** The subcommands that kubeadm was called with. */
  kubeadmCalls(): string[] {
    return this.calls("kubeadm").map((call) => call.split(" ")[1] ?? "");
  }
}

const parametersOf = (
  role: "control-plane" | "worker",
  node: { name: string; address: string },
): StepParameters["join"] => ({
  HOST_NAME: node.name,
  ROLE: role,
  ADDRESS: node.address,
  CLUSTER_ID: "c1",
  ENDPOINT: endpoint,
  ETCD_TOPOLOGY: "stacked",
  KUBECONFIG_USER: role === "worker" ? "" : "admin",
  KUBEADM_CONFIG: joinConfiguration(kubeadmCluster(), node, role),
});

/** The parameters of the worker w1. */
export const worker = {
  ...parametersOf("worker", { name: "w1", address: "192.168.1.101" }),
  JOIN_KUBECONFIG: "the join credential of w1",
};

/** The parameters of the control plane cp2. */
export const controlPlane = parametersOf("control-plane", { name: "cp2", address: "192.168.1.22" });
