// Registers the turns (docs/develop/design.md#turns). A step that disturbs a node runs between two Commands: `begin-turn` checks the
// applications and drains the node if necessary, and `end-turn` waits until they are healthy again.
//
// Pulumi runs a Command again when its input changes, so each turn has a number as an input. For one step of one node, a run finds one
// of three cases:
//
//   the plan has a turn                            the number grows, and both Commands run
//   an earlier run began a turn, and then failed   only `end-turn` runs, with that turn's number (a leftover turn)
//   the last turn has ended                        neither Command runs, not even if the user has edited the settings for turns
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

/** The turns of one run. A turn's two Commands only exist once a run has needed them. */
export class Turns {
  /** The turns of the plan, by their step and node, such as `update-w1`. */
  private readonly planned: ReadonlyMap<string, PlannedTurn>;
  /** The nodes that this run restores, or returns to their previous settings. They get no turn, whose checks could block the repair. */
  private readonly repaired: ReadonlySet<string>;
  /** The component that groups all these Commands in Pulumi's display. The first turn creates it. */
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
   * @param register registers the step itself, with `dependsOn` as its dependencies.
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
    // A step that has never had a turn runs alone. After a turn, both Commands stay registered, because Pulumi would otherwise delete them.
    if (!isPlanned && !hasHadTurn) return register(dependencies);

    // Each planned turn gets a new number, even if it only retries a step that has failed. So `begin-turn` checks the applications before
    // the retry, too.
    const lastBeginParameters = state.registered(`begin-${key}`);
    const lastNumber = Number(lastBeginParameters?.TURN_NUMBER ?? 0);
    const turnNumber = String(isPlanned ? lastNumber + 1 : lastNumber);
    // The turn has ended if `end-turn` already has this number. That is never true of a planned turn, whose number is new.
    const hasEnded = state.registered(`end-${key}`)?.TURN_NUMBER === turnNumber;
    const { BEFORE_NODE, AFTER_NODE } = userCommandsOf(spec.kubernetes.rollout);
    const shared = { NODE: node.name, CALLER: "pulumi up", ...rulesParameter(turnRulesOf(spec)) };
    // Without a planned turn, the two Commands normally do not run. If `pulumi up --replace` forces them to, `none` makes them do nothing.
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
        // `begin-turn` only checks that it can parse these commands. `end-turn` runs them.
        AFTER_NODE,
      },
      ...this.optionsOf(turnNumber, isPlanned, beforeBegin),
    });

    const disturbingStep = register([...dependencies, begin]);

    // The end of a leftover turn needs the kind with which that turn began.
    const isLeftOver = !isPlanned && !hasEnded;
    // The leftover turn of a node that is being repaired or is in maintenance is only closed, without waiting for the node's applications.
    // TURN_BEGUN=no asks `end-turn` for that. In all other cases, the output of `begin-turn` says whether the turn has begun.
    const skipsWait = !isPlanned && (this.repaired.has(node.name) || node.mode === "maintenance");
    return runStep(site, "end-turn", {
      resource: `end-${key}`,
      parameters: {
        ...shared,
        KIND: isLeftOver ? (lastBeginParameters?.KIND as TurnKind) : kind,
        TURN_BEGUN: skipsWait ? "no" : begin.stdout.apply(hasBegun),
        AFTER_NODE,
      },
      ...this.optionsOf(turnNumber, !hasEnded, [disturbingStep]),
    });
  }

  /** Returns the options of `begin-turn` or `end-turn`. Unless `isDue`, Pulumi ignores the Command's new inputs, and does not run it. */
  private optionsOf(
    turnNumber: string,
    isDue: boolean,
    dependsOn: Dependencies,
  ): StepOptions & { readonly runsAgainFor: { readonly TURN_NUMBER: string } } {
    const { name, parent } = this.cluster;
    this.part ??= new Part("Turns", name, {}, { parent });
    return {
      parent: this.part,
      dependsOn,
      runsAgainFor: { TURN_NUMBER: turnNumber },
      publicOutput: true,
      showsProgress: true,
      options: onlyIfDue(isDue),
    };
  }
}
