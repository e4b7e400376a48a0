// The command lines of `kubeadm-ha volumes list`, `move`, `empty` and `cancel`. A local volume is a directory on one node, so its pods can
// only run there until the data are moved.
import type { Command } from "commander";

import { formatList } from "../../../components/plan/words";
import { Failure } from "../../../config/common/failure";
import { jsonText } from "../../../config/common/json";
import { isKubernetesNode } from "../../../config/facts/topology";
import { namedHost } from "../../shared/hosts/namedHost";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { readStack, type StackOptions } from "../../shared/project/stack";
import { documentedCommand, stackCommand, type Help } from "../../shared/terminal/commandLine";
import { confirm, yesOption, type YesOption } from "../../shared/terminal/confirm";
import { print, write } from "../../shared/terminal/print";
import { withProgress } from "../../shared/terminal/progress";
import {
  withDryRunOptions,
  withTurnOptions,
  type DryRunOptions,
  type TurnOptions,
} from "../../shared/turns/options";
import { callOff, planCallOff, unrecordedMoveOf } from "./callOff";
import { claimsOf, type Inventory } from "./claims";
import { oneClaimPerGroupOn, recordedMoveOf } from "./group";
import { listVolumes, volumeTable } from "./list";
import { carryOutAll, plannedLines, planMoves } from "./moves";
import { volumeSiteOf, type VolumeSite } from "./site";

type Options = StackOptions & TurnOptions & DryRunOptions & YesOption & { readonly to?: string };

const manualPage = "kubeadm-ha/docs/operate/volumes.md";

/** `kubeadm-ha volumes`. */
export function createCommand(): Command {
  const list = stackCommand("list", {
    summary: "list the local volumes, with their nodes and sizes",
    examples: [["volumes list --stack prod", "see which node has which data"]],
    exitStatus: "0 all data are where their claims say, otherwise 1",
  }).option("--json", "print it as JSON");
  const move = movingCommand("move", {
    summary: "move a claim's data to another node",
    description: `Stops the pods of a claim, copies its data through this machine, and binds the same claim to the new place. The other local volumes of these pods move too. The pods are down for the whole copy.\n\nIt names the cluster and asks first. If it stops, run the same command again to continue. See ${manualPage}.`,
    examples: [
      ["volumes move shop/data-db-0 --to w2 --dry-run", "see the size, and what would pause"],
      ["volumes move shop/data-db-0 --to w2", "move it, or finish its move"],
    ],
  })
    .argument("<namespace/claim>", "the PersistentVolumeClaim")
    .requiredOption("--to <node>", "the node that gets the data");
  const empty = movingCommand("empty", {
    summary: "move all volumes off a node",
    description: `Moves the volumes of a node as \`volumes move\` does, for one application at a time. It names those that must stay, and moves the others. See ${manualPage}.`,
    examples: [["volumes empty w1 --stack prod", "before you remove w1 from the stack file"]],
  })
    .argument("<node>", "the node's name")
    .option("--to <node>", "the node that gets the data (default: the one with the most room)");
  const cancel = stackCommand("cancel", {
    summary: "call an unfinished move off",
    description:
      "Gives the data back to the pods on the former node. Once the claim is bound to the target, a move can only be finished.",
    examples: [["volumes cancel shop/data-db-0", "after an interrupted move"]],
  })
    .argument("<namespace/claim>", "the PersistentVolumeClaim")
    .addOption(yesOption());
  return documentedCommand("volumes", {
    summary: "list local volumes, and move them to other nodes",
    examples: [
      ["volumes list --stack prod", "see which node has which data"],
      ["volumes empty w1 --stack prod", "before you remove w1 from the stack file"],
    ],
  })
    .addCommand(list.action(runList))
    .addCommand(move.action(runMove))
    .addCommand(empty.action(runEmpty))
    .addCommand(cancel.action(runCancel));
}

/** Creates `move` or `empty`, with the options that both have. */
function movingCommand(name: string, help: Help): Command {
  const exitStatus = "0 the data have moved, or could, 1 a volume stays, or the command has failed";
  const command = stackCommand(name, { ...help, exitStatus });
  withDryRunOptions(command, "say what would move and pause, and change nothing");
  return withTurnOptions(command).addOption(yesOption());
}

/** What every subcommand works with, once the stack is read. */
interface Session {
  /** The settings, and the access to the cluster's claims and to the nodes' directories. */
  readonly site: VolumeSite;
  /** Takes the cluster's lock. */
  lock(): Promise<unknown>;
}

/** Reads the stack. @param nodes the names on the command line, which must be Kubernetes nodes. An option that is not given is skipped. */
async function openSession(
  options: Options,
  ...nodes: readonly (string | undefined)[]
): Promise<Session> {
  const stack = await readStack(options);
  for (const name of nodes.filter((node) => node !== undefined)) {
    if (!isKubernetesNode(namedHost(stack.settings, name).role))
      throw new Failure(`${name} is no node of Kubernetes, and has no volumes`);
  }
  const hosts = new StackHosts(stack, {
    adviceAfterCtrlC:
      "stopped; no data are lost. If a move has begun, its pods may be down: `kubeadm-ha volumes list` says how to finish it, or to call it off\n",
  });
  const site = volumeSiteOf(stack.settings.spec, hosts, options);
  return { site, lock: () => hosts.lock("kubeadm-ha volumes") };
}

async function runList(options: Options): Promise<void> {
  const { site } = await openSession(options);
  const listing = listVolumes(site, await site.claims.list());
  const volumes = await withProgress("measuring the volumes", listing);
  if (options.json) write(jsonText({ version: 1, volumes }));
  else print(volumeTable(volumes));
  if (volumes.some(({ problem }) => problem !== undefined)) process.exitCode = 1;
}

async function runMove(claim: string, options: Options): Promise<void> {
  const session = await openSession(options, options.to);
  const claimsToMove = (inventory: Inventory): string[] => {
    const isOnTarget = inventory.volumes.some(
      (volume) => volume.claim === claim && volume.node === options.to,
    );
    const hasUnfinishedMove = recordedMoveOf(inventory, claim) !== undefined;
    return isOnTarget && !hasUnfinishedMove ? [] : [claim];
  };
  await moveClaims(session, options, `${claim} is on ${options.to} already`, claimsToMove);
}

async function runEmpty(node: string, options: Options): Promise<void> {
  if (node === options.to) throw new Failure(`--to must name another node than ${node}`);
  const session = await openSession(options, node, options.to);
  await moveClaims(session, options, `${node} has no local volumes`, (inventory) =>
    oneClaimPerGroupOn(inventory, node),
  );
}

/**
 * Plans moves, shows them, asks the user, and carries them out.
 *
 * @param messageIfNone is printed if nothing has to move.
 * @param choose gets the cluster's local volumes and unfinished moves. It returns one claim of each group that is to move.
 */
async function moveClaims(
  session: Session,
  options: Options,
  messageIfNone: string,
  choose: (inventory: Inventory) => readonly string[],
): Promise<void> {
  const { site } = session;
  const inventory = await site.claims.list();
  const planning = planMoves(site, inventory, choose(inventory), options.to);
  const moves = await withProgress("checking the volumes and the nodes", planning);
  const refused = moves.filter(({ refusal }) => refusal !== undefined);
  if (refused.length > 0) process.exitCode = 1;
  if (options.json) return write(jsonText({ version: 1, moves }));
  if (moves.length === 0) return print(messageIfNone);
  print(...moves.flatMap(plannedLines));
  if (options.dryRun || refused.length === moves.length) return;
  const question = "This stops the pods of each volume until its data are copied. Go on?";
  await confirm({ cluster: site.spec, question, yes: options.yes });
  // The moves were planned without the cluster's lock, so `carryOutAll` plans each again before it begins.
  await session.lock();
  await carryOutAll(site, moves);
  if (refused.length > 0)
    print("", `not moved: ${formatList(refused.flatMap(({ claims }) => claims))}`);
}

async function runCancel(claim: string, options: Options): Promise<void> {
  const session = await openSession(options);
  const { site } = session;
  await session.lock();
  const inventory = await site.claims.list();
  // A restore of etcd may have removed the record of a move. Then the node's directories show that one had begun.
  const move = recordedMoveOf(inventory, claim) ?? (await unrecordedMoveOf(site, inventory, claim));
  if (move === undefined) return print(`${claim} has no unfinished move`);
  const plan = await planCallOff(site, inventory, move);
  const outcome = plan.hasSource
    ? `the pods start again on ${move.from}`
    : `neither ${move.from} nor ${move.to} has the data: ${site.command("list")} looks for them`;
  const question = plan.losesWrites
    ? `${move.to} no longer has the data. What the pods have written there is lost, and they go on with the data from before the move. Go on?`
    : `This calls the move off, and ${outcome}. Go on?`;
  await confirm({ cluster: site.spec, question, yes: options.yes });
  await callOff(site, plan);
  print(`${formatList(claimsOf(move.volumes))}: the move is called off, and ${outcome}`);
}
