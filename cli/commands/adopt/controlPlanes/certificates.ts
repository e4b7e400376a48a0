// Reads the certificates of the control plane nodes for `kubeadm-ha adopt`. Finds the names (SANs) that the stack file must list so that
// new certificates keep them, and reports which certificates the first `pulumi up` replaces.
import type { X509Certificate } from "node:crypto";

import { minor } from "semver";

import type { KubeadmCluster } from "../../../../components/render/kubernetes/kubeadmCluster";
import { valueAt, type Tree } from "../../../../config/common/tree";
import { canonicalAddress } from "../../../../config/schema/ipv6";
import type { Spec } from "../../../../config/schema/spec";
import { addressIn } from "../../../../config/schema/values";
import { certificatesIn } from "../../../../config/sources/pem";
import { sectionsIn } from "../../../shared/hosts/sections";
import type { Report } from "../findings";
import type { FoundHost } from "../foundCluster";
import { withoutEmpty } from "./settings";
import type { Component } from "./staticPod";

/** A control plane node with the certificates that kubeadm has issued there, by file name. */
export interface CertifiedNode {
  readonly host: FoundHost;
  readonly certificates: ReadonlyMap<string, X509Certificate>;
}

/** Reads a control plane's certificates, without their keys. */
export async function certificatesOf(host: FoundHost): Promise<CertifiedNode["certificates"]> {
  return new Map(
    [...sectionsIn(await host.inspect("read-certificates", {}))].flatMap(([file, text]) => {
      const parsed = certificatesIn(text);
      const [leaf] = "value" in parsed ? parsed.value : [];
      return leaf === undefined ? [] : [[file, leaf] as const];
    }),
  );
}

/** The names and addresses in a certificate. Node.js gives them as one text, such as "DNS:cp1, IP Address:10.0.0.1". */
function namesIn(certificate: X509Certificate | undefined): readonly string[] {
  const names = (certificate?.subjectAltName ?? "").matchAll(
    /(?:^|, )(?:DNS|IP Address):([\w.:*-]+)/g,
  );
  return [...names].map(([, name = ""]) => canonicalName(name));
}

/** Gives a name or an address the spelling in which names are compared. A certificate shows an IPv6 address with all its zeros. */
function canonicalName(name: string): string {
  return canonicalAddress(name).toLowerCase();
}

function endpointHostOf({ endpoint }: KubeadmCluster): string {
  return endpoint.replace(/:\d+$/, "");
}

/** The text of the obstacle that the API server's certificate is not valid for the endpoint's host. */
export function uncertifiedEndpoint(host: string): string {
  return `the API server's certificate lacks the endpoint ${host}, which only the ConfigMap kubeadm-config has`;
}

function hasWildcardFor(names: readonly string[], host: string): boolean {
  return names.includes(host.replace(/^[^.]+/, "*"));
}

/**
 * Returns the part of kubeadm's ClusterConfiguration that lists the names which the certificates have, and which new ones would lack.
 *
 * @param kubeadmConfig the ClusterConfiguration in the ConfigMap kubeadm-config. Its names are not copied, only compared with the certificates.
 */
export function certificateNameSettings(
  nodes: readonly CertifiedNode[],
  kubeadmCluster: KubeadmCluster,
  kubeadmConfig: Tree,
  report: Report,
): Tree {
  // Returns the names that the certificate `file` has on any node, except the `defaultNames`, which a new certificate gets anyway.
  const extraNames = (
    file: string,
    settingPath: string,
    defaultNames: readonly string[],
  ): readonly string[] => {
    const certifiedNames = nodes.flatMap(({ certificates }) => namesIn(certificates.get(file)));
    const recordedNames = [valueAt(kubeadmConfig, settingPath) ?? []].flat().map(String);
    const uncertifiedNames = recordedNames.filter(
      (name) => !certifiedNames.includes(canonicalName(name)),
    );
    if (uncertifiedNames.length > 0) {
      report(
        "note",
        `the ConfigMap kubeadm-config has ${uncertifiedNames.join(", ")} in ${settingPath}, which no certificate has; the stack file follows the certificates`,
      );
    }
    const extra = nodes.flatMap(({ host, certificates }) =>
      namesIn(certificates.get(file)).filter(
        (name) => ![host.name, host.address, "127.0.0.1", ...defaultNames].includes(name),
      ),
    );
    return [...new Set(extra)];
  };
  const service = "kubernetes.default.svc";
  const certSANs = extraNames("apiserver.crt", "apiServer.certSANs", [
    "kubernetes",
    "kubernetes.default",
    service,
    `${service}.${kubeadmCluster.dnsDomain}`,
    // The Service `kubernetes` has the first address of the service subnet.
    addressIn(kubeadmCluster.serviceSubnet, 1),
    endpointHostOf(kubeadmCluster),
  ]);
  // kubeadm only issues certificates for a stacked etcd.
  const isStacked = kubeadmCluster.etcdEndpoints === undefined;
  const extraEtcdNames = (kind: string): readonly string[] =>
    isStacked
      ? extraNames(`etcd/${kind}.crt`, `etcd.local.${kind}CertSANs`, ["localhost", "::1"])
      : [];
  const local = withoutEmpty({
    serverCertSANs: extraEtcdNames("server"),
    peerCertSANs: extraEtcdNames("peer"),
  });
  return withoutEmpty({ apiServer: withoutEmpty({ certSANs }), etcd: withoutEmpty({ local }) });
}

/**
 * Reports the certificates that the first update of a node replaces (components/scripts/control-plane/kubeadm-certificates.sh).
 *
 * @param certSANs the extra names of the API server in the stack file.
 * @returns the components that restart because of a renewal.
 */
export function reportRenewals(
  { certificates }: CertifiedNode,
  kubeadmCluster: KubeadmCluster,
  certSANs: readonly string[],
  { validityHours, earlyRenewalHours }: Spec["kubernetes"]["certificates"],
  report: Report,
): readonly Component[] {
  const endpointHost = endpointHostOf(kubeadmCluster);
  const presentNames = namesIn(certificates.get("apiserver.crt"));
  const missingNames = [endpointHost, "127.0.0.1", ...certSANs].filter(
    (name) => !presentNames.includes(canonicalAddress(name)),
  );
  const coversEndpoint =
    !missingNames.includes(endpointHost) || hasWildcardFor(presentNames, endpointHost);
  // Clients cannot be using an endpoint for which the certificate is not valid, so the endpoint in the ConfigMap must be wrong.
  if (presentNames.length > 0 && !coversEndpoint) {
    report(
      "obstacle",
      uncertifiedEndpoint(endpointHost),
      "run `kubectl -n kube-system edit configmap kubeadm-config`, and set controlPlaneEndpoint to the server in /etc/kubernetes/admin.conf; change the endpoint after the takeover (kubeadm-ha/docs/operate/endpoint.md)",
    );
  }
  const validity = `valid for ${Math.floor(validityHours / 24)} days`;
  if (missingNames.length > 0) {
    report(
      "note",
      `the API server gets a new certificate of the same CA, ${validity}, which also has ${missingNames.join(", ")}`,
    );
  }
  // The first run renews each certificate that would expire before the stack's next regular renewal.
  const nextRenewal = Date.now() + (validityHours - earlyRenewalHours) * 3_600_000;
  const isReplacedAnyway = (file: string): boolean =>
    file === "apiserver.crt" && missingNames.length > 0;
  const isForExternalEtcd = (file: string): boolean =>
    kubeadmCluster.etcdEndpoints !== undefined && file.includes("etcd");
  const due = [...certificates]
    .filter(([, { validTo }]) => Date.parse(validTo) < nextRenewal)
    .map(([file]) => file)
    .filter((file) => !isReplacedAnyway(file) && !isForExternalEtcd(file));
  if (due.length > 0) {
    report(
      "note",
      `these certificates are renewed, and then ${validity}; copies of the old ones stay valid: ${due.join(", ")}`,
    );
  }
  const restarting: Component[] = [];
  // Before Kubernetes 1.36, we restart an API server whose certificate is renewed, so that it also gets a new loopback certificate.
  if (due.includes("apiserver.crt") && minor(kubeadmCluster.kubernetesVersion) < 36)
    restarting.push("kube-apiserver");
  if (due.includes("controller-manager.conf")) restarting.push("kube-controller-manager");
  if (due.includes("scheduler.conf")) restarting.push("kube-scheduler");
  return restarting;
}
