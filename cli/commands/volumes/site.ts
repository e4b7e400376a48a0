import { turnRulesOf, type TurnRules } from "../../../components/render/turns/rules";
import { nodesOf } from "../../../config/facts/topology";
import type { NamedSpec } from "../../../config/schema/spec";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { commandFor, type StackChoice } from "../../shared/terminal/commandFor";
import { withOverrides, type TurnOptions } from "../../shared/turns/options";
import { ClusterClaims } from "./claims";
import { Directories } from "./directories";

/** What all subcommands of `kubeadm-ha volumes` work with: the settings, the cluster's claims, and the nodes' directories. */
export interface VolumeSite {
  readonly spec: NamedSpec;
  /** The rules for stopping pods, such as which applications may be interrupted. */
  readonly rules: TurnRules;
  readonly claims: Pick<ClusterClaims, keyof ClusterClaims>;
  readonly directories: Pick<Directories, keyof Directories>;
  /** Whether the stack file has this node. No other machine is contacted. */
  hasNode(name: string): boolean;
  /** Returns a `kubeadm-ha volumes` command for the same cluster, between backticks, for messages. */
  command(...words: readonly string[]): string;
}

/** Creates the site for a stack. */
export function volumeSiteOf(
  spec: NamedSpec,
  hosts: Pick<StackHosts, "run" | "stream">,
  options: StackChoice & TurnOptions,
): VolumeSite {
  // With `emergency`, a move deletes the data on the old node without waiting for the pods on the new one. So only `--emergency` can turn
  // that on, and the stack file's `kubernetes.rollout.emergency`, which is meant for `pulumi up`, is ignored.
  const rules = withOverrides({ ...turnRulesOf(spec), emergency: undefined }, options);
  return {
    spec,
    rules,
    claims: new ClusterClaims(spec, hosts, rules),
    directories: new Directories(hosts),
    hasNode: (name) => nodesOf(spec).some((node) => node.name === name),
    command: (...words) => `\`${commandFor(options, "volumes", ...words)}\``,
  };
}
