// Makes and prints the plan. components/plan/ computes it from plain values. This file gets these values out of Pulumi's Outputs, and ends
// a run that the plan refuses.
import { appendFileSync } from "node:fs";

import * as pulumi from "@pulumi/pulumi";

import { etcdChecksumsOf } from "../../../config/checks/localFileProblems";
import type { ClusterConfig } from "../../../config/clusterConfig";
import { objectionText } from "../../../config/common/failure";
import { firstControlPlaneOf, hostsOf } from "../../../config/facts/topology";
import { recordOf } from "../../../config/settings/settingsRecord";
import { untilItAnswers } from "../../engine/firstContact";
import { isMocked } from "../../engine/isMocked";
import { digestOf, hasPlaceholder, withPlaceholdersNamed } from "../../engine/placeholders";
import { valueIfKnown } from "../../engine/settle";
import type { Downloaders } from "../../plan/downloads";
import type { IngressMove } from "../../plan/ingressMove";
import type { KeyChange } from "../../plan/keys/keyChange";
import { planFileVariable, type Plan } from "../../plan/plan";
import { planOf } from "../../plan/planOf";
import type { Rollout, WrittenPlan } from "../../plan/rollout";
import { closingText, planText, refusalText, summaryIfLong } from "../../plan/text";
import { askedOf, unfinishedOf, type Unfinished } from "../../plan/unfinished";
import { wantedOf } from "../../plan/wanted";
import { hasUsersCa } from "../../state/keyState";
import type { StackState } from "../../state/state";
import { addonsPart, clusterPart } from "../../steps/repeats";
import { registryFilesOf } from "../hosts/registries";

/**
 * What the rest of a run needs from its plan. `begun` and `ended` are the run's records for the state (runRecords.ts). `rollout`
 * lists the nodes' turns. `hasWork` says whether the plan has any action. `closing` is the last message of a run with work.
 */
export type AnnouncedPlan = Unfinished["next"] & {
  readonly rollout: Rollout;
  readonly ingressMove: IngressMove | undefined;
  readonly hasWork: boolean;
  readonly closing: string;
};

/**
 * Prints the plan of a run. The caller must not have registered any resource of the cluster yet, because the plan may refuse the run.
 *
 * @param name the name of the cluster's component.
 * @param encryptsSecrets whether the API servers encrypt Secrets in etcd.
 * @param keys the cluster's keys before and after this run.
 * @throws RunError if the plan refuses the run.
 */
export async function announcePlan(
  name: string,
  state: StackState,
  config: ClusterConfig,
  encryptsSecrets: boolean,
  keys: KeyChange,
): Promise<AnnouncedPlan> {
  const etcdCasDigest = config.etcdAccess?.authorities.apply((text) => digestOf(text));
  // Where a preview does not know a setting, its text has a placeholder.
  const wanted = wantedOf({
    ...config,
    secretFiles: await valueIfKnown(config.secretFiles),
    etcdCas: await valueIfKnown(etcdCasDigest),
    registryFiles: await valueIfKnown(registryFilesOf(config)),
    encryptsSecrets,
    keys,
    hasOwnCa: hasUsersCa(keys.next),
    hasChecksums: (release) => Object.keys(etcdChecksumsOf(config.spec, release)).length > 0,
    isUnknown: hasPlaceholder,
    now: new Date(),
  });
  const { runs } = state;
  const asked = askedOf(wanted);
  const unfinished = unfinishedOf(runs, asked);
  const {
    plan: planWithPlaceholders,
    rollout,
    ingressMove,
    downloaders,
    questions,
  } = planOf(state, wanted, unfinished);
  // The detour through JSON reaches every text of the plan, and replaces each placeholder for an unknown value with "(not known yet)".
  const plan = JSON.parse(withPlaceholdersNamed(JSON.stringify(planWithPlaceholders))) as Plan;

  // `kubeadm-ha plan` runs a preview, and names a file in this variable to get the plan as JSON.
  const planFile = process.env[planFileVariable];
  const written: WrittenPlan = {
    ...plan,
    run: {
      component: name,
      rollout,
      ...questions,
      ...(downloaders && { downloads: withHostAccess(downloaders, config) }),
    },
  };
  if (planFile) appendFileSync(planFile, `${JSON.stringify(written)}\n`);
  if (plan.refusals.length > 0) throw new pulumi.RunError(refusalText(plan));
  for (const warning of plan.warnings) void pulumi.log.warn(objectionText(warning));
  // A program that passes the settings as arguments may have several clusters, so the plan names its cluster.
  if (!isMocked()) await showPlan(plan, config.args !== undefined);
  // Steps that must be repeated after a failed run are postponed if their host does not answer. This run's records keep them unfinished.
  const postponed = await partsToPostpone(config, unfinished);
  const { next } = unfinishedOf(runs, asked, postponed);
  const closing = closingText(plan, state.applied("verify") === undefined);
  return { ...next, rollout, ingressMove, hasWork: plan.actions.length > 0, closing };
}

/**
 * A preview ends with the plan, right above Pulumi's question. A real run shows it as status lines, which Pulumi does not repeat at the
 * end. Pulumi only prints the first line of such a message, so each line is a message.
 */
async function showPlan(plan: Plan, isNamed: boolean): Promise<void> {
  if (pulumi.runtime.isDryRun())
    return pulumi.log.info(planText(plan, isNamed, summaryIfLong(plan)));
  const isEphemeral = true;
  for (const line of planText(plan, isNamed).split("\n"))
    await pulumi.log.info(line, undefined, undefined, isEphemeral);
}

/**
 * Adds what `kubeadm-ha plan --live` needs to reach the hosts that download. `unknown` lists the hosts that it must skip, because their
 * login or a download's address is still a placeholder. `settings` stands in for the stack file if a program passes arguments instead.
 */
function withHostAccess(
  downloaders: Downloaders,
  config: ClusterConfig,
): NonNullable<WrittenPlan["run"]["downloads"]> {
  const { spec, logins, bastion, args } = config;
  const isUnknown = (name: string): boolean =>
    hasPlaceholder(JSON.stringify([logins.get(name), bastion, spec.mirror, spec.registries]));
  const hosts = new Set([...downloaders.prepared, ...downloaders.withNewPods]);
  const unknown = [...hosts].filter(isUnknown);
  return { ...downloaders, unknown, ...(args && { settings: recordOf(config) }) };
}

/**
 * After a run that did not finish, the steps of the parts in `repeated` run once more. This function returns those parts that must wait for
 * a later run, because their host does not answer.
 *
 * A silent host may be the reason why the last run failed. A user who then reverts the stack file must not meet the same failure again.
 * Nothing is postponed in a preview, which contacts no host, or with a jump host, behind which the hosts cannot be tested directly.
 */
async function partsToPostpone(config: ClusterConfig, { repeated }: Unfinished): Promise<string[]> {
  if (pulumi.runtime.isDryRun() || config.bastion !== undefined) return [];
  const { name: first } = firstControlPlaneOf(config.spec);
  // The steps of the cluster and of the add-ons run on the first control plane node. Any other part is a host's name.
  const hostOf = (part: string): string =>
    [clusterPart, addonsPart].includes(part) ? first : part;
  const silentHosts = new Set<string>();
  const noteIfSilent = async (host: string): Promise<void> => {
    const login = config.logins.get(host);
    const limits = { attempts: 2, pause: 1_000, answer: 5_000 };
    if (login) await untilItAnswers(login, limits).catch(() => silentHosts.add(host));
  };
  const inMaintenance = hostsOf(config.spec)
    .filter(({ maintenance }) => maintenance)
    .map(({ name }) => name);
  const hosts = new Set([...repeated].map(hostOf));
  const hostsToAsk = [...hosts].filter((host) => !inMaintenance.includes(host));
  await Promise.all(hostsToAsk.map(noteIfSilent));
  for (const host of silentHosts) {
    const problem = `${host} does not answer, and may have a part of the changes of the last run, which did not finish`;
    const fix = `when ${host} is back, run \`pulumi up\` again; if it stays down for a while, set \`maintenance: true\` in its entry`;
    void pulumi.log.warn(objectionText({ problem, fix }));
  }
  return [...repeated].filter((part) => silentHosts.has(hostOf(part)));
}
