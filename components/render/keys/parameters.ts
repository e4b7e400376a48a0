// What the steps are told of a cluster's credentials and keys.
import type { KeyState } from "../../state/keyState";
import { access, keysStage, newTokens } from "../../steps/common";
import type { ValuesOf } from "../../steps/steps";
import { accessRbac } from "./accessRbac";

/** What makes a step follow the keys, and run again for each change of them. */
export function keysParameters({ stage }: KeyState): ValuesOf<typeof keysStage> {
  return stage === 0 ? {} : { KEYS_STAGE: String(stage) };
}

/** A kubelet must restart when another key has begun to sign tokens, because only then does it give its pods new ones. */
export function tokenParameters(keys: KeyState): ValuesOf<typeof newTokens> {
  const { phase, from, keys: replaced } = keys.replacement ?? {};
  const hasSwitched = phase === "switch" || (phase === "trust" && from === "switch");
  const renewsTokens = hasSwitched && replaced?.includes("sa") === true;
  return renewsTokens ? { NEW_TOKENS: "yes" } : {};
}

/** What gives the stack's kubeconfig and the join credential their rights, and takes those of former ones away. */
export function accessParameters({
  credentials,
  sharesKubeconfig,
}: KeyState): ValuesOf<typeof access> {
  if (sharesKubeconfig) return {};
  return { CREDENTIALS: String(credentials), ACCESS_RBAC: accessRbac(credentials) };
}
