// Puts a step that disturbs a node between the two steps of that node's turn (docs/develop/design.md#turns).
import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import type { Spec } from "../../config/schema/spec";
import { runStep } from "../engine/command";
import { Part } from "../engine/part";
import type { Host } from "../hosts/host";
import type { DisturbingStep, PlannedTurn, Rollout } from "../plan/rollout";
import type { StackState } from "../plan/state";
import type { TurnKind } from "../steps/turnSteps";
import { afterParameter, beforeParameter, hasBegun, rulesOf, rulesParameter } from "./rules";

type After = readonly (pulumi.Resource | undefined)[];

/** The turns of one run. A turn's steps only exist once a run has needed them, and only run when the plan has that turn. */
export class Turns {
  private readonly planned: ReadonlyMap<string, PlannedTurn>;
  private readonly repaired: ReadonlySet<string>;
  private part?: pulumi.Resource;

  /**
   * @param name that of the cluster's component.
   * @param judge the control plane that runs these steps, and the Command after which it has the administrator's credential.
   */
  constructor(
    private readonly name: string,
    private readonly spec: Spec,
    private readonly state: StackState,
    { turns, repaired }: Rollout,
    private readonly judge: () => {
      readonly host: Host;
      readonly secretsInstalled: remote.Command;
    },
    private readonly opts: pulumi.ComponentResourceOptions,
  ) {
    this.planned = new Map(turns.map((turn) => [`${turn.step}-${turn.node}`, turn]));
    this.repaired = new Set(repaired);
  }

  /**
   * Registers a step of a node in that node's turn.
   *
   * @param after what the turn waits for.
   * @param register registers the step, with these dependencies.
   * @returns the last Command, which the next node must wait for.
   */
  take(
    node: Host,
    step: DisturbingStep,
    after: After,
    register: (dependsOn: After) => remote.Command,
  ): remote.Command {
    const key = `${step}-${node.name}`;
    const [beginName, endName] = [`${this.name}-begin-${key}`, `${this.name}-end-${key}`];
    const turn = this.planned.get(key);
    if (turn === undefined && !this.state.has(`begin-${key}`)) return register(after);

    // A turn that the plan has again gets a new number, because a step that has failed must not run without a new beginning.
    const former = this.state.registered(`begin-${key}`);
    const begun = Number(former?.["TURN_NUMBER"] ?? 0);
    const number = String(begun + (turn ? 1 : 0));
    const hasEnded = this.state.registered(`end-${key}`)?.["TURN_NUMBER"] === number;
    const { rollout } = this.spec.kubernetes;
    const { host, secretsInstalled } = this.judge();
    // Without a turn, `pulumi up --replace` still runs these steps, and they must then do nothing.
    const KIND = turn?.kind ?? "none";
    const isLeftOver = turn === undefined && !hasEnded;
    const shared = {
      NODE: node.name,
      CALLER: "pulumi up",
      ...rulesParameter(rulesOf(this.spec)),
    };
    const optionsOf = (isDue: boolean, dependsOn: After) => ({
      parent: (this.part ??= new Part("Turns", this.name, {}, this.opts)),
      dependsOn,
      runsAgainFor: { TURN_NUMBER: number },
      publicOutput: true,
      showsProgress: true,
      ...(!isDue && { options: { ignoreChanges: ["*"] } }),
    });

    const begin = runStep(
      beginName,
      "begin-turn",
      host.target,
      {
        ...shared,
        KIND,
        DRAIN_SECONDS: String(rollout.drainSeconds),
        ...(turn?.kubelet && { KUBELET: JSON.stringify(turn.kubelet) }),
        ...beforeParameter(rollout),
        ...afterParameter(rollout),
      },
      optionsOf(turn !== undefined, [...after, secretsInstalled]),
    );
    const isCalledOff = this.repaired.has(node.name) || node.mode === "maintenance";
    return runStep(
      endName,
      "end-turn",
      host.target,
      {
        ...shared,
        KIND: isLeftOver ? (former?.["KIND"] as TurnKind) : KIND,
        TURN_BEGUN: isCalledOff && !turn ? "no" : begin.stdout.apply(hasBegun),
        ...afterParameter(rollout),
      },
      optionsOf(!hasEnded, [register([...after, begin])]),
    );
  }
}
