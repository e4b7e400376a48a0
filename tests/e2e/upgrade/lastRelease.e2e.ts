import { copyFileSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import path from "node:path";

import { checkout } from "../../../lab/lab";
import { pulumi } from "../../../lab/pulumi";
import { stateDirectory } from "../../../lab/state";
import { Charts } from "../../support/charts";
import { lastRelease, lastReleaseFolder } from "../../support/lastRelease";
import { copySources } from "../../support/package";
import { gitopsManifest, gitopsState, playFlux } from "../support/applications/gitops";
import { spreadCoredns } from "../support/cluster/coredns";
import { expectNoJoiners } from "../support/cluster/joinCredential";
import { readyNodes } from "../support/cluster/nodes";
import { driftOf, expectCleanResult } from "../support/hosts/drift";
import { commandsBelow, followIn } from "../support/runbooks/manual";
import { unpackForLab } from "../support/suite/earlierCommit";
import { Project } from "../support/suite/project";
import { changesIn, succeed } from "../support/suite/pulumiRun";
import { committed, kubernetes, save } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const cluster = suite("pair");
const charts = new Charts();
const { stack } = cluster.lab;
const stackFile = `Pulumi.${stack}.yaml`;

// The state stays in the lab's backend, where the next scenarios find the cluster.
const backend = `file://${stateDirectory(cluster.lab)}`;
const project = new Project({ PULUMI_BACKEND_URL: undefined });
const release = project.clone;
// Like a colleague's checkout, it has a cache of its own.
const todaysClone = new Project({
  PULUMI_BACKEND_URL: backend,
  KUBEADM_HA_CHART_CACHE: undefined,
  XDG_CACHE_HOME: undefined,
});

/** Follows a section of the manual, whose stack is called `prod`. */
function follow(heading: string): Promise<string> {
  const commands = commandsBelow("docs/reference/project.md", heading);
  return followIn(
    project,
    commands.map((command) => command.replace(/\bprod\b/, stack)),
  );
}

/** Copies the files that the stack file names by relative paths. */
function copyKeysTo({ folder }: Project): void {
  const keys = path.join(".lab", stack);
  mkdirSync(path.join(folder, keys), { recursive: true });
  for (const name of ["id_ed25519", "known_hosts"]) {
    copyFileSync(path.join(checkout, keys, name), path.join(folder, keys, name));
  }
}

/** A manifest with a Secret and a Deployment, and the release's test chart, which has a secret value and hooks of each kind. */
function addons(): object[] {
  const file = path.join(charts.folder, "gitops.yaml");
  const secret =
    "apiVersion: v1\nkind: Secret\nmetadata: { name: gitops }\nstringData: { token: open-sesame }\n";
  writeFileSync(file, `${gitopsManifest}---\n${secret}`);
  const packed = charts.pack(path.join(release, "tests/support/shopChart"));
  const chart = { ...packed, values: { password: "{{secret.shop}}" } };
  return [
    { name: "gitops", file },
    { name: "shop", namespace: "shop", wait: true, chart },
  ];
}

/** The release's own stack file, with add-ons, and with the hosts and the version of Kubernetes that the next scenarios expect. */
async function writeStackFile(): Promise<void> {
  const file = committed(cluster.origin, path.join(checkout, lastReleaseFolder, "Pulumi.dev.yaml"));
  file.config["kubeadm-ha:controlPlanes"].splice(1);
  file.config["kubeadm-ha:workers"].splice(1);
  file.config["kubeadm-ha:addons"] = addons();
  // With the changelog's lines for the former behavior and the former flannel, the update only brings the firewall, and restarts nothing.
  const image = "ghcr.io/flannel-io/flannel:v0.28.10";
  file.config["kubeadm-ha:network"] = { cni: { plugin: "flannel", image } };
  kubernetes({ kubeletServingCertificates: false, kubelet: { systemReserved: {} } })(file);
  save(cluster.lab.stackFile, file);
  const args = ["config", "set", "--secret", "--path", 'chartSecrets["shop"]'];
  const { code, tail } = await pulumi(cluster.lab, args, { input: "the-shop-password" });
  if (code !== 0) throw new Error(tail);
  copyFileSync(cluster.lab.stackFile, path.join(release, stackFile));
}

/** The uid and the version of each object of the add-ons, and of each Job that a hook has left. */
async function addonObjects(): Promise<Record<string, string>> {
  const lists = await Promise.all(
    [
      "deployment/gitops secret/gitops crd/orders.shop.test namespace/shop",
      "-n shop deployments,services,configmaps,secrets,jobs,orders.shop.test",
    ].map(
      async (what) =>
        JSON.parse(await cluster.kubectl(`get ${what} -o json`)) as { items: Listed[] },
    ),
  );
  // The record of the release is kubeadm-ha's own, and no object of the chart.
  const objects = lists
    .flatMap(({ items }) => items)
    .filter(({ metadata }) => !/^kube(adm-ha|-root)-/.test(metadata.name));
  return Object.fromEntries(
    objects.map(({ kind, metadata: { name, uid, generation, resourceVersion } }) => [
      `${kind}/${name}`,
      // A controller writes the status of a workload, and so changes its resourceVersion.
      `${uid} ${/^(Deployment|Job)$/.test(kind) ? generation : resourceVersion}`,
    ]),
  );
}

interface Listed {
  readonly kind: string;
  readonly metadata: { name: string; uid: string; generation?: number; resourceVersion: string };
}

/** Expects that `drift`, without Helm and without a cache, finds nothing. @returns the number of objects that it has compared. */
async function expectNoDrift(): Promise<number | undefined> {
  const found = await driftOf(cluster, { isBare: true });
  expectCleanResult(found, ["lb", "cp1", "w1"]);
  expect(found.objects?.ignored).toMatchObject([
    { name: "Deployment/default/gitops", managers: ["kustomize-controller"] },
  ]);
  return found.objects?.compared;
}

/** A line for each service and each container of the cluster, with an id that is new after a restart. */
async function running(): Promise<string[]> {
  const services = [
    ["lb", "haproxy"],
    ...["cp1", "w1"].flatMap((host) => [
      [host, "kubelet"],
      [host, "containerd"],
    ]),
  ].map(async ([host = "", unit = ""]) => {
    const id = await cluster.outputOf(host, `systemctl show --value -p InvocationID ${unit}`);
    return `${host} ${unit} ${id}`;
  });
  const pods = await cluster.kubectl(
    `get pods -A -o 'jsonpath={range .items[*]}{.metadata.name} {.status.containerStatuses[*].containerID}{"\\n"}{end}'`,
  );
  // The pods of a verification come and go.
  const lasting = pods.split("\n").filter((line) => /^(etcd|kube|coredns)-/.test(line));
  return [...(await Promise.all(services)), ...lasting].sort();
}

let kubeconfig: string;
let before: string[];
let objectsBefore: Record<string, string>;
let compared: number | undefined;

beforeAll(async () => {
  await unpackForLab(lastRelease, release);
  await writeStackFile();
  await Promise.all([cluster.freshHosts(), project.packInClone()]);
  mkdirSync(stateDirectory(cluster.lab), { recursive: true });
  await project.pulumi(["login", backend]);
  await succeed({ ...cluster.lab, root: release }, ["up", "--yes", "--skip-preview"]);
  await cluster.kubectl("create configmap marker --from-literal=by=last-release");
  await playFlux(cluster);
  kubeconfig = await cluster.stackOutput<string>("kubeconfig");
  await spreadCoredns(cluster);
  before = await running();
  objectsBefore = await addonObjects();
});

afterAll(async () => {
  for (const one of [project, todaysClone]) one.remove();
  // The next scenario removes the add-ons, and must not see their pods end while it compares the cluster.
  await cluster.kubectl("-n default delete deployments,jobs --all --cascade=foreground");
  // Removing the add-ons would keep these, and other scenarios have objects of the same names.
  await cluster.kubectl("delete --ignore-not-found namespace/shop crd/orders.shop.test");
});

it("today's kubeadm-ha drift checks the hosts and the add-ons as the release has left them", async () => {
  compared = await expectNoDrift();
  // Two objects of the manifest and seven of the chart, beside those of the pod network.
  expect(compared).toBeGreaterThan(9);
});

it("in the project that the manual writes, validate names the files that have stayed in the clone", async () => {
  await follow("Write the project");
  const validate = () => project.kubeadmHa(["validate", "--stack", stack]);
  expect(await validate()).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(`cannot read the file .lab/${stack}/id_ed25519`),
  });
  copyKeysTo(project);
  expect(await validate()).toMatchObject({ code: 0 });
});

it("the plan names no object and no hook of the add-ons", async () => {
  const { code, stdout, stderr } = await project.kubeadmHa(["plan", "--stack", stack]);
  expect({ code, stdout, stderr }).toMatchObject({ code: 0, stdout: expect.stringMatching(/\S/) });
  expect(stdout).not.toMatch(/shop|gitops|\bhooks?\b|all add-ons again/);
});

it("the package takes over a cluster of the last release, replaces nothing, and deletes only the shared join credential", async () => {
  const scripts = () => cluster.outputOf("cp1", "sha256sum /usr/local/lib/kubeadm-ha/prepare.sh");
  const formerScripts = await scripts();
  const printed = await follow("Take over the stack");
  const changed = changesIn(printed);
  // Just after a release, today's scripts are still the release's.
  expect(changed.includes("updated cp1-prepare")).toBe((await scripts()) !== formerScripts);
  // The credential had a key, a request and a certificate.
  expect(changed.filter((change) => /^(deleted|replaced)/.test(change))).toEqual(
    Array(3).fill("deleted joiner"),
  );
  await expectNoJoiners(cluster);
  // The summaries of the previews and of the run.
  expect(printed).toMatch(/ \d+ unchanged$/m);
  expect(printed).not.toMatch(
    /^ +[-+]+ ?(\d+ (to replace|replaced)|(?!3 )\d+ (to delete|deleted))$/m,
  );
  expect(printed).toMatch(new RegExp(`^${stack} is healthy `, "m"));
  expect(await readyNodes(cluster)).toEqual(["cp1", "w1"]);
});

it("no object of the add-ons has changed, no hook has run, and Flux's fields have stayed", async () => {
  expect(Object.keys(objectsBefore).sort()).toEqual([
    ...["ConfigMap/extra", "ConfigMap/settings", "CustomResourceDefinition/orders.shop.test"],
    ...["Deployment/gitops", "Deployment/web", "Job/greet", "Job/setup", "Namespace/shop"],
    ...["Order/first", "Secret/gitops", "Secret/login", "Service/web"],
  ]);
  // A hook would have replaced one of these Jobs, or added the Job `migrate` or `uninstall`.
  expect(await addonObjects()).toEqual(objectsBefore);
  expect(await gitopsState(cluster)).toBe("3 v2");
});

it("the former kubeconfig is still the stack's, and reads what was written before", async () => {
  expect((await cluster.stackOutput<string>("kubeconfig")) === kubeconfig).toBe(true);
  const read = `file=$(mktemp -p /run); trap 'rm "$file"' EXIT; cat >"$file"
    kubectl --kubeconfig "$file" --cache-dir=/run/kubeadm-ha/kubectl get configmap marker -o 'jsonpath={.data.by}'`;
  expect(await cluster.outputOf("cp1", read, kubeconfig)).toBe("last-release");
});

it("kubeadm-ha drift finds no difference afterwards, and compares no fewer objects", async () => {
  expect(await expectNoDrift()).toBeGreaterThanOrEqual(compared ?? Infinity);
});

it("the next preview has no changes", async () => {
  expect((await project.pulumi(["preview", "--expect-no-changes"])).changed).toEqual([]);
});

it("a clone of today, installed without the tools for development, has no changes either and shows the status", async () => {
  await copySources(todaysClone.folder);
  await todaysClone.output("npm", ["ci", "--omit=dev"]);
  todaysClone.write(stackFile, project.read(stackFile));
  copyKeysTo(todaysClone);
  await todaysClone.pulumi(["preview", "--stack", stack, "--expect-no-changes"]);
  const status = await todaysClone.output("npm", [
    "run",
    "-s",
    "kubeadm-ha",
    "--",
    "status",
    "--stack",
    stack,
  ]);
  expect(status).toMatch(new RegExp(`^${stack} is healthy `));
  expect(existsSync(path.join(todaysClone.folder, "dist"))).toBe(false);
});

// Last, so that the kubelets have had the time to report a restart.
it("no service and no container has restarted", async () => {
  // Five services, four static pods, kube-proxy and flannel on both nodes, and CoreDNS.
  expect(before.filter((line) => /[0-9a-f]{32}$/.test(line)).length).toBeGreaterThanOrEqual(14);
  expect(await running()).toEqual(before);
});
