// Checks the stack file that `kubeadm-ha adopt` is about to write.
import { existsSync } from "node:fs";

import { warningsOf } from "../../../config/checks/warnings";
import { splitFix } from "../../../config/common/failure";
import type { Problem } from "../../../config/common/problem";
import { valueAt } from "../../../config/common/tree";
import {
  InvalidStackFile,
  resolveSettings,
  type StackSettings,
} from "../../../config/settings/stackSettings";
import { readLocalFile } from "../../../config/sources/readLocalFile";
import type { StackFile } from "../../../config/sources/stackFile";
import type { SshRoute, Connections } from "../../shared/setup/connections";
import { preflight } from "../../shared/setup/preflight";
import { withProgress } from "../../shared/terminal/progress";
import { unchangeableSettings } from "./basics";
import type { WholeDescription } from "./describeCluster";
import type { Finding } from "./description";
import { note, obstacle, obstacleOf } from "./findings";
import { openedPortLosses } from "./firewall";
import type { FoundCluster } from "./foundCluster";
import { podNetworkLosses } from "./podNetwork";

/** Checks the new stack file as `pulumi up` will: its settings, and then the hosts. */
export async function checkPlannedStackFile(
  file: StackFile,
  cluster: FoundCluster,
  description: WholeDescription,
  [sshRoute, connections]: readonly [SshRoute, Connections],
): Promise<Finding[]> {
  const fileConflicts = Object.entries(description.files)
    .filter(([name, text]) => existsSync(name) && readLocalFile(name) !== text)
    .map(([name]) => obstacle(`this directory has another ${name}`, "move that file away"));
  const problems = validationProblems(file, description);
  if (problems.length > 0)
    return [
      ...fileConflicts,
      ...problems.flatMap((problem) => obstaclesOfProblem(problem, description)),
    ];
  // Some of the local files are not written yet.
  const settings = resolveSettings(file, { checksLocalFiles: false });
  // The user's --set and --settings may have overridden a value that the takeover cannot change.
  const forbiddenChanges = Object.entries(unchangeableSettings(cluster))
    .filter(([path, value]) => valueAt(settings.spec, path) !== value)
    .map(([path, value]) =>
      obstacle(
        `the cluster has ${value === undefined ? `no ${path}` : `${path}: ${value as string}`}, which the takeover cannot change`,
        "leave that setting out of --set and --settings",
      ),
    );
  const warnings = warningsOf(file, settings.spec).map(({ problem, fix }) => note(problem, fix));
  // The hosts are only checked against settings that the takeover could apply.
  const hostFindings =
    forbiddenChanges.length > 0 ? [] : await preflightFindings(settings, sshRoute, connections);
  const losses = [
    ...(await openedPortLosses(cluster, settings.spec)),
    ...(await podNetworkLosses(cluster, settings.spec)),
  ];
  return [...fileConflicts, ...forbiddenChanges, ...losses, ...warnings, ...hostFindings];
}

/** Validates the stack file. A missing local file is no problem if it is one of those that `adopt` will write beside the stack file. */
function validationProblems(file: StackFile, { files }: WholeDescription): readonly Problem[] {
  const validate = (options: { checksLocalFiles: boolean }): readonly Problem[] => {
    try {
      resolveSettings(file, options);
      return [];
    } catch (error) {
      if (error instanceof InvalidStackFile) return error.problems;
      throw error;
    }
  };
  const isAboutFileToWrite = ({ path }: Problem): boolean =>
    Object.hasOwn(files, String(valueAt(file.values, path)));
  const problems = validate({ checksLocalFiles: true }).filter(
    (problem) => !isAboutFileToWrite(problem),
  );
  // The first validation may have failed only for the files that are still to be written. The second one checks the settings alone.
  return problems.length > 0 ? problems : validate({ checksLocalFiles: false });
}

/** Turns a problem of the stack file into an obstacle, unless an obstacle about the same setting or key has been reported already. */
function obstaclesOfProblem({ path, message }: Problem, { findings }: WholeDescription): Finding[] {
  // A problem with a key of the cluster has a path such as `pki["ca.key"]`. Any other path is that of an ordinary setting.
  const [, key] = /^pki\["(.+)"\]$/.exec(path) ?? [];
  if (key === undefined) {
    const asksForSetting = ({ kind, fix }: Finding): boolean =>
      kind === "obstacle" && fix?.includes(`--set ${path}=`) === true;
    if (findings.some(asksForSetting)) return [];
    const fix =
      "correct that in the cluster, or in the stack file with --set PATH=VALUE, where null removes a setting";
    return [obstacle(`the stack file would be invalid at ${path}: ${message}`, fix)];
  }
  const isAboutKey = ({ kind, problem }: Finding): boolean =>
    kind === "obstacle" && problem.includes(`/${key}`);
  if (findings.some(isAboutKey)) return [];
  // The message is "PROBLEM; FIX". Its FIX is meant for a user who has set the key by hand, so the obstacle gets another fix.
  const [what = ""] = message.split("; ");
  const fix =
    "kubeadm-ha only takes keys like those in kubeadm-ha/docs/operate/certificates.md#your-own-cas-and-keys; rotate that one in the cluster first";
  return [obstacle(`the cluster's ${key} (${path}) ${what}`, fix)];
}

/** Runs the preflight on the hosts. Its problems become obstacles, and its warnings become notes. */
async function preflightFindings(
  settings: StackSettings,
  sshRoute: SshRoute,
  connections: Connections,
): Promise<Finding[]> {
  try {
    const checking = preflight(settings, sshRoute, connections);
    const { problems, warnings } = await withProgress("checking the requirements", checking);
    return [
      ...problems.flatMap(unmetRequirements),
      ...warnings.map((text) => findingIn("note", text)),
    ];
  } catch (error) {
    return [obstacleOf(error)];
  }
}

/**
 * Splits a preflight's message into obstacles. The message has a heading such as "w1: does not meet…", and then a line "  - WHAT; FIX"
 * for each thing that the host lacks. A message without such lines becomes one obstacle.
 */
function unmetRequirements(problem: string): Finding[] {
  const usualFix = "correct that on the host";
  const [heading = "", ...entries] = problem.split("\n  - ");
  if (entries.length === 0) return [findingIn("obstacle", problem, usualFix)];
  const hosts = /^(\S+): does not meet/m.exec(heading)?.slice(1) ?? [];
  return entries.map((entry) => {
    const [, what = entry, fix = usualFix] = /^(.*?); ([^]*)$/.exec(entry) ?? [];
    return obstacle(what, fix, hosts);
  });
}

/**
 * Turns a message of the preflight script, such as "w1: preflight: …", into a finding. The host's name moves into `hosts`, so that equal
 * findings of several hosts can be merged.
 */
function findingIn(kind: Finding["kind"], printed: string, usualFix?: string): Finding {
  const { problem: whole, fix = usualFix } = splitFix(printed);
  const [, host, problem = whole] = /^(\S+): preflight: ([^]*)$/.exec(whole) ?? [];
  return { kind, hosts: host === undefined ? [] : [host], problem, fix };
}
