// Defines the steps with which a machine stands down if the cluster has gone on without it.
import { allButWorkers, controlPlanes } from "./common";
import { defineSteps, optional, required } from "./definition";

/** The steps that publish the roster, follow it, and act on it (docs/develop/design.md#standing-down). */
export const rosterSteps = defineSteps({
  /** Installs the units that follow the roster, and takes back a host that has stood down. */
  "watch-roster": {
    roles: allButWorkers,
    hasBaseline: true,
    parameters: {
      CLUSTER_ID: required(),
      /** The machine, as `Host.identity` names it. */
      IDENTITY: required(),
      CA_CERTIFICATE: required(),
      /** The API's addresses when the host was added, as `host:port`, separated by spaces. */
      SERVERS: required(),
      /** The services that stop when the host stands down, separated by spaces. */
      SERVICES: required(),
    },
    /** `MISSING_FROM` is a digest of the last roster that has lacked the host. */
    runsAgainFor: { MISSING_FROM: optional() },
  },
  /** Writes the roster into the cluster. A restore does that once more, as soon as the control plane is back. */
  "publish-roster": {
    roles: controlPlanes,
    resources: ["publish-roster", "restore-roster"],
    isRepeatedWith: "the cluster",
    parameters: {
      CLUSTER_ID: required(),
      /** A line `NAME ADDRESS IDENTITY` for each machine. */
      MEMBERS: required(),
      /** The API's addresses, as `host:port`, separated by spaces. */
      SERVERS: required(),
      /** The id of the last restore. */
      RESTORE: optional(),
      /** Whether to leave a roster alone that already has this restore. */
      ONCE_PER_RESTORE: optional<"yes">(),
    },
  },
  /** Stops the host's services and pods. */
  "stand-down": { roles: allButWorkers, isStartedOnHost: true, parameters: {} },
});
