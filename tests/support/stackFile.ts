import type { SpecInput } from "../../config/schema/spec";

/** The topology of a stack file: how many hosts it has of each role, and which load balancer. */
export interface Shape {
  readonly controlPlanes: number;
  readonly workers: number;
  readonly balancers: number;
  readonly kind: "haproxy" | "nginx";
  /** Whether the load balancers share a virtual IP. */
  readonly virtualIp: boolean;
  /** Number of hosts of an external etcd; 0 for stacked etcd. */
  readonly etcd: number;
}

/** A host's entry in a stack file. */
type HostInput = NonNullable<SpecInput["workers"]>[number];

/**
 * A valid stack file with hosts lb1…, etcd1…, cp1…, w1… and their host keys. As in the lab, its pod network is flannel.
 *
 * @param shape default: one HAProxy, three control planes with stacked etcd, two workers. Several load balancers without a
 *   virtual IP get a DNS name as their endpoint.
 * @param more keys that replace the generated ones.
 */
export function stackFile(shape: Partial<Shape> = {}, more: Partial<SpecInput> = {}): SpecInput {
  const { controlPlanes = 3, workers = 2, balancers = 1, etcd = 0 } = shape;
  const { kind = "haproxy", virtualIp = false } = shape;
  return {
    kubernetes: { version: "1.37.2" },
    ...(balancers > 1 && !virtualIp && { endpoint: "api.example.com" }),
    ssh: { user: "admin", privateKeyFile: "tests/support/no-key" },
    loadBalancer: {
      kind,
      hosts: hosts("lb", balancers, 10),
      ...(virtualIp && { virtualIp: "192.168.1.9" }),
    },
    ...(etcd > 0 && {
      etcd: {
        topology: "external",
        hosts: hosts("etcd", etcd, 30),
        checksumsFile: "tests/support/etcd-SHA256SUMS",
      },
    }),
    controlPlanes: hosts("cp", controlPlanes, 20),
    workers: hosts("w", workers, 100),
    ...more,
    network: { cni: { plugin: "flannel" }, ...more.network },
  };
}

/** Hosts of one role, with addresses after `192.168.1.<base>`. */
export function hosts(prefix: string, count: number, base: number): HostInput[] {
  return Array.from({ length: count }, (_, i) => ({
    name: `${prefix}${i + 1}`,
    address: `192.168.1.${base + i + 1}`,
    ssh: { hostKey: hostKey(`${prefix}${i + 1}`) },
  }));
}

/** A well-formed line with a public ed25519 key, different for each name. */
export function hostKey(name: string): string {
  const blob = Buffer.from(`\0\0\0\x0bssh-ed25519\0\0\0\x20${name.padEnd(32, ".")}`, "latin1");
  return `ssh-ed25519 ${blob.toString("base64")}`;
}

/** Logs in with the keys of an SSH agent: no file is read, and no input contains a key. */
export const agent = { ssh: { user: "admin", agent: true } } satisfies Partial<SpecInput>;

/** What is added to the entries of these nodes, and to `kubernetes`. */
export interface OwnSettingsOf {
  readonly shape?: Parameters<typeof stackFile>[0];
  readonly kubernetes?: object;
  readonly cp1?: object;
  readonly cp2?: object;
  readonly w1?: object;
}

/** A stack file with three control planes and two workers, of which some have settings of their own. */
export function withOwnSettings({ shape, kubernetes, cp1, cp2, w1 }: OwnSettingsOf): SpecInput {
  const file = stackFile({ controlPlanes: 3, workers: 2, ...shape });
  return {
    ...file,
    kubernetes: { ...file.kubernetes, ...kubernetes },
    controlPlanes: file.controlPlanes.map((entry, i) => ({ ...entry, ...[cp1, cp2][i] })),
    workers: file.workers?.map((entry, i) => ({ ...entry, ...[w1][i] })),
  };
}

/** A stack file with one control plane, these pools, and a worker for each of these additions to an entry. */
export function withPools(
  pools: readonly object[] | undefined,
  entries: readonly object[],
  workersAtOnce = 1,
): SpecInput {
  const file = stackFile({ controlPlanes: 1, workers: entries.length }, agent);
  return {
    ...file,
    kubernetes: { ...file.kubernetes, rollout: { workersAtOnce } },
    workers: file.workers?.map((entry, i) => ({ ...entry, ...entries[i] })),
    ...(pools && { pools: pools as SpecInput["pools"] }),
  };
}

/** The same stack file with dual stack. A node's IPv6 address ends as its IPv4 address does: 2001:db8::21 for cp1. */
export function dualStack(file: SpecInput): SpecInput {
  const withIpv6 = <T extends { address: string }>(node: T): T => ({
    ...node,
    ipv6Address: `2001:db8::${node.address.split(".")[3]}`,
  });
  return {
    ...file,
    controlPlanes: file.controlPlanes.map(withIpv6),
    workers: file.workers?.map(withIpv6),
    network: {
      ...file.network,
      ipv6: { podSubnet: "fd00:244::/56", serviceSubnet: "fd00:96::/112" },
    },
  };
}
