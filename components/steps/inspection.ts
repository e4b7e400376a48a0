// Defines the steps with which the CLI inspects a host. A step is a script that runs on a host; definition.ts explains the fields.
import { defineSteps, required } from "./definition";

const program = "inspection";

/** Steps that only read. They bring their own program, so they also work on a host that no run has prepared. */
export const inspectionSteps = defineSteps({
  /** `PATTERNS` has a line for each absolute path, in which `*` stands for any part of a name. */
  "read-files": { program, parameters: { PATTERNS: required() } },
  "list-files": { program, parameters: { FILE_PATH: required() } },
  "read-object": { program, parameters: { API_PATH: required() } },
  "try-test-pods": { program, needs: ["test-objects"], parameters: { IMAGE: required() } },
  "list-stacked-members": { program, parameters: { ADDRESS: required() } },
  "digest-settings": { program, parameters: {} },
  "show-logs": {
    program,
    // A person may follow a log.
    isLong: true,
    parameters: {
      /** The options of journalctl that select entries, separated by spaces; empty for no journal. */
      JOURNAL: required(),
      /** Patterns of log files, separated by spaces; may be empty. */
      LOG_FILES: required(),
      /** How many of the last lines, or `all`. */
      LAST_LINES: required(),
      /** How many seconds back; empty for no limit. */
      SINCE_SECONDS: required(),
      FOLLOW: required<"yes" | "no">(),
    },
  },
  /** `FILES` has names of files in /etc/kubernetes/pki, separated by spaces; it may be empty. */
  "read-identity": { program, parameters: { ADDRESS: required(), FILES: required() } },
  "render-manifests": {
    program,
    parameters: {
      /** kubeadm's configuration, whose directory of patches is the relative path `patches`. */
      KUBEADM_CONFIG: required(),
      /** A line for each of kubeadm's patches: the name of its file, and its text in JSON. */
      PATCHES: required(),
    },
  },
  "read-certificates": { program, parameters: {} },
  "read-etcd-service": { program, needs: ["debian"], parameters: {} },
  "ask-etcd": {
    program,
    parameters: {
      ADDRESS: required(),
      /** The paths on the host with which a client logs in. */
      CA_FILE: required(),
      CERTIFICATE_FILE: required(),
      KEY_FILE: required(),
    },
  },
  /** `NAMES` has DNS names, separated by spaces. */
  "resolve-names": { program, parameters: { NAMES: required() } },
  "describe-host": {
    program,
    parameters: {
      ADDRESS: required(),
      /** What the host has: `load-balancer`, `node`, `control-plane` and `etcd`, separated by spaces. */
      PARTS: required(),
      /** A line for each log: `name journal OPTION...` or `name files PATTERN...`. */
      LOGS: required(),
      LAST_LINES: required(),
    },
  },
  "describe-cluster": { program, parameters: { ADDRESS: required() } },
  "read-node": { program, needs: ["dates", "debian"], parameters: {} },
  "try-drop-ins": {
    program,
    parameters: { CONTAINERD_CONFIG: required(), CONTAINERD_2_CONFIG: required() },
  },
});
