// Joins the files of components/scripts into programs. A program is one self-contained text of bash, which Pulumi or a command sends to a
// host over SSH. Most steps run from the scripts that the step `prepare` has installed instead. A step has a program if it must work on an
// unprepared or damaged host, or with the scripts of any release.
import { createHash } from "node:crypto";

import type { Role } from "../../config/facts/topology";
import type { HostAddress } from "../../config/schema/spec";
import { storedFormat } from "../state/format";
import { steps, type PrepareStep, type Step } from "../steps/steps";
import { assignments } from "../text/assignments";
import { hostLines } from "../text/records";
import { compact } from "./compact";
import { preflightText } from "./preflightText";
import { sharedScriptsOf, sharedScriptsOfStep, stepsOf } from "./roleScripts";
import { scriptText, withImports } from "./scriptFiles";
import { usedCode } from "./usedCode";

/** The directory in which the step `prepare` installs the scripts on a host. `run STEP` in that directory starts a step. */
export const scriptsPath = "/usr/local/lib/kubeadm-ha/scripts";

/**
 * Returns a line of bash that ends a program if a later release of kubeadm-ha has prepared the host. `storedFormat` is the version number
 * of what this release stores. The line reads CLUSTER_ID, so it must come after the step's parameters. Pulumi's state has the line several
 * times for each host. To stay short, the line only calls a check that is installed on the host.
 */
export function formatGuard(): string {
  const check = `bash ${scriptsPath}/check-format ${storedFormat} \${CLUSTER_ID-}`;
  // The check refuses with exit code 3, and prints the reason on standard output, which is redirected to standard error here.
  // Any other failure is ignored, and its message is dropped. So a preparation can still repair a missing or damaged check.
  return `${check} >&2 2>/dev/null || (($? != 3)) || exit 3\n`;
}

/**
 * Returns the text of each script that a host gets, by its path below {@link scriptsPath}.
 *
 * @param roles the host's roles. A control plane node may be a load balancer, too.
 */
export function installedScripts(...roles: readonly Role[]): ReadonlyMap<string, string> {
  const [shared, stepScripts] = [sharedScriptsOf(roles), stepsOf(roles)];
  const loadOrder = [
    loadLines("all", shared),
    ...stepScripts.map((step) => loadLines(step, sharedScriptsOfStep(step))),
  ];
  return new Map([
    ["run", scriptText("run")],
    ["check-format", `FORMAT=${storedFormat}\n${scriptText("check-format")}`],
    ["load.sh", scriptText("load")],
    ["load-order", loadOrder.join("")],
    ...shared.map((name) => [`shared/${name}.sh`, scriptText(name)] as const),
    ...stepScripts.map((name) => [`steps/${name}.sh`, scriptText(name)] as const),
  ]);
}

function loadLines(step: string, scripts: readonly string[]): string {
  const rows = Map.groupBy(scripts, (_, index) => Math.floor(index / 20)).values();
  return [...rows].map((names) => `${step} ${names.join(" ")}\n`).join("");
}

/** Returns the program that checks a host before anything is installed there. The program is tailored to these parameters of the step. */
export function preflightProgram(parameters: object): string {
  return `${formatGuard()}${compact(preflightText({ ...parameters }))}run_step preflight\n`;
}

function joinedScripts(names: readonly string[]): string {
  return names.map(scriptText).join("");
}

/** Joins scripts, and records the line at which each begins, so that `unexpected` in lib.sh can name the file and the line of a failure. */
function joinedWithFileStarts(names: readonly string[]): string {
  const fileStart = (name: string): string =>
    name.endsWith(".jq") ? "" : `FILE_STARTS+=("$LINENO ${name}.sh")\n`;
  return names.map((name) => fileStart(name) + scriptText(name)).join("");
}

/** Returns the code of these scripts that `start` reaches. Pulumi's state keeps such a text, so it is as short as can be. */
function shortCode(names: readonly string[], start: string): string {
  return compact(usedCode(names.map(scriptText), start));
}

/**
 * Returns the program of a step that does not rely on installed scripts: the scripts that it uses, its own, and the line that runs it. That
 * line is the last one, so bash has read the whole program when the step begins.
 */
export function programOf(step: Step): string {
  const scripts = (...base: readonly string[]): string[] => withImports(base, step);
  const runLine = `run_step ${step}\n`;
  switch (steps[step].program) {
    case "command":
      return formatGuard() + joinedWithFileStarts(scripts("lib")) + runLine;
    case "inspection":
      return `${joinedScripts(scripts("sections"))}main; exit\n`;
    case "conversion":
      return joinedWithFileStarts(scripts("lib", "conversion")) + runLine;
    case "short":
      return formatGuard() + shortCode(scripts("lib"), runLine) + runLine;
    case "lock":
      return `${joinedScripts(scripts("lib"))}main </dev/null; exit\n`;
    case "stream":
      // With the `exit` in its last line, bash never takes the data for commands.
      return `${formatGuard()}${joinedWithFileStarts(scripts("lib"))}run_step ${step}; exit\n`;
    case undefined:
      throw new Error(`the step ${step} brings no program`);
  }
}

/** Returns the program that prepares a host: it unpacks the scripts of the host's roles, and runs the step from them. */
export function preparationProgram(step: PrepareStep, ...roles: readonly Role[]): string {
  const end = "END_OF_SCRIPT";
  // launch/install.sh defines the shell function `script`, which writes its input to a file below $NEW_SCRIPTS.
  const texts = [...installedScripts(...roles)].map(
    ([name, text]) => `script ${name} <<'${end}'\n${text}${end}\n`,
  );
  return [
    formatGuard(),
    scriptText("install"),
    ...texts,
    `source "$NEW_SCRIPTS/load.sh" "$NEW_SCRIPTS" ${step}\n`,
    `run_step ${step}\n`,
  ].join("");
}

/** A program that Pulumi uploads as a file. */
export interface Program {
  readonly text: string;
  /** SHA-256 of the text, in hexadecimal. */
  readonly digest: string;
}

const preparations = new Map<string, Program>();

/** Returns {@link preparationProgram} with its digest. The result is cached, because all hosts with the same roles share it. */
export function preparationOf(step: PrepareStep, roles: readonly Role[]): Program {
  const key = [step, ...roles].join(" ");
  const known = preparations.get(key);
  if (known !== undefined) return known;
  const text = preparationProgram(step, ...roles);
  const program = { text, digest: createHash("sha256").update(text).digest("hex") };
  preparations.set(key, program);
  return program;
}

/** Returns the short program that checks the digest of an uploaded program, and runs it. */
export function uploadRunner(): string {
  return compact(scriptText("run-upload"));
}

/**
 * Returns the program that starts the teardown which is installed on a host.
 *
 * @param hasRegistries whether the program also removes the files of the setting `registries`. They are written before the preparation,
 *   so a host may have them although no teardown is installed yet.
 */
export function teardownProgram(hasRegistries = false): string {
  const undo = "undo_early_registries\n";
  const registries = hasRegistries ? shortCode(withImports(["registry-files"]), undo) + undo : "";
  return formatGuard() + registries + compact(scriptText("begin-teardown"));
}

/**
 * Returns the program with which `kubeadm-ha bundle create` downloads the keyring of Kubernetes' apt repository, in the same way as a host.
 * The program's arguments are the repository and the file to write.
 */
export function keyringProgram(): string {
  // The shell function `apt_kubernetes_keyring` takes the command with which it downloads as its first argument.
  const download = 'download() { /usr/lib/apt/apt-helper download-file "$@" >/dev/null; }';
  return `${scriptText("debian-repositories")}${download}\napt_kubernetes_keyring download "$@"\n`;
}

/**
 * Returns the executable file of a guard, a service that keeps a client away from sick servers (docs/develop/design.md#the-guards).
 * Pulumi's state keeps this text, so the comments are removed.
 */
export function guardProgram(
  program: "guard" | "node-guard",
  servers: readonly HostAddress[],
  settings: Readonly<Record<string, string>>,
): string {
  // The servers are sorted, because a changed text restarts the guard, and another order in the stack file must not do that.
  const SERVERS = hostLines(servers.toSorted((a, b) => a.name.localeCompare(b.name, "en")));
  return `${executable(program, { ...settings, SERVERS })}main\n`;
}

/** Returns the executable file with which keepalived checks a load balancer. */
export function checkProgram(settings: Readonly<Record<string, string>>): string {
  return `${executable("check-load-balancer", settings)}main "$@"\n`;
}

function executable(script: string, settings: Readonly<Record<string, string>>): string {
  const header = "#!/bin/bash\n# Written by kubeadm-ha.\n";
  return header + assignments(settings) + compact(joinedScripts(withImports([], script)));
}

/** Returns the program that sets or removes a host's claim, the file that keeps a teardown from erasing a host that the stack still has. */
export function claimProgram(): string {
  return formatGuard() + compact(scriptText("claim"));
}
