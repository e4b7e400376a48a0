import type { Role } from "../../config/facts/topology";
import type { RulesParameter } from "./turnSteps";

/** What the two steps of a node's turn get. They run on a control plane. */
interface ConversionTurn extends RulesParameter {
  HOST_NAME: string;
  NODE: string;
  KIND: "drain" | "restart";
  API_SERVERS: string;
}

/**
 * The steps of `kubeadm-ha convert`. They bring their own program. `KEYS_FOLDER` is the cluster's `certificatesDir`, and empty if that is
 * kubeadm's usual folder. `API_SERVERS` has the addresses of the control planes that must serve, separated by spaces.
 */
export interface ConversionSteps {
  "read-layout": { HOST_NAME: string; KEYS_FOLDER: string };
  "stage-conversion": {
    HOST_NAME: string;
    KEYS_FOLDER: string;
    CONTAINERD_PACKAGE: string;
    /** The version of the node's kubelet. */
    KUBERNETES_VERSION: string;
    KUBERNETES_REPOSITORY: string;
  };
  "begin-conversion-turn": ConversionTurn & { DRAIN_SECONDS: string };
  "convert-node": { HOST_NAME: string };
  "end-conversion-turn": ConversionTurn;
  "convert-endpoint": {
    HOST_NAME: string;
    ROLE: Role;
    ADDRESS: string;
    /** `host:port`. */
    ENDPOINT: string;
    STAGE: "check" | "certify" | "use";
  };
  "convert-records": {
    HOST_NAME: string;
    KEYS_FOLDER: string;
    /** `host:port`; empty if the endpoint stays. */
    ENDPOINT: string;
    /** Whether Calico's ConfigMap gets the endpoint. */
    MOVES_CALICO: "yes" | "no";
  };
}
