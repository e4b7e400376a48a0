import type { GivenKeys } from "../../../config/clusterConfig";
import type { Spec } from "../../../config/schema/spec";
import { runError } from "../../engine/plainError";
import type { StackState } from "../../state/state";

/**
 * The id of a cluster that the stack has taken over, or is about to; `undefined` for one that it creates. The state keeps it when the
 * section `adopt` is removed.
 *
 * @throws RunError if the stack already has another cluster, or lacks the keys of the running one.
 */
export function adoptedId(
  { identity }: StackState,
  spec: Spec,
  keys: GivenKeys = new Map(),
): string | undefined {
  const wanted = spec.adopt?.clusterId;
  if (identity === undefined) {
    if (wanted !== undefined) requireKeys(spec, keys);
    return wanted;
  }
  const kept = identity["clusterId"];
  if (wanted === undefined || wanted === kept) return kept;
  throw runError(
    "adopt: this stack already has a cluster, and can take no other over; nothing was changed",
    `${kept === undefined ? "remove the section adopt" : `set adopt.clusterId back to ${kept}`}, or use a new stack`,
  );
}

/** A stack would generate those that are missing, and no node would accept them. */
function requireKeys({ etcd }: Spec, keys: GivenKeys): void {
  const needed = [
    "ca",
    "front-proxy-ca",
    "sa",
    ...(etcd.topology === "stacked" ? ["etcd/ca" as const] : []),
  ] as const;
  const missing = needed.filter((name) => !keys.has(name)).map((name) => `${name}.key`);
  if (missing.length === 0) return;
  throw runError(
    `adopt: the secret pki lacks keys of the running cluster: ${missing.join(", ")}; nothing was changed`,
    "let `kubeadm-ha adopt` write this section, which also stores the keys",
  );
}
