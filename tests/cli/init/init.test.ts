import { execFileSync } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import path from "node:path";

import * as prompts from "@clack/prompts";
import { load } from "js-yaml";

import { knownProposal } from "../../../cli/shared/versions/proposal";
import { sshKey } from "../../support/sshKey";
import { hostKey, World } from "./world";

jest.mock("node:child_process", () => jest.requireActual("./processMocks").childProcess());
jest.mock("node:os", () => jest.requireActual("./processMocks").os());
jest.mock("@clack/prompts", () => ({
  text: jest.fn(),
  select: jest.fn(),
  confirm: jest.fn(),
  password: jest.fn(),
}));

const world = new World();
const proposedVersion = knownProposal("cilium", new Date());
const virtualIp = ["--virtual-ip", "192.168.1.9"];
const names = (hosts: any[]) =>
  hosts.map(({ name, schedulable }) => name + (schedulable ? "+" : ""));

function setTerminal(isTTY: boolean) {
  for (const stream of [process.stdin, process.stdout]) {
    Object.defineProperty(stream, "isTTY", { value: isTTY, configurable: true });
  }
}
const wasTerminal = process.stdout.isTTY;
beforeEach(() => setTerminal(false));
afterAll(() => setTerminal(wasTerminal));

describe("the project", () => {
  it("needs Pulumi's SDK as its own dependency if pnpm has installed the package", async () => {
    rmSync("node_modules/@pulumi", { recursive: true });
    world.write("project/node_modules/.pnpm/node_modules/@pulumi/pulumi/package.json", "{}");
    expect(await world.init("--yes", ...world.hosts(3), ...virtualIp)).toContain(
      ", add Pulumi's SDK to this project (`pnpm add @pulumi/pulumi`",
    );
  });

  it("three addresses make a project, a stack and a commented stack file", async () => {
    expect(await world.settings(...world.hosts(3), ...virtualIp)).toEqual({
      failover: "fast",
      kubernetes: {
        version: proposedVersion,
        // reservations.test.ts has their values.
        kubelet: expect.any(Object),
        patches: expect.any(Object),
      },
      ssh: { user: "admin", privateKeyFile: "~/.ssh/id_a" },
      loadBalancer: {
        kind: "haproxy",
        onControlPlanes: true,
        port: 8443,
        virtualIp: "192.168.1.9",
      },
      controlPlanes: [11, 12, 13].map((n) => ({
        name: `node${n}`,
        address: `192.168.1.${n}`,
        schedulable: true,
        ssh: { hostKey: hostKey(`192.168.1.${n}:22`) },
      })),
      workers: [],
    });
    expect(world.files).toEqual([".gitignore", "Pulumi.prod.yaml", "Pulumi.yaml", "index.js"]);
    expect(world.read("project/Pulumi.prod.yaml")).toMatch(
      /^# yaml-language-server: \$schema=node_modules\/kubeadm-ha\/docs\/stack-file.schema.json\n[^]*\n {2}# [^]*\nencryptionsalt: v1:salt\n$/,
    );
    expect(world.read("calls")).toBe(
      "stack ls --all --project kubeadm-ha --json\nstack init prod --secrets-provider=passphrase\n",
    );
    const ours: any = load(readFileSync(path.join(__dirname, "../../../Pulumi.yaml"), "utf8"));
    expect(load(world.read("project/Pulumi.yaml"))).toMatchObject({
      name: ours.name,
      requiredPulumiVersion: ours.requiredPulumiVersion,
      main: "index.js",
    });
  });

  it("an existing project only gets a stack", async () => {
    world.write("project/Pulumi.yaml", "name: mine\nruntime: nodejs\n");
    expect(await world.init("-y", "-s", "acme/test", ...world.hosts(1))).toContain(
      "clusterFromStackFile()",
    );
    expect(world.files).toEqual([".gitignore", "Pulumi.test.yaml", "Pulumi.yaml"]);
    expect(world.read("calls")).toMatch(/--project mine .*\nstack init acme\/test /);
  });

  it.each([
    ["", "new HighlyAvailableCluster()", "settings in its program"],
    ["stackConfigDir: stacks", "", "in one directory"],
  ])("a project with %j and %j would not read the file", async (line, program, message) => {
    world.write("project/Pulumi.yaml", `name: mine\nruntime: nodejs\n${line}`);
    world.write("project/index.ts", program);
    expect(await world.init("-y", ...world.hosts(1))).toContain(message);
    expect(world.files).toEqual(["Pulumi.yaml", "index.ts"]);
  });

  it("a package of ES modules gets index.cjs, and its .gitignore the missing lines", async () => {
    world.write("project/package.json", '{ "type": "module" }');
    world.write("project/.gitignore", "node_modules\r\nmine");
    await world.settings(...world.hosts(1));
    expect(world.read("project/Pulumi.yaml")).toContain("main: index.cjs");
    expect(world.read("project/index.cjs")).toContain("clusterFromStackFile()");
    expect(world.read("project/.gitignore")).toBe(
      "node_modules\r\nmine\n/backups/\n/monitoring/\n/backup.env\n",
    );
  });

  it.each([
    ["index.js", "mine()", "there is another index.js"],
    ["Pulumi.prod.yaml", "config: { protect: true }", "Pulumi.prod.yaml already exists"],
  ])("the user's %s is not overwritten", async (file, text, message) => {
    world.write(`project/${file}`, text);
    expect(await world.init("-y", ...world.hosts(1))).toContain(`Failure: ${message}`);
    expect([world.files, world.read(`project/${file}`)]).toEqual([[file], text]);
  });

  it.each([
    [88, /--stack$/],
    [0, /pulumi stack rm prod$/],
  ])("another folder's stack with %d resources is not taken", async (resourceCount, fix) => {
    world.write(
      "stacks.json",
      JSON.stringify([{ name: "organization/kubeadm-ha/prod", resourceCount }]),
    );
    expect(await world.init("-y", ...world.hosts(1))).toMatch(fix);
    expect(world.files).toEqual([]);
  });

  it("an empty stack of this folder is used, with its salt", async () => {
    world.write("stacks.json", '[{ "name": "prod" }]');
    world.write("project/Pulumi.prod.yaml", "encryptionsalt: v1:mine\n");
    await world.settings(...world.hosts(1));
    expect(world.read("project/Pulumi.prod.yaml")).toMatch(/\nencryptionsalt: v1:mine\n$/);
    expect(world.read("calls")).toMatch(/\nstack select prod\n$/);
  });

  it("it can run again after Pulumi has failed", async () => {
    world.write("failure", "the bucket is gone");
    expect(await world.init("-y", ...world.hosts(1))).toContain("Failure: the bucket is gone");
    rmSync(`${world.root}/failure`);
    expect(names((await world.settings(...world.hosts(1))).controlPlanes)).toEqual(["node11+"]);
  });

  it("without a login the state stays on this machine", async () => {
    delete process.env["PULUMI_BACKEND_URL"];
    await world.settings(...world.hosts(1));
    expect(world.read("calls")).toMatch(/\nlogin --local\nstack init /);
    expect(process.env["PULUMI_BACKEND_URL"]).toBeUndefined();
  });

  it.each(["", "…"])("the passphrase %j is refused, unless it is not used", async (passphrase) => {
    process.env["PULUMI_CONFIG_PASSPHRASE"] = passphrase;
    expect(await world.init("-y", ...world.hosts(1))).toContain(
      "would not protect the cluster's keys",
    );
    expect([world.files, world.read("logins")]).toEqual([[], ""]);
    await world.settings(...world.hosts(1), "--secrets-provider", "awskms://key");
  });

  it("a stored login is kept", async () => {
    delete process.env["PULUMI_BACKEND_URL"];
    delete process.env["PULUMI_CONFIG_PASSPHRASE"];
    world.write("home/.pulumi/credentials.json", "{}");
    await world.settings(...world.hosts(1), "--secrets-provider", "default");
    expect(world.read("calls")).toMatch(
      /^stack ls .*\nstack init prod --secrets-provider=default\n$/,
    );
  });
});

describe("the topology", () => {
  it.each([
    [1, [], ["node11+"], []],
    [2, [], ["node11+"], ["node12"]],
    [4, virtualIp, ["node11+", "node12+", "node13+"], ["node14"]],
    [5, virtualIp, ["node11", "node12", "node13"], ["node14", "node15"]],
    [3, ["--control-planes", "1"], ["node11"], ["node12", "node13"]],
  ])("%d hosts with %j", async (count, flags, controlPlanes, workers) => {
    const settings = await world.settings(...world.hosts(count), ...flags);
    expect([names(settings.controlPlanes), names(settings.workers)]).toEqual([
      controlPlanes,
      workers,
    ]);
  });

  it("an existing load balancer", async () => {
    const flag = "--existing-load-balancer=https://API.example.com:443/";
    const { loadBalancer } = await world.settings(...world.hosts(3), flag);
    expect(loadBalancer).toEqual({ kind: "existing", endpoint: "api.example.com", port: 443 });
  });

  it("a host for the load balancer", async () => {
    const flag = `--load-balancer-host=${world.host("192.168.1.7")}`;
    expect((await world.settings(...world.hosts(3), flag)).loadBalancer).toEqual({
      kind: "haproxy",
      hosts: [{ name: "node7", address: "192.168.1.7", ssh: { hostKey: expect.any(String) } }],
    });
  });

  it("hosts whose names are useless are numbered", async () => {
    const hostnames = ["debian", "debian", "CP1.example.com", "localhost", "Big_Box"];
    const hosts = hostnames.map((hostname, i) => world.host(`192.168.1.1${i}`, { hostname }));
    const { controlPlanes, workers } = await world.settings(...hosts, ...virtualIp);
    expect(names([...controlPlanes, ...workers])).toEqual(["cp2", "cp3", "cp1", "w1", "big-box"]);
  });

  it.each([
    ["that of SSH", [], [], "203.0.113.5"],
    ["in the network of the virtual IP", virtualIp, [], "192.168.1.5"],
    ["at which SSH has arrived", [], ["connection 10.0.0.1 5000 192.168.1.5 22"], "192.168.1.5"],
    ["of the default route", [], ["route default via 192.168.1.1 dev eth1"], "192.168.1.5"],
  ])("the cluster address is the one %s", async (_, flags, facts, address) => {
    const addresses = ["172.17.0.1/16 docker0", "203.0.113.5/32 eth0", "192.168.1.5/24 eth1"];
    const host = world.host(facts.length > 0 ? "vm.example.com" : "203.0.113.5", {
      addresses,
      facts,
    });
    const [first] = (await world.settings(host, ...flags)).controlPlanes;
    expect([first.address, first.ssh.host ?? first.address]).toEqual([address, host]);
  });

  describe("with k0sctl's privateInterface", () => {
    function from(more: object): string[] {
      const addresses = ["100.64.0.5/32 tun0", "192.168.1.5/24 eth0"];
      const ssh = { address: world.host("100.64.0.5", { addresses }), user: "admin" };
      const spec = { hosts: [{ role: "single", ssh, ...more }] };
      world.write(
        "k0sctl.yaml",
        JSON.stringify({ apiVersion: "k0sctl.k0sproject.io/v1beta1", spec }),
      );
      return ["--from", `${world.root}/k0sctl.yaml`];
    }

    it.each([
      [{ privateInterface: "eth0" }, "192.168.1.5"],
      [{ privateInterface: "eth9", privateAddress: "192.168.1.5" }, "192.168.1.5"],
    ])("%j gives the cluster address %s", async (more, address) => {
      const [first] = (await world.settings(...from(more))).controlPlanes;
      expect([first.address, first.ssh.host]).toEqual([address, "100.64.0.5"]);
    });

    it("an interface without an address is refused", async () => {
      expect(await world.init("--yes", ...from({ privateInterface: "eth9" }))).toContain(
        "eth9 has no IPv4 address; the host has 100.64.0.5 on tun0, 192.168.1.5 on eth0",
      );
    });
  });

  it("warns of a group in the place of a host before it looks for that host", async () => {
    world.write("hosts.ini", "[kube_control_plane]\ncp1\n[etcd]\nkube_control_plane\n");
    expect(await world.init("--yes", "--from", `${world.root}/hosts.ini`)).toMatch(
      /warning: .*did you mean \[etcd:children\]/,
    );
  });

  it.each([
    [["route 0.0.0.0/1 dev tun0"], undefined, undefined],
    [["nameserver 10.100.0.2"], undefined, "10.128.0.0/16"],
    [["route 10.244.7.0/24 via 192.168.1.1"], "10.128.0.0/16", undefined],
    [["route 10.0.0.0/8 via 192.168.1.1"], "172.24.0.0/16", "172.25.0.0/16"],
  ])("the networks avoid %j", async (facts, podSubnet, serviceSubnet) => {
    const { network = {} } = await world.settings(world.host("192.168.1.11", { facts }));
    expect(network).toEqual({ podSubnet, serviceSubnet });
  });
});

describe("SSH", () => {
  const host = "192.168.1.11";

  it("aliases, users, ports and a jump host come from ssh's configuration", async () => {
    world.sshConfig(
      "Host a\nHostName 192.168.1.11\nPort 2222\nUser ops\nProxyJump gate\nHost gate\nHostName jump.example.com\nUser guest",
    );
    world.host("jump.example.com", { accepts: "guest id_a" });
    world.host(host, { port: 2222, accepts: "ops id_a", hidden: true });
    expect((await world.settings("a")).ssh).toEqual({
      user: "ops",
      port: 2222,
      privateKeyFile: "~/.ssh/id_a",
      bastion: {
        host: "jump.example.com",
        port: 22,
        user: "guest",
        hostKey: hostKey("jump.example.com:22"),
      },
    });
  });

  it("a proxy that Pulumi cannot follow needs --jump", async () => {
    world.sshConfig("Host 192.*\nProxyCommand nc -x proxy %h %p");
    world.host(host, { hidden: true });
    expect(await world.init("-y", host)).toMatch(/cannot follow its ProxyCommand.*\n.*--jump$/);
    const { ssh } = await world.settings(host, "--jump", world.host("gate", { port: 2200 }));
    expect(ssh.bastion).toMatchObject({ host: "gate", port: 2200 });
  });

  it("only what differs is in a host's entry", async () => {
    const other = world.host("192.168.1.13", { port: 2200, accepts: "jo@corp id_a" });
    const { controlPlanes } = await world.settings(
      ...world.hosts(2),
      `jo@corp@${other}`,
      ...virtualIp,
    );
    expect(controlPlanes[2].ssh).toEqual({
      port: 2200,
      user: "jo@corp",
      hostKey: expect.any(String),
    });
  });

  it.each([
    ["id_b", { privateKeyFile: "~/.ssh/id_b" }],
    ["agent", { agent: true }],
  ])("the first key that works is taken: %s", async (key, setting) => {
    execFileSync("ssh-keygen", ["-qN", "", "-t", "ed25519", "-f", `${world.root}/home/.ssh/id_b`]);
    world.startAgent();
    const { ssh } = await world.settings(world.host(host, { accepts: `admin ${key}` }));
    expect(ssh).toEqual({ user: "admin", ...setting });
  });

  it("the agent is taken before a key file, so that no key goes into the state", async () => {
    world.startAgent();
    const printed = await world.init(
      "-y",
      world.host(host, { accepts: "admin id_a\nadmin agent" }),
    );
    expect(world.read("project/Pulumi.prod.yaml")).toContain("agent: true");
    expect(printed + world.read("logins")).not.toContain("id_a");
  });

  it("a key file that the user names wins, and is said to go into the state", async () => {
    world.startAgent();
    world.host(host, { accepts: "admin id_a\nadmin agent" });
    expect(await world.init("-y", host, "--ssh-key=~/.ssh/id_a")).toMatch(
      /copy the private key ~\/.ssh\/id_a into Pulumi's state.*\n {2}fix: .*`agent: true`/,
    );
  });

  it("a key with a passphrase needs the agent", async () => {
    world.write("home/.ssh/id_a", "-----BEGIN ENCRYPTED PRIVATE KEY-----\n");
    expect(await world.init("-y", world.host(host))).toMatch(
      /has a passphrase.*\n.*ssh-add ~\/.ssh\/id_a/,
    );
  });

  it("all hosts that cannot be reached are named at once", async () => {
    expect(await world.init("-y", host, "192.168.1.12")).toMatch(
      /192.168.1.11: cannot connect by SSH: .*refused\n {2}fix: .*\nadmin@192.168.1.12: cannot connect/,
    );
  });

  it("a refused login names the host and the key", async () => {
    expect(await world.init("-y", `root@${world.host(host)}`)).toContain(
      "Failure: root@192.168.1.11: the login is refused with ~/.ssh/id_a (root@192.168.1.11: Permission denied (publickey).)\n  fix: ",
    );
  });

  it("a known key is shown as ssh-keygen shows it, and needs no question", async () => {
    world.write("known_hosts", `${host} ${hostKey(`${host}:22`)}\n${host} ${hostKey("other")}\n`);
    const file = `${world.root}/known_hosts`;
    const [, fingerprint] = execFileSync("ssh-keygen", ["-lf", file], { encoding: "utf8" }).split(
      " ",
    );
    execFileSync("ssh-keygen", ["-Hf", file], { stdio: "ignore" });
    const printed = await world.init(
      world.host(host),
      "-s",
      "prod",
      "--kubernetes-version",
      "v1.36.7",
    );
    expect(printed).toContain(`${fingerprint}  as in ${file}`);
    expect(world.read("project/Pulumi.prod.yaml")).toContain("version: 1.36.7");
  });

  it.each([
    [
      "contradicts known_hosts",
      `${host} ${hostKey("old")}`,
      /known_hosts has SHA256:.*\n.*ssh-keygen -R/,
    ],
    ["is revoked", `@revoked * ${hostKey(`${host}:22`)}`, /is revoked in /],
  ])("a key that %s is refused even with --yes, before any login", async (_, line, message) => {
    world.write("known_hosts", `${line}\n`);
    expect(await world.init("-y", world.host(host))).toMatch(message);
    expect([world.read("logins"), world.files]).toEqual(["", []]);
  });

  it("a known key of another type is compared too", async () => {
    const [old, now] = ["old", "now"].map((name) => {
      execFileSync("ssh-keygen", [
        "-qN",
        "",
        "-t",
        "ecdsa",
        "-C",
        "",
        "-f",
        `${world.root}/${name}`,
      ]);
      return world.read(`${name}.pub`).trim();
    });
    world.host(host, { keys: `${hostKey("a")}\n${now}` });
    world.write("known_hosts", `${host} ${old}\n`);
    expect(await world.init("-y", host)).toContain("check that it is the right machine");
    world.write("known_hosts", `${host} ${now}\n`);
    expect(await world.init("-y", host)).toMatch(/ {2}new\n[^]*Wrote /);
  });

  it("a host without an ed25519 key", async () => {
    expect(await world.init("-y", world.host(host, { keys: "ssh-rsa AAAA" }))).toContain(
      "has no ed25519 host key",
    );
  });
});

describe("the requirements", () => {
  it("the product's preflight runs for each role, and its warnings are shown", async () => {
    const hosts = [
      ...world.hosts(1),
      world.host("192.168.1.12", { printed: "warning a firewall\topen it" }),
    ];
    expect(await world.init("-y", ...hosts)).toContain("warning: a firewall\n  fix: open it");
    expect(world.read("hosts/192.168.1.12-22/script")).toMatch(/^\{ sudo -n [^]*\nROLE='worker'\n/);
  });

  it("a host with another's SSH host key gets a warning", async () => {
    const hosts = [11, 12].map((n) => world.host(`192.168.1.${n}`, { keys: hostKey("template") }));
    const printed = await world.init("-y", ...hosts);
    expect(printed.match(/.*same SSH host key as \w+/g)).toEqual([
      "warning: node12: has the same SSH host key as node11",
    ]);
  });

  it("hosts that seem to be clones are checked again", async () => {
    const hosts = [11, 12].map((n) => world.host(`192.168.1.${n}`, { printed: "machine-id abc" }));
    await world.settings(...hosts);
    expect(world.read("hosts/192.168.1.12-22/script")).toContain(
      "SUSPECTED='machine-id abc node11\n'",
    );
  });

  it.each([
    [{ problem: "node11: already has a Kubernetes" }, "node11: already has a Kubernetes"],
    [
      { facts: ["neighbor 192.168.1.9 dev eth0"] },
      "a machine already has the virtual IP 192.168.1.9",
    ],
  ])("nothing is written after %j, unless that is ignored", async (options, message) => {
    const host = world.host("192.168.1.11", options);
    expect(await world.init("-y", host, ...virtualIp)).toMatch(
      new RegExp(`${message}[^]*Failure: the requirements`),
    );
    expect(world.files).toEqual([]);
    await world.settings(host, ...virtualIp, "--ignore-requirements");
  });
});

describe("settings", () => {
  it("go over the proposals, and decide the login and the load balancer", async () => {
    world.write("key", sshKey);
    world.write(
      "more.yaml",
      "config:\n  kubeadm-ha:ssh: { user: ops, privateKeyFile: ../key }\n  protect: false\n  loadBalancer: { kind: existing, endpoint: 10.244.0.9 }\n",
    );
    const hosts = [11, 12, 13].map((n) => world.host(`192.168.1.${n}`, { accepts: "ops id_a" }));
    const assignments = [
      "protect=true",
      "kubernetes.kubelet={ evictionHard: { nodefs.available: 1Gi } }",
      'controlPlanes[1].labels["example.com/gpu"]=no',
      "controlPlanes[0].address=192.168.2.11",
      "controlPlanes[0].schedulable=null",
    ];
    const settings = await world.settings(
      ...hosts,
      "--settings=../more.yaml",
      ...assignments.map((one) => `--set=${one}`),
    );
    expect(settings).toMatchObject({
      protect: true,
      ssh: { user: "ops", privateKeyFile: "../key" },
      kubernetes: {
        version: proposedVersion,
        kubelet: { evictionHard: { "nodefs.available": "1Gi" } },
      },
      network: { podSubnet: "10.128.0.0/16" },
    });
    expect(settings.controlPlanes[0]).toMatchObject({
      address: "192.168.2.11",
      ssh: { host: "192.168.1.11" },
    });
    expect(names(settings.controlPlanes)).toEqual(["node11", "node12+", "node13+"]);
    expect(world.read("project/Pulumi.prod.yaml")).toContain('example.com/gpu: "no"');
  });

  it.each([
    ["--set=protekt=true", /Pulumi.prod.yaml has a problem.*\n {2}protekt: /],
    ["--set=protect", /a path and a value are expected/],
    ["--set=name=! prod", /--set name: YAML reads the `!` in line 1 as a tag/],
    ["--set=protect=[", /--set protect is not valid YAML/],
    ["--set=workers[0].zone=a", /there is no workers\[0\]/],
    ["--set=ssh.user[0]=a", /there is no ssh.user\[0\]/],
    ["--set=network.podSubnet.size=16", /network.podSubnet: /],
    ["--set=workers=[]", /this command makes the lists of hosts itself/],
    ["--set=backupCredentials=hunter2", /is a secret(?![^]*hunter2)/],
    ["--settings=missing.yaml", /cannot read the file missing.yaml/],
    ["--kubernetes-version=1.37", /kubernetes.version: must be an exact version/],
    ["--virtual-ip=$(id)", /loadBalancer.virtualIp: must be an IPv4 address/],
    ["--control-planes=3", /needs 3 hosts, and there are 1/],
    ["--stack=../x", /is not the name of a stack/],
    ["--jump=-oProxyCommand=id", /is not a host/],
    ["--from=hosts.ini", /both hosts and --from/],
    ["192.168.1.{12,13}", /not every shell expands/],
    ["192.168.1.300", /must be an IPv4 address or a DNS name/],
    ["root@192.168.1.11", /is named twice/],
  ])("%s is refused, and nothing is written", async (argument, message) => {
    expect(await world.init("-y", ...world.hosts(1), argument)).toMatch(
      new RegExp(`Failure: [^]*${message.source}`),
    );
    expect(world.files).toEqual([]);
  });

  it("the hosts of an inventory keep their names, addresses and roles", async () => {
    world.host("203.0.113.1", { addresses: ["203.0.113.1/24 eth0", "10.0.0.1/24 eth1"] });
    world.host("10.0.0.2");
    world.write(
      "hosts.ini",
      "[kube_node]\n10.0.0.2\n[kube_control_plane]\nMaster.example.com ansible_host=203.0.113.1 ip=10.0.0.1 ansible_password=hunter2",
    );
    expect(await world.init("-y", "--from=../hosts.ini")).toMatch(
      /^Not taken over from ..\/hosts.ini:\n {2}- variables: ansible_password\n[^]*\n {2}master +10.0.0.1 +control-plane, load-balancer +admin@203.0.113.1\n {2}node2 +10.0.0.2 +worker /,
    );
  });
});

describe("questions", () => {
  function answer(...answers: unknown[]) {
    setTerminal(true);
    for (const prompt of Object.values(prompts)) {
      if (jest.isMockFunction(prompt)) prompt.mockImplementation(async () => answers.shift());
    }
  }

  it("without a terminal all missing flags are named at once", async () => {
    delete process.env["PULUMI_CONFIG_PASSPHRASE"];
    expect((await world.init(...world.hosts(3))).match(/(?<=fix: )(set )?[\w-]+/g)).toEqual([
      ...["--control-planes", "--virtual-ip", "--kubernetes-version", "--stack"],
      "set PULUMI_CONFIG_PASSPHRASE",
    ]);
  });

  it("without a terminal new keys need --yes", async () => {
    const printed = await world.init(...world.hosts(1), "--stack=a", "--kubernetes-version=1.37.2");
    expect(printed).toMatch(/SHA256:[^]*Trust the new keys\?\n {4}fix: --yes/);
    expect(world.read("logins")).toBe("");
  });

  it("a terminal answers them, and the passphrase only gets to Pulumi's environment", async () => {
    delete process.env["PULUMI_CONFIG_PASSPHRASE"];
    answer(
      "3",
      "existing",
      "api.example.com",
      "prod",
      "hunter2",
      "typo",
      "hunter2",
      "hunter2",
      true,
      "1.36.7",
    );
    const printed = await world.init(...world.hosts(3));
    expect(printed).toMatch(
      /Kubernetes 1.36.7[^]*https:\/\/api.example.com:6443[^]*stored nowhere/,
    );
    expect(world.read("passphrase")).toBe("hunter2");
    expect(printed + world.read("calls") + world.read("project/Pulumi.prod.yaml")).not.toContain(
      "hunter2",
    );
  });

  it.each([
    [[], [true], "hardened", true],
    [[], [false], undefined, undefined],
    [["--production"], [], "hardened", true],
    [["--set=protect=false"], [true], "hardened", false],
    [["--set=protect=true", "--set=profile=default"], [], "default", true],
  ])("production with %j and the answers %j", async (options, answers, profile, protect) => {
    answer(true, ...answers, Symbol("cancel"));
    const others = ["--stack=prod", "--kubernetes-version=1.36.8", "--ingress", "--local-storage"];
    expect(await world.init(...world.hosts(1), ...others, ...options)).toContain("Wrote ");
    const { config }: any = load(world.read("project/Pulumi.prod.yaml"));
    expect([config.profile, config.protect]).toEqual([profile, protect]);
  });

  it("without a terminal a cluster is not for production, and the summary says so", async () => {
    expect(await world.init("-y", ...world.hosts(1))).toMatch(
      /production +no: that takes `profile: hardened` and `protect: true` \(--production\)/,
    );
  });

  it("the ingress and the local storage are off unless an option asks for them", async () => {
    const settings = await world.settings(...world.hosts(3), ...virtualIp, "--ingress");
    expect(settings.ingress).toEqual({ enabled: true });
    expect(settings).not.toHaveProperty("localStorage");
  });

  it.each([
    ["both", virtualIp, [true, false], ["ingress"]],
    ["what no option has chosen", [...virtualIp, "--local-storage"], [false], ["localStorage"]],
    [
      "no ingress behind the user's load balancer",
      ["--existing-load-balancer=a.example"],
      [true],
      ["localStorage"],
    ],
  ])("of these, a terminal offers %s", async (_, options, answers, expected) => {
    answer(true, ...answers, false, Symbol("cancel"));
    const others = ["--stack=prod", "--control-planes=3", "--kubernetes-version=1.37.2"];
    expect(await world.init(...world.hosts(3), ...others, ...options)).toContain("`pulumi up`");
    expect(world.read("project/Pulumi.prod.yaml").match(/(ingress|localStorage)(?=:)/g)).toEqual(
      expected,
    );
  });

  it.each([
    [Symbol("cancel"), "canceled"],
    [false, "the host keys are not trusted"],
  ])("the answer %p about the keys ends it", async (last, message) => {
    answer("prod", last);
    expect(await world.init(...world.hosts(1))).toContain(
      `Failure: ${message}; nothing was written`,
    );
    expect([world.read("logins"), world.files]).toEqual(["", []]);
  });
});

describe("the pod network", () => {
  const cniOf = async (...args: string[]) => (await world.settings(...args)).network?.cni;

  it.each([[["kernel 5.4.0-216-generic", "btf"]], [["kernel 6.12.25+rpt-rpi-2712"]]])(
    "is flannel if a node has %j",
    async (kernel) => {
      const hosts = [...world.hosts(1), world.host("192.168.1.12", { kernel })];
      expect(await world.init("--yes", ...hosts)).toContain("unlike that of 192.168.1.12.");
      expect(world.read("project/Pulumi.prod.yaml")).toContain("plugin: flannel");
    },
  );

  it("does not depend on the kernel of a load balancer", async () => {
    const balancer = world.host("192.168.1.10", { kernel: ["kernel 4.19.0"] });
    const node = world.host("192.168.1.11", { kernel: ["kernel 5.10.0-8-arm64", "btf"] });
    expect(await cniOf(node, "--load-balancer-host", balancer)).toBeUndefined();
  });

  it.each([
    ["--pod-network=flannel", { plugin: "flannel" }],
    ["--set=network.cni.plugin=none", { plugin: "none" }],
    ["--set=network.cni.mtu=1400", { plugin: "cilium", mtu: 1400 }],
  ])("follows %s", async (option, cni) => {
    expect(await cniOf(...world.hosts(1), option)).toEqual(cni);
  });
});
