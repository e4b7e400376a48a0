import { rmSync } from "node:fs";

import { load, loadAll } from "js-yaml";

import { createCommand } from "../../../cli/commands/adopt/command";
import { describeEtcd } from "../../../cli/commands/adopt/etcd/describe";
import { describeNodes } from "../../../cli/commands/adopt/nodes/describe";
import { adoptOwnCluster } from "../../../cli/commands/adopt/own/adoptOwnCluster";
import { podNetworkOf } from "../../../components/network/podNetwork";
import { firewallRules } from "../../../components/render/hosts/firewallRules";
import { encryptionKeyOf } from "../../../components/render/kubernetes/encryption";
import { Failure } from "../../../config/common/failure";
import { unknownMinor } from "../../../config/constants/versions";
import { etcdAccessFiles } from "../../../config/facts/topology";
import type { SpecInput } from "../../../config/schema/spec";
import { ecdsaKey, entriesOf, issue, openssl, rsaKey } from "../../support/companyPki";
import { specOf } from "../../support/spec";
import { stackFile as stackFileWith } from "../../support/stackFile";
import { hostKey, World } from "../init/world";
import { adminBinding, pki, publicHalf, RunningCluster } from "./runningCluster";

jest.mock("node:child_process", () => jest.requireActual("../init/processMocks").childProcess());
jest.mock("node:os", () => jest.requireActual("../init/processMocks").os());
jest.mock("../../../cli/shared/hosts/sshClient", () => {
  const real = jest.requireActual("../../../cli/shared/hosts/sshClient");
  const runSsh = (args: string[], input: string, ...rest: unknown[]) =>
    input.startsWith("exec ")
      ? cluster.answer(args.at(-2)!, input)
      : real.runSsh(args, input, ...rest);
  return { ...real, runSsh };
});
// These have tests of their own.
const nothing = async () => ({ settings: {}, findings: [] });
jest.mock("../../../cli/commands/adopt/controlPlanes/describe", () => ({
  describeControlPlanes: () => nothing(),
}));
jest.mock("../../../cli/commands/adopt/nodes/describe", () => ({ describeNodes: jest.fn() }));
jest.mock("../../../cli/commands/adopt/etcd/describe", () => ({ describeEtcd: jest.fn() }));
jest.mock("../../../cli/commands/adopt/own/adoptOwnCluster", () => ({
  adoptOwnCluster: jest.fn(),
}));

// Each run starts about thirty processes, which a busy machine delays.
jest.setTimeout(60_000);

const world = new World();
const cluster = new RunningCluster(world);
const describer = jest.mocked(describeEtcd);
const describes = (part: object) =>
  describer.mockResolvedValue({ settings: {}, findings: [], ...part });
const stackFile = () => world.read("project/Pulumi.prod.yaml");
const keyFile = (name: string) => `/etc/kubernetes/pki/${name}`;
const planes = () => ["cp1", "cp2", "cp3"].map((name) => cluster.host(name));
const bothFamilies = {
  podSubnet: "10.244.0.0/16,FD00:0:0::/56",
  serviceSubnet: "10.96.0.0/12,fd00:96::/112",
};
const marker = "/var/lib/kubeadm-ha/marker";

beforeEach(() => {
  describes({});
  jest.mocked(describeNodes).mockImplementation(nothing);
  jest.mocked(adoptOwnCluster).mockReset();
});

async function settings(...args: string[]): Promise<any> {
  expect(await cluster.adopt(...args)).toContain("To take the cluster over, run `pulumi up`.");
  return (load(stackFile()) as any).config;
}

async function refusal(...args: string[]): Promise<string> {
  const printed = await cluster.adopt(...args);
  expect(printed).toMatch(/^Failure: .*nothing was written\n {2}fix: /m);
  expect(world.files).toEqual([]);
  return printed;
}

describe("the stack file", () => {
  it("describes the cluster, beginning with the named host, and has its keys encrypted", async () => {
    const entry = (name: string, n: number) => ({
      name,
      address: `192.168.1.${n}`,
      ssh: { hostKey: hostKey(`192.168.1.${n}:22`) },
    });
    const encrypted = Object.entries(pki).map(([file, text]) => [file, { secure: btoa(text) }]);
    const written = await settings();
    expect(written).toEqual({
      name: "kubernetes",
      protect: true,
      kubernetes: {
        version: "1.34.1",
        kubeletServingCertificates: false,
        kubelet: { systemReserved: {} },
      },
      firewall: { enabled: false },
      ssh: { user: "admin", privateKeyFile: "~/.ssh/id_a" },
      loadBalancer: { kind: "existing", endpoint: "192.168.1.9" },
      controlPlanes: [entry("cp2", 12), entry("cp1", 11), entry("cp3", 13)],
      workers: [entry("w1", 21)],
      network: { cni: { plugin: "none" } },
      loginUserKubeconfig: false,
      adopt: {
        clusterId: expect.stringMatching(/^[0-9a-f]{16}$/),
        hosts: {
          cp1: "12e4567890123411",
          cp2: "12e4567890123412",
          cp3: "12e4567890123413",
          w1: "12e4567890123421",
        },
      },
      pki: Object.fromEntries(encrypted),
    });
    expect(stackFile()).toMatch(/# kubeadm's clusterName[^]*\nencryptionsalt: v1:salt\n$/);
    expect(stackFile() + world.read("calls")).not.toContain("-----");
    const preflight = world.read("hosts/192.168.1.21-22/script");
    expect(preflight).toContain(`CLUSTER_ID='${written.adopt.clusterId}'`);
    expect(preflight).toContain("ADOPT='12e4567890123421'");
  });

  it.each([
    [undefined, undefined],
    ["192.168.1.12:6443", undefined],
    ["cp2", "cp2"],
  ])("has no load balancer for one control plane whose endpoint is %s", async (given, endpoint) => {
    delete cluster.hosts["cp1"];
    delete cluster.hosts["cp3"];
    cluster.configuration.controlPlaneEndpoint = given;
    const written = await settings();
    expect([written.loadBalancer, written.endpoint]).toEqual([{ kind: "none" }, endpoint]);
  });

  it("has both families of a cluster with dual stack, whose sysctls stay", async () => {
    cluster.configuration.networking = bothFamilies;
    Object.values(cluster.hosts).forEach(({ node }, i) =>
      node.status.addresses.push({ type: "InternalIP", address: `2001:db8:0::${i + 1}` }),
    );
    expect(await cluster.adopt()).toContain("the nodes keep their own sysctls for IPv6");
    const { network, workers } = (load(stackFile()) as any).config;
    expect(network).toEqual({
      ipv6: { podSubnet: "fd00::/56", serviceSubnet: "fd00:96::/112" },
      cni: { plugin: "none" },
    });
    expect(workers).toMatchObject([{ address: "192.168.1.21", ipv6Address: "2001:db8::4" }]);
  });

  it("has what differs from the defaults, what the describers bring, and the user's settings", async () => {
    Object.assign(cluster.configuration, {
      controlPlaneEndpoint: "API.example.com:8443",
      networking: {
        podSubnet: "10.32.0.0/16",
        serviceSubnet: "10.96.0.0/12",
        dnsDomain: "k8s.test",
      },
    });
    describes({
      settings: { kubernetes: { kubelet: { maxPods: 77, resolvConf: null } } },
      entries: { w1: { zone: "a" } },
      secrets: { secretFiles: { "tokens.csv": "a,b,c\n" } },
      files: { "files/notes.txt": "text\n" },
    });
    expect(await settings("--set", "controlPlanes[1].zone=a")).toMatchObject({
      kubernetes: { version: "1.34.1", kubelet: { maxPods: 77, resolvConf: null } },
      loadBalancer: { endpoint: "api.example.com", port: 8443 },
      network: { podSubnet: "10.32.0.0/16", dnsDomain: "k8s.test" },
      controlPlanes: [{}, { zone: "a" }, {}],
      workers: [{ zone: "a" }],
      secretFiles: { "tokens.csv": { secure: btoa("a,b,c\n") } },
    });
    expect(world.read("project/files/notes.txt")).toBe("text\n");
  });

  it("lists the hosts of an external etcd, under the names that its describer gives them", async () => {
    cluster.configuration.etcd = { external: { endpoints: ["https://192.168.1.31:2379"] } };
    describer.mockImplementation(async ({ reach }) => {
      cluster.add("member", "192.168.1.31");
      const [host] = await reach([{ name: "192.168.1.31", address: "192.168.1.31", role: "etcd" }]);
      const etcd = {
        topology: "external",
        allowSingle: true,
        version: "3.6.16",
        checksumsFile: "sums",
      };
      const files = { sums: `${"0".repeat(64)}  etcd-v3.6.16-linux-amd64.tar.gz\n` };
      return { settings: { etcd }, files, hosts: [{ ...host!, name: "etcd1" }], findings: [] };
    });
    const written = await settings();
    expect(written.etcd.hosts).toMatchObject([{ name: "etcd1", address: "192.168.1.31" }]);
    expect(written.adopt.hosts.etcd1).toBe("12e4567890123431");
    expect(Object.keys(written.pki)).not.toContain("etcd/ca.key");
  });

  it("is written by a second run if Pulumi has failed at a secret", async () => {
    world.write("locked", "error: the key service does not answer");
    expect(await cluster.adopt()).toContain("Failure: the key service does not answer");
    expect(stackFile()).toBe("encryptionsalt: v1:salt\n");
    rmSync(`${world.root}/locked`);
    world.write("stacks.json", '[{"name": "prod"}]');
    expect(Object.keys((await settings()).pki)).toEqual(Object.keys(pki));
  });

  it("replaces no file of the user", async () => {
    world.write("project/notes.txt", "mine");
    describes({ files: { "notes.txt": "text" } });
    expect(await cluster.adopt()).toContain("this directory has another notes.txt");
    world.write("project/Pulumi.prod.yaml", "config: { address: 192.168.1.12 }\n");
    expect(await cluster.adopt()).toContain("Failure: Pulumi.prod.yaml already exists");
    expect(world.files).toEqual(["Pulumi.prod.yaml", "notes.txt"]);
  });
});

describe("logins", () => {
  it("--ssh reaches a host elsewhere, and the error without it names that option", async () => {
    cluster.add("w2", "192.168.1.22", "203.0.113.7");
    expect(await refusal()).toMatch(/admin@192.168.1.22: cannot connect[^]*--ssh NAME=/);
    const { workers } = await settings("--ssh", "w2=203.0.113.7");
    expect(workers[1]).toMatchObject({ address: "192.168.1.22", ssh: { host: "203.0.113.7" } });
  });

  it("the endpoint leads to the cluster, but is no host's login", async () => {
    cluster.hosts["vip"] = { ...cluster.host("cp3"), login: "192.168.1.9" };
    cluster.objects["/api/v1/nodes"] = { items: planes().map(({ node }) => node) };
    world.host("192.168.1.9", { addresses: ["192.168.1.13/24 eth0", "192.168.1.9/32 eth0"] });
    await world.run(createCommand(), ["192.168.1.9", "--yes"]);
    expect((load(stackFile()) as any).config.controlPlanes[0]).toEqual({
      ...{ name: "cp3", address: "192.168.1.13" },
      ssh: { hostKey: hostKey("192.168.1.13:22") },
    });
  });

  it.each([
    ["w9=192.168.1.21", "--ssh names w9, which is no Node or address"],
    ["w1=192.168.1.40", "admin@192.168.1.40 is not w1: it has 192.168.1.40, but not 192.168.1.21"],
    ["w1", "--ssh w1: a name and a host are expected"],
  ])("--ssh %s is refused", async (value, message) => {
    world.host("192.168.1.40");
    expect(await cluster.adopt("--ssh", value)).toContain(message);
    expect(world.files).toEqual([]);
  });

  it("names every host without sudo", async () => {
    cluster.host("cp1").hasSudo = cluster.host("w1").hasSudo = false;
    expect(await cluster.adopt()).toMatch(
      /cp1: user admin cannot use sudo[^]*w1: user admin cannot/,
    );
  });

  it("are at most eight at once", async () => {
    for (let n = 22; n < 30; n += 1) cluster.add(`w${n}`, `192.168.1.${n}`);
    describer.mockImplementation(async ({ controlPlanes, workers }) => {
      await Promise.all(
        [...controlPlanes, ...workers].map((host) => host.readFiles(["/etc/hosts"])),
      );
      throw new Failure("enough");
    });
    await refusal();
    expect(cluster.mostAtOnce).toBe(8);
  });
});

describe("obstacles", () => {
  const record = (part: object) => () => Object.assign(cluster.configuration, part);
  const worker = (part: object) => () => Object.assign(cluster.host("w1").node.status, part);
  const info = (part: object) => () => Object.assign(cluster.host("w1").node.status.nodeInfo, part);
  const files = (name: string, part: object) => () => Object.assign(cluster.host(name).files, part);
  const everywhere = (part: Record<string, string>) => () => {
    for (const [file, text] of Object.entries(part))
      for (const host of planes()) host.files[keyFile(file)] = text;
  };

  it.each<[string, () => unknown]>([
    ["192.168.1.12: is not a control plane of kubeadm", () => (cluster.host("cp2").files = {})],
    [
      "kubespray has built",
      files("cp2", { "/etc/kubernetes/ssl/ca.crt": "", "/etc/kubernetes/kubelet.env": "" }),
    ],
    ["has no controlPlaneEndpoint", record({ controlPlaneEndpoint: undefined })],
    ["is the control plane cp1", record({ controlPlaneEndpoint: "192.168.1.11:6443" })],
    ["is the control plane cp3", record({ controlPlaneEndpoint: "cp3" })],
    ["localhost, is each host itself", record({ controlPlaneEndpoint: "localhost:8443" })],
    [
      "has Kubernetes 1.29.3, and",
      () => {
        cluster.configuration.kubernetesVersion = "v1.29.3";
        for (const { node } of Object.values(cluster.hosts))
          node.status.nodeInfo.kubeletVersion = "v1.29.3";
      },
    ],
    ["has only IPv6", record({ networking: { serviceSubnet: "fd00:96::/112" } })],
    ["IPv6 as its first family", record({ networking: { podSubnet: "fd00::/56,10.244.0.0/16" } })],
    [
      "only the cluster's podSubnet has an IPv6 network",
      record({ networking: { podSubnet: "10.244.0.0/16,fd00::/56" } }),
    ],
    ["the Node has no IPv6 address", record({ networking: bothFamilies })],
    ["keys are in /srv/pki", record({ certificatesDir: "/srv/pki" })],
    ["invalid at name: must be a DNS label", record({ clusterName: "My Cluster" })],
    ["w1: the Node is not Ready", worker({ conditions: [{ type: "Ready", status: "Unknown" }] })],
    [
      "w1: the Node has no IPv4 address",
      worker({ addresses: [{ type: "InternalIP", address: "fd00::1" }] }),
    ],
    [
      "cp1, w1: the Nodes have the same InternalIP",
      worker({ addresses: [{ type: "InternalIP", address: "192.168.1.11" }] }),
    ],
    [
      "w1: the Node has DiskPressure",
      worker({
        conditions: [
          { type: "MemoryPressure", status: "False" },
          ...["Ready", "DiskPressure"].map((type) => ({ type, status: "True" })),
        ],
      }),
    ],
    [
      "fix: kubectl create clusterrolebinding kubeadm:cluster-admins",
      () => (cluster.objects[adminBinding] = undefined),
    ],
    ["w1: runs windows", info({ operatingSystem: "windows" })],
    ["w1: the container runtime is cri-o", info({ containerRuntimeVersion: "cri-o://1.34.0" })],
    ["w1: the kubelet has version 1.33.5", info({ kubeletVersion: "v1.33.5" })],
    [
      "w1: what the Node reports as its kubelet's version is no version",
      info({ kubeletVersion: "v1.99.0;reboot" }),
    ],
    [
      "192.168.1.22: a stack file takes no Node's name that is an IP address",
      () => cluster.add("192.168.1.22", "192.168.1.22"),
    ],
    ["has 2 control planes with stacked etcd", () => delete cluster.hosts["cp3"]],
    [
      "cp1: the API server advertises 10.0.0.11",
      files("cp1", {
        "/etc/kubernetes/manifests/kube-apiserver.yaml": "- --advertise-address=10.0.0.11",
      }),
    ],
    [
      "w1: the kubelet reaches the API at localhost",
      files("w1", { "/etc/kubernetes/kubelet.conf": "server: https://localhost:6443" }),
    ],
    [
      "no control plane has /etc/kubernetes/pki/ca.key, as with an external CA",
      () => planes().map((host) => delete host.files[keyFile("ca.key")]),
    ],
    [
      "cp3: /etc/kubernetes/pki/etcd/ca.key is not the same as on cp2",
      files("cp3", { [keyFile("etcd/ca.key")]: ecdsaKey() }),
    ],
    [
      "cp2, cp1, cp3: /etc/kubernetes/pki/ca.crt has 2 certificates",
      everywhere({ "ca.crt": pki["ca.crt"] + issue("/CN=old").certificate }),
    ],
    [
      "cp1: /etc/kubernetes/pki/sa.pub has another key",
      files("cp1", { [keyFile("sa.pub")]: publicHalf(pki["sa.key"]!) + publicHalf(ecdsaKey()) }),
    ],
    [
      'front-proxy-ca.key (pki["front-proxy-ca.key"]) is too weak',
      everywhere(entriesOf("front-proxy-ca", issue("/CN=weak", { key: rsaKey(1024) }))),
    ],
  ])("%s", async (text, change) => {
    change();
    const printed = await refusal();
    expect(printed.slice(printed.indexOf("Obstacles:"))).toContain(text);
    expect(printed).toMatch(/\n {4}fix: .*\n\nFailure: an obstacle stands/);
    expect(printed).not.toContain("-----");
  });

  it("those of Nodes, describers, and preflights are shown at once, and equal ones joined", async () => {
    cluster.add("w2", "192.168.1.22").node.status.conditions = [];
    describes({
      findings: [{ kind: "obstacle", hosts: ["cp1"], problem: "is odd", fix: "even it" }],
    });
    for (const [name, n] of [
      ["cp1", 11],
      ["cp3", 13],
    ]) {
      const heading = `${name}: does not meet the requirements of its role, control-plane; nothing was changed:`;
      world.write(`hosts/192.168.1.${n}-22/problem`, `${heading}\n  - has swap; turn it off\n`);
    }
    expect(await refusal()).toMatch(
      /w2: the Node is not Ready\n.*\n {2}- cp1: is odd\n {4}fix: even it\n {2}- cp1, cp3: has swap\n {4}fix: turn it off\n\nFailure: 3 obstacles/,
    );
  });

  it("a cluster without kubeadm's record is refused", async () => {
    cluster.configuration = undefined;
    expect(await cluster.adopt()).toContain("Failure: the cluster lacks the ConfigMap");
  });

  it("the user's settings cannot change what is fixed", async () => {
    const printed = await refusal("--set=kubernetes.version=1.35.0", "--set=name=prod");
    expect(printed).toMatch(/has name: kubernetes, which[^]*has kubernetes.version: 1.34.1, which/);
  });

  it("the user must name the pods' network if the record has none", async () => {
    delete cluster.configuration.networking.podSubnet;
    expect(await refusal()).toContain("--set network.podSubnet=");
    const items = [
      { spec: {}, status: { podIP: "10.0.3.4" } },
      { spec: { hostNetwork: true }, status: { podIP: "192.168.1.11" } },
    ];
    cluster.objects["/api/v1/pods?fieldSelector=status.phase%3DRunning"] = { items };
    expect(await refusal("--set=network.podSubnet=10.1.0.0/16")).toContain(
      "outside 10.1.0.0/16, such as 10.0.3.4\n",
    );
    const { network } = await settings("--set=network.podSubnet=10.0.0.0/16");
    expect(jest.mocked(describeNodes).mock.lastCall?.[0].configuration).toMatchObject({
      networking: { podSubnet: "10.0.0.0/16", serviceSubnet: "10.96.0.0/12" },
    });
    expect(network.podSubnet).toBe("10.0.0.0/16");
  });
});

describe("what only a new cluster is refused", () => {
  it("names may have dots", async () => {
    cluster.configuration.clusterName = "cluster.local";
    cluster.add("w2.example.com", "192.168.1.22");
    const written = await settings();
    expect(written).toMatchObject({
      name: "cluster.local",
      workers: [{}, { name: "w2.example.com" }],
    });
    expect(written.adopt.hosts["w2.example.com"]).toBe("12e4567890123422");
  });

  it.each([
    ["192.168.0.0/16", "network.podSubnet 192.168.0.0/16 contains the address of a host"],
    ["10.0.0.0/8", "10.96.0.0/12 overlaps with network.podSubnet 10.0.0.0/8"],
    ["10.244.0.0/24", "10.244.0.0/24 is too small"],
  ])("the pod network %s is kept, with a note", async (podSubnet, text) => {
    cluster.configuration.networking.podSubnet = podSubnet;
    expect((await cluster.adopt()).split("Notes:")[1]).toContain(text);
    expect((load(stackFile()) as any).config.network).toMatchObject({
      podSubnet,
      allowConflicts: true,
    });
  });

  it("an older kubelet gets the cluster's patch release, and a newer one only as a loss", async () => {
    cluster.host("w1").node.status.nodeInfo.kubeletVersion = "v1.34.0";
    cluster.host("cp3").node.status.nodeInfo.kubeletVersion = "v1.34.10";
    const [notes, losses] = (await refusal()).split("Losses, ");
    expect(notes).toMatch(/w1: the kubelet has version 1.34.0.*installs/);
    expect(losses).toMatch(
      /cp3: the kubelet has version 1.34.10.*downgrade it\n +fix: .*kubeadm upgrade apply v1.34.10/,
    );
    expect((await settings("--accept-losses")).kubernetes.version).toBe("1.34.1");
  });
});

describe("an endpoint whose name leads to localhost", () => {
  const leadToLocalhost = (port: number, ...names: string[]) => {
    cluster.configuration.controlPlaneEndpoint = `api.example.com:${port}`;
    cluster.host("w1").files["/etc/kubernetes/kubelet.conf"] =
      `server: https://api.example.com:${port}`;
    for (const name of names) cluster.host(name).resolvesTo = "127.0.0.1";
  };

  it.each([
    [6443, ["cp1", "cp2", "cp3", "w1"], "cp2, cp1, cp3, w1"],
    [6443, ["cp1", "w1"], "w1"],
    [8443, ["cp1"], "cp1"],
  ])("is refused at port %d on %j", async (port, names, named) => {
    leadToLocalhost(port, ...names);
    expect(await refusal()).toContain(
      `Obstacles:\n  - ${named}: the endpoint's name, api.example.com, leads to the host itself`,
    );
  });

  it("is accepted where only control planes ask their own API servers", async () => {
    leadToLocalhost(6443, "cp1", "cp2", "cp3");
    expect((await settings()).loadBalancer.endpoint).toBe("api.example.com");
  });

  it("is refused in a kubelet's own file, too", async () => {
    cluster.host("w1").files["/etc/kubernetes/kubelet.conf"] = "server: https://proxy:6443";
    cluster.host("w1").resolvesTo = "127.0.1.1";
    expect(await refusal()).toContain("Obstacles:\n  - w1: the kubelet reaches the API at proxy");
  });
});

describe("the report", () => {
  it("ends with the advice to make a backup", async () => {
    expect(await cluster.adopt()).toContain("`kubeadm-ha status` and `kubeadm-ha backup`.");
  });

  it("says which safe defaults stay off, except for those that the user has chosen", async () => {
    const printed = await cluster.adopt("--set", "firewall.trustedNetworks=[10.8.0.0/16]");
    expect(printed).toMatch(
      /safe defaults.*\n +- .*kubeletServingCertificates`\n +- .*systemReserved`\n +- .*encryptSecrets: true`/,
    );
    expect((load(stackFile()) as any).config.firewall).toEqual({
      trustedNetworks: ["10.8.0.0/16"],
    });
  });

  it("advises an export instead if etcd stays the user's, for which `backup` is refused", async () => {
    cluster.configuration.etcd = { external: { endpoints: ["https://192.168.1.31:2379"] } };
    const ca = issue("/CN=etcd-ca");
    const client = issue("/CN=client", { by: ca, extensions: "extendedKeyUsage=clientAuth" });
    describes({
      settings: { etcd: { topology: "existing", endpoints: ["https://192.168.1.31:2379"] } },
      secrets: {
        pki: {
          [etcdAccessFiles.authorities]: ca.certificate,
          [etcdAccessFiles.certificate]: client.certificate,
          [etcdAccessFiles.key]: client.key,
        },
      },
    });
    const printed = await cluster.adopt();
    expect(printed).toContain("export Pulumi's state");
    expect(printed).not.toContain("`kubeadm-ha backup`");
  });

  it("names what stays, and takes a key that only some control planes have, in any form", async () => {
    delete cluster.host("cp2").files[keyFile("ca.key")];
    cluster.host("cp3").files[keyFile("ca.key")] = openssl("pkey", pki["ca.key"]);
    for (const host of planes()) host.files["/etc/keepalived/keepalived.conf"] = "";
    describes({
      findings: ["cp1", "w1"].map((name) => ({
        kind: "restart",
        hosts: [name],
        problem: "the kubelet",
      })),
    });
    const printed = await cluster.adopt();
    expect(printed).toMatch(/^ {2}w1 +192.168.1.21 +worker +admin@192.168.1.21$/m);
    expect(printed).toContain("restarts, one host at a time:\n  - cp1, w1: the kubelet\n");
    expect(printed).toMatch(
      /cp2, cp1, cp3: you still manage the load balancer of \S+keepalived.conf/,
    );
    expect(printed).toContain("cp2: the takeover adds /etc/kubernetes/pki/ca.key");
    expect(stackFile()).toContain(btoa(pki["ca.key"]!));
  });

  it("a loss must be accepted, and then stands in the file as a comment, whatever it quotes", async () => {
    const problem = "has a\nprotect: false\rb: c\u2028d: e\u001b[2J";
    describes({ findings: [{ kind: "loss", hosts: ["w1"], problem, fix: "remove it" }] });
    expect(await refusal()).toContain("--accept-losses");
    await settings("--accept-losses");
    expect(stackFile()).toContain(
      "#   - w1: has a\n#     protect: false b: c d: e [2J\n#     fix: remove it\n",
    );
  });
});

describe("a cluster of kubeadm-ha", () => {
  const id = "1234567890123456";
  const mark = (owner: string) => {
    for (const host of Object.values(cluster.hosts)) host.files[marker] = `cluster=${owner}\n`;
  };
  const record = (data: object) => {
    cluster.objects["/api/v1/namespaces/kube-system/configmaps/kubeadm-ha"] = { data };
  };

  it("goes by its stack file, with or without a host", async () => {
    mark(id);
    world.write(
      "project/Pulumi.prod.yaml",
      "config: { controlPlanes: [{ address: 192.168.1.12 }] }\n",
    );
    await cluster.adopt();
    await world.run(createCommand(), ["--stack", "old"]);
    expect(jest.mocked(adoptOwnCluster).mock.calls).toMatchObject([
      [{ stack: "prod" }],
      [{ stack: "old" }],
    ]);
    expect(await world.run(createCommand(), ["--ssh-agent"])).toContain("Failure: without a host");
  });

  it("keeps its id and generations without that file, and names what is lost", async () => {
    mark(id);
    delete cluster.host("w1").files[marker];
    cluster.host("cp2").files["/var/lib/kubeadm-ha/backup.env"] = "RESTIC_REPOSITORY='s3:x'\n";
    record({
      members:
        "cp1 192.168.1.11 ab/192.168.1.11/3 control-plane\nw1 192.168.1.21 cd/192.168.1.21/1 worker\n",
      "objects.addons":
        "Namespace - - shop\nClusterRole rbac.authorization.k8s.io default kubeadm-ha:traefik\n",
    });
    expect(await refusal()).toMatch(
      /Losses[^]*from git[^]*backups are no longer[^]*the add-ons[^]*traefik keeps/,
    );
    const { adopt, controlPlanes, workers } = await settings("--accept-losses");
    expect(adopt).toEqual({ clusterId: id, hosts: { w1: "12e4567890123421" } });
    expect([...controlPlanes, ...workers].map((one) => one.generation)).toEqual([
      undefined,
      3,
      undefined,
      undefined,
    ]);
  });

  it.each([
    [id, "# Written by kubeadm-ha.", "fast"],
    [`released-${id}`, "# Written by kubeadm-ha.", "fast"],
    [`released-${id}`, "# The user's own.", undefined],
  ])(
    "marked %s, with the kubelet's variables below `%s`, has failover: %s",
    async (owner, heading, wanted) => {
      mark(owner);
      record({});
      cluster.host("cp2").files["/etc/default/kubelet"] =
        `${heading}\nKUBELET_EXTRA_ARGS=\nHTTP2_READ_IDLE_TIMEOUT_SECONDS=3\nHTTP2_PING_TIMEOUT_SECONDS=4\n`;
      expect((await settings("--accept-losses")).failover).toBe(wanted);
    },
  );

  it("needs that file for what kubeadm-ha has installed", async () => {
    mark(id);
    cluster.host("w1").files[marker] = "cluster=ffffffffffffffff\n";
    cluster.host("cp1").files["/etc/haproxy/haproxy.cfg"] = "# Written by kubeadm-ha.\n";
    record({ settings: "etcd.topology=external\n", "objects.pod-network": "DaemonSet apps a b\n" });
    expect(await refusal("--accept-losses")).toMatch(
      /Obstacles:[^]*a load balancer on[^]*the external etcd[^]*the pod network[^]*w1: belongs to the cluster f{16}/,
    );
  });

  it("is like any other after a release", async () => {
    mark(`released-${id}`);
    const { adopt } = await settings();
    expect(adopt.clusterId).not.toContain(id);
    expect(Object.keys(adopt.hosts)).toHaveLength(4);
  });

  /** Gives the cluster what a stack with these settings has installed. Its hosts are the cluster's, and the load balancer 192.168.1.9. */
  const install = (more: Partial<SpecInput> = {}) => {
    const spec = specOf(stackFileWith({}, more));
    const admitted = [9, 11, 12, 13, 21].map(
      (n) => `add element inet kubeadm-ha-firewall hosts_ip { 192.168.1.${n} }\n`,
    );
    for (const [name, { files }] of Object.entries(cluster.hosts)) {
      const rules = firewallRules(name === "w1" ? "worker" : "control-plane", spec, 22);
      files["/etc/kubeadm-ha-firewall.nft"] = rules + admitted.join("");
    }
    const objects = loadAll(podNetworkOf(spec).manifest(undefined) ?? "") as any[];
    for (const object of objects) {
      const { apiVersion, kind, metadata } = object;
      const group = apiVersion === "v1" ? "api/v1" : `apis/${apiVersion}`;
      const path = `/${group}/namespaces/${metadata.namespace}/${kind.toLowerCase()}s/${metadata.name}`;
      cluster.objects[path] = object;
    }
    return objects.find(({ kind }) => kind === "ConfigMap");
  };

  it.each([`released-${id}`, id])("keeps the defaults of a cluster marked %s", async (owner) => {
    mark(owner);
    record({ "objects.pod-network": "DaemonSet apps kube-system cilium\n" });
    install({ network: { cni: { plugin: "cilium" } } });
    const kubelet = { serverTLSBootstrap: true, systemReserved: { memory: "384Mi" } };
    describes({
      settings: { kubernetes: { kubeletServingCertificates: true, kubelet } },
      secrets: { pki: { "encryption.key": encryptionKeyOf("generated") } },
    });
    const printed = await cluster.adopt(...(owner === id ? ["--accept-losses"] : []));
    expect(printed).not.toMatch(/safe defaults|manage the pod network|approving|first run opens/);
    const { kubernetes, network, firewall } = (load(stackFile()) as any).config;
    expect([kubernetes, network, firewall]).toEqual([
      { version: "1.34.1" },
      undefined,
      { trustedNetworks: ["192.168.1.9"] },
    ]);
  });

  it.each<NonNullable<NonNullable<SpecInput["network"]>["cni"]>>([
    { plugin: "flannel" },
    { plugin: "flannel", mtu: 1400, image: "example.com/flannel:1" },
    { plugin: "cilium", routing: "native", encryption: "wireguard", mtu: 1400, exclusive: false },
  ])("reads the firewall's settings and the pod network %j back", async (cni) => {
    mark(`released-${id}`);
    const limits = { apiFrom: ["10.8.0.0/16", "2001:db8::/64"], nodePortsFrom: [] };
    install({ firewall: { trustedNetworks: ["10.9.0.0/24"], ...limits }, network: { cni } });
    const { firewall, network } = await settings();
    expect(firewall).toEqual({ trustedNetworks: ["10.9.0.0/24", "192.168.1.9"], ...limits });
    expect(network).toEqual({ cni });
  });

  it("names an edit of the pod network as a loss, and the ports that open without that network", async () => {
    mark(`released-${id}`);
    install({ network: { cni: { plugin: "flannel" } } }).data["cni-conf.json"] = "{}";
    expect(await refusal()).toContain("loses what its ConfigMap kube-flannel-cfg has in cni-conf");
    expect(await refusal("--set", "network.cni.plugin=none")).toContain(
      "cp2, cp1, cp3, w1: the firewall only protects what the stack manages, so the first run opens 8472/udp",
    );
  });

  it("names the port of a load balancer's metrics as opened, unless only the host reaches it", async () => {
    mark(`released-${id}`);
    const virtualIp = "192.168.1.9";
    install({ loadBalancer: { kind: "haproxy", onControlPlanes: true, port: 8443, virtualIp } });
    const { files } = cluster.host("cp2");
    files["/etc/haproxy/haproxy.cfg"] = "  bind 127.0.0.1:8405\n  bind 192.168.1.12:8405\n";
    expect(await refusal()).toContain("the first run opens 8405/tcp to everybody");
    files["/etc/haproxy/haproxy.cfg"] = "  bind 127.0.0.1:8405\n";
    expect((await settings()).firewall).toEqual({ trustedNetworks: [virtualIp] });
  });

  it("returns to the stack that has released it, once that is empty and has no settings", async () => {
    mark(`released-${id}`);
    const [file, salt] = ["project/Pulumi.prod.yaml", "encryptionsalt: v1:a\n"];
    world.write("stacks.json", '[{ "name": "prod", "resourceCount": 0 }]');
    world.write(file, `${salt}config: { controlPlanes: [{ address: 192.168.1.12 }] }\n`);
    expect(await cluster.adopt()).toMatch(/was released.*\n {2}fix: .*remove the section `config`/);
    world.write(file, salt);
    expect(Object.keys((await settings()).adopt.hosts)).toHaveLength(4);
  });
});

it("a cluster of the minor version after the known ones needs kubernetes.allowUnknownMinor", async () => {
  const version = `1.${unknownMinor}.1`;
  cluster.configuration.kubernetesVersion = `v${version}`;
  for (const { node } of Object.values(cluster.hosts))
    node.status.nodeInfo.kubeletVersion = `v${version}`;
  expect(await refusal()).toContain(`or set kubernetes.allowUnknownMinor: ${unknownMinor}`);
  const { kubernetes } = await settings("--set", `kubernetes.allowUnknownMinor=${unknownMinor}`);
  expect(kubernetes).toMatchObject({ version, allowUnknownMinor: unknownMinor });
});
