// Gathers packages with the real apt and GnuPG, from small repositories on a server of this test.
import fs from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";

import type { BundledRepository } from "../../cli/commands/bundle/manifest";
import { bundleNeedsOf } from "../../cli/commands/bundle/needs";
import { withApt } from "../../cli/commands/bundle/packages/apt";
import { gatherPackages } from "../../cli/commands/bundle/packages/gather";
import { offeredReleases } from "../../cli/commands/bundle/packages/kubernetes";
import type { WantedPackages } from "../../cli/commands/bundle/packages/systems";
import { run } from "../../cli/commands/bundle/programs";
import { sha256Of } from "../../config/common/sha256";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";

jest.mock("../../components/render/hosts/apt", () => ({
  kubernetesRepository: (version: string) => `${url}/v1.${version.split(".")[1]}/deb/`,
}));
jest.setTimeout(60_000);

const root = fs.mkdtempSync(path.join(tmpdir(), "bundle-packages-"));
const at = (...parts: string[]): string => path.join(root, ...parts);
const requests: string[] = [];
const server = createServer((request, response) => {
  requests.push(request.url ?? "");
  const file = at(decodeURIComponent(new URL(request.url ?? "", url).pathname));
  if (fs.existsSync(file)) response.end(fs.readFileSync(file));
  else response.writeHead(404, { "Content-Length": 0 }).end();
});
let url: string;
let folder: string;
let said: jest.SpyInstance;

const gpg = (args: string[], input = ""): Promise<string> =>
  run("gpg", ["--homedir", at("gpg"), "--batch", "--armor", "--passphrase", "", ...args], {
    input,
  });

function write(file: string, text: string): void {
  fs.mkdirSync(path.dirname(at(file)), { recursive: true });
  fs.writeFileSync(at(file), text);
}

/** Writes the files of packages, given as `NAME VERSION` and further fields. apt does not look into them. @returns their index. */
function indexOf(repository: string, architecture: string, packages: readonly string[][]): string {
  const records = packages.map(([id = "", ...fields]) => {
    const [name, version = "", own = architecture] = id.split(" ");
    const file = `pool/${name}_${version.replace(/.*:/, "")}_${own}.deb`;
    const text = `${repository} ${file}`;
    write(`${repository}/${file}`, text);
    const ofFile = [`Filename: ${file}`, `Size: ${text.length}`, `SHA256: ${sha256Of(text)}`];
    return [
      `Package: ${name}`,
      `Version: ${version}`,
      `Architecture: ${own}`,
      ...fields,
      ...ofFile,
    ];
  });
  return records.map((lines) => `${lines.join("\n")}\n\n`).join("");
}

async function sign(suite: string, fields: string, indexes: readonly string[][]): Promise<void> {
  const sums = indexes.map(([file, text = ""]) => {
    write(`${suite}/${file}`, text);
    return ` ${sha256Of(text)} ${text.length} ${file}\n`;
  });
  const release = `${fields}Date: ${new Date().toUTCString()}\nSHA256:\n${sums.join("")}`;
  write(`${suite}/InRelease`, await gpg(["--local-user", "origin", "--clearsign"], release));
}

function publish(suite: string, packages: readonly string[][]): Promise<void> {
  const indexes = ["amd64", "arm64"].flatMap((one) => [
    [`main/binary-${one}/Packages`, ""],
    [`universe/binary-${one}/Packages`, indexOf("ubuntu", one, packages)],
  ]);
  return sign(`ubuntu/dists/${suite}`, `Suite: ${suite}\n`, indexes);
}

beforeAll(async () => {
  process.env["XDG_CACHE_HOME"] = at("cache");
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  fs.mkdirSync(at("gpg"), { mode: 0o700 });
  for (const owner of ["origin", "stranger"]) {
    await gpg(["--quick-generate-key", owner, "ed25519", "sign", "never"]);
    write(`${owner}.asc`, await gpg(["--export", owner]));
  }
  await publish("noble", [
    ["tool 1:2.0+b~1", "Depends: lib, data", "Recommends: extra"],
    ["lib 1"],
    ["data 1 all"],
    ["extra 1", "Essential: yes", "Priority: required"],
    ["rival 1", "Conflicts: tool"],
    ["broken 1", "Depends: nothing"],
  ]);
  await publish("noble-updates", []);
  await publish("noble-security", [
    ["lib 2", "Phased-Update-Percentage: 0"],
    ["lib-utils 2", "Priority: standard", "Depends: lib (= 2), helper"],
    ["lib-server 2", "Task: cloud-image, kubuntu", "Depends: lib-utils (= 2)"],
    ["lib-dev 2", "Task: ubuntu-desktop-minimal", "Depends: lib (= 2)"],
    ["helper 1"],
  ]);
  for (const [minor, ...versions] of [
    ["9", "1.9.1"],
    ["37", "1.37.1", "1.37.10"],
  ]) {
    const packages = versions.flatMap((version) => [
      [`kubeadm ${version}-1.1`],
      [`kubectl ${version}-1.1`],
      [`kubelet ${version}-1.1`, "Depends: kubernetes-cni"],
    ]);
    // The same version is another file in each repository.
    packages.push(["kubernetes-cni 1.6.0-1.1"]);
    const index = ["amd64", "arm64"].map((one) => indexOf(`v1.${minor}/deb`, one, packages));
    await sign(`v1.${minor}/deb`, "", [["Packages", index.join("")]]);
    fs.copyFileSync(at("origin.asc"), at(`v1.${minor}/deb/Release.key`));
  }
});
beforeEach(() => {
  folder = fs.mkdtempSync(at("bundle-"));
  said = jest.spyOn(process.stderr, "write").mockReturnValue(true);
});
afterEach(() => {
  said.mockRestore();
  delete process.env["APT_CONFIG"];
});
afterAll(async () => {
  server.close();
  await run("gpgconf", ["--homedir", at("gpg"), "--kill", "all"]);
  fs.rmSync(root, { recursive: true });
});

function gather(
  more: Partial<WantedPackages> = {},
  previous?: BundledRepository,
): ReturnType<typeof gatherPackages> {
  requests.length = 0;
  const origin = { system: "ubuntu-24.04", archive: `${url}/ubuntu`, keyring: at("origin.asc") };
  const packages = { names: ["tool"], kubernetes: [], kubelets: [] };
  return gatherPackages(
    folder,
    { ...origin, architectures: ["amd64"], ...packages, ...more },
    previous,
  );
}

const downloads = (): string[] => requests.filter((one) => one.endsWith(".deb"));
const namesIn = ({ packages }: BundledRepository): string[] =>
  packages.map(({ file }) => path.basename(file, ".deb"));

it("takes dependencies and the siblings that a server has, for each architecture", async () => {
  const { repository, files } = await gather({ architectures: ["amd64", "arm64"] });
  const each = ["helper_1", "lib-server_2", "lib-utils_2", "lib_2", "tool_2.0+b~1"];
  expect(namesIn(repository)).toEqual([
    "data_1_all",
    ...each.flatMap((one) => [`${one}_amd64`, `${one}_arm64`]),
  ]);
  expect(repository.packages.at(-1)?.version).toBe("1:2.0+b~1");
  expect(downloads()).toHaveLength(11);
  const found = fs.readdirSync(folder, { recursive: true, encoding: "utf8" });
  const written = found.filter((one) => fs.statSync(path.join(folder, one)).isFile());
  expect(written.sort()).toEqual(files.sort());
});

it("has the packages of `nodes` and of a pool, with their dependencies", async () => {
  const namesFor = (more: object): readonly string[] => {
    const spec = specOf({ ...stackFile(), ...more });
    return bundleNeedsOf({ name: "prod", spec, passwords: {} }, ["1.37.2"], ["amd64"], false)
      .packages;
  };
  const pools = [{ name: "storage", packages: ["tool"] }];
  // This test's archive lacks the packages that every bundle has.
  const usual = namesFor({});
  const wanted = namesFor({ nodes: { packages: ["rival"] }, pools });
  const { repository } = await gather({ names: wanted.filter((name) => !usual.includes(name)) });
  expect(namesIn(repository)).toEqual(
    expect.arrayContaining(["rival_1_amd64", "tool_2.0+b~1_amd64", "lib_2_amd64"]),
  );
});

it("makes a repository that apt accepts with its public key alone", async () => {
  const { suite, fingerprint } = (await gather()).repository;
  const key = path.join(folder, "web/apt", suite, "key.asc");
  const shown = await gpg(["--with-colons", "--show-keys", key]);
  expect(shown).toContain(`fpr:::::::::${fingerprint}:`);
  expect(shown.match(/^(pub|sec|sub|ssb)/gm)).toEqual(["pub"]);
  const entry = `${url}/${path.basename(folder)}/web/apt ${suite}/`;
  const printed = await withApt([{ entry, key }], "amd64", async (apt) => {
    // apt only warns if the index names another suite.
    expect(await apt.run("apt-cache", ["policy"])).toContain(`a=${suite},`);
    return apt.run("apt-get", ["install", "--download-only", "-y", "tool"]);
  });
  expect(printed.match(/^Get:/gm)).toHaveLength(3);
});

it("downloads nothing twice, and keeps its suite and key until the packages change", async () => {
  const first = await gather();
  expect(await gather({}, first.repository)).toEqual(first);
  expect(downloads()).toEqual([]);

  await publish("noble-updates", [["unrelated 1"]]);
  expect(await gather({}, first.repository)).toEqual(first);

  await publish("noble-updates", [["data 2 all"]]);
  const { repository } = await gather({}, first.repository);
  await publish("noble-updates", []);
  expect(downloads()).toEqual(["/ubuntu/pool/data_2_all.deb"]);
  expect(repository.suite).not.toBe(first.repository.suite);
  expect(repository.fingerprint).not.toBe(first.repository.fingerprint);
});

it("replaces damaged files, and a damaged index under a new name", async () => {
  const { repository } = await gather();
  const [data = "", helper = ""] = repository.packages.map(({ file }) => path.join(folder, file));
  fs.truncateSync(data, 3);
  fs.writeFileSync(helper, "x".repeat(fs.statSync(helper).size));
  expect((await gather({}, repository)).repository).toEqual(repository);
  expect(downloads()).toEqual(["/ubuntu/pool/data_1_all.deb", "/ubuntu/pool/helper_1_amd64.deb"]);

  let previous = repository;
  for (const name of ["key.asc", "InRelease", "Packages"]) {
    fs.truncateSync(path.join(folder, "web/apt", previous.suite, name), 300);
    const next = (await gather({}, previous)).repository;
    expect(next.suite).not.toBe(previous.suite);
    previous = next;
  }
});

it("keeps no file with a wrong digest, and resumes", async () => {
  const file = "ubuntu/pool/helper_1_amd64.deb";
  const good = fs.readFileSync(at(file), "utf8");
  write(file, good.toUpperCase());
  await expect(gather()).rejects.toThrow(
    /helper_1_amd64.deb cannot be downloaded[^]*Hash Sum mismatch/,
  );
  write(file, good);
  const kept = fs.readdirSync(path.join(folder, "web/apt/pool/ubuntu-24.04"));
  expect(kept).toContain("lib_2_amd64.deb");
  expect(kept.join()).not.toContain("helper");
  await gather();
  expect(downloads()).toHaveLength(6 - kept.length);
});

it("takes several versions of Kubernetes, and packages that conflict", async () => {
  const wanted = {
    names: ["rival", "tool"],
    kubernetes: ["1.37.1", "1.37.10"],
    kubelets: ["1.9.1"],
  };
  const names = namesIn((await gather(wanted)).repository);
  expect(names.filter((name) => /^(kube|rival|tool)/.test(name))).toEqual([
    ...["kubeadm", "kubectl", "kubelet"].flatMap((name) => [
      `${name}_1.37.1-1.1_amd64`,
      `${name}_1.37.10-1.1_amd64`,
    ]),
    "kubelet_1.9.1-1.1_amd64",
    expect.stringMatching(/^kubernetes-cni_1.6.0-1.1_amd64\.[\da-f]{8}$/),
    "rival_1_amd64",
    "tool_2.0+b~1_amd64",
  ]);
  expect(await offeredReleases([37, 9])).toEqual(["1.9.1", "1.37.1", "1.37.10"]);
});

it("uses this machine's proxy, and none of its other settings", async () => {
  const hook = `APT::Update::Pre-Invoke { "false"; };`;
  write("own.conf", `Acquire::http::Proxy "${url}";\nAPT::Install-Suggests "true";\n${hook}`);
  process.env["APT_CONFIG"] = at("own.conf");
  await gather();
  expect(downloads()).toContain(`${url}/ubuntu/pool/lib_2_amd64.deb`);
});

it("refuses an origin that another key has signed, even with its lists in the cache", async () => {
  await gather();
  await expect(gather({ keyring: at("stranger.asc") })).rejects.toThrow(
    /lists of packages cannot be read[^]*(NO_PUBKEY|Missing key)/,
  );
});

it.each([
  [{ names: ["tool", "too.", "lib"] }, /"too\." is no name of a package/],
  [{ names: ["tool", "to.l", "lib"] }, /the package to\.l is not available/],
  [{ names: ["broken"] }, /the package broken is not available[^]*Depends: nothing/],
  [{ kubernetes: ["1.37.2"] }, /the package kubeadm 1\.37\.2 is not available/],
  [
    { kubernetes: ["1.36.0"] },
    /key .* cannot be downloaded[^]*v1\.36[^]*version of Kubernetes is released/,
  ],
])("explains %j", async (more, message) => {
  await expect(gather(more)).rejects.toThrow(message);
});
