// Builds the settings file and the systemd unit of a member of an external etcd.
import { minor as minorOf } from "semver";

import { etcdPorts } from "../../../config/facts/ports";
import { header } from "../../text/header";

/** The settings of one member of an external etcd. */
export interface EtcdMember {
  readonly name: string;
  /** The member's address in the cluster's network. */
  readonly address: string;
  /** etcd's exact version. */
  readonly version: string;
  readonly quotaMib: number;
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
  /** Whether other hosts can read the member's metrics. */
  readonly isMonitored: boolean;
}

/** The directory with the certificates and keys of the member and of etcdctl. */
const etcdPkiDirectory = "/etc/etcd/pki";

/** The file with a member's settings, which its systemd unit reads. */
export const etcdEnvironmentFile = "/etc/etcd/etcd.env";

/**
 * The file with settings for a single start of etcd, which override the file above. The steps `init-etcd` and `join-etcd` write it.
 * It is in /run, so it does not survive a reboot.
 */
export const etcdStartFile = "/run/kubeadm-ha/etcd-start.env";

const dataDirectory = "/var/lib/etcd";

/**
 * Builds a member's settings file. These settings alone can never initialize a cluster: with an empty data directory, a member with the
 * cluster state `existing` and no other members does not start (docs/develop/design.md#etcd-never-starts-a-second-cluster).
 */
export function etcdEnvironment(member: EtcdMember): string {
  const { name, address } = member;
  const peer = `https://${address}:${etcdPorts.peers}`;
  const client = `https://${address}:${etcdPorts.clients}`;
  const settings: Record<string, string> = {
    NAME: name,
    DATA_DIR: dataDirectory,
    LISTEN_CLIENT_URLS: `${client},https://127.0.0.1:${etcdPorts.clients}`,
    ADVERTISE_CLIENT_URLS: client,
    LISTEN_PEER_URLS: peer,
    INITIAL_ADVERTISE_PEER_URLS: peer,
    LISTEN_METRICS_URLS: ["127.0.0.1", ...(member.isMonitored ? [address] : [])]
      .map((listener) => `http://${listener}:${etcdPorts.metrics}`)
      .join(","),
    INITIAL_CLUSTER: `${name}=${peer}`,
    INITIAL_CLUSTER_STATE: "existing",
    STRICT_RECONFIG_CHECK: "true",
    TRUSTED_CA_FILE: `${etcdPkiDirectory}/ca.crt`,
    CERT_FILE: `${etcdPkiDirectory}/server.crt`,
    KEY_FILE: `${etcdPkiDirectory}/server.key`,
    CLIENT_CERT_AUTH: "true",
    PEER_TRUSTED_CA_FILE: `${etcdPkiDirectory}/ca.crt`,
    PEER_CERT_FILE: `${etcdPkiDirectory}/peer.crt`,
    PEER_KEY_FILE: `${etcdPkiDirectory}/peer.key`,
    PEER_CLIENT_CERT_AUTH: "true",
    TLS_MIN_VERSION: "TLS1.2",
    HEARTBEAT_INTERVAL: String(member.heartbeatIntervalMs),
    ELECTION_TIMEOUT: String(member.electionTimeoutMs),
    QUOTA_BACKEND_BYTES: String(member.quotaMib * 1024 * 1024),
    SNAPSHOT_COUNT: "10000",
    // The API server does the compaction.
    AUTO_COMPACTION_RETENTION: "0",
    ...versionedSettings(member.version),
  };
  const lines = Object.entries(settings).map(([key, value]) => `ETCD_${key}=${value}\n`);
  return `${header}\n${lines.join("")}`;
}

/**
 * Two settings that kubeadm uses for stacked etcd: a member compares its data with the other members' before it serves clients, and
 * watches get a progress notification every 5 s. etcd 3.6 renamed both, and 3.7 no longer accepts the old names.
 */
function versionedSettings(version: string): Record<string, string> {
  return minorOf(version) < 6
    ? {
        EXPERIMENTAL_INITIAL_CORRUPT_CHECK: "true",
        EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL: "5s",
      }
    : { FEATURE_GATES: "InitialCorruptCheck=true", WATCH_PROGRESS_NOTIFY_INTERVAL: "5s" };
}

/** The directory with the programs of an etcd release. */
function etcdDirectory(version: string): string {
  return `/opt/etcd/v${version}`;
}

/**
 * Builds etcd's systemd unit.
 *
 * @param unit.service the user's `etcd.service`: directives that override those of the section `[Service]`.
 */
export function etcdUnit(unit: {
  readonly version: string;
  readonly service: Readonly<Record<string, string>>;
}): string {
  const service = { ...serviceDirectives(unit.version), ...unit.service };
  const lines = Object.entries(service).map(([directive, value]) => `${directive}=${value}\n`);
  return `${header}
[Unit]
Description=etcd, the Kubernetes cluster's store
Documentation=https://etcd.io/docs/
Wants=network-online.target
After=network-online.target
# Never give up: the other members may be down for hours.
StartLimitIntervalSec=0

[Service]
EnvironmentFile=${etcdEnvironmentFile}
# For a single start only: kubeadm-ha writes it when the member is initialized or joins, and deletes it afterwards.
EnvironmentFile=-${etcdStartFile}
${lines.join("")}
[Install]
WantedBy=multi-user.target
`;
}

function serviceDirectives(version: string): Record<string, string> {
  return {
    Type: "notify",
    ExecStart: `${etcdDirectory(version)}/etcd`,
    User: "etcd",
    Group: "etcd",
    StateDirectory: "etcd",
    StateDirectoryMode: "0700",
    UMask: "0077",
    // etcd is ready when it has a leader. That can take any time, because after a power failure the members wait for each other.
    TimeoutStartSec: "infinity",
    // `on-failure` would not do: systemd counts an end by SIGTERM or SIGPIPE as clean, and etcd gets SIGPIPE after journald has stopped.
    Restart: "always",
    RestartSec: "2",
    LimitNOFILE: "65536",
    // The remaining directives sandbox etcd.
    NoNewPrivileges: "yes",
    CapabilityBoundingSet: "",
    AmbientCapabilities: "",
    ProtectSystem: "strict",
    ProtectHome: "yes",
    ProtectProc: "invisible",
    ProtectClock: "yes",
    ProtectHostname: "yes",
    ProtectControlGroups: "yes",
    ProtectKernelLogs: "yes",
    ProtectKernelModules: "yes",
    ProtectKernelTunables: "yes",
    PrivateTmp: "yes",
    PrivateDevices: "yes",
    RemoveIPC: "yes",
    LockPersonality: "yes",
    MemoryDenyWriteExecute: "yes",
    RestrictAddressFamilies: "AF_INET AF_INET6 AF_UNIX",
    RestrictNamespaces: "yes",
    RestrictRealtime: "yes",
    RestrictSUIDSGID: "yes",
    SystemCallArchitectures: "native",
    SystemCallFilter: "@system-service",
    SystemCallErrorNumber: "EPERM",
  };
}
