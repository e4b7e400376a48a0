import type { ReplacementPhase } from "../../config/facts/keys";

/** Only given once the cluster's keys have changed. */
export interface KeysParameters {
  /** See `KeyState.stage`. */
  KEYS_STAGE?: string;
}

/** What a kubelet needs to know of a change of keys. */
export interface TokenParameters {
  /** Given if another key has begun to sign the tokens of service accounts. */
  NEW_TOKENS?: "yes";
}

/** Only given if the stack's kubeconfig can be revoked. */
export interface AccessParameters {
  /** The setting `keys.credentials`. */
  CREDENTIALS?: string;
  /** See `accessRbac`. */
  ACCESS_RBAC?: string;
}

/** Only given once a replacement has dropped a key. */
export interface DroppedKeysParameters {
  /** See `KeyState.dropped`; a line each. */
  DROPPED_KEYS?: string;
}

/** What a restore needs to keep a snapshot from making former credentials and CAs valid again. */
export interface RestoredKeysParameters {
  /** The Kubernetes CAs that the hosts trust. Only given once the cluster's keys have changed. */
  CURRENT_CAS?: string;
  /** The front proxy's CAs that the hosts trust. Only given once the cluster's keys have changed. */
  CURRENT_PROXY_CAS?: string;
  HAS_REVOKED?: "yes";
}

/** The steps that only a change of keys needs. */
export interface KeySteps {
  "publish-keys": { HOST_NAME: string };
  "kubelet-keys": KeysParameters & TokenParameters & { HOST_NAME: string };
  "end-key-change": {
    HOST_NAME: string;
    KEYS_STAGE: string;
    /** The phase of the last replacement. */
    PHASE: ReplacementPhase | "none";
    /** Its keys, separated by spaces. */
    REPLACED: string;
    /** The key whose old version running pods may depend on; empty for none. */
    PODS_DEPEND_ON: "ca" | "sa" | "";
  };
}
