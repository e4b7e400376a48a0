import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";

import { Applications } from "./applications";
import { stubBody, type Sandbox } from "./sandbox";

/** Whether a Node is Ready. */
export type Readiness = "True" | "False" | "Unknown";

/** A Node of the fake cluster. */
export interface FakeNode {
  readonly uid: string;
  readonly labels: readonly string[];
  readonly taints: readonly string[];
}

/**
 * A Kubernetes cluster that is made of files below `/cluster` of a sandbox. The stubs of kubectl, kubeadm and curl read and
 * change it; they reject calls that they do not know. {@link FakeEtcd} is its etcd.
 */
export class FakeCluster {
  readonly applications: Applications;

  constructor(private readonly machine: Sandbox) {
    this.applications = new Applications(machine);
    machine.stub("kubectl", stubBody("kubectlProofs", "kubectlTurns", "kubectl"));
    machine.stub("curl", stubBody("curl"));
    machine.stub("kubeadm", stubBody("kubeadmPhases", "kubeadm"));
    machine.write("/cluster/applied", "");
    machine.write("/cluster/kubeadm-config", "kubernetesVersion: v1.37.2\n");
    machine.write("/var/lib/kubeadm-ha/admin.conf", "the administrator's kubeconfig\n");
  }

  /** Lets an API server of this cluster answer at an address, with an HTTP status. */
  answers(address: string, code = 200): void {
    this.machine.write(`/cluster/api/${address}`, `${code}\n`);
  }

  /** Lets something that is not this cluster answer at an address. */
  othersAnswer(address: string, code = 403): void {
    this.machine.write(`/cluster/others/${address}`, `${code}\n`);
  }

  /** Lets nothing answer at an address. */
  stopsAnswering(address: string): void {
    this.machine.delete(`/cluster/api/${address}`);
  }

  /** Lets every request to the API fail with an error. */
  isDown(error: string): void {
    this.machine.write("/cluster/down", error);
  }

  /** Lets a part of the cluster fail, with an error: see stubs/kubectlProofs.sh. */
  breaks(part: string, error = ""): void {
    this.machine.write(`/cluster/faults/${part}`, error);
  }

  /** Lets the next requests fail as those to an API server that is still starting. */
  refuses(count: number): void {
    this.machine.write("/cluster/refusals", `${count}\n`);
  }

  /** Lets one request for an object fail, the `nth` from now on, as when etcd elects a leader. */
  failsAt(nth: number): void {
    this.machine.extendStub(
      "kubectl",
      `if [[ " $* " == *" get "* ]]; then
        echo >>/tmp/requests
        (($(wc -l </tmp/requests) != ${nth})) || { echo "Error from server: etcdserver: request timed out" >&2; exit 1; }
      fi`,
    );
  }

  /** Writes a field of the cluster's record. */
  setRecord(field: string, text: string): void {
    this.machine.write(`/cluster/record/${field}`, text);
  }

  /** A field of the cluster's record. */
  record(field: string): string | undefined {
    return this.machine.read(`/cluster/record/${field}`);
  }

  /** Adds a Node, or changes it. With a kubelet that is down it is `Unknown` whether it is Ready. */
  addNode(
    name: string,
    {
      uid = `old-uid-of-${name}`,
      ready = "True",
      version = "1.37.2",
    }: { uid?: string; ready?: Readiness; version?: string } = {},
  ): void {
    const file = (field: string, text: string): void =>
      this.machine.write(`/cluster/nodes/${name}/${field}`, text);
    file("uid", uid);
    file("ready", ready);
    file("version", `v${version}`);
  }

  /** Deletes a Node. */
  deleteNode(name: string): void {
    this.machine.delete(`/cluster/nodes/${name}`);
  }

  /** The names of all Nodes. */
  nodes(): string[] {
    const folder = join(this.machine.root, "cluster/nodes");
    return existsSync(folder) ? readdirSync(folder).sort() : [];
  }

  /** A Node's current state. */
  node(name: string): FakeNode {
    const lines = (field: string): string[] =>
      (this.machine.read(`/cluster/nodes/${name}/${field}`) ?? "")
        .split("\n")
        .filter(Boolean)
        .sort();
    return {
      uid: this.machine.read(`/cluster/nodes/${name}/uid`) ?? "",
      labels: lines("label"),
      taints: lines("taint"),
    };
  }

  /** Sets a Node's labels (`key=value`) or taints (`key=value:effect`), as another user would. */
  setEntries(name: string, kind: "label" | "taint", entries: readonly string[]): void {
    this.machine.write(`/cluster/nodes/${name}/${kind}`, entries.map((e) => `${e}\n`).join(""));
  }

  /** Cordons a Node, as a user would. */
  cordon(name: string): void {
    this.machine.write(`/cluster/nodes/${name}/cordoned`, "");
  }

  /** The names of the Nodes that take no new pods. */
  cordoned(): string[] {
    return this.nodes().filter((name) => this.machine.has(`/cluster/nodes/${name}/cordoned`));
  }

  /** The record of a Node's turn, if it has one. */
  turn(name: string): unknown {
    const text = this.machine.read(`/cluster/nodes/${name}/kubeadm-ha-turn`);
    return text === undefined ? undefined : JSON.parse(text);
  }

  /** Sets the annotation `kubeadm-ha/KEY` of a Node. */
  annotate(name: string, key: string, value: string | object): void {
    const text = typeof value === "string" ? value : JSON.stringify(value);
    this.machine.write(`/cluster/nodes/${name}/kubeadm-ha-${key}`, text);
  }

  /** Lets a step make requests at the same time, which then see no half of each other's changes. */
  servesInOrder(): void {
    this.machine.write("/cluster/lock", "");
  }

  /** Sets the time when a Node's kubelet last renewed its lease. */
  setLease(name: string, renewed: Date): void {
    this.machine.write(`/cluster/leases/${name}`, renewed.toISOString());
  }

  /**
   * Lets a Node's kubelet renew its lease.
   *
   * @param reads how many times the lease can be read before it is renewed. Default: 0, it is always fresh.
   */
  setAlive(name: string, reads = 0): void {
    this.machine.write(`/cluster/alive/${name}`, `${reads}\n`);
  }

  /** Creates a DaemonSet, with a pod that is Ready or not on each of these nodes. */
  setDaemon(namespace: string, name: string, pods: Readonly<Record<string, boolean>>): void {
    const lines = Object.entries(pods).map(
      ([node, ready]) => `${node} ${ready ? "True" : "False"}\n`,
    );
    this.machine.write(`/cluster/daemons/${namespace}/${name}`, lines.join(""));
  }

  /** Everything that was applied, as one text. */
  applied(): string {
    return this.machine.read("/cluster/applied") ?? "";
  }
}
