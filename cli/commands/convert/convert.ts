// The main flow of `kubeadm-ha convert`, which changes a cluster such as kubespray's so that `kubeadm-ha adopt` accepts it: packages in
// place of binaries, keys in /etc/kubernetes/pki, and a load balancer in place of proxies on localhost.
import { warningsIn } from "../../../components/programs/warnings";
import { kubernetesRepository } from "../../../components/render/hosts/apt";
import { Failure } from "../../../config/common/failure";
import { forAllHosts } from "../../shared/hosts/pool";
import { withProgress } from "../../shared/terminal/progress";
import { examineAfterwards } from "./afterwards";
import type { ClusterToConvert, ReachedNode } from "./cluster";
import type { ConvertOptions } from "./options";
import {
  runEndpointStage,
  layoutOf,
  planConversion,
  unfinishedTurnOf,
  type ConversionPlan,
} from "./plan";
import { adoptionLines, nextLines, nothingToConvert, planLines } from "./texts";
import { turnsOf, type ConversionTurns } from "./turns";

/** How a conversion prints messages and asks questions. */
export interface User {
  readonly say: (...lines: string[]) => void;
  /** @throws Failure unless the user agrees. */
  readonly confirm: (question: string) => Promise<void>;
}

/** Converts a cluster so that it can be adopted. It continues where an interrupted conversion has stopped. @throws Failure */
export async function convert(
  cluster: ClusterToConvert,
  options: ConvertOptions,
  { say, confirm }: User,
): Promise<void> {
  if (options.dryRun !== true) await cluster.lock();
  // If the named host's conversion was interrupted, the API may be down, so that conversion is finished before the planning. `layoutOf`
  // needs no API. Only the API could tell the directory of the keys, so that argument stays empty.
  const unknownKeysDirectory = "";
  const { interruptedNode } = await layoutOf(cluster.onFirst(), unknownKeysDirectory);
  if (interruptedNode !== undefined) {
    say(`The conversion of ${interruptedNode} was interrupted, and must be finished first.`);
    if (options.dryRun === true) return;
    await confirm(`Finish ${interruptedNode}?`);
    await withProgress(
      `${interruptedNode}: converting`,
      cluster.onFirst(interruptedNode)("convert-node", {}),
    );
  }

  const plan = await planConversion(cluster, options);
  const planText = planLines(plan);
  // A dry run shows its plan even if there are obstacles, and then fails for them like a real conversion.
  if (options.dryRun === true) {
    say(...(planText.length > 0 ? planText : [nothingToConvert]));
    say(...adoptionLines(await examineAfterwards(cluster, plan)));
  }
  if (plan.obstacles.length > 0) throw new Failure(plan.obstacles.join("\n"));
  if (options.dryRun === true) return;
  const turns = turnsOf(plan, options, say);
  // An interrupted conversion may have left a turn in the state "returned": the node takes pods again, but the wait for its applications
  // has not ended. That wait is finished first.
  const stillWaiting = plan.nodes.filter((node) => unfinishedTurnOf(node) === "returned");
  for (const node of stillWaiting) await turns.end(node, "drain");
  if (planText.length === 0) return say(nothingToConvert);
  say(...planText);
  await confirm("Convert this cluster?");

  // All packages are downloaded before the first drain. A node that is not drained may still lack programs such as jq and kubectl, which
  // it needs to run the other nodes' turns.
  const lackingPrograms = plan.nodes.filter(({ missingPrograms }) => missingPrograms.length > 0);
  const nodesToPrepare = [...new Set([...plan.nodesToDrain, ...lackingPrograms])];
  await withProgress(
    "downloading the packages",
    forAllHosts(nodesToPrepare, (node) => downloadPackages(plan, node)),
  );
  for (const node of plan.nodesToDrain) {
    await turns.take(node, "drain", "converting", () => node.run("convert-node", {}));
    say(`${node.name} is converted.`);
  }
  if (plan.endpoint !== "") await moveToEndpoint(plan, turns);
  // The step `convert-records` comes last. It writes both changes into the cluster's ConfigMaps, such as kubeadm's and kube-proxy's.
  if (plan.endpoint !== "" || plan.keysDirectory !== "") {
    const parameters = {
      KEYS_FOLDER: plan.keysDirectory,
      ENDPOINT: plan.endpoint,
      MOVES_CALICO: plan.movesCalico ? "yes" : "no",
    } as const;
    const printed = await withProgress(
      "changing the ConfigMaps",
      plan.controlPlanes[0].run("convert-records", parameters),
    );
    for (const warning of warningsIn(printed)) say(`warning: ${warning}`);
  }
  say(...nextLines(plan));
}

/** Downloads a node's packages, and installs the programs that the conversion needs there. */
function downloadPackages(plan: ConversionPlan, { run, version }: ReachedNode): Promise<string> {
  return run("stage-conversion", {
    KEYS_FOLDER: plan.keysDirectory,
    CONTAINERD_PACKAGE: plan.containerdPackage,
    KUBERNETES_VERSION: version,
    KUBERNETES_REPOSITORY: kubernetesRepository(version),
  });
}

/**
 * Moves the cluster to the new endpoint, without a drain. The stage "certify" first adds the endpoint to all API servers' certificates.
 * The stage "use" then points each node's kubeconfigs at the endpoint.
 */
async function moveToEndpoint(plan: ConversionPlan, turns: ConversionTurns): Promise<void> {
  for (const node of plan.controlPlanes)
    await withProgress(
      `${node.name}: adding the endpoint to its certificate`,
      runEndpointStage(plan, node, "certify"),
    );
  for (const node of plan.nodes)
    await turns.take(node, "restart", "moving to the endpoint", () =>
      runEndpointStage(plan, node, "use"),
    );
}
