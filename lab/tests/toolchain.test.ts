import {
  chmodSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { gte } from "semver";

import { homeOfUser, homeWithPlugins } from "../toolchain/home";
import { installedPulumi } from "../toolchain/installed";
import { toolchainVersions } from "../toolchain/versions";
import { yamlHost } from "../toolchain/yamlHost";

let directory: string;
const at = (...names: string[]): string => path.join(directory, ...names);

beforeEach(() => (directory = realpathSync(mkdtempSync(path.join(tmpdir(), "kha-toolchain-")))));
afterEach(() => rmSync(directory, { recursive: true, force: true }));

/** Writes a file and creates its folders. */
function write(name: string, content: string, mode = 0o644): string {
  mkdirSync(path.dirname(at(name)), { recursive: true });
  writeFileSync(at(name), content);
  chmodSync(at(name), mode);
  return at(name);
}

test("the plugins report the versions of the npm packages, which Pulumi requires", () => {
  const text = readFileSync(path.join(__dirname, "../../package.json"), "utf8");
  const { dependencies } = JSON.parse(text) as { dependencies: Record<string, string> };
  for (const name of ["random", "tls", "command"] as const) {
    expect(`${name} ${toolchainVersions[name]}`).toBe(`${name} ${dependencies[`@pulumi/${name}`]}`);
  }
});

test("the CLI reports the version that is built", () => {
  const module = readFileSync(
    path.join(__dirname, "../../lab/toolchain/pulumi-cli/go.mod"),
    "utf8",
  );
  expect(module).toContain(`github.com/pulumi/pulumi/pkg/v3 v${toolchainVersions.pulumi} `);
});

test("the host of Pulumi YAML reports the version that is built, and shares the CLI's libraries", () => {
  const module = readFileSync(path.join(__dirname, "../../lab/toolchain/yaml-host/go.mod"), "utf8");
  const version = /pulumi-yaml v(\S+)/.exec(module)?.[1];
  expect(yamlHost.name).toBe(`pulumi-language-yaml-${version}`);
  expect(module).toContain(`github.com/pulumi/pulumi/pkg/v3 v${toolchainVersions.pulumi} `);
});

test("Pulumi's programs, CoreDNS and flannel have one version of each library, so that Go compiles it once", () => {
  const modules = [
    ...["pulumi-cli", "bridged", "command", "yaml-host"].map((name) => `toolchain/${name}`),
    ...["programs/coredns", "programs/flannel"],
  ];
  const versions = new Map<string, Set<string>>();
  for (const folder of modules) {
    const text = readFileSync(path.join(__dirname, "..", folder, "go.mod"), "utf8");
    for (const [, name = "", version = ""] of text.matchAll(/^\t(\S+) (v\S+)/gm))
      versions.set(name, (versions.get(name) ?? new Set<string>()).add(version));
  }
  // Only Windows would compile this one.
  versions.delete("github.com/Microsoft/go-winio");
  const several = [...versions].flatMap(([name, { size }]) => (size > 1 ? name : []));
  // The plugins' libraries do not compile with the CLI's version of these.
  expect(several).toEqual(["github.com/pulumi/pulumi/pkg/v3", "github.com/pulumi/pulumi/sdk/v3"]);
});

test("a CLI before 3.259 is rejected, because it may not support error hooks, and the lab's is not", () => {
  const project = readFileSync(path.join(__dirname, "../../Pulumi.yaml"), "utf8");
  const lowest = "3.259.0";
  expect(project).toContain(`\nrequiredPulumiVersion: ">=${lowest}"\n`);
  expect(gte(toolchainVersions.pulumi, lowest)).toBe(true);
});

describe("an installed Pulumi", () => {
  const binary = "\x7fELF";

  test("has a language host in the same folder", () => {
    const program = write("official/pulumi", binary, 0o755);
    write("official/pulumi-language-nodejs", binary, 0o755);
    expect(installedPulumi(`${at("empty")}:${at("official")}`)).toBe(program);
  });
  test("may be a symbolic link", () => {
    write("opt/pulumi", binary, 0o755);
    write("opt/pulumi-language-nodejs", binary, 0o755);
    mkdirSync(at("bin"));
    symlinkSync(at("opt/pulumi"), at("bin/pulumi"));
    expect(installedPulumi(at("bin"))).toBe(at("bin/pulumi"));
  });
  test("is not the lab's, whose language host is a script", () => {
    write("ours/pulumi", binary, 0o755);
    write("ours/pulumi-language-nodejs", "#!/usr/bin/env node\n", 0o755);
    expect(installedPulumi(at("ours"))).toBeUndefined();
  });
  test("is not a CLI without a language host, a file that is not executable, or a relative path", () => {
    write("alone/pulumi", binary, 0o755);
    write("data/pulumi", binary);
    write("data/pulumi-language-nodejs", binary, 0o755);
    expect(installedPulumi(`${at("alone")}:${at("data")}:.:`)).toBeUndefined();
  });
});

describe("PULUMI_HOME", () => {
  const program = "plugins/resource-tls-v5.6.1/pulumi-resource-tls";

  test("has a folder for each plugin with a link to its program", () => {
    write(`cache/${program}`, "tls");
    homeWithPlugins(at("home"), at("cache/plugins"));
    expect(lstatSync(at("home", path.dirname(program))).isDirectory()).toBe(true);
    expect(readFileSync(at("home", program), "utf8")).toBe("tls");
  });
  test("is updated with the toolchain, and keeps Pulumi's files about existing plugins", () => {
    write(`old/${program}`, "old");
    write("old/plugins/resource-tls-v5.6.0/pulumi-resource-tls", "older");
    homeWithPlugins(at("home"), at("old/plugins"));
    write("home/plugins/resource-tls-v5.6.1.lastused", "");
    write("home/plugins/resource-tls-v5.6.0.lastused", "");
    write("home/credentials.json", "{}");

    write(`new/${program}`, "new");
    homeWithPlugins(at("home"), at("new/plugins"));
    expect(readFileSync(at("home", program), "utf8")).toBe("new");
    expect(readdirSync(at("home/plugins"))).toEqual([
      "resource-tls-v5.6.1",
      "resource-tls-v5.6.1.lastused",
    ]);
    expect(readdirSync(at("home"))).toContain("credentials.json");
    expect(readdirSync(at("old/plugins"))).toHaveLength(2);
  });
  test("shares only the plugins with an installed Pulumi", () => {
    write("user/plugins/resource-aws-v6.0.0/pulumi-resource-aws", "aws");
    write("user/credentials.json", "{}");
    write(`cache/${program}`, "tls");
    homeWithPlugins(at("home"), at("cache/plugins"));

    homeOfUser(at("home"), at("user"));
    expect(readdirSync(at("home/plugins"))).toEqual(["resource-aws-v6.0.0"]);
    expect(readdirSync(at("home"))).toEqual(["plugins"]);
    expect(readFileSync(at("cache", program), "utf8")).toBe("tls");

    homeWithPlugins(at("home"), at("cache/plugins"));
    expect(readdirSync(at("home/plugins"))).toEqual(["resource-tls-v5.6.1"]);
    expect(readdirSync(at("user/plugins"))).toEqual(["resource-aws-v6.0.0"]);
  });
  test("does not change if it is the user's folder", () => {
    write(`cache/${program}`, "tls");
    homeWithPlugins(at("home"), at("cache/plugins"));
    homeOfUser(at("home"), at("home"));
    expect(readFileSync(at("home", program), "utf8")).toBe("tls");
  });
});
