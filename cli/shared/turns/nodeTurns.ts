// Begins and ends the turns of nodes, for commands such as `kubeadm-ha maintenance`.
import { warningsIn } from "../../../components/programs/warnings";
import {
  hasBegun,
  rulesParameter,
  userCommandsOf,
  type TurnRules,
} from "../../../components/render/turns/rules";
import type { Step, Values } from "../../../components/steps/steps";
import type { TurnKind } from "../../../components/steps/turn";
import type { HostSpec, Spec } from "../../../config/schema/spec";
import { onFirstWorkingHost } from "../hosts/firstHost";
import type { StackHosts } from "../hosts/stackHosts";
import type { TurnPreview, TurnQuestion } from "./preview";

/** Takes the nodes of a stack out of service and back, with the same steps as `pulumi up`. */
export class NodeTurns {
  /**
   * @param caller the command, such as `kubeadm-ha maintenance`. Each turn is recorded under this name, which {@link unfinished} looks for.
   * @param rules say how long applications may take to recover, and which of them may be interrupted.
   */
  constructor(
    private readonly spec: Spec,
    private readonly hosts: Pick<StackHosts, "run">,
    private readonly caller: string,
    private readonly rules: TurnRules,
    private readonly print: (line: string) => void,
  ) {}

  /**
   * Checks that the node's applications can do without the node, and moves its pods.
   *
   * @param kind what happens to the node, such as `drain`, or `restart` for a restart of the kubelet without a drain.
   * @returns whether {@link end} has anything to wait for.
   * @throws Failure
   */
  async begin(node: string, kind: TurnKind, { reboots = false } = {}): Promise<boolean> {
    const { rollout } = this.spec.kubernetes;
    const printed = await this.onControlPlane("begin-turn", {
      ...this.parameters(node, kind),
      DRAIN_SECONDS: String(rollout.drainSeconds),
      REBOOTS: reboots ? "true" : undefined,
      ...userCommandsOf(rollout),
    });
    return hasBegun(printed) === "yes";
  }

  /**
   * Lets a node take pods again, and waits for its applications.
   *
   * @param isBegun what {@link begin} has returned.
   * @throws Failure
   */
  async end(node: string, kind: TurnKind, isBegun = true): Promise<void> {
    await this.onControlPlane("end-turn", {
      ...this.parameters(node, kind),
      TURN_BEGUN: isBegun ? "yes" : "no",
      AFTER_NODE: userCommandsOf(this.spec.kubernetes.rollout).AFTER_NODE,
    });
  }

  /** Asks what turns would do to the applications, and changes nothing. @throws Failure */
  preview(question: TurnQuestion): Promise<TurnPreview> {
    return previewTurns(this.spec, this.hosts, question, this.rules);
  }

  /** Returns the nodes whose turn an earlier call of this command has begun and not ended. @throws Failure */
  async unfinished(): Promise<string[]> {
    // Every preview lists the unfinished turns, even a preview of no turns.
    const { unfinished } = await this.preview({ turns: [] });
    return unfinished.flatMap(({ node, by }) => (by === this.caller ? node : []));
  }

  /** Returns the parameters that the steps `begin-turn` and `end-turn` share. */
  private parameters(NODE: string, KIND: TurnKind) {
    return { NODE, KIND, CALLER: this.caller, ...rulesParameter(this.rules) };
  }

  /**
   * Runs a step on the first control plane node that can be reached. The node whose turn it is comes last. Only an unreachable node makes
   * this try the next one: a step that has refused would refuse there, too.
   */
  private async onControlPlane<S extends Step>(
    step: S,
    values: Values<S> & { NODE: string },
  ): Promise<string> {
    const available = this.spec.controlPlanes.filter(({ maintenance }) => !maintenance);
    const controlPlanes = [
      ...available.filter(({ name }) => name !== values.NODE),
      ...available.filter(({ name }) => name === values.NODE),
    ];
    const run = ({ name }: HostSpec): Promise<string> => this.hosts.run(name, step, values);
    const { printed } = await onFirstWorkingHost(
      controlPlanes,
      run,
      ({ isUnreachable }) => isUnreachable,
    );
    for (const warning of warningsIn(printed)) this.print(`warning: ${warning}`);
    return printed;
  }
}

/** Asks the first control plane node that answers what the turns in `question` would do to the applications. @throws Failure */
export async function previewTurns(
  { controlPlanes }: Spec,
  hosts: Pick<StackHosts, "run">,
  question: TurnQuestion,
  rules: TurnRules,
): Promise<TurnPreview> {
  const parameters = { QUESTION: JSON.stringify(question), ...rulesParameter(rules) };
  const { printed } = await onFirstWorkingHost(
    controlPlanes.filter(({ maintenance }) => !maintenance),
    ({ name }) => hosts.run(name, "preview-turns", parameters),
  );
  // The JSON is the last line. The login shell may have printed other lines before it.
  return JSON.parse(printed.trimEnd().split("\n").at(-1) ?? "") as TurnPreview;
}
