// Defines the steps of `kubeadm-ha repair`. A step is a script that runs on a host, and `parameters` are the script's variables.
// definition.ts explains the other fields.
import type { Role } from "../../config/facts/topology";
import { patches } from "./common";
import { defineSteps, optional, required } from "./definition";

/** The host, as the last runs have set it up. */
const host = {
  ROLE: required<Role>(),
  ADDRESS: required(),
  /** The hosts with an etcd member, a line `NAME ADDRESS` each; empty if this host has no member. */
  MEMBERS: required(),
};

const diagnosisScripts = [
  "findings",
  "diagnose-host",
  "binaries",
  "diagnose-node",
  "diagnose-control-plane",
  "diagnose-etcd",
];

/**
 * The steps for a damaged host. Each is sent together with the shared scripts of the host's role (`program`) and those in `needs`, because
 * the installed scripts may be damaged too, or be those of an earlier release.
 */
export const repairSteps = defineSteps({
  /** Finds out why a part of the host does not work, and changes nothing. */
  diagnose: {
    program: "role",
    needs: diagnosisScripts,
    parameters: {
      ...host,
      /** The caller's time, in seconds since 1970. */
      NOW: required(),
      /** The cluster that the host must belong to. Default: any cluster. */
      CLUSTER_ID: optional(),
      /** For how long a part may take to start. Default: 0. */
      WAIT_SECONDS: optional(),
    },
  },
  repair: {
    program: "role",
    needs: [...diagnosisScripts, "aside", "repair-containerd", "repair-kubelet", "repair-etcd"],
    isLong: true,
    disturbs: true,
    parameters: {
      ...host,
      /** The remedies to apply, separated by spaces; empty to only mark the beginning of a repair. */
      REMEDIES: required(),
      ONLY_CHECK: optional<"yes">(),
      /** A worker that joins again gets the join credential, and the configuration and the patches of its join. */
      JOIN_KUBECONFIG: optional(),
      JOIN_CONFIG: optional(),
      ...patches,
      /** A control plane node that issues certificates gets the configuration of its update. */
      KUBEADM_CONFIG: optional(),
      /** A host with a corrupt binary gets the package sources of its preparation. */
      APT_SOURCE: optional(),
      KUBERNETES_REPOSITORY: optional(),
      KUBELET_REPOSITORY: optional(),
      PROXY_EXCEPTIONS: optional(),
    },
  },
});
