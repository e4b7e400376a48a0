import { spawnSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { isBuiltin } from "node:module";
import { tmpdir } from "node:os";
import path from "node:path";

import { checkout } from "../../lab/lab";
import { attempt, run } from "../../lab/process";
import { copySources, outsideOfCheckout } from "../support/package";

jest.setTimeout(300_000);

const manifest = JSON.parse(readFileSync(path.join(checkout, "package.json"), "utf8"));
const declared = Object.keys({ ...manifest.dependencies, ...manifest.peerDependencies });

const top = realpathSync(mkdtempSync(path.join(tmpdir(), "kubeadm-ha-package-")));
const clone = path.join(top, "clone");
const project = path.join(top, "project");
const installed = path.join(project, "node_modules", "kubeadm-ha");

function write(file: string, text: string): void {
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, text);
}

const filesIn = (folder: string) =>
  readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((file) => statSync(path.join(folder, file)).isFile())
    .sort();

const npm = (...args: string[]) => attempt("npm", args, { cwd: clone, env: outsideOfCheckout() });

function node(...args: string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd: project,
    encoding: "utf8",
    timeout: 240_000,
  });
  return { status, stdout, stderr };
}

let withoutCompiler: Awaited<ReturnType<typeof npm>>;

// A clone in which somebody has worked is packed. The project gets links to the packages that npm would install for it.
beforeAll(async () => {
  await copySources(clone);
  withoutCompiler = await npm("pack");
  symlinkSync(path.join(checkout, "node_modules"), path.join(clone, "node_modules"));
  for (const file of [
    "dist/stale.js",
    "Pulumi.prod.yaml",
    "backups/state.json",
    ".lab/dev/id_ed25519",
    "examples/tried/node_modules/left/index.js",
  ]) {
    write(path.join(clone, file), "left behind");
  }
  const { code, stdout, stderr } = await npm("pack", "--silent");
  if (code !== 0) throw new Error(`npm pack ended with ${code}:\n${stdout}${stderr}`);
  mkdirSync(installed, { recursive: true });
  await run("tar", ["-xf", path.join(clone, stdout.trim()), "--strip-components=1"], {
    cwd: installed,
  });
  for (const name of declared) {
    const link = path.join(project, "node_modules", name);
    mkdirSync(path.dirname(link), { recursive: true });
    symlinkSync(path.join(checkout, "node_modules", name), link);
  }
});

afterAll(() => rmSync(top, { recursive: true, force: true }));

describe("a clone", () => {
  it("has no dist/ after npm pack, and gets none from an installation", async () => {
    expect((await npm("run", "prepare")).code).toBe(0);
    expect(existsSync(path.join(clone, "dist"))).toBe(false);
  });

  it("says what npm pack lacks before npm ci", () => {
    expect(withoutCompiler.code).not.toBe(0);
    expect(withoutCompiler.stderr).toContain(`fix: run \`npm ci\` in ${clone}`);
  });
});

describe("the tarball", () => {
  it("has the compiled product and its manual, and nothing else", () => {
    const wanted = [
      /^(package\.json|LICENSE|(README|CHANGELOG|SECURITY)\.md)$/,
      /^(docs|examples)\//,
      /^dist\/(cli|components|config|library)\/.*\.(js|d\.ts|json|sh|jq)$/,
    ];
    const files = filesIn(installed);
    expect(files.filter((file) => !wanted.some((pattern) => pattern.test(file)))).toEqual([]);
    expect(files.filter((file) => file.includes("node_modules"))).toEqual([]);
    expect(files.filter((file) => file.startsWith("docs/develop/"))).toEqual([]);
    expect(files).toEqual(expect.arrayContaining(["docs/operate/updating.md", "LICENSE"]));
  });

  it("has every script as it is in the clone", () => {
    const scriptsIn = (folder: string) =>
      filesIn(folder)
        .filter((file) => file.endsWith(".sh") || file.endsWith(".jq"))
        .map((file) => [file, readFileSync(path.join(folder, file), "utf8")]);
    const scripts = scriptsIn(path.join(checkout, "components", "scripts"));
    expect(scripts.length).toBeGreaterThan(100);
    expect(scriptsIn(path.join(installed, "dist", "components", "scripts"))).toEqual(scripts);
    const ofCommands = scriptsIn(path.join(checkout, "cli"));
    expect(scriptsIn(path.join(installed, "dist", "cli"))).toEqual(ofCommands);
  });

  it("needs only packages that package.json names", () => {
    const dist = path.join(installed, "dist");
    const needed = filesIn(dist)
      .filter((file) => file.endsWith(".js"))
      .map((file) => readFileSync(path.join(dist, file), "utf8"))
      .flatMap((text) => [...text.matchAll(/\b(?:require|import)\("((?:@[^/]+\/)?[^./"][^/"]*)/g)])
      .map(([, name]) => name);
    expect(needed).toContain("@pulumi/pulumi");
    // The program that `init` writes has the package's own name.
    const known = [...declared, manifest.name];
    expect(needed.filter((name) => !isBuiltin(name) && !known.includes(name))).toEqual([]);
  });

  it("cannot be published, and is no provider's SDK, for which Pulumi would download a plugin", () => {
    const packed = JSON.parse(readFileSync(path.join(installed, "package.json"), "utf8"));
    expect(packed.private).toBe(true);
    expect(packed.pulumi).toBeUndefined();
  });

  it("has a command that starts by itself", async () => {
    const program = path.join(installed, manifest.bin["kubeadm-ha"]);
    expect((await run(program, ["--version"])).stdout).toBe(`${manifest.version}\n`);
    expect((await run(program, ["--help"])).stdout).toMatch(/^ {2}status /m);
  });
});

describe("the library", () => {
  const exported = "HighlyAvailableCluster clusterFromStackFile\n";

  it("loads with require, and exports only the component and the program of a stack file", () => {
    const script = `console.log(...Object.keys(require("kubeadm-ha")).sort())`;
    expect(node("-e", script)).toEqual({ status: 0, stdout: exported, stderr: "" });
  });

  it("loads with import", () => {
    const script = `import { HighlyAvailableCluster as a, clusterFromStackFile as b } from "kubeadm-ha"; console.log(a.name, b.name)`;
    const result = node("--input-type=module", "-e", script);
    expect(result).toEqual({ status: 0, stdout: exported, stderr: "" });
  });

  it("changes nothing in the process when it is loaded", () => {
    const script = `
      // These keep registries in globals.
      for (const name of ["@pulumi/command", "zod"]) require(name);
      const snapshot = () => [Error.stackTraceLimit, Error.prepareStackTrace, Reflect.ownKeys(globalThis), Object.keys(process.env),
        process.eventNames().map((name) => [name, process.listenerCount(name)]), process.getActiveResourcesInfo()];
      const before = snapshot();
      require("kubeadm-ha");
      require("node:assert").deepStrictEqual(snapshot(), before);`;
    expect(node("-e", script)).toEqual({ status: 0, stdout: "", stderr: "" });
  });

  it("gives programs the schema and package.json, but no other file", () => {
    const script = `
      const load = (name) => require("kubeadm-ha/" + name);
      console.log(load("stack-file.schema.json").type, load("package.json").name);
      require("node:assert").throws(() => load("dist/cli/shared/project/stack.js"), { code: "ERR_PACKAGE_PATH_NOT_EXPORTED" });`;
    expect(node("-e", script)).toEqual({
      status: 0,
      stdout: "object kubeadm-ha\n",
      stderr: "",
    });
  });
});

describe("the types", () => {
  const program = `
    import * as pulumi from "@pulumi/pulumi";
    import { HighlyAvailableCluster, HighlyAvailableClusterArgs, clusterFromStackFile } from "kubeadm-ha";

    const args: HighlyAvailableClusterArgs = {
      kubernetes: { version: "1.37.2" },
      ssh: { user: "root", trustOnFirstUse: true },
      sshPrivateKey: pulumi.secret("key"),
      loadBalancer: { kind: "existing", endpoint: pulumi.output("192.0.2.10") },
      controlPlanes: [{ name: "cp1", address: pulumi.output("192.0.2.11"), machineId: "1" }],
    };
    const cluster = new HighlyAvailableCluster("prod", args, { protect: true });
    export const kubeconfig: pulumi.Output<string> = cluster.kubeconfig;
    export const names: pulumi.Output<string[]> = cluster.nodes.apply((nodes) => nodes.map(({ name }) => name));
    export const outputs = clusterFromStackFile();
  `;
  const mistakes = `
    import { HighlyAvailableCluster, HighlyAvailableClusterArgs } from "kubeadm-ha";
    export const kubernetes: HighlyAvailableClusterArgs["kubernetes"] = { version: 1.37 };
    export const endpoint = (cluster: HighlyAvailableCluster): number => cluster.endpoint;
  `;

  /** The errors in these programs and in the package's declarations, and all files that the compiler has read. */
  function check(compiler: string, options: object, programs: Record<string, string>) {
    for (const [name, text] of Object.entries(programs)) write(path.join(project, name), text);
    const all = { strict: true, target: "es2020", types: [], ...options };
    const script = `
      const ts = require(${JSON.stringify(path.join(checkout, "node_modules", compiler))});
      const { options } = ts.convertCompilerOptionsFromJson(${JSON.stringify(all)}, ".");
      const program = ts.createProgram(${JSON.stringify(Object.keys(programs))}, options);
      const name = (file) => require("node:path").relative(".", file.fileName);
      const errors = program.getSourceFiles().filter((file) => !name(file).startsWith(".."))
        .flatMap((file) => [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)])
        .map(({ file, messageText }) => name(file) + ": " + ts.flattenDiagnosticMessageText(messageText, " "));
      console.log(JSON.stringify({ errors, files: program.getSourceFiles().map(name) }));`;
    const { stdout, stderr } = node("-e", script);
    expect(stderr).toBe("");
    return JSON.parse(stdout) as { errors: string[]; files: string[] };
  }

  const ofPulumi = "@pulumi/pulumi/vendor/typescript@3.8.3/typescript.js";
  const classic = { module: "commonjs", moduleResolution: "node" };
  const modern = { module: "nodenext" };

  it.each([
    ["the TypeScript that Pulumi brings", ofPulumi, classic],
    ["today's TypeScript", "typescript", modern],
  ])("accept a valid program and refuse mistakes, with %s and without zod", (_, name, options) => {
    const { errors, files } = check(name, options, {
      "index.ts": program,
      "mistakes.ts": mistakes,
    });
    expect(errors).toEqual([
      expect.stringMatching(/^mistakes\.ts: Type 'number' is not assignable to type 'string'/),
      expect.stringMatching(/^mistakes\.ts: Type 'Output<string>' is not assignable to type 'num/),
    ]);
    expect(files).toContain("node_modules/kubeadm-ha/dist/library/args.d.ts");
    expect(files.filter((file) => file.includes("/zod/"))).toEqual([]);
  });
});
