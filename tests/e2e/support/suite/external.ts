import { reserved } from "../../../../lab/stack";
import { clientUrlOf, etcdctl, etcdServersOf } from "../cluster/etcd";
import { serverStates } from "../cluster/haproxy";
import { checkNode } from "../cluster/kubelet";
import { nodes } from "../cluster/nodes";
import { eventually } from "../eventually";
import type { Edit, StackFile } from "./stackFile";
import type { Suite } from "./suite";
import { suite } from "./suites";

/** The stack with external etcd, and the hosts of its committed stack file. */
export const external = suite("external");
export const balancers = ["lb1", "lb2"];
export const etcdHosts = ["etcd1", "etcd2", "etcd3"];
export const controlPlanes = ["cp1", "cp2"];
export const nodeNames = [...controlPlanes, "w1"];
export const allHosts = [...balancers, ...etcdHosts, ...nodeNames];

/** The virtual IP, which keepalived keeps on one of the load balancers. */
export const virtualIp = "198.18.12.9";

/** The expected hosts. Default: those of the committed stack file. */
export interface Shape {
  readonly balancers: readonly string[];
  readonly etcdHosts: readonly string[];
}

/** Checks for a cluster with external etcd and two load balancers. */
interface ExternalCluster {
  /** The load balancers that have the virtual IP: one in a healthy cluster. */
  readonly holders: (of?: readonly string[]) => Promise<string[]>;
  /** The load balancer that has it. @throws if there is none, or more than one. */
  readonly holder: () => Promise<string>;
  /**
   * Waits until the cluster is healthy: all Nodes and API servers are ready, etcd's members are healthy, HAProxy and keepalived run,
   * each load balancer uses each API server, and one has the virtual IP. Does not run Pulumi.
   *
   * @param seconds the time limit. Default: 180.
   */
  readonly healthy: (shape?: Shape, seconds?: number) => Promise<void>;
}

/** The checks for a suite that uses the committed stack file with external etcd. */
function externalCluster(suite: Suite, virtualIp: string): ExternalCluster {
  async function holders(of: readonly string[] = balancers): Promise<string[]> {
    const found = await Promise.all(
      of.map(async (name) => {
        const addresses = await suite.onHost(name, "ip -4 -oneline address show");
        return addresses.stdout.includes(` ${virtualIp}/`) ? [name] : [];
      }),
    );
    return found.flat();
  }

  async function holder(): Promise<string> {
    const [one, ...more] = await holders();
    if (one === undefined || more.length > 0) {
      throw new Error(`the virtual IP is on ${one === undefined ? "no load balancer" : "several"}`);
    }
    return one;
  }

  async function healthy(shape: Shape = { balancers, etcdHosts }, seconds = 180): Promise<void> {
    await eventually(seconds, async () => {
      const found = await nodes(suite);
      const wanted = [...new Set([...nodeNames, ...found.keys()])];
      await Promise.all(wanted.map((name) => checkNode(suite, name, found.get(name))));
      for (const name of controlPlanes) {
        const answer = await suite.outputOf(name, "curl -ksm 3 https://127.0.0.1:6443/readyz");
        if (answer !== "ok") throw new Error(`the API server on ${name} is not ready: ${answer}`);
      }
      const urls = shape.etcdHosts.map((name) => clientUrlOf(suite, name));
      await etcdctl(suite, shape.etcdHosts[0] ?? "", "endpoint health", urls.join(","));
      for (const name of shape.balancers) {
        await checkServices(suite, name);
        await checkServers(suite, name);
      }
      await holder();
    });
  }

  return { holders, holder, healthy };
}

async function checkServices(suite: Suite, balancer: string): Promise<void> {
  // Its exit status is 0 if only one of them is active, so the output is checked.
  const { stdout } = await suite.onHost(balancer, "systemctl is-active haproxy keepalived");
  const [haproxy, keepalived] = stdout.split("\n");
  if (haproxy !== "active" || keepalived !== "active") {
    throw new Error(`${balancer}: haproxy is ${haproxy}, keepalived is ${keepalived}`);
  }
}

async function checkServers(suite: Suite, balancer: string): Promise<void> {
  const states = await serverStates(suite, balancer);
  for (const name of controlPlanes) {
    if (states.get(name) !== "UP")
      throw new Error(`HAProxy on ${balancer} does not report ${name} as up`);
  }
}

export const { holders, holder, healthy } = externalCluster(external, virtualIp);

/** Expects API servers that use exactly these etcd hosts, in this order. */
export async function expectEtcdServers(suite: Suite, names: readonly string[]): Promise<void> {
  const urls = names.map((name) => clientUrlOf(suite, name));
  for (const name of controlPlanes) expect(await etcdServersOf(suite, name)).toEqual(urls);
}

/** The stack file's etcd hosts. */
export function etcdHostsIn(
  stack: StackFile,
): NonNullable<StackFile["config"]["kubeadm-ha:etcd"]["hosts"]> {
  const { hosts } = stack.config["kubeadm-ha:etcd"];
  if (hosts === undefined) throw new Error("the stack file has no etcd hosts");
  return hosts;
}

/** The etcd hosts with {@link withFiveMembers}. */
export const fiveEtcdHosts = [...etcdHosts, "etcd4", "etcd5"];

/** Adds a fourth and a fifth etcd host. */
export function withFiveMembers(stack: StackFile): void {
  etcdHostsIn(stack).push(external.hostEntry("etcd4", 34), external.hostEntry("etcd5", 35));
}

/** Lets this machine and the worker read the metrics. */
export const monitored: Edit = ({ config }) => {
  config["kubeadm-ha:monitoring"] = {
    scrapers: [reserved.gateway, external.hostEntry("w1", 21).address],
  };
};
