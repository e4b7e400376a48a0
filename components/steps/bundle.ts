import { createHash } from "node:crypto";
import { readFileSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";

import type { Role } from "../../config/facts/topology";
import { storedFormat } from "../format";
import { networkVariables } from "../network/scriptVariables";
import { compact } from "./compact";
import { preflightText } from "./preflightText";
import { scriptsOf } from "./roleScripts";
import type { ConversionStep, InspectionStep, PrepareStep, RegistryStep } from "./steps";
import type { TurnSteps } from "./turnSteps";

/** Where the preparation installs the scripts on a host; `run` in it takes a step's name. */
export const scriptsPath = "/usr/local/lib/kubeadm-ha/scripts";

/** Everything that runs on hosts. */
const folder = join(__dirname, "..", "scripts");

/** Each script's file by its name. Hosts have no folders by subject, so no two scripts may have the same name. */
const files = new Map(
  readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".sh"))
    .map((path) => [basename(path, ".sh"), join(folder, path)]),
);

/** A script of `components/scripts`, by its name without `.sh`. Those about pod networks end with what is known of these. */
function script(name: string): string {
  const file = files.get(basename(name));
  if (file === undefined) throw new Error(`${folder} has no ${basename(name)}.sh`);
  return readFileSync(file, "utf8") + networkVariables(name);
}

/**
 * A line that ends a program on a host that a later release has prepared. It follows the parameters. The host has the check itself, because
 * Pulumi's state has this line several times for each host. A missing or damaged check refuses nothing, so that a preparation can repair it.
 */
export function formatGuard(): string {
  const check = `bash ${scriptsPath}/check-format ${storedFormat} \${CLUSTER_ID-}`;
  return `${check} >&2 2>/dev/null || (($? != 3)) || exit 3\n`;
}

/**
 * The scripts of a host as text by their path below {@link scriptsPath}.
 *
 * @param roles a control plane may be a load balancer, too.
 */
export function installedScripts(...roles: readonly Role[]): ReadonlyMap<string, string> {
  const { shared, steps } = scriptsOf(roles);
  return new Map([
    ["run", script("run")],
    ["check-format", `FORMAT=${storedFormat}\n${script("check-format")}`],
    ["load.sh", script("load")],
    ["load-order", shared.map((name) => `shared/${name}.sh\n`).join("")],
    ...shared.map((name) => [`shared/${name}.sh`, script(name)] as const),
    ...steps.map((name) => [`steps/${name}.sh`, script(name)] as const),
  ]);
}

/** The program of a preflight with exactly these parameters. It runs before anything is installed on a host. */
export function preflightProgram(parameters: object): string {
  return `${formatGuard()}${compact(preflightText(script, { ...parameters }))}run_step preflight\n`;
}

const registryLibraries: Readonly<Record<RegistryStep, readonly string[]>> = {
  "check-registries": ["lib", "proxy", "registry-client"],
  "configure-registries": [
    ...["lib", "commands", "lock", "baseline", "files"],
    ...["etcd-service", "settings-digest", "adoptee", "prepare-base", "registry-files"],
  ],
};

/** The program of a step for `registries`, which may run before anything is installed on a host. */
export function registryProgram(step: RegistryStep): string {
  const text = compact([...registryLibraries[step], step].map(script).join(""));
  return `${formatGuard()}${text}run_step ${step}\n`;
}

/** The program of a step that only reads. bash has read all of it when `main` begins. */
export function inspectionProgram(step: InspectionStep): string {
  const shared = [
    "sections",
    "services",
    "log-files",
    "etcd-service",
    "settings-digest",
    "containerd-version",
    "drop-ins",
    ...(step === "read-etcd-service" || step === "read-node" ? ["debian"] : []),
    ...(step === "try-test-pods" ? ["test-objects"] : []),
  ];
  return `${[...shared, step].map(script).join("")}main; exit\n`;
}

/** The program of `lock-cluster`. It runs every few seconds, so it is short, and writes nothing to the journal. */
export function lockProgram(): string {
  const shared = ["lib", "words", "lock", "maintenance", "turn-record", "cluster-lock"];
  return `${[...shared, "lock-cluster"].map(script).join("")}main </dev/null; exit\n`;
}

/** The steps that a command can bring with the shared scripts of a role. */
export type BroughtStep = "hand-over" | "read-route" | "compare-objects" | keyof TurnSteps;

/** The scripts that only such a step needs, and that no host has. */
const broughtLibraries: Partial<Record<BroughtStep, readonly string[]>> = {
  "hand-over": ["hand-over-files", "hand-over-records"],
  "read-route": ["debian-trial"],
};

/** The program of such a step. It needs nothing that is installed, so it also works with the scripts of another version, or without any. */
export function broughtProgram(step: BroughtStep, role: Role): string {
  const own = [...(broughtLibraries[step] ?? []), step];
  const text = [...scriptsOf([role]).shared, ...own].map(script).join("");
  return `${formatGuard()}${text}run_step ${step}\n`;
}

/** The program of a step of `kubeadm-ha convert`, for a node that no stack has yet. */
export function conversionProgram(step: ConversionStep): string {
  const { shared } = scriptsOf(["control-plane"]);
  return `${[...shared, "services", "conversion", "layout", step].map(script).join("")}run_step ${step}\n`;
}

/** The program of a preparation: it brings the scripts of the host's roles, and runs the step from them. */
export function preparationProgram(step: PrepareStep, ...roles: readonly Role[]): string {
  const end = "END_OF_SCRIPT";
  const texts = [...installedScripts(...roles)].map(
    ([name, text]) => `script ${name} <<'${end}'\n${text}${end}\n`,
  );
  return [
    formatGuard(),
    script("launch/install"),
    ...texts,
    `source "$NEW_SCRIPTS/load.sh" "$NEW_SCRIPTS" ${step}\n`,
    `run_step ${step}\n`,
  ].join("");
}

/** A program that is uploaded. */
export interface Program {
  readonly text: string;
  /** SHA-256 of the text, in hexadecimal. */
  readonly digest: string;
}

const preparations = new Map<string, Program>();

/** The program of {@link preparationProgram} with its digest. All hosts with the same roles share one. */
export function preparationOf(step: PrepareStep, roles: readonly Role[]): Program {
  const key = [step, ...roles].join(" ");
  const known = preparations.get(key);
  if (known !== undefined) return known;
  const text = preparationProgram(step, ...roles);
  const program = { text, digest: createHash("sha256").update(text).digest("hex") };
  preparations.set(key, program);
  return program;
}

/** The program that checks an uploaded preparation, and runs it. */
export function uploadRunner(): string {
  return compact(script("run-upload"));
}

/** The program of a teardown, which runs the one that is installed on the host. */
export function teardownProgram(hasRegistries = false): string {
  const registries = `${script("files")}${script("registry-files")}undo_early_registries\n`;
  return formatGuard() + compact((hasRegistries ? registries : "") + script("begin-teardown"));
}

/** The program with which `kubeadm-ha bundle create` gets Kubernetes' keyring as a host does. Its arguments are a repository and a file. */
export function keyringProgram(): string {
  const download = 'download() { /usr/lib/apt/apt-helper download-file "$@" >/dev/null; }';
  return `${script("debian-repositories")}${download}\napt_kubernetes_keyring download "$@"\n`;
}

/** The program that claims a host for its stack, or releases it. */
export function claimProgram(): string {
  return formatGuard() + compact(script("claim"));
}
