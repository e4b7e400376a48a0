import { warningsIn } from "../../../components/programs/warnings";
import {
  hasBegun,
  rulesParameter,
  userCommandsOf,
  type TurnRules,
} from "../../../components/render/turns/rules";
import type { TurnKind } from "../../../components/steps/turn";
import type { Spec } from "../../../config/schema/spec";
import { onFirst } from "../hosts/firstHost";
import type { StackHosts } from "../hosts/stackHosts";
import { Unreachable } from "../terminal/failure";
import type { TurnPreview, TurnQuestion } from "./preview";

/** Takes the nodes of a stack out of service and back for a command, with the same steps as a run. */
export class NodeTurns {
  /** @param caller the command, such as `kubeadm-ha maintenance`. */
  constructor(
    private readonly spec: Spec,
    private readonly hosts: Pick<StackHosts, "runTurnStep">,
    private readonly caller: string,
    private readonly rules: TurnRules,
    private readonly print: (line: string) => void,
  ) {}

  /** Judges the applications of a node, and moves its pods. @returns whether {@link end} has anything to wait for. @throws Failure */
  async begin(node: string, kind: TurnKind): Promise<boolean> {
    const { rollout } = this.spec.kubernetes;
    const own = {
      DRAIN_SECONDS: String(rollout.drainSeconds),
      ...userCommandsOf(rollout),
    };
    const printed = await this.onControlPlane(node, (name) =>
      this.hosts.runTurnStep("begin-turn", { ...this.parameters(name, node, kind), ...own }),
    );
    return hasBegun(printed) === "yes";
  }

  /** Lets a node take pods again, and waits for its applications. @throws Failure */
  async end(node: string, kind: TurnKind, isBegun = true): Promise<void> {
    const own = {
      TURN_BEGUN: isBegun ? ("yes" as const) : ("no" as const),
      AFTER_NODE: userCommandsOf(this.spec.kubernetes.rollout).AFTER_NODE,
    };
    await this.onControlPlane(node, (name) =>
      this.hosts.runTurnStep("end-turn", { ...this.parameters(name, node, kind), ...own }),
    );
  }

  /** Asks what turns would do, and changes nothing. @throws Failure */
  preview(question: TurnQuestion): Promise<TurnPreview> {
    return previewTurns(this.spec, this.hosts, question, this.rules);
  }

  /** The nodes whose turn an earlier call of this command has begun and not ended. @throws Failure */
  async unfinished(): Promise<string[]> {
    const { unfinished } = await this.preview({ turns: [] });
    return unfinished.flatMap(({ node, by }) => (by === this.caller ? node : []));
  }

  private parameters(HOST_NAME: string, NODE: string, KIND: TurnKind) {
    return { HOST_NAME, NODE, KIND, CALLER: this.caller, ...rulesParameter(this.rules) };
  }

  /** The node itself comes last. A step that has refused would refuse on every control plane. */
  private async onControlPlane(
    node: string,
    run: (name: string) => Promise<string>,
  ): Promise<string> {
    const planes = this.spec.controlPlanes
      .filter(({ maintenance }) => !maintenance)
      .toSorted((a, b) => Number(a.name === node) - Number(b.name === node));
    const { printed } = await onFirst(planes, ({ name }) => run(name), Unreachable);
    for (const warning of warningsIn(printed)) this.print(`warning: ${warning}`);
    return printed;
  }
}

/** Asks the first control plane that answers what turns would do. @throws Failure */
export async function previewTurns(
  { controlPlanes }: Spec,
  hosts: Pick<StackHosts, "runTurnStep">,
  question: TurnQuestion,
  rules: TurnRules,
): Promise<TurnPreview> {
  const own = { QUESTION: JSON.stringify(question), ...rulesParameter(rules) };
  const { printed } = await onFirst(
    controlPlanes.filter(({ maintenance }) => !maintenance),
    ({ name }) => hosts.runTurnStep("preview-turns", { HOST_NAME: name, ...own }),
  );
  // The login shell may have printed something before.
  return JSON.parse(printed.trimEnd().split("\n").at(-1) ?? "") as TurnPreview;
}
