// What the steps are told of a cluster's credentials and keys.
import type { StepInputs } from "../engine/command";
import { accessRbac } from "../kubernetes/render/accessRbac";
import type {
  AccessParameters,
  KeysParameters,
  RestoredKeysParameters,
  TokenParameters,
} from "../steps/keySteps";
import type { ClusterPki } from "./clusterPki";
import type { KeyState } from "./keyState";

/** What makes a step follow the keys, and run again for each change of them. */
export function keysParameters({ stage }: KeyState): KeysParameters {
  return stage === 0 ? {} : { KEYS_STAGE: String(stage) };
}

/** A kubelet must restart when another key has begun to sign tokens, because only then does it give its pods new ones. */
export function tokenParameters(keys: KeyState): TokenParameters {
  const { phase, from, keys: replaced } = keys.replacement ?? {};
  const hasSwitched = phase === "switch" || (phase === "trust" && from === "switch");
  const renewsTokens = hasSwitched && replaced?.includes("sa") === true;
  return renewsTokens ? { NEW_TOKENS: "yes" } : {};
}

/** What gives the stack's kubeconfig and the join credential their rights, and takes those of former ones away. */
export function accessParameters({ credentials, sharesKubeconfig }: KeyState): AccessParameters {
  if (sharesKubeconfig) return {};
  return { CREDENTIALS: String(credentials), ACCESS_RBAC: accessRbac(credentials) };
}

/** What a restore of etcd needs to know of the keys. */
export function restoredKeysParameters({
  keys,
  caCertificate,
  frontProxyCertificate,
}: ClusterPki): Pick<StepInputs<"restore-etcd">, keyof RestoredKeysParameters> {
  return {
    ...(keys.stage > 0 && { CURRENT_CAS: caCertificate, CURRENT_PROXY_CAS: frontProxyCertificate }),
    ...(keys.credentials > 1 && { HAS_REVOKED: "yes" as const }),
  };
}
