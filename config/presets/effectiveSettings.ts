import type { Spec } from "../schema/spec";
import { withFailover } from "./withFailover";
import { withProfile } from "./withProfile";

/** The settings that Kubernetes gets: the user's, and below them those of `profile` and of `failover`. */
export function effectiveSettings<S extends Spec>(spec: S): S {
  return withFailover(withProfile(spec));
}
