// Compiles the package into dist/. npm runs it: build.mjs prepack | prepare | postpack
//
// A clone runs its TypeScript sources and never reads dist/, so that folder exists only while npm packs it.
import { spawnSync } from "node:child_process";
import { chmodSync, cpSync, existsSync, readFileSync, realpathSync, rmSync } from "node:fs";
import path from "node:path";
import { fileURLToPath } from "node:url";

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), "..", "..");
const dist = path.join(root, "dist");

function clean() {
  rmSync(dist, { recursive: true, force: true });
}

function fail(message) {
  clean();
  process.stderr.write(`error: ${message}\n`);
  process.exit(1);
}

function build() {
  const compiler = path.join(root, "node_modules", "typescript", "bin", "tsc");
  if (!existsSync(compiler)) {
    fail(`the package cannot be built without TypeScript\n  fix: run \`npm ci\` in ${root}`);
  }
  clean();
  const project = path.join(root, "tsconfig.build.json");
  // Standard output is left to npm, which prints the tarball's name there.
  const { status } = spawnSync(process.execPath, [compiler, "--project", project], {
    stdio: ["ignore", process.stderr, process.stderr],
  });
  if (status !== 0) fail("the package could not be compiled");
  for (const scripts of ["components/scripts", "cli/commands/bundle/serve/serve.sh"]) {
    cpSync(path.join(root, scripts), path.join(dist, scripts), {
      recursive: true,
      filter: (file) => !path.basename(file).startsWith("."),
    });
  }
  const { bin } = JSON.parse(readFileSync(path.join(root, "package.json"), "utf8"));
  for (const file of Object.values(bin)) chmodSync(path.join(root, file), 0o755);
}

/** Whether npm works on this folder's own project, and not on one that depends on it. */
function isOwnProject() {
  const project = process.env.npm_config_local_prefix;
  return project !== undefined && realpathSync(project) === root;
}

const event = process.argv[2];
if (event === "postpack") clean();
// `prepare` is all that npm runs for a git URL. It also runs in every `npm ci` of a clone, which needs no build.
else if (event === "prepack" || !isOwnProject()) build();
