// Defines the steps of `kubeadm-ha repair`.
import type { Role } from "../../config/facts/topology";
import { patches } from "./common";
import { defineSteps, optional, required } from "./definition";

/** The parameters that describe the damaged host. Their values come from Pulumi's state, and not from the stack file. */
const host = {
  ROLE: required<Role>(),
  ADDRESS: required(),
  /** The hosts with an etcd member, a line `NAME ADDRESS` each; empty if this host has no member. */
  MEMBERS: required(),
};

/**
 * The steps for a damaged host. They do not use the scripts that are installed there, which may be damaged too, or be from an earlier
 * release.
 */
export const repairSteps = defineSteps({
  /** Finds out why a part of the host, such as the kubelet or etcd, does not work. It changes nothing. */
  diagnose: {
    program: "command",
    parameters: {
      ...host,
      /** The time on the user's machine, in seconds since 1970. */
      NOW: required(),
      /** The cluster that the host must belong to. Default: any cluster. */
      CLUSTER_ID: optional(),
      /** For how long the step waits for a part that is still starting. Default: 0. */
      WAIT_SECONDS: optional(),
    },
  },
  /**
   * Applies remedies to the host, such as restarting a service. Instead of deleting damaged files, the script `aside` moves them to a
   * directory, whose path the step prints.
   */
  repair: {
    program: "command",
    isLong: true,
    disturbs: true,
    parameters: {
      ...host,
      /** The remedies in their order, separated by spaces, such as `restart:kubelet`. With none, the step only marks a repair as begun. */
      REMEDIES: required(),
      /** Only runs the remedies' safety checks, and applies no remedy. */
      ONLY_CHECK: optional<"yes">(),
      /** For a worker that joins again: a new join credential. */
      JOIN_KUBECONFIG: optional(),
      // The parameters below are copies of what the host's steps got in earlier runs. Only some remedies need them.
      /** For a worker that joins again: the configuration of `kubeadm join`. */
      JOIN_CONFIG: optional(),
      // A node needs the patches if it joins again or issues its certificates again.
      ...patches,
      /** For a control plane node that issues its certificates again: kubeadm's configuration. */
      KUBEADM_CONFIG: optional(),
      // The last four parameters say from where apt downloads the package of a corrupt binary. They are those of the step `prepare`.
      APT_SOURCE: optional(),
      KUBERNETES_REPOSITORY: optional(),
      KUBELET_REPOSITORY: optional(),
      PROXY_EXCEPTIONS: optional(),
    },
  },
});
