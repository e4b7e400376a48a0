/** What the steps that move a node need. */
export interface MovedNodeParameters {
  HOST_NAME: string;
  CLUSTER_ID: string;
  ROLE: "control-plane" | "worker";
  ADDRESS: string;
  /** The new one, `host:port`. */
  ENDPOINT: string;
}

/** The move of a running cluster to another endpoint. */
export interface EndpointSteps {
  "certify-endpoint": {
    HOST_NAME: string;
    CLUSTER_ID: string;
    ADDRESS: string;
    /** This and the next one: as for `update-control-plane`. */
    KUBEADM_CONFIG: string;
    CERTIFICATE_NAMES: string;
  };
  "reach-endpoint": MovedNodeParameters;
  "use-endpoint": MovedNodeParameters;
  "publish-endpoint": { HOST_NAME: string; CLUSTER_ID: string; ENDPOINT: string };
  "leave-endpoint": {
    HOST_NAME: string;
    ENDPOINT: string;
    /** `host:port`. */
    FORMER_ENDPOINT: string;
    /** See `mentionPattern`; empty if only the load balancers have moved. */
    FORMER_PATTERN: string;
    /** The addresses at which only the former load balancers answer, separated by spaces. */
    FORMER_ADDRESSES: string;
  };
}
