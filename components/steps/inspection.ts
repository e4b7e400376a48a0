// Defines the steps with which the CLI inspects a host. Their scripts are in components/scripts/steps/inspection/.
import { defineSteps, required } from "./definition";

/** With this `program`, a step is sent to the host with a few shared scripts. So it also works on a host that no run has prepared. */
const program = "inspection";

/** The steps that only read, by name. */
export const inspectionSteps = defineSteps({
  /** Prints files. `PATTERNS` has a line for each absolute path, in which `*` stands for any part of a name. */
  "read-files": { program, parameters: { PATTERNS: required() } },
  /** Prints the mode, owner and size of up to a hundred files at or below a path, for `kubeadm-ha adopt`. */
  "list-files": { program, parameters: { FILE_PATH: required() } },
  /** Prints what the Kubernetes API has at a path. */
  "read-object": { program, parameters: { API_PATH: required() } },
  /** Asks the API, in a dry run, whether it would create the smoke test's pods with this image. */
  "try-test-pods": { program, parameters: { IMAGE: required() } },
  /** Prints the members of a stacked etcd in JSON, for `kubeadm-ha adopt`. */
  "list-stacked-members": { program, parameters: { ADDRESS: required() } },
  /** Prints a digest of the host's settings. `kubeadm-ha adopt` stores it, so that the takeover notices a change that was made since. */
  "digest-settings": { program, parameters: {} },
  /** Prints or follows a host's journal and log files, for `kubeadm-ha logs`. */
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
  /**
   * Prints what `kubeadm-ha adopt` needs to rebuild a stack whose state was lost. `FILES` names the keys and certificates to print from
   * /etc/kubernetes/pki, separated by spaces. It may be empty.
   */
  "read-identity": { program, parameters: { ADDRESS: required(), FILES: required() } },
  /** Prints the static pod manifests that the host's kubeadm would render. */
  "render-manifests": {
    program,
    parameters: {
      /** kubeadm's configuration, whose directory of patches is the relative path `patches`. */
      KUBEADM_CONFIG: required(),
      /** A line for each of kubeadm's patches: the name of its file, and its text in JSON. */
      PATCHES: required(),
    },
  },
  /** Prints the certificates that kubeadm has issued on a control plane node, without private keys. */
  "read-certificates": { program, parameters: {} },
  /** Prints the host's etcd service as it runs, for `kubeadm-ha adopt`. */
  "read-etcd-service": { program, parameters: {} },
  /** Asks the user's etcd for its members. */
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
  /** Prints the IPv4 addresses to which the host resolves these DNS names. `NAMES` is separated by spaces. */
  "resolve-names": { program, parameters: { NAMES: required() } },
  /** Prints what `kubeadm-ha support` collects of a host. */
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
  /** Prints what `kubeadm-ha support` collects of the cluster's objects. */
  "describe-cluster": { program, parameters: { ADDRESS: required() } },
  /** Prints how the kubelet and containerd run, and how they were installed. */
  "read-node": { program, parameters: {} },
  /** Tries the files in /etc/containerd/conf.d with the configuration that a run would write for containerd 1 or 2. */
  "try-drop-ins": {
    program,
    parameters: { CONTAINERD_CONFIG: required(), CONTAINERD_2_CONFIG: required() },
  },
});
