import { mkdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import path from "node:path";

import { checkout } from "../../../lab/lab";
import { attempt, run } from "../../../lab/process";
import { lastRelease, lastReleaseFolder } from "../../support/lastRelease";
import { expectCorednsReady } from "../support/cluster/coredns";
import { readyNodes } from "../support/cluster/nodes";
import { succeed } from "../support/suite/pulumiRun";
import { moved, save } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";

const cluster = suite("pair");
const release = path.join(checkout, ".lab", "last-release");

/** Unpacks the release's code. Through the links it has this checkout's packages, and the lab's state and keys. */
async function unpackRelease(): Promise<void> {
  rmSync(release, { recursive: true, force: true });
  mkdirSync(release, { recursive: true });
  const archive = path.join(release, "release.tar");
  const git = await attempt("git", ["archive", "--output", archive, lastRelease], {
    cwd: checkout,
  });
  if (git.code !== 0) {
    throw new Error(
      `this scenario needs the commit ${lastRelease}, which this checkout does not have: ${git.tail}\n` +
        "  fix: run it in a full clone, or run `git fetch --unshallow`",
    );
  }
  await run("tar", ["-xf", archive, "-C", release]);
  for (const name of ["node_modules", ".lab"]) {
    symlinkSync(path.join(checkout, name), path.join(release, name));
  }
}

/** The release's own stack file, with one control plane and one worker. */
function writeStackFile(): void {
  const text = readFileSync(path.join(checkout, lastReleaseFolder, "Pulumi.dev.yaml"), "utf8");
  const stack = moved(text, cluster.origin);
  stack.config["kubeadm-ha:controlPlanes"].splice(1);
  stack.config["kubeadm-ha:workers"].splice(1);
  save(cluster.lab.stackFile, stack);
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
  await unpackRelease();
  writeStackFile();
  await cluster.freshHosts();
  await succeed({ ...cluster.lab, root: release }, ["up", "--yes", "--skip-preview"]);
  await cluster.kubectl("create configmap marker --from-literal=by=last-release");
  kubeconfig = await cluster.stackOutput<string>("kubeconfig");
  await expectCorednsReady(cluster);
  before = await running();
});

// Its link leads back to the folder that it is in, which searches of .lab must not meet.
afterAll(() => rmSync(release, { recursive: true, force: true }));

it("today's code takes over a cluster of the last release, and replaces and deletes nothing", async () => {
  const { changed } = await cluster.pulumiUp();
  // Positive control: the hosts have got other scripts.
  expect(changed).toContain("updated cp1-prepare");
  expect(changed.filter((change) => /^(deleted|replaced)/.test(change))).toEqual([]);
  expect(await readyNodes(cluster)).toEqual(["cp1", "w1"]);
});

it("the former kubeconfig is still the stack's, and reads what was written before", async () => {
  expect((await cluster.stackOutput<string>("kubeconfig")) === kubeconfig).toBe(true);
  const read = `file=$(mktemp -p /run); trap 'rm "$file"' EXIT; cat >"$file"
    kubectl --kubeconfig "$file" --cache-dir=/run/kubeadm-ha/kubectl get configmap marker -o 'jsonpath={.data.by}'`;
  expect(await cluster.outputOf("cp1", read, kubeconfig)).toBe("last-release");
});

it("the next preview has no changes", async () => {
  expect((await cluster.pulumiPreview(["--expect-no-changes"])).changed).toEqual([]);
});

// Last, so that the kubelets have had the time to report a restart.
it("no service and no container has restarted", async () => {
  // Five services, four static pods, kube-proxy and flannel on both nodes, and CoreDNS.
  expect(before.filter((line) => /[0-9a-f]{32}$/.test(line)).length).toBeGreaterThanOrEqual(14);
  expect(await running()).toEqual(before);
});
