import { copyFileSync, readFileSync, symlinkSync } from "node:fs";
import path from "node:path";

import { versions } from "../../../../lab/build/versions";
import { checkout } from "../../../../lab/lab";
import { run } from "../../../../lab/process";
import { readStack } from "../../../../lab/stack";
import { stateDirectory } from "../../../../lab/state";
import { firstFormat } from "../../../support/lastRelease";
import { copySources, outsideOfCheckout } from "../../../support/package";
import { expectNoDrift } from "../hosts/drift";
import { expectClean } from "../hosts/leftovers";
import { deploy } from "../restore/workload";
import { commandsBelow, followIn } from "../runbooks/manual";
import { unpackCommit } from "../suite/earlierCommit";
import { exportedState } from "../suite/exportedState";
import { Project } from "../suite/project";
import { succeed } from "../suite/pulumiRun";
import { committed, moved, save, type Edit } from "../suite/stackFile";
import type { Suite } from "../suite/suite";

/** The lab has only today's image of flannel's CNI plugin, and only today's etcd. */
const network = {
  cni: {
    plugin: "flannel",
    cniPluginImage: "ghcr.io/flannel-io/flannel-cni-plugin:v1.9.1-flannel3",
  },
};

/** Prints the files of format 1 that nothing uses any more. */
const formerFiles = `ls -d /usr/local/lib/kubeadm-ha/{run,lib.sh,teardown.sh,check-balancer} /etc/sysctl.d/90-kubeadm-ha.conf \\
  /etc/apt/sources.list.d/kubeadm-ha.list /var/lib/kubeadm-ha/{apt-updated,generation,*founded,initialised,balancer-port} \\
  /var/lib/kubeadm-ha/pki/{apiserver-etcd-client,etcd/health}.* /etc/etcd/pki/health.* 2>/dev/null || true`;

/**
 * The tests of the manual's way from version 0.1.0, for a cluster that this version creates.
 *
 * @param shape reduces that commit's stack file.
 */
export function testWayFromFirstFormat(cluster: Suite, shape: Edit): void {
  const { stack } = cluster.lab;
  const stackFile = `Pulumi.${stack}.yaml`;
  const today = new Project({ PULUMI_BACKEND_URL: `file://${stateDirectory(cluster.lab)}` });
  const former = today.clone;
  const hosts = (): string[] => readStack(cluster.lab).hosts.map(({ name }) => name);
  const onAll = (command: string): Promise<string[]> =>
    Promise.all(hosts().map((host) => cluster.outputOf(host, command)));
  const ourFiles = (): Promise<string[]> =>
    onAll("find /{var,usr/local}/lib/kubeadm-ha -type f -exec sha256sum {} + | sort");

  /** The keys, the pods, and the processes of the load balancers. */
  const lasting = async (): Promise<string[]> => [
    await cluster.outputOf(
      "cp1",
      "cd /etc/kubernetes/pki && sha256sum {,front-proxy-,etcd/}ca.crt sa.pub",
    ),
    await cluster.kubectl(
      "get pods -l app=web -o jsonpath='{..metadata.uid} {..containerID} {..restartCount}'",
    ),
    ...(await onAll("systemctl show --value -p InvocationID haproxy keepalived")),
  ];

  let kubeconfig: string;
  let before: string[];

  beforeAll(async () => {
    await Promise.all([unpackCommit(firstFormat, former), copySources(today.folder)]);
    const text = readFileSync(path.join(former, `Pulumi.${cluster.origin.from}.yaml`), "utf8");
    const file = moved(text, cluster.origin);
    // Today's file has what the kubelets need on a machine whose disk is nearly full.
    file.config["kubeadm-ha:kubernetes"] = committed(cluster.origin).config[
      "kubeadm-ha:kubernetes"
    ];
    file.config["kubeadm-ha:network"] = network;
    const etcd = file.config["kubeadm-ha:etcd"];
    if (etcd?.hosts !== undefined) Object.assign(etcd, { version: versions.etcd });
    shape(file);
    save(cluster.lab.stackFile, file);
    save(path.join(today.folder, stackFile), file);
    symlinkSync(path.join(checkout, "node_modules"), path.join(today.folder, "node_modules"));
    for (const folder of [former, today.folder]) {
      symlinkSync(path.join(checkout, ".lab"), path.join(folder, ".lab"));
    }
    await Promise.all([
      cluster.freshHosts(),
      run("npm", ["ci", "--omit=dev"], { cwd: former, env: outsideOfCheckout() }),
    ]);
    await succeed({ ...cluster.lab, root: former }, ["up", "--yes", "--skip-preview"]);
    await cluster.kubectl("create configmap marker --from-literal=by=first-format");
    await deploy(cluster, "web");
    kubeconfig = await cluster.stackOutput<string>("kubeconfig");
    before = await lasting();
  });

  afterAll(async () => {
    today.remove();
    await cluster.removeHosts();
  });

  it("today's program refuses the old state, and neither a resource nor a host changes", async () => {
    const [state, files] = [await exportedState(cluster), await ourFiles()];
    const said = await today.failingPulumi(["up", "--stack", stack, "--yes", "--skip-preview"]);
    expect(said).toContain('follow "From version 0.1.0" in kubeadm-ha/docs/operate/updating.md');
    expect(await exportedState(cluster)).toEqual(expect.arrayContaining([...state]));
    expect(await ourFiles()).toEqual(files);
  });

  it("the manual's commands bring the cluster to today's code", async () => {
    // Positive control of the search.
    expect(await onAll(formerFiles)).not.toContain("");
    await cluster.outputOf("w1", "touch /etc/default/kubelet");
    const commands = commandsBelow("CHANGELOG.md", "From version 0.1.0");
    const printed = await followIn(
      today,
      commands.map((command) => command.replace(/\bprod\b/g, stack)),
    );
    copyFileSync(path.join(today.folder, stackFile), cluster.lab.stackFile);
    expect(printed.match(/\w+: changed after the join.*/g)).toEqual([
      expect.stringMatching(/^w1: .*: \/etc\/default\/kubelet$/),
    ]);
    expect(printed).toMatch(new RegExp(`^${stack} is healthy `, "m"));
    expect(today.read(stackFile)).not.toContain("PRIVATE KEY");
    expect((await onAll(formerFiles)).filter(Boolean)).toEqual([]);
  });

  it("the next preview has no changes", async () => {
    await today.pulumi(["preview", "--stack", stack, "--expect-no-changes"]);
  });

  it("a destroy with a copy of the old state leaves the hosts alone", async () => {
    const files = await ourFiles();
    const elsewhere = { env: { PULUMI_BACKEND_URL: `file://${today.home}` } };
    await today.pulumi(["stack", "init", stack], elsewhere);
    await today.pulumi(["stack", "import", "--file", `${stack}-0.1.0.json`], elsewhere);
    const { output } = await today.pulumi(["destroy", "--yes", "--skip-preview"], elsewhere);
    expect(output).toMatch(/cp1-teardown deleted/);
    expect(await ourFiles()).toEqual(files);
  });

  it("kubeadm-ha drift finds nothing", () => expectNoDrift(cluster, hosts()));

  it("the former kubeconfig reads what was written before", async () => {
    const read = `file=$(mktemp -p /run); trap 'rm "$file"' EXIT; cat >"$file"
      kubectl --kubeconfig "$file" --cache-dir=/run/kubeadm-ha/kubectl get configmap marker -o 'jsonpath={.data.by}'`;
    expect(await cluster.outputOf("cp1", read, kubeconfig)).toBe("first-format");
  });

  it("the keys are the same, and neither a pod nor a load balancer has restarted", async () => {
    expect(before[1]).toMatch(/containerd:\/\/.* containerd:\/\/.* 0 0$/);
    expect(await lasting()).toEqual(before);
  });

  it("a destroy leaves the hosts clean", async () => {
    await today.pulumi(["destroy", "--stack", stack, "--yes", "--skip-preview"]);
    await expectClean(cluster, hosts());
  });
}
