// A site without internet access, by the commands of air-gapped.md. The lab's server only runs while a bundle is made.
// The host lb is the spare host, and cp1 the only control plane.
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import path from "node:path";

import yaml from "js-yaml";

import { ensureArtefacts } from "../../../lab/build/artefacts";
import { mirrorStatus, startMirror, stopMirror } from "../../../lab/mirror/mirror";
import {
  makeRegistryCertificates,
  privateRegistry,
  privateRegistryLog,
  setRegistryPassword,
  startPrivateRegistry,
  stopPrivateRegistry,
} from "../../../lab/mirror/privateRegistry";
import { lines } from "../../../lab/output";
import { capture, run } from "../../../lab/process";
import { Charts } from "../../support/charts";
import { inLabInternet, labArchiveKey } from "../support/bundle/labInternet";
import { eventually } from "../support/eventually";
import { rebooted } from "../support/faults/reboots";
import { commandsBelow, followIn, withLabPassphrase } from "../support/runbooks/manual";
import { Project, settingsOf } from "../support/suite/project";
import { suite } from "../support/suite/suites";
import { kubernetesVersion } from "../support/upgrade";

const [from, to] = ["1.33.4", "1.34.3"];
const hosts = suite("pair");
const network = hosts.origin.network[1];
const spare = `${network}.10`;
const charts = new Charts();
const registryFolder = path.join(charts.folder, "registry");
const caFile = path.join(registryFolder, "ca.crt");
const password = randomBytes(12).toString("hex");

const outside = new Project();
const made = path.resolve(outside.folder, "../bundle");
const stick = path.join(charts.folder, "usb", "bundle");
// No cache has anything, and nothing answers that npm or Pulumi could ask.
const site = new Project({
  ...{ npm_config_cache: undefined, npm_config_registry: "http://127.0.0.1:9/" },
  ...{ PULUMI_HOME: path.join(charts.folder, "pulumi-home"), PULUMI_SKIP_UPDATE_CHECK: undefined },
  ...{ KUBEADM_HA_CHART_CACHE: undefined, XDG_CACHE_HOME: undefined },
});
const stackFile = "Pulumi.prod.yaml";
const complete = "no package, image or archive is missing";
let byDigest: string;

const parts = () => ensureArtefacts(lines(), { kubernetes: [from, to], extras: ["ubuntu-like"] });

/** The commands below a heading, for the lab's machines. */
function commands(page: string, heading: string): string[] {
  const ssh = `-i ${site.home}/.ssh/id_ed25519 -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null`;
  return withLabPassphrase(commandsBelow(`docs/${page}`, heading)).map((command) =>
    command
      .replaceAll("192.168.1.5", spare)
      .replace("192.168.1.{11,12,13}", `${network}.11`)
      .replaceAll("192.168.1.", `${network}.`)
      .replaceAll("/media/usb/bundle", stick)
      .replace("1.37.4", to)
      .replace(/^(ssh|scp) /, `$1 ${ssh} `)
      .replace(/kubeadm-ha (init|upgrade) .*/, "$& --yes"),
  );
}

/** Runs a `bundle create` of a page on the machine with internet access. */
async function create(command: string, more = "") {
  const line = `${command} --keyring ${await labArchiveKey()} --image ${byDigest} ${more}`;
  const result = await outside.attempt(...(await inLabInternet("bash", ["-c", line])));
  console.log(`${line}\n${result.stderr.replace(/^downloading .*\n/gm, "")}${result.stdout}`);
  return result;
}

/** Copies the bundle as exFAT would keep it, and takes the internet away. */
async function carry(): Promise<void> {
  fs.rmSync(stick, { recursive: true, force: true });
  fs.mkdirSync(path.dirname(stick), { recursive: true });
  expect(await capture("find", [made, "!", "-type", "f", "!", "-type", "d"])).toBe("");
  await run("cp", ["-r", "--no-preserve=all", made, stick]);
  await Promise.all([stopMirror(), stopPrivateRegistry()]);
}

function editStack(edit: (config: Record<string, any>) => void): void {
  const stack = yaml.load(site.read(stackFile)) as { config: Record<string, any> };
  stack.config = Object.fromEntries(
    Object.entries(stack.config).map(([key, value]) => [key.replace(/^kubeadm-ha:/, ""), value]),
  );
  edit(stack.config);
  site.write(stackFile, yaml.dump(stack));
}

const manifest = () => JSON.parse(fs.readFileSync(path.join(made, "manifest.json"), "utf8"));
const first = (): string => commands("start/air-gapped.md", "Make the bundle")[0] ?? "";
const up = () => site.pulumi(["up", "--yes", "--skip-preview"]);

/** Makes the folder of a chart repository. The chart's pods name their image by its digest. */
function publishChart() {
  const chart = charts.packFiles({
    "templates/web.yaml": yaml.dump({
      ...{ apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name: "web" } },
      spec: {
        selector: { matchLabels: { app: "web" } },
        template: {
          metadata: { labels: { app: "web" } },
          spec: { containers: [{ name: "web", image: byDigest, imagePullPolicy: "Always" }] },
        },
      },
    }),
  });
  const served = path.join(charts.folder, "served");
  fs.mkdirSync(served);
  fs.copyFileSync(chart.file, path.join(served, path.basename(chart.file)));
  charts.helm(["repo", "index", served]);
  return { served, digest: chart.digest };
}

beforeAll(async () => {
  hosts.writeStackFile(kubernetesVersion(from));
  hosts.writeMachines({ default: { system: "ubuntu-like" } });
  await hosts.freshHosts();
  await startMirror(await parts());
  await outside.install();
  fs.mkdirSync(path.join(site.home, ".ssh"));
  fs.copyFileSync(settingsOf(hosts)["ssh"].privateKeyFile, `${site.home}/.ssh/id_ed25519`);
  const image = "registry.k8s.io/pause";
  const inspect = ["inspect", "--format", "{{.Digest}}", `docker://${image}:3.10`];
  byDigest = `${image}@${(await capture(...(await inLabInternet("skopeo", inspect)))).trim()}`;
});

afterAll(async () => {
  await stopPrivateRegistry();
  await startMirror(await parts());
  for (const project of [outside, site]) project.remove();
  if (process.env["KUBEADM_HA_KEEP"] === "1") return;
  await hosts.removeHosts();
  hosts.writeMachines();
});

describe("on the machine with internet access, `bundle create`", () => {
  it("says that a disk is full, and goes on when there is room", async () => {
    const { served, digest } = publishChart();
    const server = createServer((request, response) =>
      response.end(fs.readFileSync(path.join(served, path.basename(request.url ?? "")))),
    );
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    server.unref();
    const repository = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const lab = settingsOf(hosts);
    const chart = { repository, name: "test", version: "1.0.0", digest };
    const settings = {
      ...{ kubernetes: lab["kubernetes"], containerd: lab["containerd"] },
      network: { cni: { plugin: "flannel" } },
      addons: [{ name: "web", namespace: "web", wait: true, chart }],
    };
    outside.write("site.yaml", yaml.dump(settings));

    const small = path.resolve(outside.folder, "../small");
    fs.mkdirSync(small);
    await run("mount", ["-t", "tmpfs", "-o", "size=60m", "small", small]);
    try {
      const command = first().replace("../bundle", small);
      const full = await create(command);
      expect(full).toMatchObject({ code: 1, stderr: expect.stringContaining("a disk is full") });
      await run("mount", ["-o", "remount,size=3g", small]);
      expect((await create(command)).code).toBe(0);
      const checked = await outside.kubeadmHa(["bundle", "check", small, "--settings=site.yaml"]);
      expect(checked.code).toBe(0);
    } finally {
      await run("umount", [small]);
    }
  });

  it("makes a bundle without secrets, and downloads nothing when it runs again", async () => {
    expect((await create(first())).code).toBe(0);
    const written = (): Promise<string> =>
      capture("find", [made, "-mindepth", "2", "-type", "f", "-printf", "%p %T@\n"]);
    const [before, listed] = [await written(), manifest()];
    expect((await create(first())).code).toBe(0);
    expect([await written(), manifest()]).toEqual([before, listed]);
    const search = await outside.attempt("grep", ["-rlI", "PRIVATE KEY", made]);
    expect(search).toMatchObject({ code: 1, stdout: "" });
  });

  it("names an image that does not exist, and keeps the bundle", async () => {
    const listed = manifest();
    const { code, stderr } = await create(first(), "--image registry.k8s.io/pause:0.1");
    expect(code).toBe(1);
    expect(stderr).toContain("registry.k8s.io/pause:0.1");
    expect(manifest()).toEqual(listed);
    expect((await outside.kubeadmHa(["bundle", "check", made])).code).toBe(0);
  });
});

describe("at the site", () => {
  it("the page's commands create a cluster with a chart, from the folder alone", async () => {
    await carry();
    const printed = await followIn(
      site,
      commands("start/air-gapped.md", "Create the cluster at the site"),
    );
    expect(printed).toContain(complete);
    expect(printed).toMatch(/^prod is healthy /m);
    expect(await mirrorStatus()).toBe("absent");
    expect(await hosts.kubectl("-n web get pods -o jsonpath={..phase}")).toBe("Running");
  });

  it("a truncated file stops `bundle check` and serve.sh, which leaves the mirror as it is", async () => {
    const { folder, source } = manifest().images[0];
    const name = Object.keys(manifest().files).find((one) => one.startsWith(`${folder}/`)) ?? "";
    fs.truncateSync(path.join(stick, name), 10);
    const { code, stdout } = await site.kubeadmHa(["bundle", "check", stick]);
    expect(code).toBe(1);
    expect(stdout).toContain(`${name}, a part of the image ${source}, has 10 bytes instead of`);

    const listing = "find /srv/kubeadm-ha-mirror -type f -printf '%p %s %T@\\n' | sort";
    const before = await hosts.outputOf("lb", listing);
    const script = `cd /home/admin && truncate -s 10 bundle/${name} && bash bundle/serve.sh ${spare}`;
    expect(await hosts.onHost("lb", script)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(`${name} is damaged`),
    });
    expect(await hosts.outputOf("lb", listing)).toBe(before);
    await hosts.outputOf("lb", "rm -r /home/admin/bundle");
    await carry();
  });

  it("`bundle check` and `plan --live` name all that an edit would miss", async () => {
    const kept = site.read(stackFile);
    editStack((config) => {
      config["metricsServer"] = true;
      config["kubernetes"].version = to;
    });
    const [checked, planned] = [
      await site.kubeadmHa(["bundle", "check", stick]),
      await site.kubeadmHa(["plan", "--live"]),
    ];
    site.write(stackFile, kept);
    for (const { code, stdout } of [checked, planned]) {
      expect(code).toBe(1);
      for (const piece of ["metrics-server:", `kube-apiserver:v${to}`, "kubeadm"]) {
        expect(stdout).toContain(piece);
      }
    }
  });

  it("a worker joins after the mirror's host has rebooted", async () => {
    await rebooted(hosts, ["lb"]);
    const hostKey = await hosts.outputOf(
      "w1",
      "cut -d ' ' -f 1,2 /etc/ssh/ssh_host_ed25519_key.pub",
    );
    editStack((config) => {
      config["workers"] = [{ name: "w1", address: `${network}.21`, ssh: { hostKey } }];
    });
    expect(await site.kubeadmHa(["plan", "--live"])).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(complete),
    });
    await up();
    await hosts.kubectl("-n web rollout status daemonset/web --timeout=100s");
    expect(await hosts.kubectl("-n web get pods -o jsonpath={..phase}")).toBe("Running Running");
  });

  it("deleted images come back", async () => {
    const images = "ctr -n k8s.io images ls -q";
    await hosts.outputOf("w1", `${images} | xargs ctr -n k8s.io images rm --sync`);
    expect(await hosts.outputOf("w1", images)).toBe("");
    await hosts.kubectl("delete pods -A --field-selector spec.nodeName=w1");
    await eventually(180, async () => {
      expect(await hosts.outputOf("w1", images)).toMatch(/flannel[^]*kube-proxy[^]*pause/);
      await hosts.kubectl("wait pods -A --all --for=condition=Ready --timeout=5s");
    });
  });

  it("a second bundle upgrades by a minor version, and the mirror keeps the first", async () => {
    const [makeLater = "", ...later] = commands("start/air-gapped.md", "Bring a later bundle");
    const earlier = manifest().apt.suite;
    await startMirror(await parts());
    for (const file of ["Pulumi.yaml", "index.js", stackFile]) outside.write(file, site.read(file));
    expect((await create(makeLater)).code).toBe(0);
    expect(manifest().kubernetes).toEqual([from, to]);
    await carry();

    await followIn(site, later.slice(0, -1));
    editStack((config) => Object.assign(config, yaml.load(site.read("mirror.yaml"))));
    await followIn(site, later.slice(-1));
    expect(await hosts.kubectl("get nodes -o jsonpath={..kubeletVersion}")).toBe(`v${to} v${to}`);
    expect(await mirrorStatus()).toBe("absent");
    await hosts.outputOf("cp1", `curl -fs http://${spare}/apt/${earlier}/InRelease`);
  });

  it("`bundle push` fills a registry with a login, and a node pulls a digest from it", async () => {
    const { address, host, project, username } = privateRegistry;
    await makeRegistryCertificates(registryFolder, [address]);
    await setRegistryPassword(registryFolder, password);
    await startPrivateRegistry(await parts(), registryFolder, { isEmpty: true });
    editStack((config) => (config["registries"] = [{ host, caFile, username }]));
    const key = `registryPasswords["${host}"]`;
    await site.pulumi(["config", "set", "--secret", "--path", key], { input: password });
    const [push = ""] = commands("start/air-gapped.md", "Use your own registry and web server");
    await followIn(site, [
      push
        .replace("harbor.example.com/v2/k8s", `${host}/v2/${project}`)
        .replace("files.example.com/k8s", spare),
    ]);
    editStack((config) => Object.assign(config, yaml.load(site.read("mirror.yaml"))));
    await hosts.outputOf("lb", "systemctl stop kubeadm-ha-mirror-registry");
    const processes = "pgrep -x 'containerd|kubelet|kube-apiserver|etcd|haproxy'";
    const before = await hosts.outputOf("cp1", processes);
    await up();
    expect(await hosts.outputOf("cp1", processes)).toBe(before);

    await hosts.kubectl("-n web delete pods --all");
    await hosts.kubectl("-n web rollout status daemonset/web --timeout=100s");
    const digest = byDigest.split("@")[1] ?? "";
    const requests = await privateRegistryLog();
    expect(requests).toMatch(
      new RegExp(`/v2/${project}/pause/manifests/${digest}.* 200 .*containerd`),
    );
  });
});
