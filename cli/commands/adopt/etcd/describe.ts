// Decides what `kubeadm-ha adopt` does with an external etcd. If our systemd service can replace the user's, kubeadm-ha manages etcd from
// then on (`etcd.topology: external`). Otherwise the user keeps managing it, and the stack only connects to it (`existing`).
import { z } from "zod";

import { etcdReleases } from "../../../../components/render/hosts/packages";
import { Failure } from "../../../../config/common/failure";
import type { Tree } from "../../../../config/common/tree";
import { etcdPorts } from "../../../../config/facts/ports";
import { etcdAccessFiles, externalEtcdFiles } from "../../../../config/facts/topology";
import type { Overrides } from "../../../shared/setup/overrides";
import type { Description, Finding } from "../description";
import { obstacle, obstacleOf, restart } from "../findings";
import type { FoundCluster } from "../foundCluster";
import { isStacked } from "../record";
import { describeAuthority } from "./authority";
import { endpointsOf, readClients, type Client } from "./clients";
import type { Member } from "./member";
import { findMembers } from "./members";
import { describeSettings } from "./settings";
import { Unmanageable } from "./unmanageable";

/** What the user has said about etcd. */
export interface EtcdChoices {
  readonly overrides: Overrides;
  /** The option `--etcd-ca-key`. */
  readonly caKeyFile?: string | undefined;
}

const keepExistingFix = "keep etcd yours with --set etcd.topology=existing";

/**
 * Describes an external etcd. For a stacked etcd the result is empty, because its pods are described with the control plane nodes.
 *
 * @throws Failure if neither topology works, or if the topology that the user has asked for does not work.
 */
export async function describeEtcd(
  cluster: FoundCluster,
  choices: EtcdChoices,
): Promise<Description> {
  const chosenTopology = choices.overrides.get("etcd.topology", z.string());
  const needsNoCaKey = isStacked(cluster.configuration) || chosenTopology === "existing";
  if (needsNoCaKey && choices.caKeyFile !== undefined) {
    throw new Failure("--etcd-ca-key is only for an external etcd that kubeadm-ha is to manage", {
      fix: "leave it out",
    });
  }
  if (isStacked(cluster.configuration)) return { settings: {}, findings: [] };
  const clients = await readClients(cluster.controlPlanes);
  if (chosenTopology === "existing")
    return asExisting(clients, unmanagedNote("as you have chosen"));
  try {
    return await asManaged(cluster, clients, choices);
  } catch (error) {
    // The topology cannot change after the takeover, so only `Unmanageable` leads to the fallback `existing`. Any other error, such as a
    // failed login, may be temporary. The command then fails, and the user decides.
    if (!(error instanceof Unmanageable)) {
      const { problem, fix } = obstacleOf(error);
      throw new Failure(`etcd cannot be taken over: ${problem}`, `${fix}; or ${keepExistingFix}`);
    }
    const reasonLines = error.reasons.map((reason) => `\n- ${reason}`).join("");
    const why = `because kubeadm-ha cannot manage it:${reasonLines}`;
    // A user who has given settings for etcd expects kubeadm-ha to manage it, so there is no silent fallback.
    if (chosenTopology !== undefined || choices.overrides.has("etcd")) {
      throw new Failure(`etcd cannot be taken over, ${why}`, {
        fix: `change that, or ${keepExistingFix}, and without other settings of etcd`,
      });
    }
    const fix =
      "if kubeadm-ha is to manage it, change that and run this command again; etcd.topology cannot change after `pulumi up`";
    return asExisting(clients, { ...unmanagedNote(why), fix });
  }
}

/** Describes an etcd that kubeadm-ha takes over. @throws Unmanageable if it cannot. */
async function asManaged(
  cluster: FoundCluster,
  clients: readonly Client[],
  { overrides, caKeyFile }: EtcdChoices,
): Promise<Description> {
  const etcd = await findMembers(cluster, clients);
  const { members, version } = etcd;
  const caDescription = await describeAuthority(members, clients, caKeyFile);
  const { settings, findings } = describeSettings(etcd);
  const hosts = members.map(({ host }) => host);
  const endpoints = hosts.map(({ address }) => `https://${address}:${etcdPorts.clients}`).sort();
  const download = `curl -fLo etcd-SHA256SUMS ${etcdReleases}/v${version}/SHA256SUMS`;
  const missingChecksums = obstacle(
    `kubeadm-ha installs etcd ${version} from its release, and needs that release's checksums`,
    `run \`${download}\`, and add --set etcd.checksumsFile=etcd-SHA256SUMS; or ${keepExistingFix}`,
  );
  const pause = members.length === 1 ? ", and the API is unavailable meanwhile" : "";
  return {
    ...caDescription,
    hosts,
    settings: { etcd: settings },
    findings: [
      ...(overrides.has("etcd.checksumsFile") ? [] : [missingChecksums]),
      ...caDescription.findings,
      ...findings,
      restart(
        `etcd, as our service${pause}`,
        hosts.map(({ name }) => name),
      ),
      ...members.flatMap(memberNotes),
      ...apiServerRestarts(clients, endpoints),
      note(
        clients.map(({ host }) => host.name),
        `the API server gets a new certificate for etcd in ${externalEtcdFiles.certFile}, which \`pulumi up\` renews`,
      ),
    ],
  };
}

/** Lists what the takeover changes on a member's host. */
function memberNotes({ host: { name }, service: { unit, data, options } }: Member): Finding[] {
  const masked = unit === "etcd.service" ? "" : `, and ${unit} is masked`;
  const changes = [
    `etcd.service becomes ours, without its drop-ins${masked}. It runs as the user etcd, who gets all of /var/lib/etcd, and has new certificates of the same CA; those that clients have stay valid`,
    "etcd, etcdctl and etcdutl in /usr/local/bin, /etc/etcd/etcd.env, and ca.crt, server.*, peer.* and client.* in /etc/etcd/pki are replaced, and kept in /var/lib/kubeadm-ha/before-adoption/etcd; stop whatever else manages them, such as a package",
  ];
  if (data !== "/var/lib/etcd") changes.push(`etcd's data move from ${data} to /var/lib/etcd`);
  // etcd calls a member without --name "default".
  const memberName = options.get("name") ?? "default";
  if (memberName !== name)
    changes.push(`the member ${memberName} gets this name, and keeps its id`);
  return changes.map((problem) => note([name], problem));
}

function unmanagedNote(why: string): Finding {
  return note(
    [],
    `you still manage etcd, with its backups, its upgrades and the API servers' certificate for it, ${why}`,
  );
}

/** Describes an etcd that the user keeps managing. The stack gets the CAs of all API servers, and the first one's client certificate. */
function asExisting(clients: readonly Client[], why: Finding): Description {
  // There is one client for each control plane node, so the list is never empty.
  const [first] = clients as readonly [Client];
  const endpoints = endpointsOf(clients);
  const etcd: Tree = { topology: "existing", endpoints };
  const pki = {
    [etcdAccessFiles.authorities]: [
      ...new Set(clients.map(({ authorities }) => authorities.text)),
    ].join("\n"),
    [etcdAccessFiles.certificate]: first.certificate.text,
    [etcdAccessFiles.key]: first.key.text,
  };
  const withOtherCertificate = clients.filter(
    ({ certificate }) => certificate.text !== first.certificate.text,
  );
  return {
    settings: { etcd },
    secrets: { pki },
    findings: [
      why,
      note(
        clients.map(({ host }) => host.name),
        `the API server's files for etcd are written to ${Object.values(externalEtcdFiles).join(", ")}, and kubeadm's etcd image is pulled for its etcdctl`,
      ),
      note(
        [],
        "removing or resetting a node empties its /etc/kubernetes and stops its pods: first move a member of your etcd away that runs there",
      ),
      ...withOtherCertificate.map(({ host }) =>
        note(
          [host.name],
          `the API server gets the certificate for etcd that ${first.host.name} has`,
        ),
      ),
      ...apiServerRestarts(clients, endpoints.toSorted()),
    ],
  };
}

/** Announces a restart of each API server whose present flags for etcd differ from the flags that kubeadm will render. */
function apiServerRestarts(clients: readonly Client[], endpoints: readonly string[]): Finding[] {
  const { caFile, certFile, keyFile } = externalEtcdFiles;
  const renderedFlags = [...endpoints, caFile, certFile, keyFile].join(" ");
  const presentFlagsOf = (client: Client): string =>
    [...client.endpoints, client.authorities.path, client.certificate.path, client.key.path].join(
      " ",
    );
  return clients
    .filter((client) => presentFlagsOf(client) !== renderedFlags)
    .map(({ host }) =>
      restart(
        `kube-apiserver, to reach etcd at ${endpoints.join(", ")} with the files at kubeadm's paths`,
        [host.name],
      ),
    );
}

function note(hosts: readonly string[], problem: string): Finding {
  return { kind: "note", hosts, problem };
}
