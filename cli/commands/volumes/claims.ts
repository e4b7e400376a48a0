// `kubeadm-ha volumes` lists the volumes on the nodes' own disks, and moves them from one node (the source) to another (the target). This
// file is its Kubernetes side: PersistentVolumeClaims, their volumes and their pods. The step `volume-claims` reads and changes them on a
// control plane node. directories.ts handles the data on the nodes.
import { warningsIn, withoutWarnings } from "../../../components/programs/warnings";
import { rulesParameter, type TurnRules } from "../../../components/render/turns/rules";
import type { Values } from "../../../components/steps/steps";
import type { Spec } from "../../../config/schema/spec";
import { onFirstWorkingHost } from "../../shared/hosts/firstHost";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { warn } from "../../shared/terminal/print";
import type { AffectedApplication } from "../../shared/turns/preview";
import { localVolumeOf, volumeAt, type LocalVolume, type PersistentVolume } from "./volume";

/** A volume as it was before its move, and its directory on the target. */
export interface MovingVolume extends LocalVolume {
  readonly targetPath: string;
}

/**
 * The move of volumes that must stay together, `from` one node `to` another. The cluster stores this as JSON until the move ends, and a
 * later call reads it, so the fields must not be renamed.
 */
export interface Move {
  readonly from: string;
  readonly to: string;
  readonly volumes: readonly MovingVolume[];
  /** How many of the volumes' pods ran before the move. */
  readonly running: number;
  /** The application of each pod that was Ready before the move, as `namespace/name`. */
  readonly ready: readonly string[];
}

/** A pod that has claims. */
export interface PodWithClaims {
  readonly name: string;
  /** The pod's claims, each as `namespace/name`. */
  readonly claims: readonly string[];
  /** The pod's application as `namespace/name`, as in the setting `mayInterrupt`. */
  readonly application: string;
  readonly isEnding: boolean;
  readonly isPending: boolean;
  readonly isReady: boolean;
}

/** What the cluster says about its local volumes. */
export interface Inventory {
  /** The local volumes. Left out are ephemeral volumes, which only live as long as their pod, and volumes whose claim is deleted. */
  readonly volumes: readonly LocalVolume[];
  readonly pods: readonly PodWithClaims[];
  /** The moves that have begun, and not ended. */
  readonly moves: readonly Move[];
  /** The UIDs of the claims that exist, and are neither ephemeral nor being deleted. */
  readonly claims: ReadonlySet<string>;
}

/** What stopping the pods of some claims would do, and which nodes could run them. */
export interface PodCheck {
  readonly applications: readonly AffectedApplication[];
  /** For each node's name, why the node could not run these pods; `null` if it could. */
  readonly obstacles: Readonly<Record<string, string | null>>;
}

/** A line that the step prints for the action `list`. It has one of these fields. `isScratch` marks the claim of an ephemeral volume. */
interface ListLine {
  readonly pod?: PodWithClaims;
  readonly volume?: PersistentVolume;
  readonly claim?: { readonly uid: string; readonly isScratch: boolean };
  readonly move?: Move;
}

/** The claims of some volumes, as `namespace/name`. */
export function claimsOf(volumes: readonly LocalVolume[]): string[] {
  return volumes.map(({ claim }) => claim);
}

/**
 * Reads and changes the claims, their volumes and their pods. Each method runs one action of the step, and throws a Failure if that fails.
 * A move calls them in this order: checkPods, record, stop, bind, restart, awaitPods, forget.
 */
export class ClusterClaims {
  constructor(
    private readonly spec: Spec,
    private readonly hosts: Pick<StackHosts, "run">,
    private readonly rules: TurnRules,
  ) {}

  async list(): Promise<Inventory> {
    const lines = (await this.run("list", {})).split("\n").filter(Boolean);
    const entries = lines.map((line) => JSON.parse(line) as ListLine);
    const claims = entries.flatMap(({ claim }) => claim ?? []);
    const lastingClaimUids = new Set(
      claims.flatMap(({ uid, isScratch }) => (isScratch ? [] : uid)),
    );
    const volumes = entries
      .flatMap(({ volume }) => (volume && localVolumeOf(volume)) ?? [])
      .filter(({ object }) => lastingClaimUids.has(object.spec.claimRef?.uid ?? ""));
    return {
      volumes: volumes.toSorted((a, b) => a.claim.localeCompare(b.claim, "en")),
      pods: entries.flatMap(({ pod }) => pod ?? []),
      moves: entries.flatMap(({ move }) => move ?? []),
      claims: lastingClaimUids,
    };
  }

  /** Checks what stopping the pods of these volumes would do, without changing anything. */
  async checkPods(node: string, volumes: readonly LocalVolume[]): Promise<PodCheck> {
    return JSON.parse(await this.run("judge", { node, claims: claimsOf(volumes) })) as PodCheck;
  }

  /** Stores a move in the cluster, together with the PersistentVolumes that the move will delete. */
  async record(move: Move): Promise<void> {
    await this.run("record", { name: recordName(move), move, volumes: objectsOn(move, "to") });
  }

  /** Deletes the record of a move. */
  async forget(move: Move): Promise<void> {
    await this.run("forget", { name: recordName(move) });
  }

  /** Evicts the pods that use the volumes, and waits until these pods are gone. */
  async stop({ volumes }: Move): Promise<void> {
    await this.run("stop", { claims: claimsOf(volumes) });
  }

  /** Binds the claims to the directories on the target ("to"), or back to the directories on the source ("from"). */
  async bind(move: Move, side: "from" | "to"): Promise<void> {
    await this.run("bind", { node: move[side], volumes: objectsOn(move, side) });
  }

  /** Evicts the volumes' pods that are still Pending or are on the wrong node, so that their successors start on this side's node. */
  async restart(move: Move, side: "from" | "to"): Promise<void> {
    await this.run("restart", { node: move[side], claims: claimsOf(move.volumes) });
  }

  /** Waits until at least `running` pods of the volumes run on the target, and at least `ready` of them are Ready. */
  async awaitPods({ to, volumes }: Move, running: number, ready: number): Promise<void> {
    await this.run("await", { node: to, claims: claimsOf(volumes), running, ready });
  }

  private async run(ACTION: Values<"volume-claims">["ACTION"], request: object): Promise<string> {
    const values = {
      ACTION,
      REQUEST: JSON.stringify(request),
      DRAIN_SECONDS: String(this.spec.kubernetes.rollout.drainSeconds),
      ...rulesParameter(this.rules),
    };
    const { printed } = await onFirstWorkingHost(
      this.spec.controlPlanes.filter(({ maintenance }) => !maintenance),
      ({ name }) => this.hosts.run(name, "volume-claims", values),
      // Another control plane node is only tried if this one cannot be reached.
      ({ isUnreachable }) => isUnreachable,
    );
    warningsIn(printed).forEach(warn);
    return withoutWarnings(printed);
  }
}

/** The name under which the cluster stores a move. It is derived from the name of the first PersistentVolume. */
function recordName({ volumes }: Move): string {
  return `kubeadm-ha-move-${volumes[0]?.object.metadata.name}`;
}

/** The PersistentVolumes of a move, as they must be for the data on the source ("from") or on the target ("to"). */
function objectsOn(move: Move, side: "from" | "to"): PersistentVolume[] {
  return move.volumes.map(({ object, path, targetPath }) =>
    volumeAt(object, move[side], side === "to" ? targetPath : path),
  );
}
