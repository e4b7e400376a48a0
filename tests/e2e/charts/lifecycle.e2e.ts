// One hardened cluster whose pod network is flannel's chart. It gets a chart from a registry with a login, and that of metrics-server,
// and takes over a release of Helm's.
import { createHash, randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import path from "node:path";

import { ensureArtefacts } from "../../../lab/build/artefacts";
import { moduleSources } from "../../../lab/build/goModule";
import { flannelChartTag } from "../../../lab/build/recipes/flannelChart";
import { checkout } from "../../../lab/lab";
import {
  makeRegistryCertificates,
  privateRegistry,
  setRegistryPassword,
  startPrivateRegistry,
  stopPrivateRegistry,
} from "../../../lab/mirror/privateRegistry";
import { lines } from "../../../lab/output";
import { attempt, type Result } from "../../../lab/process";
import { productCommand, pulumi } from "../../../lab/pulumi";
import { diagnostics } from "../../../lab/pulumiOutput";
import { findPrograms } from "../../../lab/searchPath";
import { Charts, keepsChart, shopChart, type Packed } from "../../support/charts";
import { auditLog, hardened } from "../support/cluster/hardening";
import { eventually } from "../support/eventually";
import { scanHosts } from "../support/secrets/hostScan";
import { watchHost, watchThisMachine, type ProcessWatch } from "../support/secrets/processWatch";
import { Secrets, secretsInEach } from "../support/secrets/secretScan";
import { pulumiFiles } from "../support/suite/pulumiFiles";
import { changedSteps, runPulumi, type PulumiRun } from "../support/suite/pulumiRun";
import { read, save } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const cluster = suite("pair");
const charts = new Charts();
const { host, username } = privateRegistry;
const repository = `oci://${host}/charts`;
const folder = path.join(charts.folder, "registry");
const caFile = path.join(folder, "ca.crt");

const newSecret = (): string => randomBytes(12).toString("hex");
const [login, first, second] = [newSecret(), newSecret(), newSecret()];
const sha256 = (text: string): string => createHash("sha256").update(text).digest("hex");
const values = new Secrets()
  .addText(first, "the first value")
  .addText(second, "the second value")
  .addText(sha256(first), "the first value's digest")
  .addText(sha256(second), "the second value's digest").all;
const secrets = [...values, ...new Secrets().addText(login, "the login").all];
const printed: [string, string][] = [];
const watches = new Map<string, ProcessWatch>();
let flannel: Packed;
let metrics: Packed;

/** The lab's CNI plugin of flannel is too old for the version in the chart's own text. */
const cniConf = JSON.stringify({
  ...{ name: "cbr0", cniVersion: "0.3.1" },
  plugins: [{ type: "flannel", delegate: { hairpinMode: true, isDefaultGateway: true } }],
});

function network(more: object = {}): object {
  const own = { image: { tag: flannelChartTag }, cniConf, ...more };
  const chart = { ...flannel, values: { podCidr: "10.244.0.0/16", flannel: own } };
  return { cni: { plugin: "chart", namespace: "kube-flannel", chart } };
}

function shop(version: string, { digest }: Packed, extra: boolean): object {
  const chart = { repository, name: "shop", version, digest };
  const own = { password: "{{secret.shop}}", extra };
  return { name: "shop", namespace: "shop", wait: true, chart: { ...chart, values: own } };
}

function metricsServer(): object {
  const chart = { ...metrics, values: { image: { tag: "v0.8.1" } } };
  return { name: "metrics-server", namespace: "metrics", wait: true, chart };
}

/** Changes settings, and leaves the secrets in the stack file. */
function set(settings: Readonly<Record<string, unknown>>): void {
  const stack = read(cluster.lab.stackFile);
  for (const [key, value] of Object.entries(settings)) stack.config[`kubeadm-ha:${key}`] = value;
  save(cluster.lab.stackFile, stack);
}

async function setSecret(key: string, input: string): Promise<void> {
  const args = ["config", "set", "--secret", "--path", key];
  const { code, tail } = await pulumi(cluster.lab, args, { input });
  if (code !== 0) throw new Error(tail);
}

async function packModule(program: string, module: string, chart: string): Promise<Packed> {
  const sources = await moduleSources(path.join(checkout, "lab/programs", program), module);
  return charts.pack(path.join(sources, chart));
}

function publish(chart: Packed): Packed {
  charts.helm(["push", chart.file, repository, "--ca-file", caFile]);
  return chart;
}

async function up(): Promise<PulumiRun> {
  const run = await cluster.pulumiUp().catch(async (error: unknown) => {
    console.log(await cluster.kubectl("get pods,jobs,events -A").catch(String));
    throw error;
  });
  console.log(`${run.seconds.toFixed(0)} s\n${diagnostics(run.output)}`);
  printed.push([`run ${printed.length}`, run.output]);
  return run;
}

async function preview(): Promise<string> {
  const { output } = await cluster.pulumiPreview(["--diff"]);
  printed.push([`preview ${printed.length}`, output]);
  return output;
}

async function command(name: string, ...args: string[]): Promise<Result> {
  const call = await productCommand(cluster.lab, name, args);
  const result = await attempt(call.program, call.args, { ...call.options, timeout: 600 });
  printed.push([`${name} ${printed.length}`, result.stdout + result.stderr]);
  return result;
}

async function withoutHelm(act: () => Promise<unknown>): Promise<void> {
  const folders = charts.env.PATH.split(path.delimiter);
  const others = folders.filter((one) => findPrograms("helm", one).length === 0);
  process.env["PATH"] = others.join(path.delimiter);
  try {
    await act();
  } finally {
    process.env["PATH"] = charts.env.PATH;
  }
}

const inShop = (what: string, field: string): Promise<string> =>
  cluster.kubectl(`-n shop get ${what} -o 'jsonpath={${field}}'`);
const namesInShop = async (kinds: string): Promise<string[]> =>
  (await inShop(kinds, ".items[*].metadata.name")).split(" ").filter(Boolean);

beforeAll(async () => {
  flannel = await packModule("flannel", "github.com/flannel-io/flannel", "chart/kube-flannel");
  metrics = await packModule(
    "metrics-server",
    "sigs.k8s.io/metrics-server",
    "charts/metrics-server",
  );
  await makeRegistryCertificates(folder, [privateRegistry.address]);
  await setRegistryPassword(folder, login);
  cluster.writeStackFile(hardened);
  await cluster.freshHosts();
  await startPrivateRegistry(await ensureArtefacts(lines()), folder, { isEmpty: true });
  const user = ["--username", username, "--password-stdin", "--ca-file", caFile];
  await eventually(30, async () => void charts.helm(["registry", "login", host, ...user], login));
  set({ network: network(), registries: [{ host, caFile, username }] });
  await setSecret(`registryPasswords["${host}"]`, login);
  await setSecret('chartSecrets["shop"]', first);
  watches.set("cp1", watchHost(cluster, "cp1")).set("this machine", watchThisMachine());
  await up();
});

afterAll(async () => {
  await Promise.allSettled([...watches.values()].map((watch) => watch.stop()));
  await stopPrivateRegistry();
  await cluster.removeHosts();
});

it("the pod network comes from flannel's chart, and `status` tests it without Helm", async () => {
  const ready = "-n kube-flannel get daemonset kube-flannel-ds -o jsonpath={.status.numberReady}";
  expect(await cluster.kubectl(ready)).toBe("2");
  await withoutHelm(async () => {
    const { code, stdout, stderr } = await command("status", "--probe");
    expect({ code, stdout, stderr }).toMatchObject({ code: 0 });
    expect(stdout).toMatch(/probe +passed/);
  });
});

it("a chart from the registry is installed: its hooks in their order, then the next chart", async () => {
  set({ addons: [shop("1.0.0", publish(charts.pack(shopChart)), true), metricsServer()] });
  const shown = await preview();
  expect(changedSteps(await up())).toEqual(["created apply-manifests"]);
  expect(shown).toContain("run the install hooks of the chart shop: Job/setup and Job/greet");
  const state = await pulumi(cluster.lab, ["stack", "export"]);
  printed.push(["the state with the chart", state.stdout]);
  expect(state.stdout).toContain("postgres://shop:SecretOfTheStackThatIsNotShown00@db");

  expect(await inShop("configmap settings", ".data.url")).toBe(`postgres://shop:${first}@db`);
  expect(await namesInShop("orders.shop.test")).toEqual(["first"]);
  expect(await namesInShop("jobs")).toEqual(["greet", "setup"]);
  expect(await namesInShop("secrets")).toEqual(["kubeadm-ha-release-shop", "login"]);
  const times = await Promise.all([
    inShop("job setup", ".status.completionTime"),
    inShop("deployment web", ".metadata.creationTimestamp"),
    inShop("deployment web", '.status.conditions[?(@.type=="Available")].lastTransitionTime'),
    inShop("job greet", ".metadata.creationTimestamp"),
    inShop("job greet", ".status.completionTime"),
    cluster.kubectl(
      "-n metrics get deployment metrics-server -o jsonpath={.metadata.creationTimestamp}",
    ),
  ]);
  expect(times).not.toContain("");
  expect(times).toEqual(times.toSorted());
});

it("the chart of metrics-server runs in a namespace in which Pod Security is enforced", async () => {
  const ready = "-n metrics get deployment metrics-server -o jsonpath={.status.readyReplicas}";
  expect(await cluster.kubectl(ready)).toBe("1");
  await eventually(60, async () => {
    expect(await cluster.kubectl("top nodes --no-headers")).toMatch(/^cp1 +\d+m .*\nw1 +\d+m /);
  });
  const privileged = "-n metrics run agent --image=none --privileged --dry-run=server";
  await expect(cluster.kubectl(privileged)).rejects.toThrow(/violates PodSecurity/);
});

it("`drift` compares the charts' objects without Helm, and `images` lists their images", async () => {
  await withoutHelm(async () => {
    const { code, stdout } = await command("drift", "--json");
    expect({ code, ...JSON.parse(stdout) }).toMatchObject({
      code: 0,
      objects: { state: "clean", compared: 21 },
    });
  });
  const { stdout } = await command("images");
  const images = [`flannel:${flannelChartTag}`, "lab/web:1", "metrics-server:v0.8.1"];
  for (const image of images) expect(stdout).toContain(image);
});

it("a chart that has changed under its version is refused on a machine that lacks it", async () => {
  const meta = "{ apiVersion: v2, name: shop, version: 1.0.0 }";
  const { digest } = publish(charts.packFiles({ "Chart.yaml": meta }));
  const env = { KUBEADM_HA_CHART_CACHE: path.join(charts.folder, "another") };
  const { code, stdout, stderr } = await runPulumi(cluster.lab, ["preview"], { env });
  printed.push(["the refusal", stdout + stderr]);
  expect(code).not.toBe(0);
  expect(stdout + stderr).toContain("addons[0].chart.digest: shop 1.0.0 has another digest");
  expect(stdout + stderr).toContain(digest);
});

it("an upgrade with a new secret runs the upgrade hooks, and needs no registry after its preview", async () => {
  const uids = (): Promise<string[]> =>
    Promise.all(["setup", "greet"].map((name) => inShop(`job ${name}`, ".metadata.uid")));
  const [setup, greet] = await uids();
  const next = shop("1.1.0", publish(charts.pack(shopChart, "1.1.0")), false);
  const resources = { requests: { cpu: "90m" } };
  set({ addons: [next, metricsServer()], network: network({ resources }) });
  await setSecret('chartSecrets["shop"]', second);
  const shown = await preview();
  console.log(shown);
  await stopPrivateRegistry();
  await up();

  expect(shown).toContain("run the upgrade hooks of the chart shop: Job/migrate and Job/greet");
  expect(shown).toContain("delete ConfigMap/shop/extra");
  expect(shown).toMatch(/1\.0\.0.*1\.1\.0/s);
  expect(shown).toMatch(/100m.*90m/s);
  expect(await inShop("configmap settings", ".data.url")).toBe(`postgres://shop:${second}@db`);
  expect(await namesInShop("configmaps")).toEqual(["kube-root-ca.crt", "settings"]);
  expect(await inShop("job migrate", ".status.succeeded")).toBe("1");
  expect(await uids()).toEqual([setup, expect.not.stringContaining(greet ?? "")]);
  const cpu = "-n kube-flannel get daemonset kube-flannel-ds -o jsonpath={..requests.cpu}";
  expect(await cluster.kubectl(cpu)).toBe("90m");
  await cluster.pulumiPreview(["--expect-no-changes"]);
});

it("on the hosts, only the data of etcd and of the pods has the secret values", async () => {
  const finds = await scanHosts(cluster, ["cp1", "w1"], values);
  console.log(finds);
  const isData = ({ place }: { place: string }): boolean => place.startsWith("/var/lib/etcd/");
  // The search works: the chart has put the values into a ConfigMap.
  expect(finds.filter(isData)).not.toEqual([]);
  // containerd, its CNI plugins and the kubelet keep a pod's annotations and variables.
  const ofPods = /^\/(var\/lib|run)\/(containerd|cni|kubelet)\//;
  expect(finds.filter((one) => !isData(one) && !ofPods.test(one.place))).toEqual([]);
});

it("a chart is removed with its hooks' Jobs, and its uninstall hook has never run", async () => {
  set({ addons: [metricsServer()], addonsMayDelete: ["Order.shop.test/shop/first"] });
  const { output } = await up();
  expect(output).toMatch(
    /kept because data would be lost: CustomResourceDefinition\/orders\.shop\.test/,
  );
  const kinds = "jobs,deployments,services,secrets,configmaps,orders.shop.test";
  expect(await namesInShop(kinds)).toEqual(["kube-root-ca.crt"]);
  const requests = (job: string): Promise<string> =>
    cluster.outputOf("cp1", `cat ${path.dirname(auditLog)}/* | grep -c '"name":"${job}"' || true`);
  expect(await requests("setup")).not.toBe("0");
  expect(await requests("uninstall")).toBe("0");
});

describe("a chart with a kept Secret and an uninstall hook, and a release that Helm has installed", () => {
  const kubeconfig = path.join(charts.folder, "kubeconfig");
  const helm = (...args: string[]): string =>
    charts.helm([...args, "--kubeconfig", kubeconfig, "--namespace", "taken"]);
  const get = (namespace: string, what: string, field: string): Promise<string> =>
    cluster.kubectl(`-n ${namespace} get ${what} -o 'jsonpath={${field}}'`);
  const namesIn = async (namespace: string): Promise<string[]> =>
    (await get(namespace, "configmaps,secrets", ".items[*].metadata.name"))
      .split(" ")
      .filter((name) => name !== "kube-root-ca.crt")
      .sort();
  const map = (name: string, data: string, hook?: string): string =>
    `---\napiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\n${hook ? `  annotations: { helm.sh/hook: ${hook} }\n` : ""}data: ${data}\n`;
  const history = "sh.helm.release.v1.taken.v1";
  let keeps: Packed;
  let taken: Packed;

  function addons(note: string): object[] {
    const values = { note };
    return [
      metricsServer(),
      { name: "keeps", namespace: "keeps", chart: { ...keeps, values } },
      { name: "taken", namespace: "taken", chart: { ...taken, values, uninstallHooks: true } },
    ];
  }

  async function plan(): Promise<string> {
    const { stdout, stderr } = await command("plan");
    console.log(stdout + stderr);
    return stdout + stderr;
  }

  beforeAll(async () => {
    keeps = charts.pack(keepsChart);
    taken = charts.packFiles({
      "templates/all.yaml": [
        map("settings", "{ {{ .Values.note }}: here }"),
        map("only-{{ .Values.note }}", "{}"),
        ...["pre-install", "pre-upgrade", "pre-delete"].map((event) =>
          map(event, "{ note: {{ .Values.note }} }", event),
        ),
      ].join(""),
    });
    writeFileSync(kubeconfig, await cluster.stackOutput<string>("kubeconfig"), { mode: 0o600 });
    helm("install", "taken", taken.file, "--create-namespace", "--set", "note=helm");
    await cluster.kubectl("create namespace keeps");
    await cluster.kubectl("-n keeps create secret generic login --from-literal=password=example");
  });

  it("Helm's release is taken over with its upgrade hooks, and loses what the chart no longer has", async () => {
    const uid = await get("taken", "configmap settings", ".metadata.uid");
    set({ addons: addons("first"), addonsMayDelete: [] });
    expect((await up()).output).toContain("has taken over Helm's release taken");
    expect(await get("taken", "configmap settings", ".metadata.uid")).toBe(uid);
    expect(await get("taken", "configmap settings", ".data")).toBe('{"first":"here"}');
    expect(await get("taken", "configmap pre-install pre-upgrade", "..data.note")).toBe(
      "helm first",
    );
    expect(await namesIn("taken")).toEqual([
      "kubeadm-ha-release-taken",
      "only-first",
      "pre-install",
      "pre-upgrade",
      "settings",
      history,
    ]);
    expect(() => helm("uninstall", "taken")).toThrow("not found");
  });

  it("the plan of an upgrade names the objects that Helm would render differently", async () => {
    set({ addons: addons("second") });
    const shown = await plan();
    for (const name of ["copy-of-login", "settings"]) expect(shown).toContain(name);
    await up();
    expect(await get("keeps", "configmap settings", ".data.note")).toBe("second");
    expect(await get("taken", "configmap settings", ".data")).toBe('{"second":"here"}');
    expect(await get("taken", "configmap pre-upgrade", ".data.note")).toBe("second");
  });

  it("a removal keeps the Secret, and only runs the uninstall hook that was asked for", async () => {
    set({ addons: [metricsServer()] });
    const shown = await plan();
    for (const name of ["cleaned-up", "sealing-key", "pre-delete"]) expect(shown).toContain(name);
    await up();
    expect(await namesIn("keeps")).toEqual(["login", "sealing-key"]);
    expect(await namesIn("taken")).toEqual(["pre-delete", history]);
  });
});

it("the secret values and the login are in no preview, output, argv or plain state", async () => {
  for (const [name, watch] of watches) {
    printed.push([`argv on ${name}`, (await watch.stop()).commands]);
  }
  printed.push(["the state", (await pulumi(cluster.lab, ["stack", "export"])).stdout]);
  expect(secretsInEach(printed, secrets)).toEqual({});
  expect(secretsInEach(pulumiFiles(cluster.lab), secrets)).toEqual({});
});

it("without Helm a preview says what is missing, and `pulumi destroy` works", async () => {
  await withoutHelm(async () => {
    await expect(cluster.pulumiPreview()).rejects.toThrow("a chart needs Helm on this machine");
    await cluster.pulumiDestroy();
  });
});
