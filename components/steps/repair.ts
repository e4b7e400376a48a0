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
  /** Applies remedies to the host, such as restarting a service or putting damaged data aside, and prints where it has put files. */
  repair: {
    program: "role",
    needs: [...diagnosisScripts, "aside", "repair-containerd", "repair-kubelet", "repair-etcd"],
    isLong: true,
    disturbs: true,
    parameters: {
      ...host,
      /** The remedies in their order, separated by spaces, such as `restart:kubelet`; empty to only mark the beginning of a repair. */
      REMEDIES: required(),
      /** Only runs the remedies' safety checks, and applies no remedy. */
      ONLY_CHECK: optional<"yes">(),
      // The parameters below are copies of what the host's steps got in earlier runs. Only some remedies need them.
      /** For a worker that joins again: the join credential. kubeadm's configuration and patches for the join follow. */
      JOIN_KUBECONFIG: optional(),
      JOIN_CONFIG: optional(),
      ...patches,
      /** For a control plane node that issues its certificates again: kubeadm's configuration. Such a node gets the patches too. */
      KUBEADM_CONFIG: optional(),
      /** This and the next three are for downloading the package of a corrupt binary: the package sources, as `prepare` got them. */
      APT_SOURCE: optional(),
      KUBERNETES_REPOSITORY: optional(),
      KUBELET_REPOSITORY: optional(),
      PROXY_EXCEPTIONS: optional(),
    },
  },
});
