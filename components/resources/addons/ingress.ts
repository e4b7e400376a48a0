// Registers the step that begins a move of Traefik to other nodes. The step `apply-manifests` ends that move.
import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import { firstControlPlaneOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { onlyIfDue, runStep } from "../../engine/command";
import type { IngressMove } from "../../plan/ingressMove";
import type { StackState } from "../../state/state";
import type { Hosts } from "../hosts/hosts";

/** The step only exists once Traefik has moved. It then stays in the stack, and only runs again for another move. */
export function extendIngressIfMoved(
  {
    spec,
    state,
    hosts,
  }: { readonly spec: Spec; readonly state: StackState; readonly hosts: Hosts },
  move: IngressMove | undefined,
  parent: pulumi.Resource,
): remote.Command | undefined {
  if (move === undefined && !state.has("extend-ingress")) return undefined;
  const node = spec.controlPlanes.find(({ name }) => name === move?.host);
  const host = hosts.get(node ?? firstControlPlaneOf(spec));
  // A run that reverts a failed move takes the new pods away, and leaves this step as it is. So each attempt needs other inputs.
  const lastAttempt = state.registered("extend-ingress")?.ATTEMPT;
  return runStep(host.forCluster, "extend-ingress", {
    parameters: { NODES: move?.to.join(" ") ?? "" },
    runsAgainFor: { ATTEMPT: String(Number(lastAttempt ?? 0) + 1) },
    parent,
    dependsOn: move ? [host.prepared] : [],
    options: onlyIfDue(move !== undefined),
  });
}
