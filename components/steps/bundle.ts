import { readFileSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";

import type { Role } from "../../config/facts/topology";
import type { PrepareStep, Step } from "./steps";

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

const ofEveryHost = ["lib", "changes", "packages", "prepare-base", "maintenance", "monitoring"];
const ofEveryNode = [
  "containerd",
  "containerd-drop-ins",
  "inotify",
  "certificates",
  "node",
  "drain",
  "kubelet",
];
const ofNodeUpdates = ["update-node", "former-node", "node-proof"];
/** What hosts that may have an etcd member have, stacked or external. */
const ofEtcdMembers = [
  ...["ports", "members", "etcdctl", "versions"],
  ...["schedule", "snapshots", "repository", "restore"],
];

/** What the steps of a host share, by role. */
const sharedScripts: Readonly<Record<Role, readonly string[]>> = {
  "load-balancer": [...ofEveryHost, "ports", "load-balancer", "teardown-load-balancer"],
  etcd: [...ofEveryHost, ...ofEtcdMembers, "certificates", "etcd-member", "teardown-etcd"],
  "control-plane": [
    ...[...ofEveryHost, ...ofEtcdMembers, ...ofEveryNode, "cluster", "check-upgrade"],
    ...["control-plane-files", "former-manifests", "readings", "etcd-programs"],
    ...["join-control-plane", "static-pods", "kubeadm-certificates", "kubeadm-upgrade"],
    ...[...ofNodeUpdates, "cluster-proof", "control-plane-proof", "first-node"],
    // It may have been a load balancer in a first run that failed.
    ...["teardown-load-balancer", "teardown-node", "teardown-control-plane"],
  ],
  worker: [...ofEveryHost, ...ofEveryNode, ...ofNodeUpdates, "ports", "worker", "teardown-node"],
};

/** Steps for backups of etcd, and those that restore one. The last four are run by `npm run backup`. */
const backupSteps = [
  ...(["schedule-backups", "check-backups", "fetch-snapshot", "stop-etcd"] as const),
  ...(["backup", "list-backups", "rehearse-restore", "keep-stack"] as const),
];

/** Steps of every host for the setting `monitoring`. */
const monitoringSteps: readonly Step[] = ["configure-monitoring", "remove-monitoring"];

/** Steps that `npm run maintenance` runs on every host. */
const maintenanceSteps = [
  ...(["plan-maintenance", "begin-maintenance", "verify-host", "end-maintenance"] as const),
];

/** Steps of `npm run status` and `npm run drill`. */
const statusAndDrillSteps = ["observe", "begin-drill"] as const;

/** The steps that a host may have to run, by role. */
const installedSteps: Readonly<Record<Role, readonly Step[]>> = {
  "load-balancer": [
    "prepare-load-balancer",
    "configure-load-balancer",
    "verify-load-balancer",
    "teardown",
    ...statusAndDrillSteps,
    ...maintenanceSteps,
    ...monitoringSteps,
  ],
  etcd: [
    ...(["prepare-etcd", "certificates-etcd", "join-etcd", "teardown"] as const),
    ...statusAndDrillSteps,
    ...(["init-etcd", "check-etcd-members", "reconcile-etcd-members", "restore-etcd"] as const),
    ...backupSteps,
    "write-metrics",
    ...maintenanceSteps,
    ...monitoringSteps,
  ],
  "control-plane": [
    ...(["prepare-node", "certificates-control-plane", "join", "teardown"] as const),
    ...statusAndDrillSteps,
    ...(["update-control-plane", "renew-certificates"] as const),
    ...(["init", "check-members", "addons", "reconcile-members", "verify", "probe"] as const),
    "restore-control-plane",
    ...backupSteps,
    "write-metrics",
    ...maintenanceSteps,
    ...monitoringSteps,
  ],
  worker: [
    ...(["prepare-node", "certificates-worker", "join", "update-worker", "teardown"] as const),
    ...maintenanceSteps,
    ...monitoringSteps,
  ],
};

/**
 * A script of `components/scripts`, by its name without `.sh`. Comment lines are left empty, because the state has the text twice
 * for each host; line numbers in messages stay true. The mark of our files is no comment, but part of a text that a script writes.
 */
function script(name: string): string {
  const file = files.get(basename(name));
  if (file === undefined) throw new Error(`${folder} has no ${basename(name)}.sh`);
  const text = readFileSync(file, "utf8");
  return text.replace(/^ *# (?!Written by kubeadm-ha|shellcheck ).*$/gm, "");
}

/**
 * The scripts of a host as text by their path below {@link scriptsPath}.
 *
 * @param roles a control plane may be a load balancer, too.
 */
export function installedScripts(...roles: readonly Role[]): ReadonlyMap<string, string> {
  const names = roles.flatMap((role) => [
    ...sharedScripts[role].map((name) => `shared/${name}`),
    ...installedSteps[role].map((name) => `steps/${name}`),
  ]);
  return new Map([
    ["run", script("launch/run")],
    ["load.sh", script("launch/load")],
    ...names.map((name) => [`${name}.sh`, script(name)] as const),
  ]);
}

/** The program of a preflight, which runs before anything is installed on a host. */
export function preflightProgram(): string {
  const shared = ["lib", "versions", "peers", "preflight-warnings"].map((name) => `shared/${name}`);
  return `${[...shared, "steps/preflight"].map(script).join("")}run_step preflight\n`;
}

/** The program of a preparation: it brings the scripts of the host's roles, and runs the step from them. */
export function preparationProgram(step: PrepareStep, ...roles: readonly Role[]): string {
  const end = "END_OF_SCRIPT";
  const texts = [...installedScripts(...roles)].map(
    ([name, text]) => `script ${name} <<'${end}'\n${text}${end}\n`,
  );
  return [
    script("launch/install"),
    ...texts,
    `source "$NEW_SCRIPTS/load.sh" "$NEW_SCRIPTS" ${step}\n`,
    `run_step ${step}\n`,
  ].join("");
}

/** The program of a teardown, which runs the one that is installed on the host. */
export function teardownProgram(): string {
  return script("launch/begin-teardown");
}

/** The program that claims a host for its stack, or releases it. */
export function claimProgram(): string {
  return script("launch/claim");
}
