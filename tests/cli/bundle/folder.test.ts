// What the commands do with the settings and with a bundle's folder, without downloading anything.
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { listSync } from "tar";

import { checkBundle } from "../../../cli/commands/bundle/check";
import { createBundle } from "../../../cli/commands/bundle/create";
import { listFiles, prune, requireUndamaged, sumsOf } from "../../../cli/commands/bundle/files";
import { readManifest, type Manifest } from "../../../cli/commands/bundle/manifest";
import { bundleNeedsOf } from "../../../cli/commands/bundle/needs";
import { packagePrograms } from "../../../cli/commands/bundle/packages/gather";
import {
  gatherForPulumi,
  installPlugins,
  platform,
} from "../../../cli/commands/bundle/pulumiMachine";
import { readBundleSettings } from "../../../cli/commands/bundle/source";
import { packagesOf } from "../../../components/render/hosts/packages";
import { sha256Of } from "../../../config/common/sha256";
import { hostEntriesOf } from "../../../config/facts/topology";
import { resolvePathsFrom } from "../../../config/sources/readLocalFile";
import { root } from "../../support/stackFiles";

let project: string;
let printed: string;
beforeEach(() => {
  project = fs.realpathSync(fs.mkdtempSync(path.join(tmpdir(), "kubeadm-ha-bundle-")));
  process.chdir(project);
  resolvePathsFrom("");
  printed = "";
  jest.spyOn(process.stdout, "write").mockImplementation((text) => Boolean((printed += text)));
});
afterEach(() => {
  jest.restoreAllMocks();
  process.chdir(root);
  fs.rmSync(project, { recursive: true });
});

function write(name: string, text: string): void {
  fs.mkdirSync(path.dirname(name), { recursive: true });
  fs.writeFileSync(name, text);
}

/** A project whose SSH key, CA and other files are only at the site. */
function example(name: string, edit = (text: string) => text) {
  write("Pulumi.yaml", "name: kubeadm-ha\nruntime: nodejs\n");
  write("index.js", 'require("kubeadm-ha").clusterFromStackFile();\n');
  const text = fs.readFileSync(path.join(root, "examples", `Pulumi.${name}.yaml`), "utf8");
  write("Pulumi.prod.yaml", edit(`${text}  backupCredentials: { secure: sealed }\n`));
  return readBundleSettings({}).then((source) => source!);
}

async function planned(text: string) {
  write("site.yaml", text);
  return (await readBundleSettings({ settings: ["site.yaml"] }))!;
}

/** A bundle with one real file of each kind, whose manifest lists all that these settings need. */
async function bundleFor(settings: string): Promise<Manifest> {
  const source = await planned(settings);
  const { version } = source.spec.kubernetes;
  const needs = bundleNeedsOf(source, [version], ["amd64"]);
  const names = [
    "web/apt/pool/a.deb",
    "images/a/manifest.json",
    "pulumi/project.tar.gz",
    "web/apt/debian-12-0/key.asc",
  ];
  for (const name of names) write(`bundle/${name}`, "whole");
  const packages = [
    ...needs.packages.map((name) => [name, "1"]),
    ...["kubeadm", "kubectl", "kubelet"].map((name) => [name, `${version}-1.1`]),
  ].map(([name, own]) => ({ name, version: own, architecture: "all", origin: "", file: names[0] }));
  const digest = `sha256:${"0".repeat(64)}`;
  const manifest = {
    ...{ version: 1, createdBy: "0.9.0", system: "debian-12", architectures: ["amd64"] },
    ...{ kubernetes: [version], further: { images: [], packages: [] }, archives: [], charts: [] },
    apt: { suite: "debian-12-0", fingerprint: "0", packages },
    images: needs.images.map((one) => ({
      ...{ source: one, digest, architectures: ["amd64"], folder: "images/a" },
    })),
    pulumi: {
      platform,
      project: names[2],
      installation: sha256Of(""),
      packages: [],
      plugins: [],
      needs: [],
    },
    files: await listFiles("bundle", names, {}, Date.now()),
  };
  write("bundle/manifest.json", JSON.stringify(manifest));
  write("bundle/CONTENTS.md", "");
  const read = (name: string) => fs.readFileSync(`bundle/${name}`, "utf8");
  write("bundle/SHA256SUMS", sumsOf(readManifest("bundle"), read));
  return readManifest("bundle");
}

describe("what a bundle needs", () => {
  it("is read from a stack file without Pulumi, its keys and its CAs", async () => {
    const needs = bundleNeedsOf(await example("air-gapped"), ["1.37.2"], ["arm64"]);
    expect(needs.images).toContain("registry.k8s.io/kube-apiserver:v1.37.2");
    expect(needs.archives).toEqual([
      "https://github.com/etcd-io/etcd/releases/download/v3.7.5/etcd-v3.7.5-linux-arm64.tar.gz",
    ]);
  });

  it.each(["air-gapped", "three-machines"])("has the packages of each role of %s", async (name) => {
    const source = await example(name);
    const { spec } = source;
    const wanted = hostEntriesOf(spec).flatMap(({ role }) =>
      packagesOf(role, spec).PACKAGES.split(" "),
    );
    const { packages } = bundleNeedsOf(await planned("{}"), ["1.37.2"], ["amd64"]);
    expect(wanted).toContain("prometheus-node-exporter");
    expect(wanted.filter((one) => !packages.includes(one))).toEqual([]);
  });

  it("has both pod networks while `init` may propose either", async () => {
    const images = async (text: string) =>
      bundleNeedsOf(await planned(text), ["1.37.2"], ["amd64"]).images.join();
    expect(await images("profile: hardened")).toMatch(/cilium.*flannel/);
    expect(await images("network: { cni: { plugin: flannel } }")).not.toContain("cilium");
  });

  it.each([
    "etcd: { topology: external }",
    "loadBalancer: { kind: existing, endpoint: api.example.com }",
    "loadBalancer: { kind: nginx }",
    "loadBalancer: { virtualIp: 192.168.1.9 }",
    "monitoring: { scrapers: [10.0.0.1] }\nmetricsServer: true",
    "network: { ipv6: { podSubnet: 'fd00:1::/56', serviceSubnet: 'fd00:2::/112' } }",
  ])("is known before there are hosts, with %s", async (text) => {
    const { images } = bundleNeedsOf(await planned(text), ["1.37.2"], ["amd64"]);
    expect(images).toContain("registry.k8s.io/kube-proxy:v1.37.2");
  });

  it("has each version of a route, etcd's intermediate releases, and a pool that stays behind", async () => {
    const source = await example("three-machines", (text) =>
      text
        .replace(/version: 1\.\d+\.\d+/, "version: 1.35.12")
        .replace(/^ {2}workers:.*\n/m, "")
        .concat("  pools: [{ name: old, kubeletVersion: 1.34.3 }]\n")
        .concat("  workers: [{ name: w1, address: 192.168.1.21, pool: old }]\n"),
    );
    const { images, kubelets } = bundleNeedsOf(source, ["1.35.12", "1.36.7", "1.37.2"], ["amd64"]);
    const tagsOf = (name: string) =>
      images.filter((one) => one.includes(`/${name}:`)).map((one) => one.split(":")[1]);
    expect(tagsOf("kube-apiserver")).toEqual(["v1.35.12", "v1.36.7", "v1.37.2"]);
    expect(tagsOf("etcd")).toEqual(["3.6.6-0", "3.6.8-0", "3.7.0-0", "3.6.11-0"]);
    expect(kubelets).toEqual(["1.34.3"]);
  });

  it("has the registries of both the user's file and the mirror's", async () => {
    write("site.yaml", "registries: [{ host: a.example }, { host: b.example, caFile: old }]");
    write("mirror.yaml", "registries: [{ host: b.example, caFile: new }]");
    expect(
      (await readBundleSettings({ settings: ["site.yaml", "mirror.yaml"] }))?.spec.registries,
    ).toEqual([{ host: "a.example" }, { host: "b.example", caFile: "new" }]);
  });

  it("is not guessed if an add-on's file is missing", async () => {
    await expect(planned("addons: [{ name: shop, file: shop.yaml }]")).rejects.toThrow(
      /addons\[0\]\.file: cannot read the file shop\.yaml/,
    );
  });
});

describe("`bundle check`", () => {
  const settings = { settings: ["site.yaml"] };

  it("accepts a whole bundle that fits", async () => {
    await bundleFor("{}");
    expect(await checkBundle("bundle", settings)).toBe(true);
    expect(printed).toMatch(/^bundle is whole\. .*\nIt has all that site\.yaml needs/);
  });

  it("names each damaged file and each missing piece at once", async () => {
    await bundleFor("kubernetes: { version: 1.36.7 }");
    write("bundle/web/apt/pool/a.deb", "wrong");
    write("bundle/images/a/manifest.json", "cut");
    fs.rmSync("bundle/pulumi/project.tar.gz");
    write("bundle/CONTENTS.md", "edited");
    write(
      "site.yaml",
      "kubernetes: { version: 1.37.2 }\nmetricsServer: true\netcd: { topology: external }",
    );
    expect(await checkBundle("bundle", settings)).toBe(false);
    for (const line of [
      /web\/apt\/pool\/a\.deb is damaged/,
      /images\/a\/manifest\.json, a part of the image \S+, has 3 bytes instead of 5/,
      /SHA256SUMS does not fit/,
      /pulumi\/project\.tar\.gz is missing/,
      /the package kubelet 1\.37\.2/,
      /the image \S+metrics-server:/,
      /the archive \S+linux-amd64\.tar\.gz/,
    ]) {
      expect(printed).toMatch(line);
    }
  });

  it("says that it has compared no stack, outside of a project", async () => {
    await bundleFor("{}");
    expect(await checkBundle("bundle", {})).toBe(true);
    expect(printed).toContain("Not checked: whether it fits a stack");
  });

  it.each([
    ["is cut off", (text: string) => text.slice(0, 99), /is damaged: it is not JSON/],
    ["leads out", (text: string) => text.replace("images/a", "../a"), /must be a path in the/],
    ["is newer", (text: string) => text.replace('"version":1', '"version":2'), /a newer kubeadm/],
  ])("refuses a manifest that %s", async (_, edit, message) => {
    await bundleFor("{}");
    write("bundle/manifest.json", edit(fs.readFileSync("bundle/manifest.json", "utf8")));
    await expect(checkBundle("bundle", settings)).rejects.toThrow(message);
  });
});

describe("a manifest", () => {
  const digest = `sha256:${"0".repeat(64)}`;
  const chart = { name: "a", version: "1.0.0", origin: "", digest, file: "charts/a.tgz" };
  const plugin = { name: "tls", version: "1.0.0", file: "pulumi/project.tar.gz" };
  const listed = { bytes: 0, sha256: sha256Of("") };
  const image = { source: "a/../../b", digest, architectures: [], folder: "images/a" };

  it.each<[string, (manifest: Manifest) => unknown]>([
    ["charts[0].name may only have", ({ charts }) => charts.push({ ...chart, name: "../outside" })],
    ["charts[0].version may only", ({ charts }) => charts.push({ ...chart, version: "1/../../a" })],
    [
      "plugins[0].name may only",
      ({ pulumi }) => pulumi.plugins.push({ ...plugin, name: "--help" }),
    ],
    ["plugins[0].version may", ({ pulumi }) => pulumi.plugins.push({ ...plugin, version: "1/.." })],
    ["apt.suite may only have", ({ apt }) => (apt.suite = "a/b")],
    ["images[0].source must be a reference", ({ images }) => images.unshift(image)],
    ["kubernetes[0] must be an exact version", ({ kubernetes }) => kubernetes.unshift("1.37,2")],
    ["system must be one line", (manifest) => (manifest.system = "debian\nIt is whole.")],
    ["pulumi.platform must be one line", ({ pulumi }) => (pulumi.platform = "\x1b[2J")],
    ['files["a\\nb"] ', ({ files }) => (files["a\nb"] = listed)],
    ["no digest of charts/a.tgz", ({ charts }) => charts.push(chart)],
    [
      "no digest of pulumi/project.tar.gz",
      ({ charts }) => charts.push({ ...chart, file: plugin.file }),
    ],
    ["no digest of web/apt/other/key.asc", ({ apt }) => (apt.suite = "other")],
  ])("is refused with the words %s", async (words, edit) => {
    const manifest = await bundleFor("{}");
    edit(manifest);
    write("bundle/manifest.json", JSON.stringify(manifest));
    expect(() => readManifest("bundle")).toThrow(words);
  });

  it("is too large, and not missing, above the limit for files", () => {
    write("bundle/manifest.json", " ".repeat(17 * 1024 ** 2));
    expect(() => readManifest("bundle")).toThrow(/manifest\.json has more than 16 MiB/);
  });
});

/** Puts empty files on the PATH in place of the programs that `createBundle` looks for. No apt is left to download anything. */
function pretendToHavePrograms(): void {
  for (const program of [...packagePrograms, "curl", "skopeo", "tar"]) write(`bin/${program}`, "");
  jest.replaceProperty(process, "env", { PATH: path.resolve("bin") });
}

describe("a bundle's folder", () => {
  it("is never one with other files", async () => {
    pretendToHavePrograms();
    write("site/site.yaml", "{}");
    write("site/charts/own.tgz", "mine");
    process.chdir("site");
    await expect(
      createBundle(".", { system: "debian-12", settings: ["site.yaml"] }),
    ).rejects.toThrow(/is no bundle, and has charts; nothing was changed/);
    expect(fs.readdirSync(".", { recursive: true })).toHaveLength(3);
  });

  it("gets nothing if --image is mistyped", async () => {
    write("site.yaml", "{}");
    pretendToHavePrograms();
    const options = { system: "debian-12", settings: ["site.yaml"], image: ["Nginx::1"] };
    await expect(createBundle("bundle", options)).rejects.toThrow("Nginx::1: this is no reference");
    expect(fs.readdirSync("bundle")).toEqual(["CONTENTS.md"]);
  });

  it("loses what only an earlier bundle needed, and keeps the user's files and links", async () => {
    const manifest = await bundleFor("{}");
    fs.renameSync("bundle/images", "disk");
    fs.symlinkSync("../disk", "bundle/images");
    const old = [`images/${sha256Of("")}.partial/layer`, "web/apt/pool/old.deb"];
    const kept = ["pulumi/pulumi", "charts/own.tgz", "images/own.tar"];
    for (const name of [...old, ...kept]) write(`bundle/${name}`, "text");
    prune("bundle", manifest);
    const isThere = (name: string) => fs.existsSync(`bundle/${name}`);
    expect([...old, ...kept].filter(isThere)).toEqual(kept);
    expect(Object.keys(manifest.files).every(isThere)).toBe(true);
  });

  it.each([
    [{ via: ["1.36.8"] }, "--via is only for an upgrade"],
    [{ upgradeTo: "1.30.14" }, "--upgrade-to 1.30.14 is older than kubernetes.version"],
  ])("is not filled with the options %j", async (options, refusal) => {
    write("site.yaml", "{}");
    pretendToHavePrograms();
    await expect(
      createBundle("bundle", { system: "debian-12", settings: ["site.yaml"], ...options }),
    ).rejects.toThrow(refusal);
    expect(fs.existsSync("bundle/web")).toBe(false);
  });

  it("is refused if a file that a command needs has other bytes, even of the same size", async () => {
    const manifest = await bundleFor("{}");
    write("bundle/images/a/manifest.json", "wrong");
    await expect(requireUndamaged("bundle", manifest, ["web/"])).resolves.toBeUndefined();
    await expect(requireUndamaged("bundle", manifest, ["images/"])).rejects.toThrow(
      /is damaged; nothing was changed:\n {2}images\/a\/manifest.json, a part of the image .* is damaged\n/,
    );
  });

  it("does not take later damage for the right content", async () => {
    const { files } = await bundleFor("{}");
    const name = "web/apt/pool/a.deb";
    write(`bundle/${name}`, "wrong");
    const listed = (since: number) => listFiles("bundle", [name], files, since);
    expect((await listed(Date.now() + 60_000))[name]?.sha256).toBe(sha256Of("whole"));
    expect((await listed(Date.now()))[name]?.sha256).toBe(sha256Of("wrong"));
  });
});

describe("for Pulumi's machine", () => {
  beforeEach(() => {
    write("package.json", "{}");
    write("node_modules/kubeadm-ha/package.json", '{ "name": "kubeadm-ha", "version": "1.0.0" }');
  });

  it("the project's packages are packed once, without its other files", async () => {
    write("node_modules/@a/b/node_modules/c/package.json", '{ "name": "c", "version": "2.0.0" }');
    write(".npmrc", "_authToken=secret");
    write("Pulumi.prod.yaml", "config: {}");
    const pulumi = await gatherForPulumi("bundle", false, undefined);
    const { project: file, packages } = pulumi;
    expect(packages.map(({ name }) => name)).toEqual(["c", "kubeadm-ha"]);
    const members: string[] = [];
    listSync({ file: `bundle/${file}`, onEntry: (one) => members.push(one.path) });
    expect(members.filter((one) => !one.startsWith("node_modules/"))).toEqual(["package.json"]);

    const packedAgain = async () => {
      const { ino } = fs.statSync(`bundle/${file}`);
      await gatherForPulumi("bundle", false, { pulumi, files: {} } as Manifest);
      return fs.statSync(`bundle/${file}`).ino !== ino;
    };
    expect(await packedAgain()).toBe(false);
    write("package-lock.json", "{}");
    expect(await packedAgain()).toBe(true);
  });

  it("a lock file with a login is refused", async () => {
    write("package-lock.json", '{ "resolved": "git+https://token@git.example.com/a.git" }');
    await expect(gatherForPulumi("bundle", false, undefined)).rejects.toThrow(
      /has a URL with a login/,
    );
  });

  it("plugins of another platform are refused", async () => {
    const manifest = await bundleFor("{}");
    manifest.pulumi.platform = "darwin-arm64";
    await expect(installPlugins("bundle", manifest)).rejects.toThrow(/for darwin-arm64, but/);
  });
});
