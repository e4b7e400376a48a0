import { isDeepStrictEqual } from "node:util";

import * as fc from "fast-check";

import { childSchemasOf, schemaKeysOf, schemaVariantsOf } from "../../../config/checks/schemaTree";
import { isTree } from "../../../config/common/tree";
import { fragmentPaths, keyTable, type Fragment } from "../../../config/schema/fragments/keyTable";
import { specSchema, type SpecInput } from "../../../config/schema/spec";
import { InvalidStackFile, resolveSettings } from "../../../config/settings/stackSettings";
import { stackFileOf } from "../../../config/sources/stackFile";
import { hosts, stackFile } from "../../support/stackFile";

// One key or value of a valid stack file is misspelled, moved or retyped. The result is a refusal that names it, or the same cluster.

const stacked = stackFile(
  { controlPlanes: 1, balancers: 2, virtualIp: true },
  {
    name: "prod",
    protect: true,
    loginUserKubeconfig: false,
    kubernetes: {
      version: "1.37.2",
      cluster: {
        kind: "ClusterConfiguration",
        certificatesDir: "/etc/kubernetes/pki",
        networking: { dnsDomain: "k8s.internal" },
        encryptionAlgorithm: "RSA-2048",
        featureGates: { RootlessControlPlane: false },
        dns: { disabled: true },
        apiServer: {
          certSANs: ["api.example.com"],
          extraArgs: [{ name: "audit-log-maxage", value: "30" }],
          extraVolumes: [
            { name: "log", hostPath: "/log", mountPath: "/log", readOnly: true, pathType: "File" },
          ],
        },
        controllerManager: { extraArgs: { "terminated-pod-gc-threshold": "100" } },
        etcd: { local: { extraArgs: [{ name: "snapshot-count", value: "5000" }] } },
      },
      kubelet: {
        maxPods: 200,
        cgroupDriver: "systemd",
        cpuManagerPolicy: "static",
        serverTLSBootstrap: true,
        shutdownGracePeriod: "30s",
        systemReserved: { cpu: "1", memory: "1Gi" },
        evictionHard: { "nodefs.available": "10%" },
        featureGates: { AllBeta: true },
        authorization: { mode: "Webhook", webhook: { cacheAuthorizedTTL: "1m" } },
      },
      kubeletArguments: { "image-gc-high-threshold": "90" },
      kubeProxy: { mode: "ipvs", ipvs: { strictARP: true }, conntrack: { maxPerCore: 0 } },
      certificates: { validityHours: 9000, earlyRenewalHours: 100 },
      rollout: { workersAtOnce: 2, drainSeconds: 60 },
    },
    containerd: {
      package: "containerd.io",
      settings: {
        enable_cdi: true,
        max_concurrent_downloads: 5,
        image_pull_progress_timeout: "10m",
        containerd: { runtimes: { runc: { options: { NoNewKeyring: true } } } },
      },
    },
    ssh: {
      user: "admin",
      port: 2222,
      agent: true,
    },
    workers: hosts("w", 1, 100).map((worker) => ({
      ...worker,
      generation: 2,
      zone: "a",
      labels: { disk: "ssd" },
      taints: [{ key: "dedicated", value: "db", effect: "NoSchedule" }],
    })),
    network: {
      podSubnet: "10.32.0.0/16",
      dnsDomain: "k8s.internal",
      cni: { plugin: "flannel", backend: "host-gw" },
      hostsEntries: true,
    },
    backup: { intervalHours: 2, keep: 20 },
    monitoring: { scrapers: ["10.0.0.8"] },
  },
);

const external: SpecInput = {
  ...stackFile({ controlPlanes: 1, workers: 0 }),
  ssh: { user: "admin", agent: true },
  loadBalancer: { kind: "existing", endpoint: "api.example.com", port: 443 },
  etcd: {
    topology: "external",
    hosts: hosts("etcd", 3, 30),
    checksumsFile: "tests/support/etcd-SHA256SUMS",
    quotaMib: 4096,
    certificates: { validityHours: 20_000 },
  },
  mirror: { images: "http://10.0.0.9:5000" },
  restore: { from: "latest", reason: "all lost", evenIfHealthy: true },
};

/** Maps whose keys the user chooses. */
const freeKeys = /\.labels$/;
/** Values that the user chooses: names of things, places in file systems and networks, and keys. */
const freeText =
  /^name$|(?<!extraArgs\.\d+)\.name$|\.(user|host|hostKey|zone|endpoint|dnsDomain|images|reason|hostPath|mountPath)$|\.(labels|certSANs)\.|\.taints\.\d+\.(key|value)$/;

type Path = readonly string[];
type Parent = Record<string, unknown>;

interface Mistake {
  readonly what: string;
  /** A refusal has one of these words. */
  readonly words: readonly string[];
  readonly make: (file: Parent) => void;
}

function pathsOf(value: unknown, path: Path = []): Path[] {
  const entries = typeof value === "object" && value !== null ? Object.entries(value) : [];
  return [path, ...entries.flatMap(([key, inner]) => pathsOf(inner, [...path, key]))];
}

const at = (file: unknown, path: Path): unknown =>
  path.reduce((value, key) => (value as Parent)[key], file);
const parentOf = (file: unknown, path: Path): Parent => at(file, path.slice(0, -1)) as Parent;
const keyOf = (path: Path): string => path.findLast((key) => !/^\d+$/.test(key)) ?? "";
const isInList = (path: Path): boolean => /^\d+$/.test(path.at(-1) ?? "");

/** For each letter: without it, with it twice, and in the other case. */
function misspellings(word: string): string[] {
  return [...word.matchAll(/[a-z]/gi)].flatMap(({ 0: letter, index }) => {
    const other = letter < "a" ? letter.toLowerCase() : letter.toUpperCase();
    return ["", letter + letter, other].map(
      (one) => word.slice(0, index) + one + word.slice(index + 1),
    );
  });
}

function moved(from: Path, to: Path): Mistake {
  return {
    what: `${from.join(".")} becomes ${to.join(".")}`,
    words: [keyOf(from), keyOf(to)],
    make: (file) => {
      parentOf(file, to)[keyOf(to)] = at(file, from);
      delete parentOf(file, from)[keyOf(from)];
    },
  };
}

function changed(path: Path, value: unknown): Mistake {
  return {
    what: `${path.join(".")} is ${JSON.stringify(value)}`,
    words: [keyOf(path), ...(typeof value === "string" && value.length > 3 ? [value] : [])],
    make: (file) => void (parentOf(file, path)[path.at(-1) ?? ""] = value),
  };
}

/** Whether a key is documented at this place. A key that is moved there is another valid setting, and no mistake. */
function exists(path: Path): boolean {
  for (const [fragment, root] of Object.entries(fragmentPaths)) {
    if (!path.join(".").startsWith(`${root}.`)) continue;
    let key = keyTable(fragment as Fragment);
    for (const [i, part] of path.slice(2).entries()) {
      const child =
        key.children.get(part) ?? (i < path.length - 3 ? key.children.get("*") : undefined);
      if (child === undefined) return false;
      key = child;
    }
    return true;
  }
  const parts = path.slice(0, -1).map((key) => (/^\d+$/.test(key) ? Number(key) : key));
  return parts
    .reduce(
      (schemas, part) => schemas.flatMap((one) => childSchemasOf(one, part)),
      schemaVariantsOf(specSchema),
    )
    .some((schema) => Object.hasOwn(schemaKeysOf(schema) ?? {}, keyOf(path)));
}

/** The same value with another type. */
function retypings(value: unknown): unknown[] {
  if (Array.isArray(value)) return [value[0] ?? "", { ...value }, [value]];
  if (isTree(value)) return [[value], Object.keys(value), Object.keys(value).join(" ")];
  const others = [[value], { [String(value)]: null }];
  if (typeof value === "boolean") return [...others, `${value}`, value ? "yes" : "no", +value];
  if (typeof value === "number") return [...others, `${value}`];
  return /^\d+$/.test(String(value)) ? [...others, Number(value)] : others;
}

function mistakesOf(file: SpecInput): Record<string, readonly Mistake[]> {
  const paths = pathsOf(file).slice(1);
  const hasFreeKeys = (path: Path): boolean => freeKeys.test(path.join("."));
  const keys = paths.filter((path) => !isInList(path) && !hasFreeKeys(path.slice(0, -1)));
  const objects = pathsOf(file).filter((path) => isTree(at(file, path)) && !hasFreeKeys(path));
  return {
    "a misspelled key": keys.flatMap((path) =>
      misspellings(keyOf(path)).map((key) => moved(path, [...path.slice(0, -1), key])),
    ),
    "a misspelled value": paths.flatMap((path) => {
      const value = at(file, path);
      if (typeof value !== "string" || freeText.test(path.join("."))) return [];
      // Without its unit, an amount is another valid one.
      const isAmount = (one: string): boolean => /^\d+[mMG]?$/.test(one);
      return misspellings(value).flatMap((one) => (isAmount(one) ? [] : changed(path, one)));
    }),
    "a moved key": keys.flatMap((from) =>
      objects
        .filter((parent) => !`${parent.join(".")}.`.startsWith(`${from.join(".")}.`))
        .map((parent) => [...parent, keyOf(from)])
        .filter((to) => at(file, to) === undefined && !exists(to))
        .map((to) => moved(from, to)),
    ),
    "a retyped value": paths.flatMap((path) =>
      retypings(at(file, path)).map((value) => changed(path, value)),
    ),
  };
}

/** The settings of a stack file as Pulumi passes it on, or the refusal. */
function resultOf(file: object): object | string {
  const texts = Object.entries(file).map(
    ([key, value]) => [key, typeof value === "string" ? value : JSON.stringify(value)] as const,
  );
  const known = { fileName: "Pulumi.dev.yaml", defaultName: "dev", encryptedKeys: [] };
  try {
    return resolveSettings(stackFileOf(known, Object.fromEntries(texts)));
  } catch (error) {
    if (error instanceof InvalidStackFile) return error.message;
    throw error;
  }
}

describe.each(Object.entries({ stacked, external }))("a stack file with %s etcd", (_, file) => {
  const cluster = resultOf(file);

  it("is valid", () => expect(cluster).toHaveProperty("spec"));

  it.each(Object.entries(mistakesOf(file)))("is not misread with %s", async (_, mistakes) => {
    const isHarmless = ({ make, words }: Mistake): boolean => {
      const copy = JSON.parse(JSON.stringify(file)) as Parent;
      make(copy);
      const result = resultOf(copy);
      if (typeof result !== "string") return isDeepStrictEqual(result, cluster);
      const problems = result.slice(result.indexOf("\n"));
      return words.some((word) => problems.includes(word));
    };
    await fc.assert(fc.property(fc.constantFrom(...mistakes), isHarmless), {
      seed: 1,
      numRuns: 80,
    });
  });
});
