// Builds the parameters that tell steps about a change of the cluster's credentials and keys.
import type { KeyState } from "../../state/keyState";
import { credentialAccess, keysStage, newTokens } from "../../steps/common";
import type { ValuesOf } from "../../steps/steps";
import { accessRbac } from "./accessRbac";

/** Sets `KEYS_STAGE`, a counter that grows with each change of keys, and so makes a step run again. It is left out while it is 0. */
export function keysParameters({ stage }: KeyState): ValuesOf<typeof keysStage> {
  return stage === 0 ? {} : { KEYS_STAGE: String(stage) };
}

/** Sets `NEW_TOKENS` if another key has begun to sign tokens. The kubelet must restart then, or it would not give its pods new tokens. */
export function tokenParameters(keys: KeyState): ValuesOf<typeof newTokens> {
  // The signing key changes in `switch`, and changes back if the user returns from there to `trust`.
  const { phase, from, keys: rotatedKeys } = keys.replacement ?? {};
  const hasSwitched = phase === "switch" || (phase === "trust" && from === "switch");
  const renewsTokens = hasSwitched && rotatedKeys?.includes("sa") === true;
  return renewsTokens ? { NEW_TOKENS: "yes" } : {};
}

/** Builds the parameters that give the stack's kubeconfig its rights, and revoke earlier credentials. */
export function accessParameters({
  credentials,
  sharesKubeconfig,
}: KeyState): ValuesOf<typeof credentialAccess> {
  // A stack from before version 0.8.0 has one certificate for its kubeconfig and for the hosts' steps, which cannot be revoked.
  if (sharesKubeconfig) return {};
  return { CREDENTIALS: String(credentials), ACCESS_RBAC: accessRbac(credentials) };
}
