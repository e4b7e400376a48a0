import * as fc from "fast-check";
import { z } from "zod";

import { etcdUnit } from "../../../components/render/etcd/member";
import { specSchema, type SpecInput } from "../../../config/schema/spec";
import { validate } from "../../../config/checks/validate";
import { dualStack, hosts, stackFile } from "../../support/stackFile";
import { keepalived } from "../../support/staticPods";

/**
 * Characters with a special meaning in a shell, a list of words, YAML, TOML or HAProxy's configuration, and a leading dash, which
 * programs take for an option.
 */
const unsafe = /^-|[\x00-\x20\x7f-\uffff'"`$\\;&|<>(){}[\]*?!#%^]/;

const built = stackFile({ controlPlanes: 1, workers: 1, balancers: 2, etcd: 3, virtualIp: true });

/** Every key that a stack file can have, except parts of other programs' configurations: YAML and TOML libraries quote those. */
const complete: SpecInput = {
  ...built,
  controlPlanes: built.controlPlanes.map((entry) => ({ ...entry, schedulable: true })),
  name: "prod",
  protect: true,
  profile: "default",
  failover: "fast",
  endpoint: "api.example.com",
  kubernetes: {
    version: "1.37.2",
    allowUnknownMinor: 39,
    rollback: { from: "1.38.0", accept: ["DeviceClass/gpu"] },
    ignorePreflightErrors: ["Swap"],
    kubeletServingCertificates: true,
    encryptSecrets: true,
    kubeletArguments: { "cloud-provider": "external" },
    certificates: { validityHours: 9000, earlyRenewalHours: 100 },
    rollout: {
      ...{ workersAtOnce: 2, drainSeconds: 60, readySeconds: 90, emergency: true },
      beforeNode: [{ name: "no-backup", run: "true", timeoutSeconds: 60 }],
      afterNode: [{ name: "shop", run: "true", timeoutSeconds: 60 }],
      mayInterrupt: ["default/shop"],
      mayLoseVolumes: ["default/data-ledger-0"],
    },
  },
  containerd: { package: "containerd.io", openFiles: 65_536 },
  serviceUpdates: "system",
  firewall: {
    enabled: true,
    trustedNetworks: ["192.168.1.0/24"],
    apiFrom: ["2001:db8::/32"],
    nodePortsFrom: ["10.8.0.1"],
  },
  keys: { credentials: 2, extensions: 1, replace: { phase: "trust", only: ["ca"] } },
  ssh: {
    user: "admin",
    port: 22,
    sftp: true,
    agent: true,
    knownHosts: "~/.ssh/known_hosts",
    checkHostKeys: true,
    trustOnFirstUse: true,
    bastion: { host: "jump.example.com", port: 22, user: "jumper" },
  },
  loadBalancer: {
    kind: "haproxy",
    onControlPlanes: false,
    hosts: hosts("lb", 2, 10),
    port: 6443,
    virtualIp: "192.168.1.9",
    vrrp: { routerId: 51, advertIntervalMs: 250 },
    check: { intervalMs: 1000, fall: 2, rise: 2 },
    metrics: { address: "127.0.0.1", port: 8405 },
    ports: [
      {
        name: "mqtt",
        port: 1883,
        nodePort: 31883,
        pool: "database",
        proxyProtocol: true,
        check: { port: 31884, path: "/healthz" },
        idleSeconds: 60,
        maxConnections: 100,
      },
    ],
  },
  etcd: {
    topology: "external",
    hosts: hosts("etcd", 3, 30),
    allowSingle: false,
    version: "3.7.3",
    checksumsFile: "etcd-SHA256SUMS",
    quotaMib: 8192,
    heartbeatIntervalMs: 100,
    electionTimeoutMs: 1000,
    service: { LimitNOFILE: "20000" },
    certificates: {
      validityHours: 26280,
      earlyRenewalHours: 8760,
      serverNames: ["etcd.example.com"],
    },
  },
  workers: [
    {
      name: "w1",
      address: "192.168.1.101",
      ssh: { host: "192.168.1.201", port: 2222, user: "root" },
      generation: 2,
      machineId: "i-0123",
      gone: false,
      maintenance: false,
      zone: "a",
      labels: { "example.com/disk": "ssd" },
      taints: [{ key: "dedicated", value: "db", effect: "NoSchedule" }],
      kubeletArguments: { "cloud-provider": "external" },
      pool: "database",
    },
  ],
  nodes: { packages: ["nfs-common"], kernelModules: ["nfs"], sysctls: { "vm.swappiness": "1" } },
  pools: [
    {
      name: "database",
      labels: { tier: "database" },
      taints: [{ key: "tier", value: "database", effect: "NoExecute" }],
      kubeletVersion: "1.36.7",
      kubeletArguments: { v: "2" },
      workersAtOnce: 1,
    },
  ],
  network: {
    podSubnet: "10.244.0.0/16",
    serviceSubnet: "10.96.0.0/12",
    allowConflicts: false,
    dnsDomain: "cluster.local",
    cni: {
      plugin: "flannel",
      backend: "vxlan",
      mtu: 1400,
      image: "a.b/c:v1",
      cniPluginImage: "a.b/d:v1",
    },
    hostsEntries: true,
  },
  mirror: {
    apt: {
      url: "http://10.0.0.9/apt",
      suite: "stable",
      components: ["main"],
      keyFile: "mirror.asc",
    },
    images: "http://10.0.0.9:5000",
    files: "http://10.0.0.9/files",
  },
  metricsServer: true,
  ingress: {
    enabled: true,
    defaultCertificate: "wildcard",
    defaultClass: true,
    gatewayApi: true,
    image: "registry.example.com/traefik:v3.7.23",
    pool: "database",
    trustedNamespaces: ["shop"],
    trustedProxies: ["203.0.113.0/24"],
    nginxClass: "instead",
    extraArgs: { "accesslog.format": "json" },
    resources: { requests: { cpu: "1", memory: "1Gi" }, limits: { cpu: "2", memory: "4Gi" } },
    maxConnectionsPerClient: 10,
    maxConnections: 100,
  },
  localStorage: { enabled: true, directory: "/srv/volumes" },
  addons: [{ name: "shop", namespace: "shop", file: "shop.yaml" }],
  addonsMayDelete: ["PersistentVolumeClaim/shop/data"],
  registries: [{ host: "a.b:8443", mirrors: ["https://c.d/e"], caFile: "ca.crt", username: "me" }],
  loginUserKubeconfig: true,
  backup: {
    enabled: true,
    intervalHours: 6,
    keep: 12,
    maxMib: 8192,
    repository: "s3:https://s3.example.com/prod-etcd",
    keepDays: 30,
  },
  monitoring: { scrapers: ["10.0.0.8"] },
  restore: { from: "latest", host: "etcd1", reason: "2027-03-01 all lost", evenIfHealthy: true },
};

/** Kinds of settings that {@link complete} does not have. */
const others: readonly SpecInput[] = [
  {
    ...stackFile({ controlPlanes: 1 }),
    controlPlanes: hosts("cp", 1, 20).map((one) => ({
      ...one,
      staticPodValues: { priority: 101 },
    })),
    staticPods: [
      { ...keepalived(), files: [{ path: "/etc/a", text: "{{values.priority}}", mode: "0755" }] },
    ],
  },
  dualStack(stackFile({ controlPlanes: 1, workers: 0 })),
  stackFile({ controlPlanes: 1, workers: 1 }, { ingress: { onOneControlPlane: true } }),
  { ...stackFile(), etcd: { topology: "existing", endpoints: ["https://etcd.example.com:2379"] } },
  {
    ...stackFile(),
    loadBalancer: { kind: "existing", endpoint: "api.example.com", port: 443 },
    network: { cni: { plugin: "none" } },
    adopt: { clusterId: "5f0c3a9be1d27c46", hosts: { cp1: "9d41c07be2a85f13" } },
  },
  {
    ...stackFile(),
    formerLoadBalancer: {
      kind: "nginx",
      endpoint: "old.example.com",
      port: 443,
      virtualIp: "192.168.1.8",
      hosts: hosts("old", 1, 40),
    },
  },
  { ...stackFile(), loadBalancer: { kind: "nginx", hosts: hosts("lb", 1, 10), port: 6443 } },
  {
    ...stackFile(),
    network: {
      cni: {
        plugin: "cilium",
        routing: "native",
        encryption: "wireguard",
        replaceKubeProxy: true,
        exclusive: false,
        image: "a.b/c:v1",
        operatorImage: "a.b/d:v1",
      },
    },
  },
  {
    ...stackFile(),
    network: { cni: { plugin: "chart", namespace: "network", chart: { file: "cni.tgz" } } },
    addons: [
      {
        ...{ name: "shop", bootstrap: true, wait: true, timeoutSeconds: 60 },
        chart: {
          ...{ repository: "oci://a.b/c", name: "shop", version: "1.2.3", release: "shop" },
          ...{ digest: `sha256:${"0".repeat(64)}`, apiVersions: ["a.b/v1"], skipCrds: true },
          uninstallHooks: true,
          valuesFile: "values.yaml",
        },
      },
    ],
  },
];

/**
 * Texts that are only used on the machine that runs Pulumi: paths, host keys, a restore's reason, of which hosts get a digest,
 * registries' users and the texts of static pods, which they get in Base64, machines' ids, which no script reads, the
 * user's own commands for turns, and Traefik's arguments, which they get in JSON, and the values of sysctls, which nodeNeeds.test.ts covers.
 */
const local =
  /^(ssh\.(knownHosts|privateKeyFile)|mirror\.apt\.keyFile|etcd\.checksumsFile|addons\.\d+\.file|.*\.chart\.(file|valuesFile)|nodes\.sysctls\..+|ingress\.extraArgs\..+|restore\.reason|kubernetes\.rollout\.(before|after)Node\.\d+\.run|registries\.\d+\.(caFile|username)|staticPods\.\d+\.(manifest|files\.\d+\.text)|.*\.(hostKey|machineId|(values|staticPodValues)\.[^]+))$/;

/** Directives of a systemd unit. They have their own test below. */
const directive = /^etcd\.service\..*$/;

type Path = readonly (string | number)[];

/** The paths of all leaves. */
function leaves(value: unknown, path: Path = []): Path[] {
  if (typeof value !== "object" || value === null) return [path];
  return Object.entries(value).flatMap(([key, inner]) =>
    leaves(inner, [...path, Array.isArray(value) ? Number(key) : key]),
  );
}

function at(value: unknown, path: Path): unknown {
  return path.reduce<unknown>((inner, key) => (inner as Record<string, unknown>)[key], value);
}

function withValue(input: SpecInput, path: Path, value: unknown): SpecInput {
  const copy = structuredClone(input);
  (at(copy, path.slice(0, -1)) as Record<string, unknown>)[String(path.at(-1))] = value;
  return copy;
}

/** The names of all keys in a JSON Schema. */
function keysOf(schema: unknown): string[] {
  if (typeof schema !== "object" || schema === null) return [];
  const { properties } = schema as { properties?: object };
  return [...Object.keys(properties ?? {}), ...Object.values(schema).flatMap(keysOf)];
}

/** Every text in validated settings, including keys. */
function texts(value: unknown, path: Path = []): (readonly [path: string, text: string])[] {
  if (typeof value === "string") return [[path.join("."), value]];
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) => [
    [path.join("."), key] as const,
    ...texts(inner, [...path, key]),
  ]);
}

function unsafeTexts(input: unknown): (readonly [string, string])[] {
  const validation = validate(input);
  if (!validation.ok) return [];
  return texts(validation.spec).filter(
    ([path, text]) => !local.test(path) && !directive.test(path) && unsafe.test(text),
  );
}

/** Every value that must be safe, with its stack file. */
const places = [complete, ...others].flatMap((file) =>
  leaves(file)
    .filter((path) => !local.test(path.join(".")) && !directive.test(path.join(".")))
    .map((path) => [file, path] as const),
);
const piece = fc.oneof(
  fc.string({ unit: "binary", maxLength: 4 }),
  fc.constantFrom(
    "'",
    '"',
    "$(x)",
    "`x`",
    ";x",
    "\n",
    "\0",
    " ",
    "\\",
    "${x}",
    "|x",
    "&",
    "-",
    "--",
    "- ",
    ": ",
    "~",
    "null",
    "!x",
    "*x",
    "%i",
    "@x",
    "\t",
    "\r",
    "#",
    "{{",
    "\u2028",
  ),
);

const plain = etcdUnit({ version: "3.7.3", service: { LimitNOFILE: "20000" } }).split("\n");

it("starts with valid and safe stack files", () => {
  for (const file of [complete, ...others]) {
    expect(validate(file)).toMatchObject({ ok: true });
    expect(unsafeTexts(file)).toEqual([]);
  }
});

it("covers every key of the schema", () => {
  const all = JSON.stringify([
    complete,
    ...others,
    { cni: { plugin: "manifest", file: "cni.yaml" } },
    { addons: [{ manifest: "any text" }] },
  ]);
  const fragments = [
    ...["cluster", "patches", "kubelet", "kubeProxy"],
    ...["settings", "containerdSettings", "allowUnknownKeys"],
  ];
  const schema = z.toJSONSchema(specSchema, { io: "input", unrepresentable: "any" });
  const missing = keysOf(schema).filter(
    (key) => !fragments.includes(key) && !all.includes(`"${key}":`),
  );
  expect(missing).toEqual([]);
});

it("finds an unsafe text", () => {
  expect(texts({ a: ["b", { c: "x; y" }] }).filter(([, text]) => unsafe.test(text))).toEqual([
    ["a.1.c", "x; y"],
  ]);
});

it("accepts no unsafe character in any value", async () => {
  const change = fc.tuple(fc.constantFrom(...places), piece, piece, fc.nat());
  await fc.assert(
    fc.property(change, ([[file, path], left, right, cut]) => {
      const text = String(at(file, path));
      const middle = cut % (text.length + 1);
      for (const value of [
        left + text + right,
        text.slice(0, middle) + left + text.slice(middle),
        right,
      ]) {
        expect(unsafeTexts(withValue(file, path, value))).toEqual([]);
      }
    }),
    { numRuns: 600 },
  );
});

it("accepts no unsafe character in the key of a label", async () => {
  await fc.assert(
    fc.property(piece, piece, (left, right) => {
      const labels = { [`${left}disk${right}`]: "ssd" };
      const worker = { name: "w1", address: "192.168.1.101", labels };
      expect(unsafeTexts({ ...complete, workers: [worker] })).toEqual([]);
    }),
    { numRuns: 300 },
  );
});

it("keeps a directive of etcd's unit on a single line", async () => {
  await fc.assert(
    fc.property(piece, piece, fc.boolean(), (left, right, isKey) => {
      const service = isKey
        ? { [`${left}LimitNOFILE${right}`]: "20000" }
        : { LimitNOFILE: `${left}20000${right}` };
      const validation = validate({ ...complete, etcd: { ...complete.etcd, service } });
      if (!validation.ok) return;
      const lines = etcdUnit({ version: "3.7.3", service }).split("\n");
      const [[key, value] = []] = Object.entries(service);
      expect(lines).toContain(`${key}=${value}`);
      expect(lines.length - plain.length).toBe(key === "LimitNOFILE" ? 0 : 1);
      expect(lines.filter((line) => line.endsWith("\\"))).toEqual([]);
    }),
    { numRuns: 600 },
  );
});

it("never throws an error, whatever the stack file contains", async () => {
  await fc.assert(
    fc.property(fc.constantFrom(...places), fc.anything(), ([file, path], value) => {
      validate(withValue(file, path, value));
    }),
  );
  await fc.assert(fc.property(fc.anything(), (value) => void validate(value)));
});
