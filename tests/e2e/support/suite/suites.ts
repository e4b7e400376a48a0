import { Suite } from "./suite";

/**
 * The stacks of the scenarios. Each has separate hosts, ports and Pulumi state, so it does not affect other stacks of the lab. Its hosts
 * exist only while its scenarios run: see {@link Suite.addHosts}.
 */
const suites = {
  /** Three stacked control planes behind HAProxy, and two workers. */
  stacked: new Suite({
    stack: "e2e",
    from: "dev",
    network: ["198.18.0", "198.18.1"],
    ports: ["22", "23"],
  }),
  /** Three external etcd members, two control planes, two HAProxy with a virtual IP, and a worker. */
  external: new Suite({
    stack: "e2e-external",
    from: "external",
    network: ["198.18.2", "198.18.12"],
    ports: ["24", "34"],
  }),
  /** Three stacked control planes behind nginx, and a worker. */
  nginx: new Suite({
    stack: "e2e-nginx",
    from: "nginx",
    network: ["198.18.3", "198.18.13"],
    ports: ["25", "35"],
  }),
  /** Three machines that are control planes, load balancers and workers. */
  three: new Suite({
    stack: "e2e-three",
    from: "dev",
    network: ["198.18.0", "198.18.16"],
    ports: ["22", "39"],
  }),
  /** Small clusters of every combination, one after the other. */
  matrix: new Suite({
    stack: "e2e-matrix",
    from: "external",
    network: ["198.18.2", "198.18.14"],
    ports: ["24", "36"],
  }),
  /** One control plane behind HAProxy, and two workers: for problems with hosts. */
  preflight: new Suite({
    stack: "e2e-preflight",
    from: "dev",
    network: ["198.18.0", "198.18.23"],
    ports: ["22", "29"],
  }),
  /** Three stacked control planes behind HAProxy, and two workers: for faults of clusters and runs. */
  faults: new Suite({
    stack: "faults",
    from: "dev",
    network: ["198.18.0", "198.18.26"],
    ports: ["22", "26"],
  }),
  /** The same hosts as `external`: for faults of clusters and runs. */
  externalFaults: new Suite({
    stack: "faults-external",
    from: "external",
    network: ["198.18.2", "198.18.28"],
    ports: ["24", "28"],
  }),
  /** Three control planes that are load balancers with a virtual IP, and three workers: for the maintenance of hosts. */
  maintenance: new Suite({
    stack: "faults-maintenance",
    from: "dev",
    network: ["198.18.0", "198.18.32"],
    ports: ["22", "32"],
  }),
  /** One external etcd member, one control plane behind HAProxy, and a worker: for the search for secrets. */
  secrets: new Suite({
    stack: "faults-secrets",
    from: "external",
    network: ["198.18.2", "198.18.29"],
    ports: ["24", "38"],
  }),
  /** The same hosts as `stacked`, with older versions of Kubernetes at first. */
  upgrade: new Suite({
    stack: "e2e-upgrade",
    from: "dev",
    network: ["198.18.0", "198.18.33"],
    ports: ["22", "33"],
  }),
  /** The same hosts as `external` and a second worker, with older versions of Kubernetes and etcd at first. */
  upgradeExternal: new Suite({
    stack: "e2e-upgrade-external",
    from: "external",
    network: ["198.18.2", "198.18.34"],
    ports: ["24", "40"],
  }),
  /** Clusters with the oldest versions of Kubernetes, one after the other. */
  versions: new Suite({
    stack: "e2e-versions",
    from: "dev",
    network: ["198.18.0", "198.18.45"],
    ports: ["22", "45"],
  }),
  /** One control plane, which is a virtual machine. */
  boot: new Suite({
    stack: "e2e-boot",
    from: "dev",
    network: ["198.18.0", "198.18.31"],
    ports: ["22", "31"],
  }),
} as const;

/** A host that no stack of the product manages: for an existing load balancer. */
export const unmanaged = new Suite({
  stack: "e2e-unmanaged",
  from: "external",
  network: ["198.18.2", "198.18.15"],
  ports: ["24", "37"],
});

/** The names of {@link suites}. */
export type SuiteName = keyof typeof suites;

/** The suite with this name. */
export function suite(name: SuiteName): Suite {
  return suites[name];
}

/** All suites, whose hosts are removed at the end. */
export const allSuites: readonly Suite[] = [...Object.values(suites), unmanaged];
