import { claimProgram, programOf, teardownProgram } from "../../../components/programs/bundle";
import { assignments } from "../../../components/text/assignments";
import { attempt, type Result } from "../../../lab/process";
import { passphrase, productCommand } from "../../../lab/pulumi";
import { readStack } from "../../../lab/stack";
import { documentedSudoersRule } from "../../support/sudoersRule";
import { Adoption } from "../support/adoption/adoption";
import { nodes, readyNodes } from "../support/cluster/nodes";
import { containerStarts } from "../support/cluster/staticPods";
import { eventually } from "../support/eventually";
import { rebooted } from "../support/faults/reboots";
import { Reader } from "../support/manual/reader";
import { tasks } from "../support/manual/tasks";
import { deploy } from "../support/restore/workload";
import { suite } from "../support/suite/suites";
import { expectKubeadmContent } from "../support/upgrade";

const pair = suite("pair");
const adoption = new Adoption(pair);
const roles = { lb: "load-balancer", cp1: "control-plane", w1: "worker" } as const;
const hosts = Object.keys(roles);

async function release(...args: string[]): Promise<Result> {
  const command = await productCommand(pair.lab, "release", args);
  return attempt(command.program, command.args, { ...command.options, input: "", timeout: 200 });
}

/** The lines that a command prints on each host. */
async function onAll(command: string): Promise<Record<string, string[]>> {
  const printed = await Promise.all(hosts.map((host) => pair.outputOf(host, command)));
  return Object.fromEntries(
    hosts.map((host, i) => [host, (printed[i] ?? "").split("\n").filter(Boolean)]),
  );
}

/** The ids of the cluster's processes. The product's test pods, which may still be ending, have none of these names. */
const processes = () =>
  onAll(
    "pgrep -l '^(haproxy|containerd|kubelet|etcd|kube-(apiserver|controller|scheduler|proxy)|flanneld|coredns)' | grep -v shim || true",
  );
const containers = (): Promise<string> =>
  pair.kubectl("get pods -l app=web -o jsonpath='{..containerID} {..restartCount}'");

/** The digests of the files that the cluster needs, and of ours. */
const files = () =>
  onAll(
    "find /etc/{kubernetes,containerd,haproxy,systemd/system} /{var,usr/local}/lib/kubeadm-ha -type f -exec md5sum {} + 2>/dev/null | sort",
  );

let before: unknown;
const expectNoRestart = async (): Promise<void> =>
  expect([await processes(), await containers()]).toEqual(before);

/** Waits until a new pod runs on the worker, which needs all components and the load balancer. */
async function expectWorking(pod: string): Promise<void> {
  await eventually(90, async () => {
    const image = await pair.kubectl("get deployment web -o jsonpath='{..image}'");
    if ((await pair.kubectl(`get pod ${pod} --ignore-not-found -o name`)) === "")
      await pair.kubectl(`run ${pod} --image=${image}`);
    const where = "-o jsonpath='{.spec.nodeName} {.status.phase}'";
    expect(await pair.kubectl(`get pod ${pod} ${where}`)).toBe("w1 Running");
    expect(await readyNodes(pair)).toEqual(["cp1", "w1"]);
  });
}

beforeAll(async () => {
  await pair.ensureCluster(({ config }) => {
    Object.assign(config["kubeadm-ha:workers"][0] ?? {}, { labels: { tier: "web" } });
  });
  await onAll("cp -p /etc/sudoers.d/admin /root/sudoers");
  for (const host of hosts)
    await pair.outputOf(host, "cat >/etc/sudoers.d/admin", documentedSudoersRule());
  // An older cluster may have several snapshots, and a test lists the files that remain.
  await pair.outputOf("cp1", "ls -t /var/lib/kubeadm-ha/snapshots/*.db | tail -n +2 | xargs -r rm");
  await deploy(pair, "web");
  // The run has replaced one of CoreDNS's pods, which takes some seconds to end.
  await eventually(60, async () => {
    const pods = await pair.kubectl("-n kube-system get pods -l k8s-app=kube-dns --no-headers");
    expect(pods.split("\n").map((line) => / 1\/1 +Running /.test(line))).toEqual([true, true]);
  });
  before = [await processes(), await containers()];
  expect(JSON.stringify(before)).toMatch(/haproxy.*kube-apiserver.*kubelet.*containerd:\/\//);
  await pair.outputOf("cp1", "cp /usr/local/lib/kubeadm-ha/etcdctl /root");
});
// No other scenario can use these hosts.
afterAll(() => adoption.remove());

describe("before a release", () => {
  it("the command says what it would do, and changes nothing without --yes", async () => {
    const was = await files();
    expect(await release()).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/Removed:[^]*Kept:[^]*Your job from now on:/),
      stderr: expect.stringContaining("fix: add --yes"),
    });
    expect(await files()).toEqual(was);
  });
});

describe("a release that was interrupted before it has marked the hosts", () => {
  it("makes `pulumi destroy` fail before it has cleaned any", async () => {
    const id = await pair.outputOf("cp1", "sed -n s/^cluster=//p /var/lib/kubeadm-ha/marker");
    for (const [host, role] of Object.entries(roles)) {
      const parameters = assignments({
        ...{ HOST_NAME: host, ADDRESS: pair.addressOf(host), ROLE: role, CLUSTER_ID: id },
        ...{ ACTION: "hold", APT_SOURCE: "", KUBERNETES_REPOSITORY: "" },
      });
      await pair.outputOf(host, "bash -s", parameters + programOf("hand-over"));
    }
    expect(await pair.failingDestroy()).toContain("/var/lib/kubeadm-ha/claim");
    await expectNoRestart();
  });

  it("is finished by the next one, which restarts nothing", async () => {
    expect(await release("--yes")).toEqual(
      expect.objectContaining({
        code: 0,
        stdout: expect.stringMatching(/The cluster is released[^]*pulumi destroy/),
        stderr: expect.not.stringMatching(/error|not finished/),
      }),
    );
    await expectNoRestart();
  });
});

describe("a released cluster", () => {
  it("has only the documented files of ours, and no unit that needs the others", async () => {
    const always = ["/usr/local/lib/kubeadm-ha/scripts/run", "/var/lib/kubeadm-ha/marker"];
    const find = "find /{var/lib,var/log,usr/local/lib,run}/kubeadm-ha ! -type d 2>/dev/null";
    expect(await onAll(`${find} | LC_ALL=C sort`)).toEqual({
      lb: [
        "/usr/local/lib/kubeadm-ha/check-load-balancer",
        ...always,
        "/var/lib/kubeadm-ha/pki/ca.crt",
      ],
      cp1: [...always, expect.stringMatching(/^\/var\/lib\/kubeadm-ha\/snapshots\/.*\.db$/)],
      w1: always,
    });
    const units = `systemctl list-units --all --no-legend 'kubeadm-ha*'
      find /etc/systemd/system -name 'kubeadm-ha-*' ! -name '*.conf'
      grep -r lib/kubeadm-ha /etc/{systemd/system,kubernetes} 2>/dev/null || true`;
    const others = `{ ${units}; } | grep -v kubeadm-ha-firewall.service || true`;
    expect(await onAll(others)).toEqual({ lb: [], cp1: [], w1: [] });
    await onAll("nft list table inet kubeadm-ha-firewall");
  });

  it("has none of our roles, records and annotations, and keeps its labels", async () => {
    const kinds = "configmaps,roles,rolebindings,clusterroles,clusterrolebindings";
    const names = (await pair.kubectl(`get ${kinds} -A -o name`)).split("\n");
    // That binding keeps the stack's kubeconfig working.
    expect(names.filter((name) => name.includes("kubeadm-ha"))).toEqual([
      "clusterrolebinding.rbac.authorization.k8s.io/kubeadm-ha:admins",
    ]);
    const annotated = `get nodes,namespaces,daemonsets,serviceaccounts,${kinds} -A`;
    const annotations = await pair.kubectl(
      `${annotated} -o jsonpath='{.items[*].metadata.annotations}'`,
    );
    expect(annotations.match(/"kubeadm-ha\/[\w-]+"/g)).toBeNull();
    expect((await nodes(pair)).get("w1")?.labels["tier"]).toBe("web");
    const pki = "/etc/kubernetes/pki/etcd";
    const login = `--cacert ${pki}/ca.crt --cert ${pki}/healthcheck-client.crt --key ${pki}/healthcheck-client.key`;
    const get = `/root/etcdctl ${login} --endpoints https://127.0.0.1:2379 get --prefix --keys-only`;
    expect(await pair.outputOf("cp1", `${get} kubeadm-ha/`)).toBe("");
  });

  it("refuses `pulumi up`", async () => {
    const was = await files();
    const output = await pair.failingUp(["--replace", "**Command::*"]);
    expect(output).toContain("was released to plain kubeadm");
    expect(await files()).toEqual(was);
  });

  it("keeps running when `pulumi destroy` empties the state", async () => {
    const was = await files();
    await pair.pulumiDestroy();
    expect(await files()).toEqual(was);
    await expectNoRestart();
    expect((await release("--yes")).stderr).toContain("has no cluster");
  });

  it("satisfies `kubeadm upgrade plan`, and apt finds kubeadm", async () => {
    const version = await pair.outputOf("cp1", "kubeadm version -o short");
    await expectKubeadmContent(pair, version.slice(1));
    const offered = await pair.outputOf("cp1", "apt-get -qq update && apt-cache madison kubeadm");
    expect(offered).toContain(version.slice(1));
  });

  it("takes its worker back with plain kubeadm and a token", async () => {
    const uid = (await nodes(pair)).get("w1")?.uid;
    // kubeadm leaves the pod network's files and interfaces, and the new Node gets other addresses for its pods.
    await pair.outputOf(
      "w1",
      `set -e
      kubeadm reset --force
      rm -f /run/flannel/subnet.env
      for link in cni0 flannel.1; do ip link del $link; done
      echo KUBELET_EXTRA_ARGS=--node-ip=${pair.addressOf("w1")} >/etc/default/kubelet`,
    );
    await pair.kubectl("delete node w1");
    const join = await pair.outputOf("cp1", "kubeadm token create --print-join-command");
    await pair.outputOf("w1", `${join} --ignore-preflight-errors=SystemVerification`);
    await expectWorking("joined");
    // The API server verifies the kubelet, whose request nobody else approves now.
    await eventually(60, async () => {
      const requests = await pair.kubectl("get csr -o name");
      await pair.kubectl(`certificate approve ${requests.replaceAll("\n", " ")}`);
      await pair.kubectl("logs joined");
    });
    expect((await nodes(pair)).get("w1")?.uid).not.toBe(uid);
  });

  it("survives a restart of all hosts", async () => {
    // The lab's own check of a started host needs more than the documented rule.
    await onAll("cp -p /root/sudoers /etc/sudoers.d/admin");
    await rebooted(pair, hosts);
    await expectWorking("restarted");
    expect(await pair.outputOf("lb", "/usr/local/lib/kubeadm-ha/check-load-balancer")).toBe("");
  });
});

describe("a new stack, with the commands of adopting.md,", () => {
  const reader = new Reader(adoption.project, pair, adoption.backend());
  const pod = "get pod restarted -o jsonpath='{..containerID} {..restartCount}'";
  const marker = "sed -n s/^cluster=//p /var/lib/kubeadm-ha/marker";
  let formerId: string;

  it("takes the released cluster over, and restarts no workload", async () => {
    formerId = (await pair.outputOf("cp1", marker)).replace("released-", "");
    await adoption.project.install();
    const steps = tasks.adopt();
    const options = `--stack ${pair.lab.stack} --ssh-key ${readStack(pair.lab).privateKeyFile}`;
    const report = await reader.run(
      `export PULUMI_CONFIG_PASSPHRASE=${passphrase}`,
      `${steps.adopt} ${options} --yes --accept-losses`,
    );
    console.log(report);
    expect(report).toContain(reader.own(steps.wrote));
    expect(report).not.toMatch(/safe defaults|first run opens|kube-apiserver: (--|kubeadm writes)/);
    const text = adoption.stackFile();
    for (const part of ["plugin: flannel", "encryption.key"]) expect(text).toContain(part);
    expect(text).not.toMatch(/enabled: false|kubeletServingCertificates|secretFiles/);
    expect(await reader.run(steps.preview)).toMatch(/^ +\+ \d+ to create$/m);
    const was = await pair.kubectl(pod);
    await reader.run(steps.takeOver);
    expect(await pair.kubectl(pod)).toBe(was);
    await reader.healthy(steps.status);
    await adoption.expectContent();
  });

  it("restarts nothing without the section adopt, and makes a backup", async () => {
    const { upWithoutAdopt, backup } = tasks.adopt();
    const running = () =>
      Promise.all([
        onAll("systemctl show -p InvocationID haproxy containerd kubelet"),
        containerStarts(pair, ["cp1"]),
        pair.kubectl(pod),
      ]);
    const was = await running();
    reader.removeSetting("adopt");
    await reader.run(upWithoutAdopt);
    expect(await running()).toEqual(was);
    expect(await reader.run(backup)).toMatch(/^created the snapshot /m);
  });

  it("keeps its hosts when the former stack's deletions run", async () => {
    const was = await files();
    for (const [host, role] of Object.entries(roles)) {
      const own = { HOST_NAME: host, ROLE: role, CLUSTER_ID: formerId, LOGIN_USER: "admin" };
      await pair.outputOf(host, "bash -s release", assignments(own) + claimProgram());
      await pair.outputOf(host, "bash -s", assignments(own) + teardownProgram(true));
    }
    expect(await files()).toEqual(was);
    await expectWorking("adopted");
  });
});
