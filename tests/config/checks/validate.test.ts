import { hostEntriesOf } from "../../../config/facts/topology";
import { validate } from "../../../config/checks/validate";
import { hosts, stackFile, type Shape } from "../../support/stackFile";
import { problemsOf } from "../problemLines";

describe("a valid stack file", () => {
  it.each<Partial<Shape>>([
    { controlPlanes: 1, workers: 0 },
    { controlPlanes: 3, workers: 2 },
    { controlPlanes: 5, workers: 0, balancers: 2 },
    { controlPlanes: 7, workers: 20, balancers: 3 },
  ])("is accepted: %j", (shape) => {
    expect(problemsOf(stackFile(shape))).toEqual([]);
  });

  it("gets defaults", () => {
    const validation = validate({
      kubernetes: { version: "1.37.2" },
      ssh: { user: "admin" },
      loadBalancer: { kind: "haproxy", hosts: [{ name: "lb", address: "10.0.0.1" }] },
      controlPlanes: [{ name: "cp1", address: "10.0.0.2" }],
    });
    const node = {
      name: "cp1",
      address: "10.0.0.2",
      generation: 1,
      gone: false,
      maintenance: false,
      labels: {},
      taints: [],
    };
    expect(validation).toEqual({
      ok: true,
      spec: {
        protect: false,
        kubernetes: {
          version: "1.37.2",
          cluster: {},
          files: {},
          kubelet: {},
          kubeletArguments: {},
          kubeletServingCertificates: true,
          kubeProxy: {},
          ignorePreflightErrors: [],
          certificates: { validityHours: 8760, earlyRenewalHours: 2880 },
          rollout: { workersAtOnce: 1, drainSeconds: 300 },
        },
        containerd: { package: "containerd", openFiles: 1_048_576, settings: {} },
        firewall: { enabled: true },
        serviceUpdates: "maintenance",
        ssh: {
          user: "admin",
          port: 22,
          sftp: true,
          trustOnFirstUse: false,
          agent: false,
          knownHosts: "~/.ssh/known_hosts",
          checkHostKeys: true,
        },
        loadBalancer: {
          kind: "haproxy",
          hosts: [
            { name: "lb", address: "10.0.0.1", generation: 1, gone: false, maintenance: false },
          ],
          onControlPlanes: false,
          port: 6443,
          check: { intervalMs: 1000, fall: 3, rise: 2 },
          metrics: { address: "127.0.0.1", port: 8405 },
          vrrp: { routerId: 51, advertIntervalMs: 250 },
        },
        etcd: { topology: "stacked" },
        backup: { enabled: true, intervalHours: 6, keep: 12, maxMib: 8192, keepDays: 30 },
        controlPlanes: [{ ...node, schedulable: false }],
        workers: [],
        network: {
          podSubnet: "10.244.0.0/16",
          serviceSubnet: "10.96.0.0/12",
          dnsDomain: "cluster.local",
          cni: {
            plugin: "cilium",
            routing: "tunnel",
            encryption: "none",
            replaceKubeProxy: false,
            image: "quay.io/cilium/cilium:v1.20.6",
            operatorImage: "quay.io/cilium/operator-generic:v1.20.6",
          },
          hostsEntries: false,
        },
        metricsServer: false,
        registries: [],
        addons: [],
        addonsMayDelete: [],
        profile: "default",
        mirror: {},
        loginUserKubeconfig: true,
      },
    });
  });

  it("has a path for every host", () => {
    const validation = validate(stackFile({ controlPlanes: 1, workers: 1 }));
    if (!validation.ok) throw new Error("the stack file must be valid");
    expect(hostEntriesOf(validation.spec).map(({ path, host: { name } }) => [path, name])).toEqual([
      ["loadBalancer.hosts[0]", "lb1"],
      ["controlPlanes[0]", "cp1"],
      ["workers[0]", "w1"],
    ]);
  });
});

it("reports all problems at once, in the order of the documentation", () => {
  expect(
    problemsOf({
      ...stackFile(),
      kubernetes: { version: "1.37" },
      endpoint: "not a name",
      workers: [{ name: "w1", address: "here", lables: {} }],
    }),
  ).toEqual([
    "kubernetes.version: must be an exact version such as 1.37.2, without leading zeros",
    "endpoint: must be an IPv4 address or a DNS name",
    "workers[0].address: must be an IPv4 address such as 192.168.1.11",
    "workers[0].lables: unknown key; did you mean labels?",
  ]);
  const [first] = hosts("cp", 1, 20);
  expect(
    problemsOf({
      ...stackFile(),
      kubernetes: { version: "1.20.0" },
      controlPlanes: [first, first],
    }).map((problem) => problem.split(":")[0]),
  ).toEqual([
    "kubernetes.version",
    "controlPlanes",
    "controlPlanes[1].name",
    "controlPlanes[1].address",
  ]);
});

it("reports problems of the schema and of the rules together", () => {
  const [cp1, cp2] = hosts("cp", 2, 20);
  const invalid = {
    ...stackFile({ etcd: 4 }),
    kubernetes: { version: "1.29.9" },
    endpoint: "192.168.1.21",
    loadBalancer: { kind: "haproxy", hosts: hosts("lb", 1, 10), metrics: { port: 6443 } },
    controlPlanes: [cp1, { ...cp2, adress: "192.168.1.22" }, { ...cp1, name: "cp3" }],
    workers: [{ name: "w_1", address: "192.168.1.101" }, { name: "cp1" }],
    network: { podSubnet: "10.96.0.0/16", serviceSubnet: "10.96.0.0/12" },
    netwrok: {},
  };
  expect(problemsOf(invalid)).toEqual([
    "kubernetes.version: 1.29.9 is not supported; choose a version from 1.30 to 1.38",
    "endpoint: 192.168.1.21 is the address of the host cp1; the endpoint must point to the load balancer",
    "loadBalancer.metrics.port: 6443 is already loadBalancer.port; choose another one",
    "etcd.hosts: 4 etcd hosts: an even number tolerates no more failures than 3; use 3, 5 or 7",
    "controlPlanes[1].adress: unknown key; did you mean address?",
    "controlPlanes[2].address: 192.168.1.21 is already used by controlPlanes[0]; each machine must have exactly one entry",
    "workers[0].name: must be a DNS label, or a DNS name with dots: lowercase letters, digits and dashes, at most 63 characters, with a letter or digit at both ends",
    "workers[1].address: is missing",
    "network.serviceSubnet: 10.96.0.0/12 overlaps with network.podSubnet 10.96.0.0/16; choose another network",
    "netwrok: unknown key; did you mean network?",
  ]);
});

describe("if one setting is invalid", () => {
  const problemsWith = (input: object): string[] => problemsOf({ ...stackFile(), ...input });

  it("reports no other problem that fixing it would solve", () => {
    expect(
      problemsWith({ loadBalancer: { kind: "haproxy", hosts: [], metrics: { port: 6443 } } }),
    ).toEqual([
      "loadBalancer.hosts: is missing; add a host, or set loadBalancer.onControlPlanes: true",
      "loadBalancer.metrics.port: 6443 is already loadBalancer.port; choose another one",
    ]);
    // An invalid endpoint is not a missing one.
    expect(
      problemsWith({ loadBalancer: stackFile({ balancers: 2 }).loadBalancer, endpoint: "a b" }),
    ).toEqual(["endpoint: must be an IPv4 address or a DNS name"]);
    // An invalid port is not the default port.
    const local = (name: string, port: unknown): object => ({
      name,
      address: `192.168.1.${name.length + 100}`,
      ssh: { host: "127.0.0.1", port },
    });
    expect(problemsWith({ workers: [local("w", "a"), local("ww", "b")] })).toHaveLength(2);
  });

  it("still counts a host with an invalid entry", () => {
    const [cp1, cp2, cp3] = hosts("cp", 3, 20);
    expect(problemsWith({ controlPlanes: [cp1, cp2, { ...cp3, zone: "a b" }] })).toEqual([
      expect.stringMatching(/^controlPlanes\[2\].zone: /),
    ]);
    expect(problemsWith({ controlPlanes: [cp1, { ...cp2, zone: "a b" }] })).toEqual([
      expect.stringMatching(/^controlPlanes: 2 control planes with stacked etcd/),
      expect.stringMatching(/^controlPlanes\[1\].zone: /),
    ]);
  });

  it("still checks the hosts of a load balancer with another invalid setting", () => {
    const [cp1] = hosts("cp", 1, 20);
    expect(
      problemsWith({ loadBalancer: { kind: "haproxy", hosts: [cp1], check: { rise: 0 } } }),
    ).toEqual([
      "loadBalancer.check.rise: must be at least 1",
      expect.stringMatching(/^controlPlanes\[0\].name: cp1 is already used/),
      expect.stringMatching(/^controlPlanes\[0\].address: /),
    ]);
  });

  it("does not check hosts that the setting cannot have", () => {
    const [cp1] = hosts("cp", 1, 20);
    expect(problemsWith({ etcd: { topology: "stacked", hosts: [cp1] } })).toEqual([
      "etcd.hosts: unknown key; known keys: topology",
    ]);
  });
});
