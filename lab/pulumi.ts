import { spawn } from "node:child_process";
import { createWriteStream, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { createInterface } from "node:readline";

import yaml from "js-yaml";

import { Failure } from "./failure";
import type { Lab } from "./lab";
import { attached, attempt, run, type Result, type RunOptions } from "./process";
import { diagnostics, finishedLine, resourceCounts } from "./pulumiOutput";
import { hasState, releaseDeadLocks, stateDirectory } from "./state";
import { pulumiEnvironment } from "./toolchain/environment";
import { upstreamOf } from "./upstream";

/** The passphrase of all stacks of the lab. Their state only contains secrets of temporary machines. */
export const passphrase = "kubeadm-ha-lab";

/**
 * The salt for the passphrase. Without one Pulumi would write a new salt into the stack file, which is committed. The lab's stack files
 * contain this one, and it is added to others.
 */
export const encryptionSalt =
  "v1:oNtngf723hE=:v1:AR9f3FwIy3OBtM0Z:acoCHMm6+sa4wgz6qjLjE6eYv9Sn2w==";

/** Pulumi's commands with the option --config-file. */
const configured = new Set([
  ...["up", "update", "preview", "pre", "destroy", "dn", "down"],
  ...["refresh", "import", "watch", "config", "logs"],
]);

async function environment(lab: Lab): Promise<{ program: string; env: Record<string, string> }> {
  const { program, env } = await pulumiEnvironment();
  return {
    program,
    env: {
      ...env,
      PULUMI_BACKEND_URL: `file://${stateDirectory(lab)}`,
      PULUMI_CONFIG_PASSPHRASE: passphrase,
      PULUMI_STACK: lab.stack,
    },
  };
}

/**
 * The configuration file for Pulumi: the stack file, or a copy of it in the stack's folder if the lab's salt has to be added, or the
 * mirror to be removed after `up --upstream`.
 *
 * @returns its path.
 */
function configFile(lab: Lab): string {
  const text = readFileSync(lab.stackFile, "utf8");
  const upstream = upstreamOf(lab) !== undefined;
  if (!upstream && /^encryptionsalt:/m.test(text)) return lab.stackFile;
  const content = configuration(text, upstream);
  const file = path.join(lab.directory, "config.yaml");
  mkdirSync(lab.directory, { recursive: true, mode: 0o700 });
  writeFileSync(file, content, { mode: 0o600 });
  return file;
}

/** A stack file's text with the lab's salt, unless it has one, and without its mirror for `--upstream`. */
export function configuration(text: string, upstream: boolean): string {
  const document = (yaml.load(text) ?? {}) as Record<string, unknown>;
  const config = { ...(document.config as Record<string, unknown> | undefined) };
  if (upstream) for (const key of ["mirror", "kubeadm-ha:mirror"]) delete config[key];
  const salted = { encryptionsalt: encryptionSalt, ...document, config };
  return yaml.dump(salted, { lineWidth: -1, noRefs: true });
}

/** Adds `--config-file` to commands that have this option, unless the user has set it. */
export function withConfigFile(args: readonly string[], file: string): string[] {
  const [command, ...rest] = args;
  if (command === undefined || !configured.has(command)) return [...args];
  if (rest.some((arg) => /^--config-file(=|$)/.test(arg))) return [...args];
  return [command, "--config-file", file, ...rest];
}

/**
 * Creates the stack in the lab's backend if it is missing, and removes locks of killed Pulumi processes. Does not change files of the
 * checkout.
 */
export async function ensureStack(
  lab: Lab,
  report: (line: string) => void = (line) => void process.stderr.write(`${line}\n`),
): Promise<void> {
  if (releaseDeadLocks(lab) > 0) report("removed the lock of a Pulumi process that has ended");
  if (hasState(lab)) return;
  mkdirSync(stateDirectory(lab), { recursive: true, mode: 0o700 });
  const { program, env } = await environment(lab);
  // Created in a separate project folder, because Pulumi writes the salt into the stack file of its working directory.
  const folder = path.join(lab.directory, "new-stack");
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  writeFileSync(path.join(folder, "Pulumi.yaml"), "name: kubeadm-ha\nruntime: nodejs\n");
  const own = path.join(folder, `Pulumi.${lab.stack}.yaml`);
  writeFileSync(own, `encryptionsalt: ${encryptionSalt}\n`);
  const args = ["stack", "init", lab.stack, "--non-interactive", "--no-select"];
  await run(program, args, { cwd: folder, env, timeout: 60 });
}

/**
 * Runs Pulumi on the stack, and accepts any exit status.
 *
 * @param options.timeout in seconds. Default: 1800.
 */
export async function pulumi(
  lab: Lab,
  args: readonly string[],
  options: Pick<RunOptions, "timeout" | "env" | "input" | "onLine"> = {},
): Promise<Result> {
  await ensureStack(lab);
  const { program, env } = await environment(lab);
  // On real machines Pulumi takes no processor from the hosts. Here etcd would lose its leader while Pulumi starts the program.
  return attempt("nice", ["-n", "10", program, ...withConfigFile(args, configFile(lab))], {
    cwd: lab.root,
    timeout: 1800,
    ...options,
    env: { ...env, ...options.env },
  });
}

/** Runs Pulumi with this process's terminal, input and output. @returns its exit status. */
export async function pulumiAttached(lab: Lab, args: readonly string[]): Promise<number> {
  await ensureStack(lab);
  const { program, env } = await environment(lab);
  return attached(program, withConfigFile(args, configFile(lab)), { cwd: lab.root, env });
}

/** How to run a program. */
export interface Invocation {
  readonly program: string;
  readonly args: readonly string[];
  readonly options: Pick<RunOptions, "cwd" | "env">;
}

/** How to run one of the product's commands for the stack, with Pulumi's environment. */
export async function productCommand(
  lab: Lab,
  name: string,
  args: readonly string[],
): Promise<Invocation> {
  await ensureStack(lab);
  const { env } = await environment(lab);
  const own = ["--stack", lab.stack, "--config-file", configFile(lab)];
  const command = ["--require", "tsx/cjs", path.join("cli", "main.ts"), name];
  const options = { cwd: lab.root, env };
  return { program: process.execPath, args: [...command, ...args, ...own], options };
}

/** Runs `kubeadm-ha backup` for the stack, and accepts any exit status. */
export async function backup(lab: Lab, args: readonly string[] = []): Promise<Result> {
  const command = await productCommand(lab, "backup", args);
  return attempt(command.program, command.args, { ...command.options, timeout: 600 });
}

/** Runs `kubeadm-ha status` for the stack, accepts any exit status, and measures its time. */
export async function clusterStatus(
  lab: Lab,
  args: readonly string[] = [],
): Promise<Result & { readonly seconds: number }> {
  const command = await productCommand(lab, "status", args);
  const begin = performance.now();
  const result = await attempt(command.program, command.args, { ...command.options, timeout: 900 });
  return { ...result, seconds: (performance.now() - begin) / 1000 };
}

/** Runs `kubeadm-ha maintenance` for the stack, and accepts any exit status. Hosts that reboot shut down, and have to be started. */
export async function maintenance(
  lab: Lab,
  args: readonly string[],
  options: Pick<RunOptions, "onLine" | "signal">,
): Promise<Result> {
  const command = await productCommand(lab, "maintenance", [...args, "--yes"]);
  return attempt(command.program, command.args, { ...command.options, ...options, timeout: 3600 });
}

/** Runs `kubeadm-ha backup` with this process's terminal. @returns the exit status. */
export async function backupAttached(lab: Lab, args: readonly string[]): Promise<number> {
  const command = await productCommand(lab, "backup", args);
  return attached(command.program, command.args, command.options);
}

/** Runs `kubeadm-ha status` with this process's terminal. @returns the exit status. */
export async function clusterStatusAttached(lab: Lab, args: readonly string[]): Promise<number> {
  const command = await productCommand(lab, "status", args);
  return attached(command.program, command.args, command.options);
}

/**
 * `pulumi up` without prompts and without a preview. Pulumi's output goes to a log; resources that took some time are reported when
 * they are finished.
 *
 * Pulumi handles Ctrl-C itself: running commands on hosts end, and their results are saved.
 *
 * @returns the number of changes, such as "57 created".
 * @throws Failure with Pulumi's diagnostics if it fails.
 */
export async function pulumiUp(lab: Lab, report: (line: string) => void): Promise<string> {
  await ensureStack(lab, report);
  const { program, env } = await environment(lab);
  const log = path.join(lab.directory, "up.log");
  const flags = ["--yes", "--skip-preview", "--non-interactive", "--color", "never"];
  const args = withConfigFile(["up", ...flags], configFile(lab));
  const { code, output } = await streamed(program, args, { cwd: lab.root, env, log }, (line) => {
    const finished = finishedLine(line);
    if (finished !== undefined) report(finished);
  });
  if (code === 0) return resourceCounts(output) || "done";
  const problem = diagnostics(output) || output.split("\n").slice(-20).join("\n");
  throw new Failure(`pulumi up failed:\n${problem}\n  (all of its output: ${log})`);
}

/** Runs a program in this process's group, so that it also gets Ctrl-C. Its output goes to a file and, line by line, to a callback. */
async function streamed(
  program: string,
  args: readonly string[],
  options: { readonly cwd: string; readonly env: Record<string, string>; readonly log: string },
  onLine: (line: string) => void,
): Promise<{ code: number; output: string }> {
  const log = createWriteStream(options.log, { mode: 0o600 });
  const lines: string[] = [];
  const child = spawn(program, args, {
    cwd: options.cwd,
    env: { ...process.env, ...options.env },
    stdio: ["ignore", "pipe", "pipe"],
  });
  for (const stream of [child.stdout, child.stderr]) {
    createInterface({ input: stream }).on("line", (line) => {
      lines.push(line);
      log.write(`${line}\n`);
      onLine(line);
    });
  }
  const ignore = (): void => undefined;
  const end = (): void => void child.kill("SIGINT");
  process.on("SIGINT", ignore).on("SIGTERM", end).on("SIGHUP", end);
  try {
    const code = await new Promise<number>((resolve, reject) => {
      child.on("error", (error) =>
        reject(new Failure(`pulumi cannot be started: ${error.message}`)),
      );
      child.on("close", (status) => resolve(status ?? 128));
    });
    return { code, output: lines.join("\n") };
  } finally {
    process
      .removeListener("SIGINT", ignore)
      .removeListener("SIGTERM", end)
      .removeListener("SIGHUP", end);
    await new Promise<void>((resolve) => log.end(resolve));
  }
}
