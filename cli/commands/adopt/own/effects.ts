// Predicts what the first `pulumi up` restarts or changes after `kubeadm-ha adopt` has recovered a stack with a lost state. Pulumi's
// preview cannot tell that, because with an empty state every resource is new.
import { X509Certificate } from "node:crypto";

import { coerce, minor } from "semver";

import { encryptionArgument } from "../../../../components/render/kubernetes/encryption";
import { specWithOverrides } from "../../../../config/facts/ownSettings";
import { etcdHostsOf, loadBalancerHostsOf } from "../../../../config/facts/topology";
import { usersArgumentsOf } from "../../../../config/presets/arguments";
import type { Spec } from "../../../../config/schema/spec";
import type { StackSettings } from "../../../../config/settings/stackSettings";
import { encryptionFile } from "../../../../config/sources/controlPlaneFiles";
import type { Finding } from "../description";
import { findingIfHosts, merged, note, restart, rollingRestart } from "../findings";
import type { HostIdentity } from "./hostIdentity";
import type { Keys } from "./keys";

/** Returns the restarts, and notes about other changes. */
export function effectsOf(
  { spec, logins }: StackSettings,
  keys: Keys,
  hosts: readonly HostIdentity[],
): Finding[] {
  // Only a control plane node has the section "api-server". It has the manifest's lines with the image and with the encryption flag.
  const controlPlanes = hosts.filter(({ sections }) => sections.has("api-server"));
  const sectionOf = ({ sections }: HostIdentity, name: string): string => sections.get(name) ?? "";
  const controlPlanesWhere = (test: (node: HostIdentity) => boolean): string[] =>
    controlPlanes.filter(test).map(({ host }) => host.name);
  const { version } = spec.kubernetes;
  // kubeadm-ha only uses its own key for Secrets if the user's arguments name no other configuration.
  const usesOurKey = usersArgumentsOf(spec, "apiServer").every(
    ([name]) => name !== encryptionArgument,
  );
  const runsOtherVersion = (node: HostIdentity): boolean =>
    !sectionOf(node, "api-server").includes(`:v${version}\n`);
  const beginsToEncrypt = (node: HostIdentity): boolean => {
    // The run encrypts Secrets if the host has our encryption configuration (the section "encryption"), or if the stack file asks for it.
    const isAsked = spec.kubernetes.encryptSecrets ?? spec.profile === "hardened";
    const runEncrypts = sectionOf(node, "encryption") !== "" || isAsked;
    return usesOurKey && runEncrypts && !sectionOf(node, "api-server").includes(encryptionFile);
  };
  // HAProxy's configuration names another `ca-file` if the cluster's CA is in the secret `pki`. So adding the CA there causes a reload.
  const haproxyReloads = spec.loadBalancer.kind === "haproxy" && "ca.crt" in keys.added;
  return [
    ...(keys.lacksEtcdCa ? etcdCaEffects(spec) : []),
    ...findingIfHosts(
      controlPlanesWhere(runsOtherVersion),
      restart(
        `the whole cluster changes to Kubernetes ${version}, which the stack file has and these API servers do not`,
      ),
    ),
    ...kubeletEffects(spec, hosts),
    ...findingIfHosts(
      controlPlanesWhere((node) => willRenew(spec, sectionOf(node, "pki/apiserver.crt"))),
      restart(
        "the certificates are renewed, because the stack no longer knows when they are due: the controller manager, the scheduler, and up to Kubernetes 1.35 the API server",
      ),
    ),
    ...findingIfHosts(
      controlPlanesWhere(beginsToEncrypt),
      restart("the API server, twice, which begins to encrypt Secrets"),
    ),
    ...(spec.metricsServer ? [restart("metrics-server, with a new certificate")] : []),
    ...findingIfHosts(
      haproxyReloads ? loadBalancerHostsOf(spec).map(({ name }) => name) : [],
      note("HAProxy reloads its settings, and keeps its connections for up to 15 minutes"),
    ),
    ...findingIfHosts(
      spec.ssh.trustOnFirstUse
        ? [...logins].flatMap(([name, { hostKey }]) => (hostKey === undefined ? name : []))
        : [],
      note(
        "the SSH host key was pinned in the state; this command has not checked it, and `pulumi up` trusts the one that it sees",
      ),
    ),
  ];
}

/** Returns the effects of giving an external etcd a new CA. That is necessary if the key of its CA was lost with the state. */
function etcdCaEffects(spec: Spec): Finding[] {
  const namesOf = (hosts: readonly { readonly name: string }[]): string[] =>
    hosts.map(({ name }) => name);
  const newCaText =
    "etcd gets a new CA, because the key of its previous one was only in the state; clients of your own need the new files in /etc/etcd/pki";
  return [
    ...rollingRestart(namesOf(etcdHostsOf(spec)), 3, "etcd, twice, for its new CA"),
    ...rollingRestart(namesOf(spec.controlPlanes), 2, "the API server, for etcd's new CA"),
    note(newCaText),
  ];
}

/**
 * Whether the run renews a host's certificate. The new state schedules its first renewal for `validityHours - earlyRenewalHours` after the
 * run (resources/pki/certificates.ts). A certificate that would expire before that date is renewed at once.
 */
function willRenew({ kubernetes }: Spec, certificate: string): boolean {
  const { validityHours, earlyRenewalHours } = kubernetes.certificates;
  // 24 hours are added, because the user may only start the run a day after this command.
  const limit = Date.now() + (validityHours - earlyRenewalHours + 24) * 3_600_000;
  return certificate !== "" && Date.parse(new X509Certificate(certificate).validTo) < limit;
}

/** What the first run does to workers whose kubelet has another version than the stack file gives them. */
function kubeletEffects(spec: Spec, hosts: readonly HostIdentity[]): Finding[] {
  const effects = hosts.flatMap(({ host, role, sections }): Finding[] => {
    const running = coerce(sections.get("kubelet"))?.version;
    // A worker's pool can hold its kubelet at another version than the cluster's (`kubeletVersion`).
    const wanted = specWithOverrides(spec, host).kubernetes.version;
    if (role !== "worker" || running === undefined || running === wanted) return [];
    return [{ ...kubeletEffect(running, wanted), hosts: [host.name] }];
  });
  return merged(effects);
}

/** Returns what the run does to a kubelet that has the version `running`, and should have the version `wanted`. */
function kubeletEffect(running: string, wanted: string): Finding {
  if (minor(wanted) < minor(running)) {
    return note(
      `the kubelet has ${running} and cannot go back to ${wanted}, so the run will be refused`,
      `set kubernetes.version, and the pool's kubeletVersion if there is one, to ${running} or later`,
    );
  }
  const drain = minor(wanted) === minor(running) ? "" : ", after a drain";
  return {
    ...restart(`the kubelet, which changes from ${running} to ${wanted}${drain}`),
    fix: `if these workers were held back, first give their pool \`kubeletVersion: ${running}\``,
  };
}
