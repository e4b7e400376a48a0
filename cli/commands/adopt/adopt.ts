// The main flow of `kubeadm-ha adopt`, which prepares a stack for a cluster that already runs.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

import { Failure } from "../../../config/common/failure";
import { valueAt } from "../../../config/common/tree";
import { Connections } from "../../shared/setup/connections";
import { createStack, stackFileName, hasSettings, planStack } from "../../shared/setup/newStack";
import { overridesOf, proposedStack } from "../../shared/setup/options";
import { findProject, writeProject } from "../../shared/setup/project";
import { Questions } from "../../shared/setup/questions";
import { showResult } from "../../shared/setup/result";
import { parseTarget } from "../../shared/setup/target";
import { say } from "../../shared/terminal/print";
import { withProgress } from "../../shared/terminal/progress";
import { examine } from "./examine";
import { isReleased, ownerOf } from "./identity";
import { Logins, parseTargets } from "./logins";
import type { AdoptOptions } from "./options";
import { adoptOwnCluster } from "./own/adoptOwnCluster";
import { showCluster, showFindings } from "./report";
import { lossesText } from "./stackFileText";

/**
 * Reads the cluster of the control plane node at `address`, and writes a Pulumi project and a stack file that describe the cluster.
 * Obstacles keep the files from being written, and so do losses that the user has not accepted.
 *
 * @param address if it is missing, an existing stack file names the hosts, and the command rebuilds that stack's lost state.
 * @throws Failure
 */
export async function adopt(address: string | undefined, options: AdoptOptions): Promise<void> {
  if (address === undefined) return adoptByStackFile(options);
  if (options.configFile !== undefined) {
    throw new Failure("--config-file names the file of a stack whose state is lost", {
      fix: "leave either the host or that option out",
    });
  }
  const overrides = overridesOf(options);
  const firstTarget = parseTarget(address);
  const sshTargets = parseTargets(options.ssh);
  const jump = options.jump === undefined ? undefined : parseTarget(options.jump);
  const project = findProject();
  const questions = new Questions(options.yes === true);
  const connections = new Connections();
  const logins = await Logins.open(firstTarget, jump, sshTargets, {
    connections,
    questions,
    overrides,
  });
  const owningStack = await stackThatOwnsHost(logins, options);
  if (owningStack !== undefined) return adoptOwnCluster({ stack: owningStack });
  const stack = await planStack(project, options, questions);
  // Without a terminal, options must answer all questions. This names the missing options now, before the slow reading of the cluster.
  questions.requireAnswers();

  const { etcdCaKey } = options;
  const examineOptions = { connections, overrides, stack, etcdCaKey };
  const { findings, isChecked: ranAllChecks, found } = await examine(logins, examineOptions);
  if (found) showCluster(found.cluster, found.description.hosts, logins);
  showFindings(findings);
  const obstacles = findings.filter(({ kind }) => kind === "obstacle");
  if (obstacles.length > 0 || !found) throw obstaclesFailure(obstacles.length, ranAllChecks);
  const { description, text } = found;
  const losses = findings.filter(({ kind }) => kind === "loss");
  if (losses.length > 0 && options.acceptLosses !== true) {
    throw new Failure("the takeover would end what is listed under Losses; nothing was written", {
      fix: "follow the fixes there, or use --accept-losses, which keeps the list in the stack file",
    });
  }

  writeProject(project);
  writeMissingFiles(description.files);
  await withProgress(
    "creating the stack",
    createStack(stack, text + lossesText(losses), description.secrets),
  );
  showResult(project, stack, logins.access.keyFile, "take the cluster over");
  say(
    `Before that, read ${stack.fileName}, which has the cluster's keys encrypted, and run \`pulumi preview\`.`,
    valueAt(description.settings, "etcd.topology") === "existing"
      ? "Afterwards, run `kubeadm-ha status`, and export Pulumi's state (kubeadm-ha/docs/operate/backups.md#pulumis-state). You still back up etcd yourself."
      : "Afterwards, run `kubeadm-ha status` and `kubeadm-ha backup`.",
  );
}

function adoptByStackFile(options: AdoptOptions): Promise<void> {
  const { stack, configFile, ssh, sshKey, sshAgent, jump, settings, set, etcdCaKey } = options;
  if (
    [ssh, sshKey, sshAgent, jump, settings, set, etcdCaKey].some((option) => option !== undefined)
  ) {
    throw new Failure("without a host, the logins and the settings are those of the stack file", {
      fix: "name a control plane, as in `kubeadm-ha adopt admin@192.168.1.11`, or give only --stack",
    });
  }
  return adoptOwnCluster({ stack, configFile });
}

/**
 * Returns the stack's name if kubeadm-ha already manages the host that the user has named, and the stack's file still exists. The caller
 * then uses that file, which has more settings than the hosts can report.
 */
async function stackThatOwnsHost(
  logins: Logins,
  options: AdoptOptions,
): Promise<string | undefined> {
  const stack = options.stack ?? (process.env["PULUMI_STACK"] || proposedStack);
  const fileName = stackFileName(path.basename(stack));
  if (!hasSettings(fileName)) return undefined;
  // The file counts as this cluster's if its text has one of the host's IPv4 addresses.
  const addressesInFile: readonly string[] = readFileSync(fileName, "utf8").match(/[\d.]+/g) ?? [];
  const hasHost = logins.firstAddresses.some((address) => addressesInFile.includes(address));
  if (hasHost && (await isReleased(logins.first))) {
    throw new Failure(
      `${fileName} has the settings of a cluster that was released, and the takeover needs new ones; nothing was written`,
      "give that stack up first (kubeadm-ha/docs/operate/releasing.md). Then choose another name with --stack; or to use the same stack, keep a copy of its file, remove the section `config` from it, and run this command again",
    );
  }
  if (!hasHost || (await ownerOf(logins.first)) === undefined) return undefined;
  say(`This is a host of kubeadm-ha, so the logins and the settings are those of ${fileName}.`);
  return stack;
}

function obstaclesFailure(count: number, ranAllChecks: boolean): Failure {
  const what = count === 1 ? "an obstacle stands" : `${count} obstacles stand`;
  const more = ranAllChecks ? "" : ", which then checks the rest";
  return new Failure(`${what} in the way; nothing was written`, {
    fix: `follow the fixes above, and run this command again${more}`,
  });
}

/** Writes the files that the stack file names. A failed attempt may have left some, and `examine` has checked that their text is right. */
function writeMissingFiles(files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files).filter(([file]) => !existsSync(file))) {
    mkdirSync(path.dirname(name), { recursive: true });
    writeFileSync(name, text, { flag: "wx" });
  }
}
