// Joins the files of components/scripts into programs. A program is one self-contained text of bash, which Pulumi or a command sends to a
// host over SSH. Most steps need no program, because the step `prepare` has installed their scripts on the host. Only `prepare` itself, and
// the steps that must work on an unprepared host, bring a program. A "shared script" is a library of shell functions for several steps.
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";

import type { Role } from "../../config/facts/topology";
import type { HostAddress } from "../../config/schema/spec";
import { storedFormat } from "../state/format";
import { steps, type PrepareStep, type Step } from "../steps/steps";
import { assignments } from "../text/assignments";
import { hostLines } from "../text/records";
import { compact, withoutUsesLines } from "./compact";
import { networkVariables } from "./networkVariables";
import { preflightText } from "./preflightText";
import { scriptsOf } from "./sharedScripts";

/** The directory in which the step `prepare` installs the scripts on a host. `run STEP` in that directory starts a step. */
export const scriptsPath = "/usr/local/lib/kubeadm-ha/scripts";

/** The directory with everything that runs on hosts. */
const scriptsDirectory = join(__dirname, "..", "scripts");

/** Each script's path by its name. A host gets the scripts without our subdirectories, so no two scripts may have the same name. */
const pathByName = new Map(
  readdirSync(scriptsDirectory, { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".sh") || path.endsWith(".jq"))
    .map((path) => [basename(path, ".sh"), join(scriptsDirectory, path)]),
);

/**
 * Returns the text of a script by its name without `.sh`. For the few scripts about pod networks, `networkVariables` appends arrays.
 * `NAME.jq` becomes a script that sets `JQ_NAME` to the file's text, because a program on standard input has no files on the host.
 */
function scriptText(name: string): string {
  const file = pathByName.get(basename(name));
  if (file === undefined) throw new Error(`${scriptsDirectory} has no script ${basename(name)}`);
  const text = readFileSync(file, "utf8");
  if (!name.endsWith(".jq")) return withoutUsesLines(text) + networkVariables(name);
  const variable = `JQ_${basename(name, ".jq").toUpperCase().replaceAll("-", "_")}`;
  return assignments({ [variable]: text });
}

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
  const { shared, steps: stepScripts } = scriptsOf(roles);
  return new Map([
    ["run", scriptText("run")],
    ["check-format", `FORMAT=${storedFormat}\n${scriptText("check-format")}`],
    ["load.sh", scriptText("load")],
    ["load-order", shared.map((name) => `shared/${name}.sh\n`).join("")],
    ...shared.map((name) => [`shared/${name}.sh`, scriptText(name)] as const),
    ...stepScripts.map((name) => [`steps/${name}.sh`, scriptText(name)] as const),
  ]);
}

/** Returns the program that checks a host before anything is installed there. The program is tailored to these parameters of the step. */
export function preflightProgram(parameters: object): string {
  return `${formatGuard()}${compact(preflightText(scriptText, { ...parameters }))}run_step preflight\n`;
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

/** The shared scripts of the inspections, the steps that only read a host. */
const inspectionScripts = [
  "sections",
  "services",
  "log-files",
  "etcd-service",
  "settings-digest",
  "containerd-version",
  "drop-ins",
];

/**
 * Returns the program of a step that does not rely on installed scripts: some shared scripts, the step's own script, and the line that runs
 * the step. That line is the last one, so bash has read the whole program when the step begins.
 *
 * @param role whose shared scripts the program gets, if the step's definition has `program: "role"`.
 */
export function programOf(step: Step, role: Role = "control-plane"): string {
  // `program` is the kind of the step's program, and `needs` names further shared scripts (`StepDefinition` in steps/definition.ts).
  const { program, needs = [] } = steps[step];
  const withStepScripts = (...shared: readonly string[]): string[] => [...shared, ...needs, step];
  const runLine = `run_step ${step}\n`;
  switch (program) {
    case "role":
      // The step gets all shared scripts of a role.
      return (
        formatGuard() + joinedWithFileStarts(withStepScripts(...scriptsOf([role]).shared)) + runLine
      );
    case "inspection":
      // The step only reads, and gets a few helpers.
      return `${joinedScripts(withStepScripts(...inspectionScripts))}main; exit\n`;
    case "conversion": {
      // The step gets a control plane node's shared scripts, and those of `kubeadm-ha convert`.
      const { shared } = scriptsOf(["control-plane"]);
      return (
        joinedWithFileStarts(withStepScripts(...shared, "services", "conversion", "layout")) +
        runLine
      );
    }
    case "short":
      // Pulumi's state keeps this program, so `compact` removes its comments and indentation.
      return formatGuard() + compact(joinedScripts(withStepScripts())) + runLine;
    case "lock":
      // The step for the cluster's lock runs every few seconds. It does without `run_step`, which would write to the journal each time.
      return `${joinedScripts(withStepScripts())}main </dev/null; exit\n`;
    case "stream":
      // Data may follow this program on standard input. With the `exit` in its last line, bash never takes the data for commands.
      return `${formatGuard()}${joinedWithFileStarts(withStepScripts())}run_step ${step}; exit\n`;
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
    scriptText("launch/install"),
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
  const registries = `${scriptText("files")}${scriptText("registry-files")}undo_early_registries\n`;
  return formatGuard() + compact((hasRegistries ? registries : "") + scriptText("begin-teardown"));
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
  return `${executable([program, "close-connections"], { ...settings, SERVERS })}main\n`;
}

/** Returns the executable file with which keepalived checks a load balancer. */
export function checkProgram(settings: Readonly<Record<string, string>>): string {
  return `${executable(["check-load-balancer", "check-link"], settings)}main "$@"\n`;
}

function executable(names: readonly string[], settings: Readonly<Record<string, string>>): string {
  const header = "#!/bin/bash\n# Written by kubeadm-ha.\n";
  return header + assignments(settings) + compact(joinedScripts(names));
}

/** Returns the program that sets or removes a host's claim, the file that keeps a teardown from erasing a host that the stack still has. */
export function claimProgram(): string {
  return formatGuard() + compact(scriptText("claim"));
}
