import { mkdirSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import path from "node:path";

import { attempt, run, type Result, type RunOptions } from "../../../lab/process";
import { passphrase, productCommand } from "../../../lab/pulumi";
import { shellQuote } from "../../../components/text/assignments";
import { documentedSudoersRule } from "../../support/sudoersRule";
import { eventually } from "../support/eventually";
import { canaries, canaryWord, plantFile } from "../support/secrets/canary";
import { keySearch } from "../support/secrets/keySearch";
import { Secrets, secretsIn, secretsInEach } from "../support/secrets/secretScan";
import { stackedCluster } from "../support/suite/stackedCluster";
import { suite } from "../support/suite/suites";

const pair = suite("pair");
const hosts = ["lb", "cp1", "w1"];
const sudoers = "/etc/sudoers.d/admin";
/** It stays after the scenario, so that one can look at the archives. */
const folder = path.join(pair.lab.root, ".lab", "operations");

/** A command line whose options for the stack come first, as `ssh` needs them. */
async function invocation(line: string) {
  const [name = "", ...words] = line.split(" ");
  const { program, args, options } = await productCommand(pair.lab, name, []);
  const env = { ...options.env, KUBECONFIG: path.join(folder, "config") };
  return { program, args: [...args, ...words], options: { ...options, env, timeout: 400 } };
}

async function tried(line: string, more: RunOptions = {}): Promise<Result> {
  const { program, args, options } = await invocation(line);
  return attempt(program, args, { ...options, ...more });
}

async function printed(line: string): Promise<string> {
  const { code, stdout, stderr } = await tried(line);
  if (code !== 0) throw new Error(`${line} ended with ${code}:\n${stdout}${stderr}`);
  return stdout;
}

/** Runs `support`. @returns the files of the unpacked archive, with bytes as characters. */
async function supportFiles(name: string): Promise<Record<string, string>> {
  const into = path.join(folder, name);
  await printed(`support --output ${into}.tar.gz`);
  expect(statSync(`${into}.tar.gz`).mode & 0o777).toBe(0o600);
  mkdirSync(into);
  await run("tar", ["-xzf", `${into}.tar.gz`, "-C", into, "--strip-components=1"]);
  const names = readdirSync(into, { recursive: true, encoding: "utf8" });
  const files = names.filter((one) => statSync(path.join(into, one)).isFile());
  return Object.fromEntries(
    files.map((one) => [one, readFileSync(path.join(into, one), "latin1")]),
  );
}

/** Runs kubectl with a kubeconfig of this machine. */
const kubectlWith = (file: string, args: string): Promise<Result> =>
  pair.onHost(
    "cp1",
    `umask 077; cat >/run/own; kubectl --kubeconfig /run/own ${args}; rm /run/own`,
    {
      input: readFileSync(path.join(folder, file), "utf8"),
    },
  );

beforeAll(async () => {
  pair.writeStackFile();
  await pair.freshHosts();
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  const restrict = `cp -p ${sudoers} /root/sudoers && cat >${sudoers}`;
  for (const host of hosts) await pair.outputOf(host, restrict, documentedSudoersRule());
});

// The next scenario uses this cluster. The lab's own check of a host needs more than the documented rule.
afterAll(async () => {
  for (const host of hosts) await pair.outputOf(host, `cp -p /root/sudoers ${sudoers}`);
  await pair.outputOf("cp1", "rm -f /var/log/kubeadm-ha/canary.log");
  await pair.outputOf("lb", "systemctl start haproxy");
  await stackedCluster(pair).healthy();
});

describe("on hosts that no run has prepared, with the narrow sudo rule", () => {
  it("ssh passes on the input, the outputs and the exit status", async () => {
    const result = await tried("ssh w1 cat; whoami; sudo -n true; exit 7", { input: "hello\n" });
    expect(result).toMatchObject({ code: 7, stdout: "hello\nadmin\n" });
    expect(result.stderr).toContain("sudo: a password is required");
    expect(await tried("ssh w1 --stack prod reboot")).toMatchObject({
      code: 255,
      stderr: expect.stringContaining("put options before the host"),
    });
  });

  it("ssh gives the command a terminal if it has one", async () => {
    const { program, args, options } = await invocation("ssh w1 tty");
    const line = [program, ...args].map(shellQuote).join(" ");
    expect((await attempt("script", ["-qec", line, "/dev/null"], options)).stdout).toContain(
      "/dev/pts/",
    );
  });

  it("logs follows the journal, and leaves no reader on the host", async () => {
    await pair.outputOf("w1", "logger -t kubeadm-ha earlier");
    const stop = new AbortController();
    const lines: string[] = [];
    const onLine = (line: string): void => {
      lines.push(line);
      if (line.endsWith("earlier")) void pair.outputOf("w1", "logger -t kubeadm-ha later");
      if (line.endsWith("later")) stop.abort();
    };
    await tried("logs w1 --since 10m --follow", { onLine, signal: stop.signal, timeout: 90 }).catch(
      () => undefined,
    );
    expect(lines.join("\n")).toMatch(/earlier\n.*later/);
    await eventually(20, async () =>
      expect((await pair.onHost("w1", "pgrep -x journalctl")).stdout).toBe(""),
    );
  });

  it("support has the hosts, and names what is missing", async () => {
    await pair.outputOf("lb", "systemctl stop ssh");
    const files = await supportFiles("unprepared").finally(() =>
      pair.outputOf("lb", "systemctl start ssh"),
    );
    expect(files["missing.txt"]).toContain("hosts/lb: lb: cannot connect by SSH");
    expect(files["hosts/w1/logs/steps.log"]).toContain("earlier");
    expect(files["hosts/cp1/network.txt"]).toContain(pair.addressOf("cp1"));
    expect(files["missing.txt"]).toMatch(/has no cluster[^]*cp1: its API server does not answer/);
  });
});

describe("with a cluster", () => {
  beforeAll(() => pair.pulumiUp());

  it("kubeconfig gives the administrator's access", async () => {
    expect(await printed("kubeconfig --merge")).toContain(
      "the current context is kubernetes-admin@",
    );
    expect((await kubectlWith("config", "get nodes -o name")).stdout).toBe("node/cp1\nnode/w1\n");
  });

  it("a person has no rights but those of the printed binding", async () => {
    const { stderr } = await tried(
      `kubeconfig --user alice --group shop --ttl 1h --output ${folder}/alice`,
    );
    expect(stderr).toContain("cannot be revoked");
    expect((await kubectlWith("alice", "get pods")).stderr).toContain('User "alice" cannot list');
    await pair.kubectl(/^ +kubectl (.*)$/m.exec(stderr)?.[1] ?? "");
    await eventually(20, async () =>
      expect((await kubectlWith("alice", "auth can-i list pods")).stdout).toBe("yes\n"),
    );
    await pair.kubectl("delete rolebinding shop-view");
  });

  it("images lists exactly the images that the nodes hold", async () => {
    const { images } = JSON.parse(await printed("images --json"));
    const held = await Promise.all(
      ["cp1", "w1"].map((host) => pair.outputOf(host, "ctr -n k8s.io images ls -q")),
    );
    const tagged = held
      .flatMap((text) => text.split("\n"))
      .filter((name) => !name.includes("sha256:"));
    expect(new Set(images.map(({ source }: { source: string }) => source))).toEqual(
      new Set(tagged),
    );
  });

  it("etcd shows and defragments the member", async () => {
    expect(JSON.parse(await printed("etcd members --json")).members).toMatchObject([
      { name: "cp1", state: "healthy", role: "leader", quotaBytes: 2 * 1024 ** 3, alarms: [] },
    ]);
    expect(await printed("etcd defragment --yes")).toMatch(/^cp1: \d+ MiB before, \d+ MiB now\n$/);
  });

  it("support's archive has no secret, not even one that was logged", async () => {
    const secrets = new Secrets();
    await keySearch(pair, hosts).learn(secrets);
    // The cluster's real keys get into logs that the archive has, so the redaction must remove them.
    const leak = "cat /etc/kubernetes/pki/{ca,sa}.key /var/lib/kubeadm-ha/admin.conf";
    await pair.outputOf("cp1", `${leak} | logger --size 8KiB -t kubeadm-ha`);
    await pair.outputOf("cp1", `logger -t kubeadm-ha ${canaryWord}`);
    await plantFile(pair, "cp1", "/var/log/kubeadm-ha/canary.log", "600");
    const all = [...secrets.all, ...canaries];
    expect(secretsIn(await printed("logs cp1"), all)).toEqual(
      expect.arrayContaining(["ca", "service-account", "administrator"]),
    );

    const files = await supportFiles("cluster");
    // The word is no secret: it shows that the search reads the place where the keys were.
    expect(secretsInEach(Object.entries(files), all)).toEqual({
      "hosts/cp1/logs/steps.log": ["the canary's word"],
    });
    // The lab's builds have Pulumi's passphrase as their commit, and print it in their logs.
    const ofThisMachine = Object.entries(files).filter(
      ([name]) => !/^(hosts|cluster)\//.test(name),
    );
    expect(secretsInEach(ofThisMachine, new Secrets().addText(passphrase, "it").all)).toEqual({});
    expect(files).toMatchObject({
      "hosts/cp1/logs/steps/canary.log": "[redacted]\n",
      "missing.txt": "Nothing is missing.\n",
      "cluster/nodes.txt": expect.stringMatching(/^w1 +Ready/m),
      "cluster/events.txt": expect.stringContaining("RegisteredNode"),
      "cluster/settings.txt": expect.stringContaining("# kubeadm-config: ClusterConfiguration"),
      "hosts/cp1/etcd.txt": expect.stringContaining("started"),
      "hosts/cp1/logs/etcd.log": expect.stringContaining("defragment"),
      "hosts/lb/haproxy.csv": expect.stringContaining("cp1"),
      "hosts/w1/logs/kubelet.log": expect.stringContaining("kubelet"),
      "pulumi/runs.txt": expect.stringMatching(/update +succeeded/),
    });
    expect(JSON.parse(files["status.json"] ?? "")).toMatchObject({ name: pair.lab.stack });
    expect(JSON.parse(files["cluster/nodes.json"] ?? "")).toHaveLength(2);
  });

  it("logs reads a static pod's log while the API is unavailable", async () => {
    await pair.outputOf("lb", "systemctl stop haproxy");
    expect(await printed("logs cp1 kube-apiserver --lines all")).toContain("Serving securely on");
    expect(await printed("logs lb load-balancer -n 5")).toContain("haproxy");
  });
});
