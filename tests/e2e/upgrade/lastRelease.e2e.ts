import { copyFileSync, existsSync, mkdirSync } from "node:fs";
import path from "node:path";

import { checkout } from "../../../lab/lab";
import { stateDirectory } from "../../../lab/state";
import { lastRelease, lastReleaseFolder } from "../../support/lastRelease";
import { copySources } from "../../support/package";
import { spreadCoredns } from "../support/cluster/coredns";
import { readyNodes } from "../support/cluster/nodes";
import { expectNoDrift } from "../support/hosts/drift";
import { commandsBelow, followIn } from "../support/runbooks/manual";
import { unpackForLab } from "../support/suite/earlierCommit";
import { Project } from "../support/suite/project";
import { changesIn, succeed } from "../support/suite/pulumiRun";
import { committed, save } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const cluster = suite("pair");
const { stack } = cluster.lab;
const stackFile = `Pulumi.${stack}.yaml`;

// The state stays in the lab's backend, where the next scenarios find the cluster.
const backend = `file://${stateDirectory(cluster.lab)}`;
const project = new Project({ PULUMI_BACKEND_URL: undefined });
const release = project.clone;
const todaysClone = new Project({ PULUMI_BACKEND_URL: backend });

/** Follows a section of the manual, whose stack is called `prod`. */
function follow(heading: string): Promise<string> {
  const commands = commandsBelow("docs/operate/updating.md", heading);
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

/** The release's own stack file, with the hosts and the version of Kubernetes that the next scenarios expect of this cluster. */
function writeStackFile(): void {
  const file = committed(cluster.origin, path.join(checkout, lastReleaseFolder, "Pulumi.dev.yaml"));
  file.config["kubeadm-ha:controlPlanes"].splice(1);
  file.config["kubeadm-ha:workers"].splice(1);
  save(cluster.lab.stackFile, file);
  save(path.join(release, stackFile), file);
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

beforeAll(async () => {
  await unpackForLab(lastRelease, release);
  writeStackFile();
  await Promise.all([cluster.freshHosts(), project.packInClone()]);
  mkdirSync(stateDirectory(cluster.lab), { recursive: true });
  await project.pulumi(["login", backend]);
  await succeed({ ...cluster.lab, root: release }, ["up", "--yes", "--skip-preview"]);
  await cluster.kubectl("create configmap marker --from-literal=by=last-release");
  kubeconfig = await cluster.stackOutput<string>("kubeconfig");
  await spreadCoredns(cluster);
  before = await running();
});

afterAll(() => [project, todaysClone].forEach((one) => one.remove()));

it("today's kubeadm-ha drift checks the hosts as the release has left them", () =>
  expectNoDrift(cluster, ["lb", "cp1", "w1"]));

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

it("the package takes over a cluster of the last release, and replaces and deletes nothing", async () => {
  const scripts = () => cluster.outputOf("cp1", "sha256sum /usr/local/lib/kubeadm-ha/prepare.sh");
  const formerScripts = await scripts();
  const printed = await follow("Take over the stack");
  const changed = changesIn(printed);
  // Just after a release, today's scripts are still the release's.
  expect(changed.includes("updated cp1-prepare")).toBe((await scripts()) !== formerScripts);
  expect(changed.filter((change) => /^(deleted|replaced)/.test(change))).toEqual([]);
  // The summaries of the previews and of the run.
  expect(printed).toMatch(/ \d+ unchanged$/m);
  expect(printed).not.toMatch(/^ +[-+]+ ?\d+ (to replace|to delete|replaced|deleted)$/m);
  expect(printed).toMatch(new RegExp(`^${stack} is healthy `, "m"));
  expect(await readyNodes(cluster)).toEqual(["cp1", "w1"]);
});

it("the former kubeconfig is still the stack's, and reads what was written before", async () => {
  expect((await cluster.stackOutput<string>("kubeconfig")) === kubeconfig).toBe(true);
  const read = `file=$(mktemp -p /run); trap 'rm "$file"' EXIT; cat >"$file"
    kubectl --kubeconfig "$file" --cache-dir=/run/kubeadm-ha/kubectl get configmap marker -o 'jsonpath={.data.by}'`;
  expect(await cluster.outputOf("cp1", read, kubeconfig)).toBe("last-release");
});

it("kubeadm-ha drift finds no difference afterwards", () =>
  expectNoDrift(cluster, ["lb", "cp1", "w1"]));

it("the next preview has no changes", async () => {
  expect((await project.pulumi(["preview", "--expect-no-changes"])).changed).toEqual([]);
});

it("a clone of today, installed without the tools for development, has no changes either and shows the status", async () => {
  await copySources(todaysClone.folder);
  await todaysClone.output("npm", ["ci", "--omit=dev"]);
  todaysClone.write(stackFile, project.read(stackFile));
  copyKeysTo(todaysClone);
  await todaysClone.pulumi(["preview", "--stack", stack, "--expect-no-changes"]);
  const status = await todaysClone.output("npm", ["run", "-s", "status", "--", "--stack", stack]);
  expect(status).toMatch(new RegExp(`^${stack} is healthy `));
  expect(existsSync(path.join(todaysClone.folder, "dist"))).toBe(false);
});

// Last, so that the kubelets have had the time to report a restart.
it("no service and no container has restarted", async () => {
  // Five services, four static pods, kube-proxy and flannel on both nodes, and CoreDNS.
  expect(before.filter((line) => /[0-9a-f]{32}$/.test(line)).length).toBeGreaterThanOrEqual(14);
  expect(await running()).toEqual(before);
});
