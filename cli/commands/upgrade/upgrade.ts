// The main flow of `kubeadm-ha upgrade`. It works out the route (a release for each minor version up to the target), checks that the hosts
// can download everything, asks the user, and runs `pulumi up` once for each release. It stores nothing: after an interruption, the stack's
// state says where to go on.
import { minor, valid } from "semver";

import type { Plan } from "../../../components/plan/plan";
import { planText, refusalText } from "../../../components/plan/text";
import { heldKubeletsParameter } from "../../../components/render/kubernetes/versions";
import type { StackState } from "../../../components/state/state";
import { Failure, objectionText } from "../../../config/common/failure";
import { jsonText } from "../../../config/common/json";
import { heldPoolsOf } from "../../../config/facts/pools";
import type { NamedSpec } from "../../../config/schema/spec";
import type { StackFile } from "../../../config/sources/stackFile";
import type { Gaps } from "../../shared/gaps/gaps";
import { gapsOf, passwordsFor } from "../../shared/gaps/ofPlan";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { chooseStack } from "../../shared/project/configuration";
import { EditableStackFile } from "../../shared/project/editableStack";
import { pulumiUp } from "../../shared/project/pulumiUp";
import { readStack, type StackOptions } from "../../shared/project/stack";
import { appliedIn, hasLastRunEnded, type ClusterState } from "../../shared/project/state";
import { confirm } from "../../shared/terminal/confirm";
import { write as print } from "../../shared/terminal/print";
import { withProgress } from "../../shared/terminal/progress";
import {
  minorOfTarget,
  minorsBetween,
  positionOf,
  targetRelease,
  versionsOnRoute,
  type Position,
} from "../../shared/versions/route";
import { plansOf } from "../plan/command";
import { hopsOf, remarksOn } from "./hops";
import { canBeginUpgrade, reportText, type UpgradeReport } from "./report";
import { upgradeThroughVersions, versionChange } from "./runs";
import { UpgradeSurvey } from "./survey";

/** The options of `kubeadm-ha upgrade`. */
export interface UpgradeOptions extends StackOptions {
  /** The releases that the user has chosen for the minor versions on the way. */
  readonly via?: readonly string[];
  readonly dryRun?: true;
  readonly json?: true;
  readonly yes?: true;
}

/**
 * Shows the route to a version, and upgrades the cluster along it.
 *
 * @param wanted an exact release, such as 1.37.4, or a minor version, such as 1.37, for which a release is chosen.
 * @throws Failure if something prevents the upgrade, or a run fails.
 */
export async function upgrade(wanted: string, options: UpgradeOptions): Promise<void> {
  const chosen = chooseStack(options);
  const stack = await readStack(options, chosen);
  const { spec } = stack.settings;
  const { selected, stackFile } = await chosen;
  // A stack file without hosts means that the settings are in the user's program.
  if (!("controlPlanes" in stackFile.values)) {
    throw new Failure(
      "your program passes the cluster's settings as arguments, which this command cannot change",
      "raise kubernetes.version in the program by one minor version, run `pulumi up`, and repeat that",
    );
  }
  const file = new EditableStackFile(stackFile.fileName, stackFile.text?.project ?? "");
  const cluster = await stack.state();
  const state = appliedIn(cluster);
  const position = positionOf(state, spec);
  const hosts = new StackHosts(stack);
  const survey = new UpgradeSurvey(spec, hosts, (host) => passwordsFor(stack, host), state);
  const target = valid(wanted) ?? (await chooseRelease(minorOfTarget(wanted), position, survey));
  const doneText = arrivalText(spec, target);
  if (needsNoRun(target, spec, position, cluster)) {
    print(options.json ? jsonText(emptyReportAt(target)) : doneText);
    return;
  }

  const request = { target, via: options.via ?? [], position, stackFile, state };
  const routeReport = await withProgress("asking the hosts", reportOf(request, survey));
  const versions = routeReport.runs.map(({ kubernetes }) => kubernetes);
  let report = routeReport;
  let plans: Plan[] = [];
  try {
    if (canBeginUpgrade(routeReport)) {
      const previewing = file.withDraft([versionChange(versions[0] ?? target)], (configFile) =>
        previewFirstRun({ stack: options.stack, configFile }),
      );
      const preview = await withProgress("running the preview", previewing);
      plans = preview.plans;
      report = { ...routeReport, downloads: preview.downloads };
    }
  } finally {
    // The report is printed even if the preview fails.
    print(options.json ? jsonText(report) : reportText(report, spec));
  }
  if (!canBeginUpgrade(report)) {
    throw new Failure("the route is not clear; nothing was changed", {
      fix: "provide or correct what is listed above, and run this command again",
    });
  }
  const refused = plans.filter(({ refusals }) => refusals.length > 0);
  if (refused.length > 0) throw new Failure(refused.map(refusalText).join("\n"));
  if (!options.json) print(plans.map(firstRunText).join(""));
  if (options.dryRun) return;
  const question = "Only the last minor version can be rolled back. Go on?";
  await confirm({ cluster: spec, question, yes: options.yes });

  // The cluster's lock is held across all runs, so that nobody gets in between.
  const lock = await hosts.lock("kubeadm-ha upgrade");
  const { configFile } = options;
  const flags = [...selected, ...(configFile === undefined ? [] : ["--config-file", configFile])];
  const up = (): Promise<boolean> => lock.confirm().then(() => pulumiUp(flags, lock.holder));
  await upgradeThroughVersions({ versions, file, print, up });
  print(`\n${doneText}`);
}

/** Whether the stack file and the whole cluster have the target, and no run is unfinished. */
function needsNoRun(
  target: string,
  spec: NamedSpec,
  position: Position,
  cluster: ClusterState,
): boolean {
  const { verified, begun } = position;
  const isAtTarget =
    verified === target && begun === undefined && spec.kubernetes.version === target;
  // A worker pool can hold its kubelets at an older version. If the stack file has raised or removed that version, a run is needed.
  const lastHeldKubelets = appliedIn(cluster).applied("verify")?.["HELD_KUBELETS"];
  const arePoolsUpToDate = lastHeldKubelets === heldKubeletsParameter(spec).HELD_KUBELETS;
  return isAtTarget && arePoolsUpToDate && hasLastRunEnded(cluster);
}

async function chooseRelease(
  minorVersion: number,
  position: Position,
  survey: UpgradeSurvey,
): Promise<string> {
  const { releases } = await withProgress("asking for the releases", survey.offer([minorVersion]));
  return targetRelease(position, minorVersion, releases);
}

function arrivalText(spec: NamedSpec, version: string): string {
  const held = heldPoolsOf({ ...spec, kubernetes: { ...spec.kubernetes, version } }).map(
    ({ pool, kubeletVersion }) => `The pool ${pool} holds its kubelets at ${kubeletVersion}.\n`,
  );
  return `The cluster ${spec.name} has Kubernetes ${version}.\n${held.join("")}`;
}

interface UpgradeRequest {
  readonly target: string;
  readonly via: readonly string[];
  readonly position: Position;
  readonly stackFile: StackFile;
  readonly state: StackState;
}

/** Chooses the route, and asks the hosts what they cannot download for it. */
async function reportOf(request: UpgradeRequest, survey: UpgradeSurvey): Promise<UpgradeReport> {
  const { target, via, position } = request;
  const from = position.verified;
  // The hosts are also asked about the minor versions of the target and of an unfinished upgrade, not only about those in between.
  const endMinors = [position.begun ?? target, target].map((version) => minor(version));
  const offer = await survey.offer([...minorsBetween(position, target), ...endMinors]);
  const versions = versionsOnRoute(position, target, { via, offered: offer.releases });
  const hops = hopsOf(request.stackFile, request.state, versions);
  const missing = await survey.missing(from, hops, offer);
  return {
    version: 1,
    from,
    runs: hops.map(({ spec, etcd = null, intermediate = null }) => ({
      kubernetes: spec.kubernetes.version,
      etcd,
      intermediateEtcd: intermediate,
    })),
    missing,
    // The check for removed APIs is skipped if the upgrade has begun. It has passed then, and the API may be down until the upgrade ends.
    removedApis: position.begun === undefined ? await survey.removedApis(from, target) : [],
    warnings: [
      ...remarksOn(from, hops),
      ...(missing.packages.length > 0 ? offer.complaints : []),
      ...survey.warnings,
    ],
  };
}

function emptyReportAt(from: string): UpgradeReport {
  const missing = { checksums: [], packages: [], images: [], archives: [] };
  return { version: 1, from, runs: [], missing, removedApis: [], warnings: [] };
}

/**
 * Previews the first run on a copy of the stack file. The plans also show the user's other edits.
 *
 * @returns a plan for each cluster of the program, and as `downloads` what the hosts cannot download for that run.
 */
async function previewFirstRun(
  draft: StackOptions,
): Promise<{ plans: Plan[]; downloads: Gaps | undefined }> {
  const plans = await plansOf(draft);
  let downloads: Gaps | undefined;
  // The first plan that is not refused and gives an answer counts.
  for (const { run, refusals } of plans)
    if (run && refusals.length === 0) downloads ??= await gapsOf(run, draft);
  return { plans, downloads };
}

function firstRunText(plan: Plan): string {
  const warnings = plan.warnings.map((warning) => `warning: ${objectionText(warning)}\n`);
  return `${planText(plan).replace("This run", "The first run")}\n${warnings.join("")}`;
}
