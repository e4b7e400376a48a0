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

/** Reads the certificates of a control plane node, without their keys. A file without a readable certificate is left out. */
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

/** The report's text for an API server whose certificate is not valid for the endpoint. `convert` finds that obstacle by this text. */
export function uncertifiedEndpoint(host: string): string {
  return `the API server's certificate lacks the endpoint ${host}, which only the ConfigMap kubeadm-config has`;
}

/** Whether a wildcard among the names covers the host, as `*.example.com` covers `api.example.com`. */
function hasWildcardFor(names: readonly string[], host: string): boolean {
  return names.includes(host.replace(/^[^.]+/, "*"));
}

/**
 * Returns the settings `certSANs`, `serverCertSANs` and `peerCertSANs`, in the shape of kubeadm's ClusterConfiguration. They list the
 * names that the present certificates have, and that new certificates would not get by default.
 *
 * @param kubeadmConfig the ClusterConfiguration in the ConfigMap kubeadm-config. Its names are only compared with the certificates.
 */
export function certificateNameSettings(
  nodes: readonly CertifiedNode[],
  kubeadmCluster: KubeadmCluster,
  kubeadmConfig: Tree,
  report: Report,
): Tree {
  // Returns the names that the certificate `file` has on any node, except those that a new certificate gets anyway: the node's name and
  // address, 127.0.0.1, and `defaultNames`. It also reports names that the ConfigMap lists at `settingPath` and no certificate has.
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
  // kubeadm only issues certificates for a stacked etcd. Any other etcd has `etcdEndpoints`.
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
 * Reports the certificates that the takeover replaces on a node, because they lack a name or expire too early. It predicts what
 * components/scripts/control-plane/kubeadm-certificates.sh will do.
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
  // The stack renews certificates `earlyRenewalHours` before they expire. The takeover renews each certificate that would not last until
  // the first such renewal.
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
  // An API server creates the certificate for its calls to itself (loopback) only at its start. From 1.36 on, it restarts by itself when
  // that certificate expires. An older API server is restarted at each renewal instead.
  if (due.includes("apiserver.crt") && minor(kubeadmCluster.kubernetesVersion) < 36)
    restarting.push("kube-apiserver");
  if (due.includes("controller-manager.conf")) restarting.push("kube-controller-manager");
  if (due.includes("scheduler.conf")) restarting.push("kube-scheduler");
  return restarting;
}
