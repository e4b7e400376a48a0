// Encrypts Kubernetes' Secrets in etcd with a generated key (docs/configure/hardening.md#encryption-at-rest). First all API servers learn
// to read with the key, then each begins to write with it, and at last the older Secrets are rewritten.
import type { remote } from "@pulumi/command";

import { usersArgumentsOf } from "../../../config/presets/arguments";
import type { Spec } from "../../../config/schema/spec";
import { runStep } from "../../engine/command";
import { runError } from "../../engine/plainError";
import { encryptionArgument, encryptionArguments } from "../../render/kubernetes/encryption";
import type { StackState } from "../../state/state";
import type { Host } from "../hosts/host";
import type { Cluster } from "./cluster";

/** Where a stack's cluster comes from. */
interface Origin {
  readonly isAdopted: boolean;
  /** Whether the secret `pki` has the key, which means that the cluster encrypted before this stack's first run. */
  readonly hasKey: boolean;
}

/**
 * Whether the API servers encrypt Secrets with the generated key. A new cluster does so by default. A running one only begins if the stack
 * file asks for it, because the states that the user has saved lack the key. Once begun, only the user's own encryption configuration
 * ends it, because the stored Secrets would become unreadable.
 *
 * @throws RunError if the stack file turns the encryption off, or if it would begin while a control plane node is in maintenance.
 */
export function encryptsSecrets(state: StackState, spec: Spec, origin: Origin): boolean {
  const hasUsersConfiguration = usersArgumentsOf(spec, "apiServer").some(
    ([argument]) => argument === encryptionArgument,
  );
  if (hasUsersConfiguration) return false;
  const { encryptSecrets: wanted } = spec.kubernetes;
  if (!origin.isAdopted && !state.has("init")) return wanted ?? true;
  if (hasBegun(state, spec, origin)) {
    if (wanted !== false) return true;
    throw runError(
      "kubernetes.encryptSecrets: the cluster encrypts its Secrets, and could not read them without the key; nothing was changed",
      "remove this setting",
    );
  }
  if (!(wanted ?? spec.profile === "hardened")) return false;
  const unavailable = spec.controlPlanes.find(({ maintenance }) => maintenance);
  if (unavailable === undefined) return true;
  const setting = wanted ? "kubernetes.encryptSecrets" : "profile";
  throw runError(
    `${setting}: Secrets cannot be encrypted while ${unavailable.name} is in maintenance, because its API server could not read them; nothing was changed`,
    `remove \`maintenance: true\` from ${unavailable.name}, or set ${setting} later`,
  );
}

/** Whether an API server of the running cluster may have written a Secret with the key. */
function hasBegun(state: StackState, spec: Spec, { isAdopted, hasKey }: Origin): boolean {
  const steps = [...spec.controlPlanes.map((node) => `${node.name}-encrypt`), "encrypt-secrets"];
  if (steps.some((step) => state.has(step))) return true;
  // A stack without the step `verify` has never completed a run. `kubeadm init` uses the key at once, long before those steps.
  const initializedWith = isAdopted ? "" : (state.registered("init")?.KUBEADM_CONFIG ?? "");
  const initUsedKey = initializedWith.includes(encryptionArguments[encryptionArgument]);
  return !state.has("verify") && (hasKey || initUsedKey);
}

/**
 * Lets one API server write with the key, in that node's turn.
 *
 * @param previous the step to wait for. By then, the nodes' updates must have taught all API servers to read with the key.
 */
export function beginEncryption(
  { spec, turns, beforeJoins }: Cluster,
  host: Host,
  previous: remote.Command,
): remote.Command {
  return turns.take(host, "encrypt", [previous], (dependsOn) =>
    runStep(host, "encrypt", {
      parameters: { ADDRESS: host.address, ETCD_TOPOLOGY: spec.etcd.topology },
      parent: beforeJoins,
      dependsOn,
    }),
  );
}

/**
 * Encrypts the Secrets that are older than the key, also those of a restored backup.
 *
 * @param verified the step with the smoke test. The rewrite passes through the user's admission webhooks, so the cluster must work first.
 */
export function encryptOlderSecretsIfEnabled(
  { spec, state, kubeadm, pki, afterJoins, restoreId, first }: Cluster,
  verified: remote.Command,
): remote.Command | undefined {
  if (!kubeadm.encryptsSecrets) return undefined;
  // A control plane node still writes plain text if it went into maintenance before its step `encrypt`. `WAITING` below lists such nodes.
  // When one of them is back, the list changes, and the rewrite runs once more.
  const plainTextNodes = spec.controlPlanes.filter(
    (node) => node.maintenance && state.applied(`${node.name}-encrypt`) === undefined,
  );
  const { added: keysAddedByRotations, writer: writingKeyNumber } = pki.keys.secretKeys;
  return runStep(first.host.forCluster, "encrypt-secrets", {
    parameters: {},
    parent: afterJoins,
    dependsOn: [verified],
    runsAgainFor: {
      RESTORED: restoreId,
      WAITING: plainTextNodes.map((node) => node.name).join(" "),
      KEY: keysAddedByRotations > 0 ? String(writingKeyNumber) : undefined,
    },
  });
}
