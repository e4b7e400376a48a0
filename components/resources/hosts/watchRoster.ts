import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import { runStep } from "../../engine/command";
import { digestOf } from "../../engine/placeholders";
import { rosterServers, servicesThatStandDown } from "../../render/hosts/roster";
import type { StackState } from "../../state/state";
import type { Machine } from "./machine";

/** What a host needs to find itself on the cluster's roster, and to believe it. */
export interface RosterAccess {
  readonly identity: pulumi.Input<string>;
  readonly caCertificate: pulumi.Input<string>;
}

/** Lets a host follow the roster, and takes it back if it has stood down. All steps that need the host's services must come later. */
export function watchRoster(
  machine: Machine,
  { identity, caCertificate }: RosterAccess,
  prepared: remote.Command,
): remote.Command {
  const { config, state, clusterId } = machine.args;
  const { spec } = config;
  const last = state.applied(`${machine.name}-watch-roster`);
  return runStep(machine, "watch-roster", {
    parameters: {
      CLUSTER_ID: clusterId,
      IDENTITY: identity,
      CA_CERTIFICATE: caCertificate,
      // The roster tells the host of later changes. So they run no step here, and do not fail if this host is down.
      SERVERS: last?.SERVERS ?? rosterServers(spec),
      SERVICES: servicesThatStandDown(machine.role, spec),
    },
    runsAgainFor: { MISSING_FROM: rosterWithout(machine.name, state) ?? last?.MISSING_FROM },
    parent: machine,
    dependsOn: [prepared],
  });
}

/** Returns a digest of the last roster if it lacks this host, which may then have stood down, and must be taken back. */
function rosterWithout(name: string, state: StackState): string | undefined {
  const published = state.applied("publish-roster");
  const restored = state.applied("restore-roster");
  // A run may have failed between these two steps.
  const last =
    restored === undefined || restored.RESTORE === published?.RESTORE ? published : restored;
  if (last?.MEMBERS?.split("\n").some((line) => line.startsWith(`${name} `))) return undefined;
  return last && digestOf(`${last.RESTORE} ${last.MEMBERS}`);
}
