import { rootCertificates } from "node:tls";

import { described, guideDump, said, troubles, type FakeNode } from "./fakeCluster";

const text = expect.stringContaining;
const folder = "/etc/containerd/certs.d";

describe("packages", () => {
  const docker = { facts: ["-package containerd", "package containerd.io"] };

  it("containerd comes from Docker if it does on all nodes", async () => {
    const found = await described({ all: docker });
    expect([found.settings, troubles(found)]).toEqual([
      { containerd: { package: "containerd.io" } },
      [],
    ]);
    expect(troubles(await described({ w1: docker }))).toEqual([
      text("w1: these nodes have Docker's"),
    ]);
  });

  it.each([
    [{ facts: ["-package kubeadm"] }, "/usr/bin/kubeadm"],
    [{ facts: ["program /usr/local/bin/kubectl"] }, "/usr/local/bin/kubectl"],
    [{ parts: { "containerd-command": "/usr/local/bin/containerd" } }, "/usr/local/bin/containerd"],
  ])("%j is an obstacle", async (w1, words) => {
    expect(said(await described({ w1 }), "obstacle")).toEqual([text(words)]);
  });

  it("a worker may lack kubectl", async () => {
    const found = await described({
      w1: { facts: ["-package kubectl", "-program /usr/bin/kubectl"] },
    });
    expect(troubles(found)).toEqual([]);
    expect(said(found, "note")).toContain("w1: the takeover installs kubectl");
  });
});

describe("apt's sources", () => {
  const url = "http://mirror.example.com/apt";
  const armored =
    "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nmQEC\n-----END PGP PUBLIC KEY BLOCK-----\n";
  const node = (files: Record<string, string>, key = "mQEC", origin = url): FakeNode => ({
    files: { "/etc/apt/sources.list": "", "/etc/apt/sources.list.d/kubernetes.list": "", ...files },
    parts: {
      "apt-keys": `/etc/m.key ${key}`,
      "apt-origins": `kubeadm | 1.37.2-1.1 | ${origin} Packages`,
    },
  });
  const list = {
    "/etc/apt/sources.list": `# deb http://old x y\ndeb [signed-by=/etc/m.key] ${url}/ bookworm main # ours\n`,
  };
  const stanza = (key: string) => ({
    "/etc/apt/sources.list.d/m.sources": `Types: deb\nURIs: http://old\nSuites: x\nEnabled: no\n\nTypes: deb deb-src\nURIs: ${url}\nSuites: bookworm\nComponents: main\nSigned-By:${key}\n`,
  });

  it.each([
    ["a binary key", node(list)],
    ["an armored key", node(list, Buffer.from(armored).toString("base64"))],
    ["deb822", node(stanza(" /etc/m.key"))],
    [
      "a key in the file",
      node(stanza(`\n ${armored.trim().replace("\n\n", "\n.\n").replaceAll("\n", "\n ")}`)),
    ],
  ])("a single one with %s becomes mirror.apt", async (_, all) => {
    const { settings, files } = await described({ all });
    const apt = { url, suite: "bookworm", components: ["main"], keyFile: "apt-mirror.asc" };
    expect([settings, files]).toEqual([{ mirror: { apt } }, { "apt-mirror.asc": armored }]);
  });

  it.each([
    ["beside another", node({ ...list, "/etc/apt/sources.list.d/b.list": "deb http://b x main" })],
    ["without Kubernetes", node(list, "mQEC", "")],
    [
      "with a password",
      node(
        { "/etc/apt/sources.list": "deb [signed-by=/etc/m.key] http://a:hunter2@b ./" },
        "mQEC",
        "http://a:hunter2@b",
      ),
    ],
  ])("one %s is only named", async (_, all) => {
    const found = await described({ all });
    expect(found.settings).toEqual({});
    expect(said(found, "note")).toContainEqual(text("cp1,w1: apt has no source at pkgs.k8s.io"));
  });
});

describe("the files of registries", () => {
  const node = (files: Record<string, string>, config_path = folder): FakeNode => ({
    parts: { "containerd-now": guideDump({ registry: { config_path } }) },
    files: Object.fromEntries(
      Object.entries(files).map(([name, one]) => [`${folder}/${name}/hosts.toml`, one]),
    ),
  });
  const plain = '[host."http://cache:5000"]\ncapabilities = ["pull", "resolve"]\n';

  it("become settings that mean the same", async () => {
    const hub = `server = "https://registry-1.docker.io"\n[host."https://h.example.com/v2/hub"]\noverride_path = true\n[host."https://b.example.com/docker"]\n`;
    const found = await described({
      all: node({ _default: plain, "docker.io": hub, own_5000_: plain }),
    });
    expect(found.settings).toEqual({
      mirror: { images: "http://cache:5000" },
      registries: [
        {
          host: "docker.io",
          mirrors: ["https://h.example.com/v2/hub", "https://b.example.com/docker/v2"],
        },
        { host: "own:5000", mirrors: ["http://cache:5000"] },
      ],
    });
  });

  it.each([
    `${plain}skip_verify = true`,
    `server = "https://other.example.com"\n${plain}`,
    '[host."http://cache:5000"]\ncapabilities = ["pull"]',
    '[host."https://a"]\nheader = { Authorization = "hunter2" }',
    "[",
  ])("stay the user's with %j", async (file) => {
    const found = await described({ all: node({ "quay.io": file }) });
    expect([found.settings, troubles(found)]).toEqual([{}, []]);
    expect(said(found, "note")).toContainEqual(text(`lacks them: ${folder}/quay.io/hosts.toml`));
    expect(JSON.stringify(found)).not.toContain("hunter2");
  });

  it("are a loss if an earlier stack has written them, and they cannot be read back", async () => {
    const file = `# Written by kubeadm-ha for the setting registries.\n${plain}ca = "/ca.crt"`;
    expect(troubles(await described({ all: node({ "quay.io": file }) }))).toEqual([
      text("an earlier stack"),
    ]);
  });

  it("stay the user's if only one node has them", async () => {
    expect((await described({ w1: node({ "quay.io": plain }) })).settings).toEqual({});
  });

  it("are a loss if containerd has ignored them", async () => {
    const found = await described({ all: node({ "quay.io": plain }, "") });
    expect([found.settings, troubles(found)]).toEqual([{}, [text("containerd ignores")]]);
  });

  it("are looked for in the same folder as before", async () => {
    const { settings } = await described({ all: node({}, "/srv/certs.d") });
    expect(settings).toEqual({
      containerd: { settings: { registry: { config_path: "/srv/certs.d" } } },
    });
  });
});

describe("the registries in containerd's own file", () => {
  const node = (registry: object, files = {}): FakeNode => ({
    parts: { "containerd-now": guideDump({ registry }) },
    files,
  });
  const auth = { username: "robot", password: "hunter2", auth: "", identitytoken: "" };

  it("become settings, with the passwords as secrets and only the certificates of a CA's file", async () => {
    const registry = {
      mirrors: { "docker.io": { endpoint: ["https://h.example.com"] } },
      configs: {
        "h.example.com": { auth, tls: { ca_file: "/etc/h.pem", insecure_skip_verify: false } },
        "registry-1.docker.io": { auth: { auth: Buffer.from("me:a:b").toString("base64") } },
      },
    };
    const { secrets, ...found } = await described({
      all: node(registry, { "/etc/h.pem": `hunter2\n${rootCertificates[0]}` }),
    });
    expect(found.settings.registries).toEqual([
      { host: "docker.io", mirrors: ["https://h.example.com"], username: "me" },
      { host: "h.example.com", caFile: "h.example.com-ca.crt", username: "robot" },
    ]);
    expect(secrets).toEqual({
      registryPasswords: { "docker.io": "a:b", "h.example.com": "hunter2" },
    });
    expect(found.files?.["h.example.com-ca.crt"]).toMatch(/^-----BEGIN CERTIFICATE/);
    expect(JSON.stringify(found)).not.toContain("hunter2");
    expect(troubles(found)).toEqual([text("login to docker.io, h.example.com moves")]);
  });

  it("keep a login without limits, unless the kubelet has its own", async () => {
    const all = node({ configs: { "h.example.com": { auth } } });
    expect(troubles(await described({ all }))).toEqual([]);
    const w1 = { facts: ["logins /var/lib/kubelet/config.json"] };
    expect(troubles(await described({ all, w1 }))).toEqual([text("login to h.example.com")]);
  });

  it("do not take the place of the kubelet's file of logins", async () => {
    const all = node({ configs: { "h.example.com": { auth } } });
    const w1 = { facts: ["logins /.docker/config.json"] };
    expect(said(await described({ all, w1 }), "obstacle")).toEqual([
      expect.stringMatching(/^w1: .*your \/.docker\/config.json/),
    ]);
    expect(troubles(await described({ w1 }))).toEqual([]);
  });

  it.each([
    [{ configs: { "h.example.com": { auth, tls: { insecure_skip_verify: true } } } }],
    [{ configs: { "h:5000": { auth } }, mirrors: { "h:5000": { endpoint: ["http://h:5000"] } } }],
    [{ mirrors: { "quay.io": { endpoint: ["https://h.example.com/quay"] } } }],
  ])("%j is a loss", async (registry) => {
    const found = await described({ all: node(registry) });
    expect([found.settings, troubles(found)]).toEqual([{}, [text("containerd's registry.")]]);
    expect(JSON.stringify(found)).not.toContain("hunter2");
  });
});
