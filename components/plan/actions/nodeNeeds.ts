// Writes the lines of a plan about the packages, kernel modules and sysctls that the user wants on nodes.
import { isKubernetesNode } from "../../../config/facts/topology";
import { nodeNeedParameters } from "../../render/hosts/preparation";
import type { Applied } from "../../state/state";
import type { PrepareStep } from "../../steps/steps";
import { groupByNonEmptyKey } from "../groupByNonEmptyKey";
import { action, type Action } from "../plan";
import type { Situation } from "../situation";
import { differences, formatList, wordsNotIn, type FlatSettings } from "../words";

/** The parameters of a node's step `prepare`. NODE_PACKAGES and NODE_MODULES list names, separated by white space. */
type Preparation = Applied<PrepareStep>;

/** Returns a line for each group of existing nodes that get the same changes. None of these changes restarts anything. */
export function nodeNeedActions({ state, wanted, stayingHosts }: Situation): Action[] {
  const nodes = stayingHosts.filter(({ role }) => isKubernetesNode(role)).map(({ host }) => host);
  const groups = groupByNonEmptyKey(nodes, (node) => {
    const before = state.applied(`${node.name}-prepare`);
    return before ? changesOf(before, nodeNeedParameters(wanted.spec, node)).join("; ") : "";
  });
  return groups.map(([changes, group]) => {
    const hosts = group.map(({ name }) => name);
    return action("change", `change ${formatList(hosts)} without a restart: ${changes}`, hosts);
  });
}

/** Returns a phrase for each kind of change, such as "install the package htop". */
function changesOf(before: Preparation, after: Preparation): string[] {
  const changes: string[] = [];
  const add = (verb: string, noun: string, items: readonly string[], remark = ""): void => {
    const plural = items.length > 1 ? "s" : "";
    if (items.length > 0)
      changes.push(`${verb} the ${noun}${plural} ${formatList(items)}${remark}`);
  };
  const previousSysctls = sysctlsOf(before);
  const sysctls = sysctlsOf(after);
  const droppedSysctls = Object.keys(previousSysctls).filter((name) => !(name in sysctls));
  const untilBoot = " (kept until the next boot)";
  add("install", "package", wordsNotIn(after.NODE_PACKAGES, before.NODE_PACKAGES));
  add("load", "kernel module", wordsNotIn(after.NODE_MODULES, before.NODE_MODULES));
  // The dropped sysctls are reported below, so here they keep their old values.
  add("set", "sysctl", differences(previousSysctls, { ...previousSysctls, ...sysctls }));
  const droppedPackages = wordsNotIn(before.NODE_PACKAGES, after.NODE_PACKAGES);
  const droppedModules = wordsNotIn(before.NODE_MODULES, after.NODE_MODULES);
  add("stop managing", "package", droppedPackages, " (not uninstalled)");
  add("stop managing", "kernel module", droppedModules, untilBoot);
  add("stop managing", "sysctl", droppedSysctls, untilBoot);
  return changes;
}

/** Parses lines such as `vm.max_map_count=262144`. */
function sysctlsOf({ NODE_SYSCTLS = "" }: Preparation): FlatSettings {
  const lines = [...NODE_SYSCTLS.matchAll(/^(.+?)=(.*)$/gm)];
  return Object.fromEntries(lines.map(([, name = "", value = ""]) => [name, value]));
}
