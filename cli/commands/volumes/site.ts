import { rulesOf, type TurnRules } from "../../../components/render/turns/rules";
import { nodesOf } from "../../../config/facts/topology";
import type { NamedSpec } from "../../../config/schema/spec";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { commandFor, type StackChoice } from "../../shared/terminal/commandFor";
import { withOverrides, type TurnOptions } from "../../shared/turns/options";
import { ClusterClaims } from "./claims";
import { Directories } from "./directories";

/** What all forms of `kubeadm-ha volumes` work with. */
export interface VolumeSite {
  readonly spec: NamedSpec;
  readonly rules: TurnRules;
  readonly claims: Pick<ClusterClaims, keyof ClusterClaims>;
  readonly directories: Pick<Directories, keyof Directories>;
  /** Whether the stack file has this node. Nothing is asked of another machine. */
  hasNode(name: string): boolean;
  /** A command line for the same cluster, between backticks. */
  command(...words: readonly string[]): string;
}

/** The site of a stack. */
export function volumeSiteOf(
  spec: NamedSpec,
  hosts: Pick<StackHosts, "run" | "stream">,
  options: StackChoice & TurnOptions,
): VolumeSite {
  // An emergency in the stack file is about runs. Here it would delete the source before a pod runs.
  const rules = withOverrides({ ...rulesOf(spec), emergency: undefined }, options);
  return {
    spec,
    rules,
    claims: new ClusterClaims(spec, hosts, rules),
    directories: new Directories(hosts),
    hasNode: (name) => nodesOf(spec).some((node) => node.name === name),
    command: (...words) => `\`${commandFor(options, "volumes", ...words)}\``,
  };
}
