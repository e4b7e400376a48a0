/** An external etcd: its certificates and its members. */
export interface EtcdSteps {
  "certificates-etcd": {
    HOST_NAME: string;
    ETCD_CA_CERTIFICATE: string;
    SERVER_CERTIFICATE: string;
    SERVER_KEY: string;
    PEER_CERTIFICATE: string;
    PEER_KEY: string;
    CLIENT_CERTIFICATE: string;
    CLIENT_KEY: string;
    BACKUP_SETTINGS: string;
  };
  "init-etcd": EtcdMemberParameters;
  "check-etcd-members": {
    HOST_NAME: string;
    CLUSTER_ID: string;
    ETCD_VERSION: string;
    /** A new version makes a snapshot. */
    KUBERNETES_VERSION: string;
    /** `name address identity`, a line for each wanted member; the identity is `-` for a host in maintenance. */
    MEMBERS: string;
  };
  "join-etcd": EtcdMemberParameters;
  "reconcile-etcd-members": {
    HOST_NAME: string;
    CLUSTER_ID: string;
    /** `name address id mode`, a line for each wanted member; the mode is `normal` or `maintenance`. */
    MEMBERS: string;
  };
}

/** What makes a host a member of an external etcd. */
export interface EtcdMemberParameters {
  HOST_NAME: string;
  ADDRESS: string;
  CLUSTER_ID: string;
  ETCD_VERSION: string;
  /** The member's settings: /etc/etcd/etcd.env. */
  ETCD_ENVIRONMENT: string;
  ETCD_UNIT: string;
  /** `name address`, a line for each wanted member. */
  MEMBERS: string;
}
