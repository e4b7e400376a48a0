import type { Cause } from "../../../../cli/shared/health/causes";
import type { Outage } from "../applications/podHistory";
import type { Write } from "../writes/writes";
import type { Hit, Interruption } from "./draw";
import type { Look, Objects } from "./look";
import type { Run } from "./run";
import type { Member, Wish } from "./wish";

/** The machines, the stack and the client that the operator works with. Machines are named by the last part of their addresses. */
export interface Site {
  /** Milliseconds since 1970. */
  now(): number;
  /** Puts an empty machine at a member's address. */
  install(member: Member): Promise<void>;
  /** The name under which each machine was installed. */
  machines(): Promise<ReadonlyMap<number, string>>;
  switchOff(at: number): Promise<void>;
  /** Also gives a control plane's API server time to start. */
  switchOn(member: Member): Promise<void>;
  deleteNode(name: string): Promise<void>;
  damage(hit: Hit): Promise<void>;
  /** The causes that `kubeadm-ha status` prints, as soon as it has one for each of these hosts, or else after some time. */
  causes(
    hosts: readonly string[],
  ): Promise<readonly Pick<Cause, "host" | "part" | "code" | "text" | "command">[]>;
  /** Runs `kubeadm-ha repair` with these arguments. */
  repair(args: readonly string[]): Promise<Pick<Run, "code" | "output">>;
  /** Creates a snapshot, and keeps a copy of it outside of the cluster. */
  snapshot(name: "start" | "round"): Promise<void>;
  /** Writes the stack file, and copies the snapshot of its restore to the host if that is up. */
  write(wish: Wish): Promise<void>;
  /** Runs `pulumi up`. @param replace patterns for `--replace`. */
  up(replace: readonly string[], interruption?: Interruption): Promise<Run>;
  /** Reboots a node with `kubeadm-ha maintenance`. */
  maintain(name: string): Promise<Pick<Run, "code" | "output">>;
  look(): Promise<Look>;
  objects(): Promise<Objects>;
  /** Repeats a check for a while, until it finds nothing. @returns its last findings, or its error as a finding. */
  patiently(check: () => Promise<readonly string[]>): Promise<readonly string[]>;
  /** Waits until the cluster is healthy. @param probes whether test pods prove it. @returns the problems that remain. */
  problems(wish: Wish, probes: boolean): Promise<readonly string[]>;
  /** When inhabitants, as `namespace/name`, have lost their last Ready pod since then. */
  outages(since: number): readonly Outage[];
  /** Waits until all pods of the inhabitants are Ready. @returns the problems that remain. */
  inhabitantProblems(): Promise<readonly string[]>;
  /** The client's writes so far. */
  writes(): Promise<readonly Write[]>;
  /** Waits until the client's writes succeed. @throws if they do not. */
  steady(): Promise<void>;
  /** The client's keys that the API has. */
  stored(): Promise<ReadonlySet<string>>;
}
