import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { homedir, tmpdir } from "node:os";
import path from "node:path";

import { load } from "js-yaml";

import { kubeconfigPaths, mergeKubeconfig } from "../../../cli/commands/kubeconfig/merge";
import { kubeconfig } from "../../../components/render/keys/kubeconfig";
import { keyPair } from "../../support/keyPair";

const [ca, otherCa] = [keyPair("kubernetes"), keyPair("kubernetes")];

function issued(clusterName: string, userName = "kubernetes-admin", by = ca): string {
  const { key: clientKey, certificate: clientCertificate } = keyPair(userName, by);
  const access = { caCertificate: by.certificate, clientCertificate, clientKey };
  return kubeconfig({ clusterName, userName, endpoint: "192.168.1.9:6443", ...access });
}

const prod = issued("prod");
const context = "kubernetes-admin@prod";
const foreign = `# my clusters
apiVersion: v1
kind: Config
clusters:
- name: cloud # at the provider
  cluster:
    server: https://cloud.example.com
users:
- name: kubernetes-admin
  user:
    token: "012"
contexts:
- name: cloud
  context: { cluster: cloud, user: kubernetes-admin }
preferences: { colors: true }
current-context: cloud
`;

let folder: string;
let file: string;
beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), "kubeconfig-"));
  file = path.join(folder, "config");
});
afterEach(() => rmSync(folder, { recursive: true }));

const text = (of = file) => readFileSync(of, "utf8");
const read = (of = file): any => load(text(of));
const names = (list: string) => read()[list].map(({ name }: any) => name);
const userOf = (config: string) => (load(config) as any).users[0].user;

it("finds the files as kubectl does", () => {
  expect(kubeconfigPaths("")).toEqual([path.join(homedir(), ".kube", "config")]);
  expect(kubeconfigPaths(":/a::/b:/a")).toEqual(["/a", "/b"]);
});

it("creates a file and its folder, which only the user can read", () => {
  file = path.join(folder, ".kube", "config");
  expect(mergeKubeconfig(prod, [file])).toEqual({ file, context, formerContext: "" });
  expect(read()).toEqual({
    ...(load(prod) as object),
    users: [{ name: context, user: userOf(prod) }],
    contexts: [{ name: context, context: { cluster: "prod", user: context } }],
  });
  expect([file, path.dirname(file)].map((one) => statSync(one).mode & 0o777)).toEqual([
    0o600, 0o700,
  ]);
  expect(readdirSync(path.dirname(file))).toEqual(["config"]);
});

it("keeps every line of another cluster, and changes nothing the second time", () => {
  writeFileSync(file, foreign, { mode: 0o644 });
  expect(mergeKubeconfig(prod, [file]).formerContext).toBe("cloud");
  const once = text();
  expect(foreign.split("\n").filter((line) => !once.split("\n").includes(line))).toEqual([
    "current-context: cloud",
  ]);
  expect(statSync(file).mode & 0o777).toBe(0o600);
  mergeKubeconfig(prod, [file]);
  expect(text()).toBe(once);
});

it("takes other names if another cluster has the same", () => {
  mergeKubeconfig(issued("prod", "kubernetes-admin", otherCa), [file]);
  const before = read();
  for (let i = 0; i < 2; i++) expect(mergeKubeconfig(prod, [file]).context).toBe(`${context}-2`);
  expect(names("clusters")).toEqual(["prod", "prod-2"]);
  for (const list of ["clusters", "users", "contexts"])
    expect(read()[list][0]).toEqual(before[list][0]);
});

it.each([
  ["user", `users: [{ name: ${context}, user: { token: mine } }]`],
  ["context", `contexts: [{ name: ${context}, context: { cluster: prod, user: oidc } }]`],
])("takes other names if the user has such a %s", (_, own) => {
  writeFileSync(file, own);
  expect(mergeKubeconfig(prod, [file]).context).toBe(`${context}-2`);
});

it("renews a person's certificate, and keeps the namespace and the server that the user has set", () => {
  mergeKubeconfig(issued("prod", "alice"), [file]);
  const edited = text()
    .replace("192.168.1.9", "127.0.0.1")
    .replace("    user: alice@prod", "$&\n    namespace: shop");
  writeFileSync(file, edited);
  const before = read();
  const renewed = issued("prod", "alice");
  mergeKubeconfig(renewed, [file]);
  expect(before.contexts[0].context.namespace).toBe("shop");
  expect(read()).toEqual({ ...before, users: [{ name: "alice@prod", user: userOf(renewed) }] });
});

it("recognizes a copy of the stack's kubeconfig", () => {
  writeFileSync(file, prod);
  mergeKubeconfig(prod, [file]);
  expect(read()).toEqual(load(prod));
});

it("writes into the first file that exists, and respects the names in all", () => {
  const [missing, later] = [path.join(folder, "missing"), path.join(folder, "later")];
  const other = issued("prod", "kubernetes-admin", otherCa);
  writeFileSync(file, "");
  writeFileSync(later, other);
  expect(mergeKubeconfig(prod, [missing, file, later])).toEqual({
    file,
    context: `${context}-2`,
    formerContext: context,
  });
  expect([existsSync(missing), text(later)]).toEqual([false, other]);
});

it("renews a certificate in the file that has it", () => {
  const later = path.join(folder, "later");
  mergeKubeconfig(issued("prod"), [later]);
  writeFileSync(file, foreign);
  expect(mergeKubeconfig(prod, [file, later]).file).toBe(later);
  expect(read(later).users).toEqual([{ name: context, user: userOf(prod) }]);
  expect(read()).toEqual({ ...(load(foreign) as object), "current-context": context });
});

it.each([true, false])("keeps a symbolic link (its file exists: %s)", (exists) => {
  const real = path.join(folder, "dotfiles", "kube");
  mkdirSync(path.dirname(real));
  if (exists) writeFileSync(real, foreign);
  symlinkSync("dotfiles/kube", file);
  mergeKubeconfig(prod, [file]);
  expect([lstatSync(file).isSymbolicLink(), read(real)["current-context"]]).toEqual([
    true,
    context,
  ]);
});

it.each(["clusters: null\nusers: []\ncontexts:\n", "# nothing yet\n", "---\n"])(
  "fills %j",
  (own) => {
    writeFileSync(file, own);
    mergeKubeconfig(prod, [file]);
    expect(["clusters", "users", "contexts"].map(names)).toEqual([["prod"], [context], [context]]);
  },
);

it("keeps JSON as JSON", () => {
  writeFileSync(file, JSON.stringify(load(foreign)));
  mergeKubeconfig(prod, [file]);
  expect(JSON.parse(text()).clusters).toHaveLength(2);
});

it("quotes a name that kubectl would take for a truth value", () => {
  mergeKubeconfig(issued("no"), [file]);
  expect(text()).toContain('- name: "no"');
});

it.each([
  ["users:\n- token: hunter2: [", /line 2 is not valid YAML; nothing was changed\n {2}fix: [^2]*$/],
  ["kind: Deployment", /it is no kubeconfig/],
  ["some notes", /it is no kubeconfig/],
  ["clusters: { a: 1 }", /clusters is not a list/],
])("leaves %j alone", (own, message) => {
  writeFileSync(file, own);
  expect(() => mergeKubeconfig(prod, [file])).toThrow(message);
  expect([text(), readdirSync(folder)]).toEqual([own, ["config"]]);
});

describe("a file that kubectl reads", () => {
  const utf16 = () => Buffer.from(`\ufeff${foreign}`, "utf16le");
  const first = (): any => load(text().split(/^(?:---|\.\.\.)$/m)[0] ?? "", { json: true });

  it.each([
    ["ends with dashes", `${foreign}---\n`],
    ["ends with dots and dashes", `${foreign}...\n---`],
    ["has a key twice", `current-context: gone\nclusters: []\n${foreign}`],
    ["has a name twice", foreign.replace("- name: cloud #", "- name: prod\n  name: cloud #")],
    ["is from Notepad", `\ufeff${foreign.replaceAll("\n", "\r\n")}`],
    ["is in UTF-16", utf16()],
    ["is in big-endian UTF-16", utf16().swap16()],
  ])("and that %s gets the cluster", (_, own) => {
    writeFileSync(file, own);
    expect(mergeKubeconfig(prod, [file])).toEqual({ file, context, formerContext: "cloud" });
    const { clusters, users, "current-context": current } = first();
    expect([clusters.map(({ name }: any) => name), current]).toEqual([["cloud", "prod"], context]);
    expect(users.map(({ user }: any) => user)).toEqual([{ token: "012" }, userOf(prod)]);
    const once = text();
    mergeKubeconfig(prod, [file]);
    expect(text()).toBe(once);
  });

  it("keeps the parts that kubectl ignores", () => {
    const [before, after] = [
      "users: [{ name: a, user: { token: b } }]\n",
      "---\n# old\nusers: [\n",
    ];
    writeFileSync(file, `${before}${foreign}# the end\n${after}`);
    mergeKubeconfig(prod, [file]);
    expect(text()).toMatch(/^users: .*token: b/);
    expect([text().match(/# the end/g), text().slice(-after.length)]).toEqual([
      ["# the end"],
      after,
    ]);
  });
});

it("does not damage a file in another encoding", () => {
  const own = Buffer.from(`# Zo\u00eb's\n${foreign}`, "latin1");
  writeFileSync(file, own);
  expect(() => mergeKubeconfig(prod, [file])).toThrow("neither UTF-8 nor UTF-16");
  expect(readFileSync(file)).toEqual(own);
});

it("respects kubectl's lock, and refuses a folder", () => {
  writeFileSync(`${file}.lock`, "");
  expect(() => mergeKubeconfig(prod, [file])).toThrow("another program is changing");
  expect(readdirSync(folder)).toEqual(["config.lock"]);
  expect(() => mergeKubeconfig(prod, [folder])).toThrow("is not a regular file");
});

it("follows a replacement of the CA in the same entries", () => {
  mergeKubeconfig(prod, [file]);
  const both = { ...otherCa, certificate: otherCa.certificate + ca.certificate };
  const { key: clientKey, certificate: clientCertificate } = keyPair("kubernetes-admin", otherCa);
  for (const { certificate: caCertificate } of [both, otherCa]) {
    const access = { caCertificate, clientCertificate, clientKey, endpoint: "192.168.1.9:6443" };
    const text = kubeconfig({ clusterName: "prod", userName: "kubernetes-admin", ...access });
    expect(mergeKubeconfig(text, [file]).context).toBe(context);
    expect(readFileSync(file, "utf8")).toContain(btoa(caCertificate));
  }
});
