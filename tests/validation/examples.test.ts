// The programs in examples/ against the packed package and their providers' real types. No provider's plugin is installed or run.
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { attempt, run } from "../../lab/process";
import { outsideOfCheckout, packedPackage } from "../support/package";
import { root } from "../support/stackFiles";

jest.setTimeout(600 * 1000);

const examples = path.join(root, "examples");
const programs = readdirSync(examples).filter((name) =>
  existsSync(path.join(examples, name, "index.ts")),
);
const folder = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-examples-"));
const options = { cwd: folder, env: outsideOfCheckout(), timeout: 600 };
const manifestIn = (at: string) => JSON.parse(readFileSync(path.join(at, "package.json"), "utf8"));

/** One resource that each program must get to. */
const lastOf: Record<string, string> = {
  applications: "kubernetes:core/v1:Service web",
  hetzner: "command:remote:Command cluster-verify",
  production: "command:remote:Command cluster-verify",
  proxmox: "command:remote:Command cluster-verify",
};

beforeAll(async () => {
  cpSync(path.join(__dirname, "examples"), folder, { recursive: true });
  // It installs what package-lock.json has, too. A provider's script would download its plugin.
  await run("npm", ["install", "--ignore-scripts", "--no-save", await packedPackage()], options);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe.each(programs)("examples/%s", (name) => {
  it("names the versions that are checked here", () => {
    const { dependencies, devDependencies } = manifestIn(path.join(examples, name));
    expect(manifestIn(folder).dependencies).toMatchObject({ ...dependencies, ...devDependencies });
  });

  it("has no type errors, and registers its resources on mocks", async () => {
    const filter = (file: string) => path.basename(file) !== "node_modules";
    cpSync(path.join(examples, name), path.join(folder, name), { recursive: true, filter });
    const compiler = ["node_modules/typescript/bin/tsc", "--project", name];
    expect(await attempt("node", compiler, options)).toMatchObject({ code: 0, stdout: "" });
    const { stdout } = await run("node", ["onMocks.mjs", `./${name}/index.js`], options);
    expect(JSON.parse(stdout.trim().split("\n").at(-1)!)).toContain(lastOf[name]);
  });
});
