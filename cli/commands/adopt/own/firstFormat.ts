// The part of `kubeadm-ha adopt` for a cluster that version 0.1.0 has built. Its state and the files on its hosts have "format 1", which
// later versions cannot manage. Such a cluster gets a new id and an empty state, and the next `pulumi up` converts its hosts.
import { isOfFirstFormat, nameIn } from "../../../../components/state/urns";
import { sha256Of } from "../../../../config/common/sha256";
import type { Role } from "../../../../config/facts/topology";
import type { Spec } from "../../../../config/schema/spec";
import { runPulumi } from "../../../shared/project/pulumi";
import { revealSecrets, type StateResource } from "../../../shared/project/state";
import type { Finding } from "../description";
import { findingIfHosts, note, obstacle, restart, rollingRestart } from "../findings";
import type { HostIdentity } from "./hostIdentity";

/** Derives the cluster's new id from its old one. Hosts check that relation: see `is_former_id` in components/scripts/host/adoptee.sh. */
export function idAfterFirstFormat(formerId: string): string {
  return sha256Of(`after format 1: ${formerId}\n`).slice(0, 16);
}

/** Presents a host of format 1 as if its marker had the new id already. Other hosts stay as they are. */
export function withNewId(host: HostIdentity): HostIdentity {
  const { marker, sections } = host;
  // Only a host of format 1 prints the section "first-format".
  if (marker === undefined || !sections.has("first-format")) return host;
  return { ...host, marker: { ...marker, cluster: idAfterFirstFormat(marker.cluster) } };
}

/** Returns the setting `adopt.hosts`: the digest of each format 1 host's settings. A run refuses a host that no longer matches it. */
export function digestsOf(hosts: readonly HostIdentity[]): ReadonlyMap<string, string> {
  return new Map(
    hosts.flatMap(({ host, sections }) => {
      const digest = sections.get("first-format")?.trim();
      return digest === undefined ? [] : [[host.name, digest] as const];
    }),
  );
}

/** What Pulumi's state of format 1 knows of its cluster. */
export interface FormerState {
  readonly clusterId: string | undefined;
  /** The certificate and the key of etcd's CA, as entries of the secret `pki`; none if the state lacks one of them. */
  readonly etcdCa: Readonly<Record<string, string>>;
}

/** Reads a stack's state of format 1. @throws Failure with Pulumi's message. */
export async function readFormerState(stack: string): Promise<FormerState> {
  const exported = await runPulumi(["stack", "export", "--show-secrets", "--stack", stack]);
  const { deployment } = JSON.parse(exported) as {
    deployment: { resources: Partial<StateResource>[] };
  };
  const resources = deployment.resources.filter(({ urn = "" }) => isOfFirstFormat(urn));
  const pki = resources.find(({ type }) => type === "kubeadm-ha:index:ClusterPki");
  // The resources are named CLUSTER-pki, CLUSTER-etcd-ca and CLUSTER-id, and a URN ends in TYPE::NAME.
  const cluster = nameIn(pki?.urn ?? "").replace(/-pki$/, "");
  const output = (type: string, name: string, key: string): string | undefined => {
    const found = resources.find(({ urn }) => urn?.endsWith(`:${type}::${cluster}-${name}`));
    return revealSecrets(found?.outputs?.[key]) as string | undefined;
  };
  const certificate = output("SelfSignedCert", "etcd-ca", "certPem");
  const privateKey = output("PrivateKey", "etcd-ca", "privateKeyPem");
  return {
    clusterId: output("RandomId", "id", "hex"),
    etcdCa:
      certificate && privateKey ? { "etcd/ca.crt": certificate, "etcd/ca.key": privateKey } : {},
  };
}

/** Returns the CA of an external etcd as entries of the secret `pki`. Only the state has that CA's key, and no host does. */
export function etcdCaOf(state: FormerState | undefined, { etcd }: Spec): FormerState["etcdCa"] {
  return state !== undefined && etcd.topology === "external" ? state.etcdCa : {};
}

/**
 * Reports what prevents the conversion, and what it overwrites and restarts. Empty if neither the state nor a host has format 1.
 *
 * @param clusterId the new id of the cluster that runs on the hosts.
 * @param state `undefined` unless the stack's state has format 1.
 */
export function firstFormatFindings(
  spec: Spec,
  clusterId: string,
  state: FormerState | undefined,
  allHosts: readonly HostIdentity[],
): Finding[] {
  const firstFormatHosts = allHosts.filter(({ sections }) => sections.has("first-format"));
  const namesOf = (hosts: readonly HostIdentity[]): string[] => hosts.map(({ host }) => host.name);
  const withRole = (...roles: Role[]): HostIdentity[] =>
    firstFormatHosts.filter(({ role }) => roles.includes(role));
  const nodes = withRole("control-plane", "worker");
  const isOtherCluster =
    state !== undefined && idAfterFirstFormat(state.clusterId ?? "") !== clusterId;
  return [
    ...findingIfHosts(
      isOtherCluster ? namesOf(allHosts.filter(({ role }) => role === "control-plane")) : [],
      obstacle(
        "the stack's state is that of another cluster than the one that runs here",
        "correct the addresses in the stack file, or choose the right stack",
      ),
    ),
    // A host prints the section "member" once it has joined, and "edited" with the files that are newer than its join.
    ...findingIfHosts(
      namesOf([...nodes, ...withRole("etcd")].filter(({ sections }) => !sections.has("member"))),
      obstacle(
        "has not finished its join",
        "let `pulumi up` succeed with your previous version of kubeadm-ha first",
      ),
    ),
    ...nodes.flatMap(({ host, sections }) => {
      const editedFiles = sections.get("edited")?.trim().split("\n");
      if (editedFiles === undefined) return [];
      return note(
        `changed after the join, and OVERWRITTEN by the first run: ${editedFiles.join(", ")}`,
        "move your edits into the stack file first (kubeadm-ha/docs/operate/changing-settings.md)",
        [host.name],
      );
    }),
    ...rollingRestart(namesOf(withRole("etcd")), 3, "etcd"),
    ...rollingRestart(
      namesOf(withRole("control-plane")),
      2,
      `${spec.etcd.topology === "stacked" ? "etcd, " : ""}the API server, the controller manager and the scheduler`,
    ),
    ...findingIfHosts(namesOf(nodes), restart("containerd and the kubelet, but not your pods")),
    ...findingIfHosts(
      spec.network.cni.plugin === "flannel" ? namesOf(nodes) : [],
      restart("flannel, one node at a time; it then uses the interface with the node's address"),
    ),
  ];
}
