import { warningsIn } from "../../../components/programs/warnings";
import { kubernetesRepository } from "../../../components/render/hosts/apt";
import { Failure } from "../../../config/common/failure";
import { forAll } from "../../shared/hosts/pool";
import { withProgress } from "../../shared/terminal/progress";
import { examineAfterwards } from "./afterwards";
import type { Cluster, ReachedNode } from "./cluster";
import type { ConvertOptions } from "./options";
import { endpointStage, layoutOf, planConversion, unfinishedTurnOf, type Plan } from "./plan";
import { adoptionLines, nextLines, nothingToConvert, planLines } from "./texts";
import { turnsOf, type ConversionTurns } from "./turns";

/** Whom a conversion tells and asks. */
export interface User {
  readonly say: (...lines: string[]) => void;
  /** @throws Failure unless the user agrees. */
  readonly confirm: (question: string) => Promise<void>;
}

/** Converts a cluster so that it can be adopted. It continues where an earlier run has ended. @throws Failure */
export async function convert(
  cluster: Cluster,
  options: ConvertOptions,
  { say, confirm }: User,
): Promise<void> {
  if (options.dryRun !== true) await cluster.lock();
  // The API, which the plan needs, may be down until this host is finished.
  const { begun } = await layoutOf(cluster.onFirst(), "");
  if (begun !== undefined) {
    say(`The conversion of ${begun} was interrupted, and must be finished first.`);
    if (options.dryRun === true) return;
    await confirm(`Finish ${begun}?`);
    await withProgress(`${begun}: converting`, cluster.onFirst(begun)("convert-node", {}));
  }

  const plan = await planConversion(cluster, options);
  const lines = planLines(plan);
  if (options.dryRun === true) {
    say(...(lines.length > 0 ? lines : [nothingToConvert]));
    say(...adoptionLines(await examineAfterwards(cluster, plan)));
  }
  if (plan.obstacles.length > 0) throw new Failure(plan.obstacles.join("\n"));
  if (options.dryRun === true) return;
  const turns = turnsOf(plan, options, say);
  // An earlier call has stopped while it waited for the applications of such a node.
  const awaited = plan.nodes.filter((node) => unfinishedTurnOf(node) === "returned");
  for (const node of awaited) await turns.end(node, "drain");
  if (lines.length === 0) return say(nothingToConvert);
  say(...lines);
  await confirm("Convert this cluster?");

  // No node is drained unless all have their packages. A node without a turn may still run the steps of other nodes' turns.
  const lacking = plan.nodes.filter(({ missingPrograms }) => missingPrograms.length > 0);
  const toStage = [...new Set([...plan.turns, ...lacking])];
  await withProgress(
    "downloading the packages",
    forAll(toStage, (node) => stage(plan, node)),
  );
  for (const node of plan.turns) {
    await turns.take(node, "drain", "converting", () => node.run("convert-node", {}));
    say(`${node.name} is converted.`);
  }
  if (plan.endpoint !== "") await moveToEndpoint(plan, turns);
  if (plan.endpoint !== "" || plan.keysFolder !== "") {
    const records = {
      KEYS_FOLDER: plan.keysFolder,
      ENDPOINT: plan.endpoint,
      MOVES_CALICO: plan.movesCalico ? "yes" : "no",
    } as const;
    const printed = await withProgress(
      "changing the ConfigMaps",
      plan.controlPlanes[0].run("convert-records", records),
    );
    for (const warning of warningsIn(printed)) say(`warning: ${warning}`);
  }
  say(...nextLines(plan));
}

function stage(plan: Plan, { run, version }: ReachedNode): Promise<string> {
  return run("stage-conversion", {
    KEYS_FOLDER: plan.keysFolder,
    CONTAINERD_PACKAGE: plan.containerdPackage,
    KUBERNETES_VERSION: version,
    KUBERNETES_REPOSITORY: kubernetesRepository(version),
  });
}

async function moveToEndpoint(plan: Plan, turns: ConversionTurns): Promise<void> {
  for (const node of plan.controlPlanes)
    await withProgress(
      `${node.name}: adding the endpoint to its certificate`,
      endpointStage(plan, node, "certify"),
    );
  for (const node of plan.nodes)
    await turns.take(node, "restart", "moving to the endpoint", () =>
      endpointStage(plan, node, "use"),
    );
}
