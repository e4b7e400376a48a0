import { spawnSync } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import path from "node:path";
import { fileURLToPath } from "node:url";

/** The checkout that contains this file. */
const root = path.join(path.dirname(fileURLToPath(import.meta.url)), "..");

/**
 * Runs a TypeScript program of a checkout that may have no npm packages yet.
 *
 * @param file relative to the checkout.
 */
export async function startProgram(file) {
  checkNode();
  ensurePackages();
  const { register } = await import("tsx/cjs/api");
  register();
  createRequire(import.meta.url)(path.join(root, file));
}

/** Ends the process with a message if this Node.js is too old, which it can only be if with-node.sh has not started it. */
function checkNode() {
  const { engines } = JSON.parse(readFileSync(path.join(root, "package.json"), "utf8"));
  const oldest = Number(/\d+/.exec(engines.node));
  if (Number.parseInt(process.versions.node) >= oldest) return;
  fail(
    `this needs Node.js ${oldest} or later; ${process.execPath} is ${process.versions.node}. Start it with npm run, or with lab/with-node.sh, which download a newer one`,
  );
}

/**
 * Installs the npm packages if node_modules is missing or has other versions than package-lock.json. The installed versions are read
 * from npm's hidden lock file.
 */
function ensurePackages() {
  if (installed()) return;
  process.stderr.write("installing the npm packages …\n");
  // An interrupted installation must not leave the list of what was installed before it.
  rmSync(path.join(root, "node_modules", ".package-lock.json"), { force: true });
  const began = performance.now();
  // `npm ci` rejects a lock file without the packages of other platforms, which some registries do not have. This command also
  // installs the versions of the lock file, and does not change it.
  const args = ["install", "--no-save", "--no-audit", "--no-fund", "--loglevel=error"];
  const npm = spawnSync("npm", args, { cwd: root, stdio: ["ignore", "pipe", "inherit"] });
  if (npm.error) fail(`npm cannot be started: ${npm.error.message}`);
  if (npm.status !== 0)
    fail(`the npm packages could not be installed: npm install ended with ${npm.status}`);
  process.stderr.write(
    `npm packages: installed (${((performance.now() - began) / 1000).toFixed(0)} s)\n`,
  );
}

function installed() {
  const wanted = packagesOf("package-lock.json");
  const present = packagesOf("node_modules/.package-lock.json");
  if (wanted === undefined) fail("package-lock.json is missing or damaged: restore it from git");
  if (present === undefined) return false;
  return Object.entries(wanted).every(
    ([name, { version, optional }]) =>
      name === "" ||
      present[name]?.version === version ||
      (optional && present[name] === undefined),
  );
}

function packagesOf(file) {
  try {
    return JSON.parse(readFileSync(path.join(root, file), "utf8")).packages;
  } catch {
    return undefined;
  }
}

function fail(message) {
  process.stderr.write(`error: ${message}\n`);
  process.exit(1);
}
