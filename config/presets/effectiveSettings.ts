import type { Spec } from "../schema/spec";
import { withFailover } from "./withFailover";
import { withProfile } from "./withProfile";
import { withReservation } from "./withReservation";

/** Returns the settings that Kubernetes gets: the least reservation and the presets `profile` and `failover`, with the user's settings over them. */
export function effectiveSettings<S extends Spec>(spec: S): S {
  return withFailover(withProfile(withReservation(spec)));
}
