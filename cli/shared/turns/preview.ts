// A preview says beforehand what turns would do to the running applications. This file has the preview's types and its text. Commands print
// the types as JSON, so the fields must stay.
import type { Rollout } from "../../../components/plan/rollout";
import type { KubeletLimits } from "../../../components/plan/updateEffects";
import { formatList } from "../../../components/plan/words";
import type { TurnKind } from "../../../components/steps/turn";
import { shellQuote } from "../../../components/text/assignments";
import { printableLine } from "../../../components/text/printable";

/** The planned turns, as the input of the step `preview-turns`, which predicts their effects. */
export interface TurnQuestion extends Partial<Pick<Rollout, "leaving" | "lost" | "joining">> {
  /** Each turn is checked by itself, against the cluster as it is now. */
  readonly turns: readonly {
    readonly nodes: readonly string[];
    /** Whether the kubelet restarts, the node is drained or removed, or its pods restart: see `headings` below. */
    readonly kind: TurnKind;
    /** The kubelet's new limits for the pods that it admits, such as `maxPods`, if the turn changes them. */
    readonly kubelet?: KubeletLimits | undefined;
    /** The host may go down after its drain. */
    readonly reboots?: boolean;
  }[];
}

/**
 * What a turn can do to an application, the most serious first. Each value continues a sentence such as "the Deployment shop/web ...".
 * With `blocks`, the turn would be refused. With `waits`, the obstacle may go away by itself, for example because a pod is starting.
 */
const effects = {
  blocks: "blocks",
  waits: "makes the turn wait",
  ends: "loses pods for good",
  pauses: "pauses",
  stays: "is not restarted",
  returns: "has a pod that waits until the node is back",
  moves: "moves",
  restarts: "restarts",
} as const;

/** An application that has pods on the nodes of a turn. */
export interface AffectedApplication {
  /** The application's `namespace/name`. The user lists that name in `mayInterrupt` to accept an interruption. */
  readonly application: string;
  /** The kind of the pods' owner, such as `Deployment`. */
  readonly kind: string;
  readonly effect: keyof typeof effects;
  readonly why?: string;
  /** What helps if the application blocks or waits. It is missing if the usual fix applies: another Ready pod, or `mayInterrupt`. */
  readonly fix?: string;
  /** The names of the application's pods that are disturbed. */
  readonly pods: readonly string[];
  /** The application's PodDisruptionBudgets that allow no eviction now. The drain waits for them. */
  readonly budgets: readonly string[];
}

/** The answer to a {@link TurnQuestion}. */
export interface TurnPreview {
  readonly turns: readonly {
    readonly nodes: readonly string[];
    readonly kind: TurnKind;
    readonly applications: readonly AffectedApplication[];
  }[];
  /** The bound volumes that no remaining node can use. */
  readonly volumes: readonly {
    /** The PersistentVolumeClaim as `namespace/name`, as in the setting `kubernetes.rollout.mayLoseVolumes`. */
    readonly claim: string;
    readonly volume: string;
    readonly nodes: readonly string[];
    /** `blocks` stops the removal of the nodes. With `lost`, the removal goes on, and the data are lost. */
    readonly effect: "blocks" | "lost";
  }[];
  /** The nodes whose earlier turn has not ended. `by` is the command that began the turn. */
  readonly unfinished: readonly { readonly node: string; readonly by: string }[];
}

/** Whether an application or a volume would stop `pulumi up`. */
export function isBlocked({ turns, volumes }: TurnPreview): boolean {
  const all = [...turns.flatMap(({ applications }) => applications), ...volumes];
  return all.some(({ effect }) => effect === "blocks");
}

/** Whether the cluster has nothing to say about any application, volume or earlier turn. */
export function isEmptyPreview({ turns, volumes, unfinished }: TurnPreview): boolean {
  return (
    [...turns.flatMap(({ applications }) => applications), ...volumes, ...unfinished].length === 0
  );
}

const headings: Readonly<Record<TurnKind, string>> = {
  restart: "restarting the kubelet of",
  drain: "draining",
  remove: "removing",
  pods: "restarting the pods of",
};

/**
 * Returns a preview as lines of text. A line that belongs to the line before is indented.
 *
 * @param howToAccept says how the user can accept the interruption of these applications.
 */
export function previewLines(
  preview: TurnPreview,
  howToAccept: (names: string[]) => string,
): string[] {
  if (isEmptyPreview(preview)) return ["no application is interrupted, and no pod moves"];
  const { turns, volumes, unfinished } = preview;
  const rank = ({ effect }: AffectedApplication): number => Object.keys(effects).indexOf(effect);
  const lines = [
    ...unfinished.map(
      ({ node, by }) => `the turn of ${node} has not ended; \`${by}\` has begun it`,
    ),
    ...turns
      .filter(({ applications }) => applications.length > 0)
      .flatMap(({ nodes, kind, applications }) => [
        `${headings[kind]} ${formatList(nodes)}:`,
        ...applications.toSorted((a, b) => rank(a) - rank(b)).map(applicationLine),
      ]),
    ...volumes.map(
      ({ claim, volume, nodes, effect }) =>
        `the claim ${claim} ${effect === "blocks" ? "blocks" : "loses its data"}: its volume ${volume} is only on ${formatList(nodes)}`,
    ),
    ...applicationFixLines(preview, howToAccept),
    ...volumeFixLines(preview),
  ];
  return lines.map(printableLine);
}

/** Returns the fixes for the applications that block. Each distinct `fix` gets a line, and the applications without a `fix` share one. */
function applicationFixLines(
  { turns }: TurnPreview,
  howToAccept: (names: string[]) => string,
): string[] {
  const blockers = turns
    .flatMap(({ applications }) => applications)
    .filter(({ effect }) => effect === "blocks");
  const specialFixes = new Set(blockers.flatMap(({ fix }) => fix ?? []));
  const lines = [...specialFixes].map((fix) => `fix: ${fix}`);
  const withUsualFix = new Set(
    blockers.filter(({ fix }) => !fix).map(({ application }) => application),
  );
  if (withUsualFix.size > 0) {
    lines.push(
      `fix: give each application that blocks a Ready pod on another node, or a node that takes its pods; or accept the interruption: ${howToAccept([...withUsualFix])}`,
    );
  }
  return lines;
}

function volumeFixLines({ volumes }: TurnPreview): string[] {
  const blockers = volumes.filter(({ effect }) => effect === "blocks");
  if (blockers.length === 0) return [];
  const commands = new Set(blockers.map(({ nodes }) => `\`kubeadm-ha volumes empty ${nodes[0]}\``));
  const claims = blockers.map(({ claim }) => claim);
  return [
    `fix: put the node back into the stack file, and run \`pulumi up\`, which creates any new nodes. Then run ${formatList([...commands])}, and remove the node again. Or give the data up: set kubernetes.rollout.mayLoseVolumes: [${claims.join(", ")}]`,
  ];
}

/** What happens to an application, as an indented line. */
export function applicationLine(affected: AffectedApplication): string {
  const { application, kind, effect, why, budgets } = affected;
  const budgetNote =
    budgets.length === 0 || effect === "blocks"
      ? ""
      : `; the PodDisruptionBudget ${formatList(budgets)} allows no eviction now, and the drain waits for it`;
  return `  the ${kind} ${application} ${effects[effect]}${why === undefined ? "" : `: ${why}`}${budgetNote}`;
}

/** Advises the option `--may-interrupt` for these applications. Commands with that option pass this function as `howToAccept`. */
export function withMayInterrupt(names: readonly string[]): string {
  const list = names.join(",");
  // The names come from the cluster. They are percent-encoded, but may still have characters that need quotes in a shell.
  return `add --may-interrupt ${/^[\w%.~,/-]*$/.test(list) ? list : shellQuote(list)}`;
}
