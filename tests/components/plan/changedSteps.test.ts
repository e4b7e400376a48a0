// Holds the plan against the steps whose input an edit really changes.
import type { Plan } from "../../../components/plan/plan";
import type { Effect, Service } from "../../../components/steps/definition";
import { parameterTableOf, type Step } from "../../../components/steps/steps";
import { readAssignments } from "../../../components/text/assignments";
import { entriesOf, issue } from "../../support/companyPki";
import { beginRun, edited, stateAfter, type State } from "../../support/plans";
import { agent, hosts, stackFile } from "../../support/stackFile";
import { manifestOf } from "../../support/staticPods";

interface Stack {
  file: any;
  secrets: Record<string, string>;
}
/** What it does, how it changes the stack, and `quiet` if a parameter that the plan reads changes, and nothing restarts. */
type Edit = [name: string, edit: (file: any, secrets: Stack["secrets"]) => unknown, "quiet"?];

/** The steps that can restart something, by the names of their Commands. */
const restarting: [RegExp, Step][] = [
  [/^cp\d-update$/, "update-control-plane"],
  [/^w\d-update$/, "update-worker"],
  [/^(cp|w)\d-prepare$/, "prepare-node"],
  [/^\w+-configure$/, "configure-load-balancer"],
  [/^etcd\d-join$/, "join-etcd"],
  [/^addons$/, "addons"],
  [/^apply-manifests$/, "apply-manifests"],
  [/-static-pods$/, "update-static-pods"],
];

/** These check, record or copy files, load the firewall, or do nothing on a member whose API server verifies kubelets. */
const stepsWithoutRestarts =
  /(^|-)(preflight|certificates|init|check-members|reconcile-members|verify|verify-kubelets|firewall|dismiss-hosts|monitoring|etcd-guard|roster|backups-check|backup)$|^(cp|w)\d-join$|^(lb|etcd)\d-prepare$/;

/** The step of a host that restarts a service there. */
const restartingStep = (host: string, service: Service): string =>
  ({
    "load-balancer": `${host}-configure`,
    "static-pod": `${host}-static-pods`,
    "kube-proxy": "addons",
    "pod-network": "addons",
    etcd: host.startsWith("etcd") ? `${host}-join` : undefined,
  })[service as string] ?? `${host}-update`;

const kubernetes = (settings: object) => (file: any) => Object.assign(file.kubernetes, settings);
const cluster = (settings: object) => kubernetes({ cluster: settings });
const set = (settings: object) => (file: any) => Object.assign(file, settings);
const addon = (text: string) => ({
  name: "shop",
  manifest: `{ apiVersion: v1, kind: ConfigMap, metadata: { name: a }, data: { a: ${text} } }`,
});
const pod = (image: string) => ({ name: "audit", manifest: manifestOf("audit", image) });

const ca = issue("/CN=etcd");
const client = issue("/CN=client", { by: ca, extensions: "extendedKeyUsage=clientAuth" });
const etcdFiles = (authorities: string): string =>
  JSON.stringify({ "etcd/ca.crt": authorities, ...entriesOf("apiserver-etcd-client", client) });
const existing = { topology: "existing", endpoints: ["https://a.example.com:2379"] } as any;

const cases: [string, Stack, Edit[]][] = [
  [
    "stacked etcd",
    {
      file: {
        ...stackFile({ workers: 1 }, agent),
        kubernetes: { version: "1.36.4" },
        addons: [addon("one")],
        staticPods: [pod("audit:1")],
      },
      secrets: {},
    },
    [
      ["a patch release", kubernetes({ version: "1.36.5" })],
      ["a minor release", kubernetes({ version: "1.37.2" })],
      ["an argument of the scheduler", cluster({ scheduler: { extraArgs: { v: "2" } } })],
      ["an argument of etcd", cluster({ etcd: { local: { extraArgs: { "log-level": "warn" } } } })],
      ["a feature gate of kubeadm", cluster({ featureGates: { RootlessControlPlane: true } })],
      ["another registry", cluster({ imageRepository: "registry.example.com/k8s" })],
      ["another image of CoreDNS", cluster({ dns: { imageTag: "v1.14.6" } })],
      ["a name of the API", cluster({ apiServer: { certSANs: ["api.example.com"] } }), "quiet"],
      ["a patch", kubernetes({ patches: { etcd: { metadata: { labels: { a: "b" } } } } })],
      ["a file beside the API server's key", kubernetes({ files: { "a.txt": "a" } })],
      ["a setting of the kubelets", kubernetes({ kubelet: { maxPods: 50 } })],
      ["an argument of the kubelets", kubernetes({ kubeletArguments: { v: "2" } })],
      ["a setting of kube-proxy", kubernetes({ kubeProxy: { mode: "nftables" } })],
      ["a longer validity", kubernetes({ certificates: { validityHours: 20_000 } })],
      ["more time to drain", kubernetes({ rollout: { drainSeconds: 900 } })],
      ["containerd's settings", set({ containerd: { settings: { max_concurrent_downloads: 5 } } })],
      ["containerd's package", set({ containerd: { package: "containerd.io" } })],
      ["containerd's limit", set({ containerd: { openFiles: 65_536 } })],
      ["a mirror", set({ mirror: { images: "https://mirror.example.com" } })],
      ["monitoring", set({ monitoring: { scrapers: ["192.168.1.5"] } })],
      ["the hardened profile", set({ profile: "hardened" })],
      ["no kubeconfig for the login user", set({ loginUserKubeconfig: false })],
      ["an add-on", set({ addons: [addon("two")] })],
      ["metrics-server", set({ metricsServer: true })],
      ["a static pod", set({ staticPods: [pod("audit:2")] })],
      ["nginx", (file) => (file.loadBalancer.kind = "nginx")],
      ["two more control planes", set({ controlPlanes: hosts("cp", 5, 20) })],
    ],
  ],
  [
    "no encryption, so that no static pod mounts the files",
    {
      file: stackFile(
        { workers: 0 },
        { ...agent, kubernetes: { version: "1.36.4", encryptSecrets: false } },
      ),
      secrets: {},
    },
    [
      ["a file that nothing reads", kubernetes({ files: { "a.txt": "a" } }), "quiet"],
      ["the encryption", kubernetes({ encryptSecrets: true })],
    ],
  ],
  [
    "external etcd and a virtual IP",
    {
      file: stackFile(
        { controlPlanes: 2, workers: 0, etcd: 3, balancers: 2, virtualIp: true },
        agent,
      ),
      secrets: {},
    },
    [
      ["etcd's quota", (file) => (file.etcd.quotaMib = 4096)],
      ["two more members", (file) => (file.etcd.hosts = hosts("etcd", 5, 30))],
      ["faster advertisements", (file) => (file.loadBalancer.vrrp = { advertIntervalMs: 500 })],
      ["another order of load balancers", (file) => file.loadBalancer.hosts.reverse(), "quiet"],
    ],
  ],
  [
    "an existing etcd",
    {
      file: stackFile({ controlPlanes: 2, workers: 0 }, { ...agent, etcd: existing }),
      secrets: { pki: etcdFiles(ca.certificate) },
    },
    [
      [
        "a second CA",
        (_, secrets) =>
          (secrets["pki"] = etcdFiles(ca.certificate + issue("/CN=next").certificate)),
      ],
      ["another endpoint", (file) => (file.etcd.endpoints = ["https://b.example.com:2379"])],
    ],
  ],
];

/** The steps that both states have, with other parameters, and the names of those parameters. */
function changesOf(before: State, after: State): Map<string, string[]> {
  const changed = Object.keys(after).filter(
    (step) => step in before && before[step].stdin !== after[step].stdin,
  );
  return new Map(
    changed.map((step) => {
      const [was, is] = [readAssignments(before[step].stdin), readAssignments(after[step].stdin)];
      return [step, Object.keys({ ...was, ...is }).filter((name) => was[name] !== is[name])];
    }),
  );
}

/** The changes that may restart something, and of which the plan says nothing. */
function unplanned(changes: Map<string, string[]>, { actions }: Plan): string[] {
  return [...changes].flatMap(([step, names]) => {
    const [, defined] = restarting.find(([pattern]) => pattern.test(step)) ?? [];
    if (defined === undefined) return stepsWithoutRestarts.test(step) ? [] : [step];
    const host = /^[a-z]+\d/.exec(step)?.[0];
    const lines = actions.filter((one) => host === undefined || one.hosts.includes(host));
    const isPlanned = (effect: Effect | undefined): boolean => {
      if (effect === undefined || effect === "harmless") return effect === "harmless";
      // A control plane's configuration also has the settings of CoreDNS, whose line names no host.
      if (effect === "read") return lines.length > 0 || actions.some((one) => !one.hosts.length);
      if (effect.service === "load-balancer") return lines.length > 0;
      return lines.some(({ restarts, mayRestart }) =>
        [...restarts, ...mayRestart].some(({ service }) => service === effect.service),
      );
    };
    return names
      .filter((name) => !isPlanned(parameterTableOf(defined)[name]?.effect))
      .map((name) => `${step} ${name}`);
  });
}

describe.each(cases)("with %s", (_shape, { file, secrets }, edits) => {
  let state: State;
  beforeAll(async () => {
    state = await stateAfter(file, { secrets });
  });

  it("an unchanged stack has an empty plan", async () => {
    expect((await beginRun(state, file, { secrets })).plan.actions).toEqual([]);
  });

  it.each(edits.map(([name, edit, quiet]) => ({ name, edit, quiet })))(
    "the plan and the steps agree on $name",
    async ({ edit, quiet }) => {
      const next = { secrets: { ...secrets } };
      const nextFile = edited(file, (one) => edit(one, next.secrets));
      const { plan } = await beginRun(state, nextFile, next);
      expect(plan.refusals).toEqual([]);
      const changes = changesOf(state, await stateAfter(nextFile, { ...next, state }));
      expect(changes.size).toBeGreaterThan(0);
      expect(quiet ? plan.needsApproval : unplanned(changes, plan)).toEqual([]);
      const promised = plan.actions.flatMap(({ restarts }) => restarts);
      expect(promised.filter((one) => !changes.has(restartingStep(one.host, one.service)))).toEqual(
        [],
      );
    },
  );
});
