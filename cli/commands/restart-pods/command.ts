// `kubeadm-ha restart-pods` restarts the pods that may still use an old CA or key during a rotation. The nodes take turns.
import type { Command } from "commander";

import { formatList } from "../../../components/plan/words";
import { turnRulesOf } from "../../../components/render/turns/rules";
import { failureText } from "../../../config/common/failure";
import type { Spec } from "../../../config/schema/spec";
import { isNode, maintainedHostsOf } from "../../shared/hosts/maintainedHosts";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { readStack, type StackOptions } from "../../shared/project/stack";
import { stackCommand } from "../../shared/terminal/commandLine";
import { confirm, yesOption, type YesOption } from "../../shared/terminal/confirm";
import { print } from "../../shared/terminal/print";
import { NodeTurns } from "../../shared/turns/nodeTurns";
import {
  withDryRunOptions,
  withOverrides,
  withTurnOptions,
  type DryRunOptions,
  type TurnOptions,
} from "../../shared/turns/options";
import {
  isBlocked,
  previewLines,
  withMayInterrupt,
  type TurnPreview,
} from "../../shared/turns/preview";

type Options = StackOptions & TurnOptions & DryRunOptions & YesOption;

/** The name under which this command takes the cluster's lock, and records its turns. */
const caller = "kubeadm-ha restart-pods";

/** `kubeadm-ha restart-pods`. */
export function createCommand(): Command {
  const command = stackCommand("restart-pods", {
    summary: "do a rolling restart of the pods that may use an old CA or key",
    description:
      "During the rotation of a CA or a key, restarts the pods that have a token for the Kubernetes API and have not restarted since the last phase. It evicts them on one node at a time, and an application with two or more replicas keeps a Ready one. It leaves out pods that nothing would start again, and those of Jobs.\n\nIt names the cluster and asks first. If it stops, run the same command again to continue. See kubeadm-ha/docs/operate/replacing-keys.md.",
    examples: [
      ["restart-pods --stack prod --dry-run", "see which applications would restart or pause"],
      ["restart-pods --stack prod", "restart them, after the phase trust"],
    ],
    exitStatus:
      "0 the pods are restarted, or could be, 1 an application blocks, or the command has failed",
  });
  withDryRunOptions(command, "say what would happen to the applications, and change nothing");
  return withTurnOptions(command).addOption(yesOption()).action(run);
}

async function run(options: Options): Promise<void> {
  const stack = await readStack(options);
  const { spec } = stack.settings;
  if (options.dryRun !== true) {
    const question =
      "This restarts the pods that may depend on an old key, one node at a time. Go on?";
    await confirm({ cluster: spec, question, yes: options.yes });
  }
  const adviceAfterCtrlC =
    "stopped; a node may be cordoned. The next `kubeadm-ha restart-pods` goes on there\n";
  const hosts = new StackHosts(stack, { adviceAfterCtrlC });
  const rules = withOverrides(turnRulesOf(spec), options);
  const turns = new NodeTurns(spec, hosts, caller, rules, print);
  if (options.dryRun !== true) {
    await hosts.lock(caller);
    return restartPods(spec, turns, print);
  }
  const preview = await previewRestarts(spec, turns);
  if (options.json) print(JSON.stringify({ version: 1, ...preview }, undefined, 2));
  else print(...previewLines(preview, withMayInterrupt));
  if (isBlocked(preview)) process.exitCode = 1;
}

type Turns = Pick<NodeTurns, "begin" | "end" | "preview" | "unfinished">;

/** Previews a turn of the kind `pods` for each node that is not in maintenance. Such a turn only evicts the pods with an old key. */
function previewRestarts(spec: Spec, turns: Turns): Promise<TurnPreview> {
  const nodes = maintainedHostsOf(spec).filter(isNode);
  return turns.preview({ turns: nodes.map(({ name }) => ({ nodes: [name], kind: "pods" })) });
}

/**
 * Gives a turn to each node that has pods with an old key. After an interruption, the next call ends the open turn, and finds the pods
 * that are left.
 *
 * @throws Failure at the first node whose pods cannot be restarted.
 */
async function restartPods(spec: Spec, turns: Turns, print: (line: string) => void): Promise<void> {
  for (const node of await turns.unfinished()) {
    print(`${node}: an earlier call was interrupted here`);
    await turns.end(node, "pods");
  }
  for (const { nodes, applications } of (await previewRestarts(spec, turns)).turns) {
    // `previewRestarts` puts exactly one node into each turn.
    const [node = ""] = nodes;
    // `stays` marks the pods that a turn leaves alone, such as those of Jobs.
    const toRestart = applications.flatMap((affected) =>
      affected.effect === "stays" ? [] : affected.application,
    );
    if (toRestart.length === 0) continue;
    print(`${node}: restarting the pods of ${formatList(toRestart, 10)}`);
    // `begin` evicts the pods, and `end` waits until their applications have recovered.
    const mustWait = await turns.begin(node, "pods");
    await turns.end(node, "pods", mustWait);
  }
  const remaining = (await previewRestarts(spec, turns)).turns
    .flatMap(({ applications }) => applications)
    .map(({ kind, application }) => `the ${kind} ${application}`);
  print(
    remaining.length === 0
      ? "no pod depends on an old key"
      : failureText(
          `warning: these still have pods that may depend on an old key: ${formatList([...new Set(remaining)], 20)}`,
          "let them finish, or create them again yourself, if they call the Kubernetes API",
        ),
  );
}
