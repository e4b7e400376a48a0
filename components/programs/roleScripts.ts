// Says which files of components/scripts are installed on a host: those of its roles' steps, and all that these use.
import type { Role } from "../../config/facts/topology";
import { stepNames, steps, type Step } from "../steps/steps";
import { loadedByServicesOf, withImports } from "./scriptFiles";

/** Returns the steps whose scripts a host has. A control plane node may be a load balancer, too. */
export function stepsOf(roles: readonly Role[]): Step[] {
  return stepNames.filter((step) => steps[step].roles?.some((role) => roles.includes(role)));
}

/** Returns the shared scripts that a step loads before its own, in their order. */
export function sharedScriptsOfStep(step: Step): string[] {
  return withImports(["lib"], step).slice(0, -1);
}

/** Returns the shared scripts that a host has, in the order in which they are loaded. */
export function sharedScriptsOf(roles: readonly Role[]): string[] {
  const own = stepsOf(roles);
  const shared = [...new Set(own.flatMap(sharedScriptsOfStep))];
  return withImports([...shared, ...[...shared, ...own].flatMap(loadedByServicesOf)]);
}
