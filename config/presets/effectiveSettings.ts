import type { Spec } from "../schema/spec";
import { withFailover } from "./withFailover";
import { withProfile } from "./withProfile";

/** Returns the settings that Kubernetes gets: the presets `profile` and `failover`, with the user's settings over them. */
export function effectiveSettings<S extends Spec>(spec: S): S {
  return withFailover(withProfile(spec));
}
