// Builds the parameters of the step `issue-kubeconfig`, in which kubeadm signs with a control plane node's copy of the cluster's CA.
import { kubeadmApi } from "../../../config/constants/versions";
import type { Values } from "../../steps/steps";
import { yamlDocuments } from "../../text/yaml";

/** The control plane node that issues kubeconfigs, and the cluster that they lead to. */
export interface Issuer {
  readonly address: string;
  /** The version of the node's kubeadm, such as `1.37.2`. */
  readonly version: string;
  readonly clusterName: string;
  /** The API's endpoint, `host:port`. */
  readonly endpoint: string;
}

/**
 * Builds the configuration from which kubeadm takes the cluster's name and endpoint.
 *
 * @param encryptionAlgorithm the kind of the new keys. Default, and always with kubeadm 1.30: RSA.
 */
export function issuerConfiguration(
  { address, version, clusterName, endpoint }: Issuer,
  encryptionAlgorithm?: "ECDSA-P256",
): string {
  const api = kubeadmApi(version);
  const apiVersion = `kubeadm.k8s.io/${api}`;
  return yamlDocuments([
    { apiVersion, kind: "InitConfiguration", localAPIEndpoint: { advertiseAddress: address } },
    {
      apiVersion,
      kind: "ClusterConfiguration",
      kubernetesVersion: `v${version}`,
      clusterName,
      controlPlaneEndpoint: endpoint,
      ...(encryptionAlgorithm && api !== "v1beta3" && { encryptionAlgorithm }),
    },
  ]);
}

/** A certificate cannot be revoked, so this is less than a day. kubeadm adds five minutes for clocks that are behind. */
const joinCredentialSeconds = 23 * 3600;

/**
 * Builds the parameters that issue a join credential for each of these workers. It has the identity of the worker's kubelet, with which
 * Kubernetes approves a request for that name only.
 */
export function joinCredentialParameters(
  workers: readonly string[],
  issuer: Issuer,
): Values<"issue-kubeconfig"> {
  return {
    PERSON: workers
      .map((name) => `system:node:${name}`)
      .sort()
      .join("\n"),
    PERSON_GROUPS: "system:nodes",
    VALID_SECONDS: String(joinCredentialSeconds),
    // An ECDSA key is generated at once, and takes less room in the state.
    KUBEADM_CONFIG: issuerConfiguration(issuer, "ECDSA-P256"),
  };
}

/** Splits the step's output into its kubeconfigs, by the name of the worker. */
export function joinCredentialsIn(printed: string): ReadonlyMap<string, string> {
  return new Map(
    printed.split(/^---\n/m).flatMap((kubeconfig) => {
      const name = /^current-context: system:node:([^@]+)@/m.exec(kubeconfig)?.[1];
      return name === undefined ? [] : [[name, kubeconfig] as const];
    }),
  );
}
