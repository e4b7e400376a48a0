// A turn is the time in which one node is out of service (docs/develop/design.md#turns). A step that disturbs a node runs between two
// Commands: `begin-turn` checks the applications and drains the node if necessary, and `end-turn` waits until they are healthy again.
//
// Without a turn in the plan, the two Commands ignore all changes, so editing the user's commands for turns runs neither of them.
// Each turn has a number. If the state has the number of `begin-turn` but not that of `end-turn`, the next run only repeats the end.
import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import { onlyIfDue, runStep, type Dependencies, type StepOptions } from "../../engine/command";
import { Part } from "../../engine/part";
import type { PlannedTurn, Rollout } from "../../plan/rollout";
import { hasBegun, turnRulesOf, rulesParameter, userCommandsOf } from "../../render/turns/rules";
import type { DisturbingStep } from "../../steps/steps";
import type { TurnKind } from "../../steps/turn";
import type { Host, HostWithSecrets } from "../hosts/host";
import type { ClusterContext } from "./clusterContext";

/** The turns of one run. A turn's two Commands only exist once a run has needed them, and only run when the plan has that turn. */
export class Turns {
  /** The turns of the plan, by their step and node, such as `update-w1`. */
  private readonly planned: ReadonlyMap<string, PlannedTurn>;
  private readonly repaired: ReadonlySet<string>;
  /** The parent of all Commands. The first turn creates it. */
  private part?: pulumi.Resource;

  /** @param firstControlPlane the node that runs both Commands of each turn, once it has the administrator's credential. */
  constructor(
    private readonly cluster: ClusterContext,
    { turns, repaired }: Rollout,
    private readonly firstControlPlane: HostWithSecrets,
  ) {
    this.planned = new Map(turns.map((turn) => [`${turn.step}-${turn.node}`, turn]));
    this.repaired = new Set(repaired);
  }

  /**
   * Registers a step of a node in that node's turn.
   *
   * @param dependencies what the turn waits for.
   * @param register registers the step, which must wait for the resources that this function gets.
   * @returns the last Command, which the next node must wait for.
   */
  take(
    node: Host,
    step: DisturbingStep,
    dependencies: Dependencies,
    register: (dependsOn: Dependencies) => remote.Command,
  ): remote.Command {
    const { state } = this.cluster;
    const { spec } = this.cluster.config;
    const key = `${step}-${node.name}`;
    const turn = this.planned.get(key);
    const isPlanned = turn !== undefined;
    const hasHadTurn = state.has(`begin-${key}`);
    // The Commands of an earlier turn stay registered, because Pulumi would otherwise delete them.
    if (!isPlanned && !hasHadTurn) return register(dependencies);

    // Each planned turn gets a new number, so that `begin-turn` also runs again before the retry of a step that has failed.
    const lastBeginning = state.registered(`begin-${key}`);
    const lastNumber = Number(lastBeginning?.TURN_NUMBER ?? 0);
    const number = String(isPlanned ? lastNumber + 1 : lastNumber);
    const hasEnded = state.registered(`end-${key}`)?.TURN_NUMBER === number;
    const { BEFORE_NODE, AFTER_NODE } = userCommandsOf(spec.kubernetes.rollout);
    const shared = { NODE: node.name, CALLER: "pulumi up", ...rulesParameter(turnRulesOf(spec)) };
    // Without a turn, `pulumi up --replace` still runs these steps, and they must then do nothing.
    const kind = turn?.kind ?? "none";
    const site = this.firstControlPlane.host.forCluster;
    const beforeBegin = [...dependencies, this.firstControlPlane.secretsInstalled];
    const begin = runStep(site, "begin-turn", {
      resource: `begin-${key}`,
      parameters: {
        ...shared,
        KIND: kind,
        DRAIN_SECONDS: String(spec.kubernetes.rollout.drainSeconds),
        KUBELET: turn?.kubelet && JSON.stringify(turn.kubelet),
        BEFORE_NODE,
        AFTER_NODE,
      },
      ...this.optionsOf(number, isPlanned, beforeBegin),
    });

    const disturbingStep = register([...dependencies, begin]);

    // A turn is left over if an earlier run has begun it and not ended it. It is called off if its node is repaired or in maintenance.
    const isLeftOver = !isPlanned && !hasEnded;
    const skipsWait = !isPlanned && (this.repaired.has(node.name) || node.mode === "maintenance");
    return runStep(site, "end-turn", {
      resource: `end-${key}`,
      parameters: {
        ...shared,
        KIND: isLeftOver ? (lastBeginning?.KIND as TurnKind) : kind,
        TURN_BEGUN: skipsWait ? "no" : begin.stdout.apply(hasBegun),
        AFTER_NODE,
      },
      ...this.optionsOf(number, !hasEnded, [disturbingStep]),
    });
  }

  /** The options of both steps of a turn. */
  private optionsOf(
    number: string,
    isDue: boolean,
    dependsOn: Dependencies,
  ): StepOptions & { readonly runsAgainFor: { readonly TURN_NUMBER: string } } {
    const { name, parent } = this.cluster;
    this.part ??= new Part("Turns", name, {}, { parent });
    return {
      parent: this.part,
      dependsOn,
      runsAgainFor: { TURN_NUMBER: number },
      publicOutput: true,
      showsProgress: true,
      options: onlyIfDue(isDue),
    };
  }
}
