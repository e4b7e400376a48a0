import type { StepParameters } from "../../components/steps/steps";
import { FakeCluster } from "./fakeCluster";
import { FakeEtcd } from "./fakeEtcd";
import { makeProvable } from "./provableHost";
import { Sandbox, type Outcome } from "./sandbox";

/** Where the load balancer of {@link VerifiedCluster} is. */
export const endpoint = "127.0.0.1:6443";
/** Where its CoreDNS is. */
export const dns = "127.0.0.10";

const nodes = {
  cp1: "192.168.1.21",
  cp2: "192.168.1.22",
  cp3: "192.168.1.23",
  w1: "192.168.1.101",
};

/** The name of a node of {@link VerifiedCluster}. */
export type NodeName = keyof typeof nodes;

const names = Object.keys(nodes) as NodeName[];
const roleOf = (name: NodeName): string => (name.startsWith("cp") ? "control-plane" : "worker");

/** A control plane of a cluster that `verify` accepts until a test changes it. */
export class VerifiedCluster extends Sandbox {
  readonly cluster = new FakeCluster(this);
  readonly etcd = new FakeEtcd(this);

  constructor() {
    super();
    this.cluster.answers(endpoint);
    this.cluster.setRecord("clusterId", "c1");
    this.cluster.setRecord(
      "members",
      names.map((name) => `${name} ${nodes[name]} key/1 ${roleOf(name)}\n`).join(""),
    );
    for (const name of names) {
      this.cluster.addNode(name);
      if (roleOf(name) === "worker") continue;
      this.cluster.answers(`${nodes[name]}:6443`);
      this.etcd.add(name, nodes[name]);
    }
    makeProvable(this);
    this.stub(
      "ctr",
      'if [[ $3 == tasks ]]; then echo "sandbox 4711 RUNNING"; else echo sandbox; fi',
    );
    this.setPods(names);
  }

  /** The parameter NODES. */
  nodes(): string {
    return names
      .map((name, i) => `${name} ${nodes[name]} ${roleOf(name)} uid-${i} normal\n`)
      .join("");
  }

  verify(more: Partial<StepParameters["verify"]> = {}): Outcome {
    return this.step("verify", {
      HOST_NAME: "cp1",
      KUBERNETES_VERSION: "1.37.2",
      ENDPOINT: endpoint,
      DNS_ADDRESS: dns,
      DNS_DOMAIN: "cluster.local",
      POD_NETWORK: "verify",
      POD_NETWORK_HELP: "check the pod network",
      NODES: this.nodes(),
      ETCD_MEMBERS: "",
      ...more,
    });
  }

  /** Stops a control plane's API server and its member of etcd. */
  stopControlPlane(name: NodeName): void {
    this.cluster.stopsAnswering(`${nodes[name]}:6443`);
    this.etcd.stop(nodes[name]);
  }

  /**
   * Lets pods run on these nodes only.
   *
   * @param address their address. A closed port of the sandbox refuses connections, as a pod's does.
   */
  setPods(running: readonly NodeName[], address = "127.0.0.1"): void {
    const pods = names.map((name) => [name, running.includes(name)] as const);
    this.cluster.setDaemon("kube-system", "kube-proxy", Object.fromEntries(pods));
    this.write("/cluster/probes", running.map((name) => `${name} ${address}\n`).join(""));
  }

  /** Lets CoreDNS not know the API's name. */
  stopDns(): void {
    this.stub("host", 'echo "$5 has no A record"');
  }
}
