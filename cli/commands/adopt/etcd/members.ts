// Finds the members of an external etcd for `kubeadm-ha adopt`, beginning at the API servers' endpoints, and checks that kubeadm-ha can
// manage them: dedicated hosts, the usual ports, a safe version, and good health.
import { lt } from "semver";

import { Failure } from "../../../../config/common/failure";
import { etcdReleaseFault, lowestEtcdVersion } from "../../../../config/facts/etcdReleases";
import { etcdPorts } from "../../../../config/facts/ports";
import { machineAddress } from "../../../../config/schema/values";
import { sectionsIn } from "../../../shared/hosts/sections";
import { obstacleOf } from "../findings";
import type { FoundCluster } from "../foundCluster";
import { addressesBehind, endpointsOf, type Client } from "./clients";
import { readMember, type Member } from "./member";
import { pathIn } from "./service";
import { throwIfUnmanageable, Unmanageable } from "./unmanageable";

/** An external etcd that passes the checks, so kubeadm-ha's systemd service can replace the service of each member. */
export interface RunningEtcd {
  readonly version: string;
  /** The members, sorted by name. */
  readonly members: readonly Member[];
}

/** A line of `etcdctl member list`. */
interface ListedMember {
  readonly name: string;
  readonly peerUrls: string;
  /** The address of the member's only peer URL, if that URL is https://ADDRESS:2380; else empty. */
  readonly address: string;
  readonly isVoter: boolean;
}

/**
 * Logs in to the host of the first endpoint, asks its member for the member list, and then logs in to all members' hosts.
 *
 * @throws Unmanageable if etcd has to stay under the user's management.
 * @throws Failure if a host cannot be reached, or a member is not healthy.
 */
export async function findMembers(
  cluster: FoundCluster,
  clients: readonly Client[],
): Promise<RunningEtcd> {
  const nodes = [...cluster.controlPlanes, ...cluster.workers];
  const endpointAddresses = await addressesBehind(clients);
  // A dedicated host has an address that the stack file accepts, and is no Kubernetes node.
  const isDedicated = (address: string): boolean =>
    machineAddress.safeParse(address).success && !nodes.some((node) => node.address === address);
  throwIfUnmanageable([
    ...endpointsOf(clients)
      .filter((url) => !url.endsWith(`:${etcdPorts.clients}`))
      .map((url) => `${url} does not have the port ${etcdPorts.clients}`),
    ...endpointAddresses
      .filter((endpoint) => !isDedicated(endpoint))
      .map((endpoint) => `the endpoint ${endpoint} is no dedicated host`),
  ]);

  // The first member's name is not known yet, so its address stands in.
  const [address = ""] = endpointAddresses;
  const [first] = await readMembers(cluster, [{ name: address, address }]);
  const answers = await askEtcdctl(first as Member);
  const listedMembers = parseMemberList(answers.get("members") ?? "");
  const memberAddresses = listedMembers.map((entry) => entry.address);
  throwIfUnmanageable([
    ...listedMembers
      .filter((member) => !isDedicated(member.address))
      .map(
        ({ name, peerUrls }) =>
          `the member ${name} has the peer URL ${peerUrls}, and not https://ADDRESS:${etcdPorts.peers} of a dedicated host`,
      ),
    ...endpointAddresses
      .filter((endpoint) => !memberAddresses.includes(endpoint))
      .map((endpoint) => `the endpoint ${endpoint} is no member's address`),
  ]);
  const versions = healthyVersions(listedMembers, answers);
  throwIfUnmanageable([
    ![1, 3, 5, 7].includes(listedMembers.length) &&
      `it has ${listedMembers.length} members, not 1, 3, 5 or 7`,
    ...versionReasons(versions, cluster.version),
  ]);
  const nodeNames = nodes.map(({ name }) => name);
  return {
    version: versions[0] ?? "",
    members: await readMembers(cluster, withStackNames(listedMembers, nodeNames)),
  };
}

/** Logs in to these members' hosts (`cluster.reach`), and reads how each host runs etcd. */
async function readMembers(
  cluster: FoundCluster,
  wanted: readonly Pick<ListedMember, "name" | "address">[],
): Promise<Member[]> {
  const hosts = await cluster
    .reach(wanted.map((member) => ({ ...member, role: "etcd" })))
    .catch((error: unknown) => {
      const { problem, fix } = obstacleOf(error);
      const otherLoginFix =
        "for another login, name the member by its address: --ssh ADDRESS=[USER@]HOST[:PORT]";
      throw new Failure(problem, `${fix}; ${otherLoginFix}`);
    });
  // All hosts are read to the end, so that the user gets the reasons of all members at once.
  const results = await Promise.allSettled(hosts.map(readMember));
  const members: Member[] = [];
  const reasons: string[] = [];
  for (const result of results) {
    if (result.status === "fulfilled") members.push(result.value);
    else if (result.reason instanceof Unmanageable) reasons.push(...result.reason.reasons);
    else throw result.reason;
  }
  throwIfUnmanageable(reasons);
  return members;
}

/**
 * Runs etcdctl on a member's host, with the files that the member's own options name. The peer certificate serves as client certificate.
 *
 * @returns etcdctl's outputs, by the names that the script ask-etcd gives them: `authentication`, `members`, `alarms`, `status/ADDRESS`.
 */
async function askEtcdctl({ host, service }: Member): Promise<ReadonlyMap<string, string>> {
  const answers = sectionsIn(
    await host.inspect("ask-etcd", {
      ADDRESS: host.address,
      CA_FILE: pathIn(service, "trusted-ca-file"),
      CERTIFICATE_FILE: pathIn(service, "peer-cert-file"),
      KEY_FILE: pathIn(service, "peer-key-file"),
    }),
  );
  // This is the output of `etcdctl auth status`, or its error. The only good answer is "Authentication Status: false".
  const authStatus = answers.get("authentication");
  if (authStatus === undefined) throw new Unmanageable([`${host.name} has no etcdctl`]);
  throwIfUnmanageable([
    /Status: true|permission denied|user name (is empty|not found)/.test(authStatus) &&
      "its authentication with users and roles is enabled",
    /unknown (command|flag|method)|Unimplemented|Incorrect Usage/.test(authStatus) &&
      `etcd or etcdctl on ${host.name} is older than 3.5`,
    /x509|tls: /.test(authStatus) &&
      `${host.name} does not use one CA for its clients, its peers and itself`,
  ]);
  if (!authStatus.includes("Status: false")) {
    const lastLine = authStatus.trim().split("\n").at(-1);
    throw new Failure(`${host.name}: etcd does not answer: ${lastLine}`, {
      fix: "make all its members healthy",
    });
  }
  return answers;
}

/** Parses `etcdctl member list`, whose lines are "ID, STATUS, NAME, PEER URLS, CLIENT URLS, IS LEARNER". */
function parseMemberList(list: string): ListedMember[] {
  const usualPeerUrl = new RegExp(`^https://([\\d.]+):${etcdPorts.peers}$`);
  return [...list.matchAll(/^[0-9a-f]+, (\w+), (.*), (\S*), \S*, (true|false)$/gm)].map(
    ([, status, name = "", peerUrls = "", learner]) => ({
      name,
      peerUrls,
      address: usualPeerUrl.exec(peerUrls)?.[1] ?? "",
      isVoter: status === "started" && learner === "false",
    }),
  );
}

/** The members' distinct versions. @throws Failure unless all members are healthy voters. */
function healthyVersions(
  listedMembers: readonly ListedMember[],
  answers: ReadonlyMap<string, string>,
): string[] {
  // `etcdctl endpoint status -w fields` prints a line such as `"Version" : "3.6.4"`. A member that does not answer has none.
  const versionOf = ({ address }: ListedMember): string =>
    /^"Version" : "(.+)"$/m.exec(answers.get(`status/${address}`) ?? "")?.[1] ?? "";
  const faults: string[] = [];
  for (const member of listedMembers) {
    if (!member.isVoter) faults.push(`the member at ${member.address} has not finished its join`);
    else if (versionOf(member) === "")
      faults.push(`the member at ${member.address} does not answer`);
  }
  const alarms = answers.get("alarms") ?? "";
  if (/^Error: /m.test(alarms)) faults.push("it does not list its alarms");
  for (const alarm of alarms.match(/alarm:\w+/g) ?? []) faults.push(`it has the ${alarm}`);
  if (faults.length === 0) return [...new Set(listedMembers.map(versionOf))];
  throw new Failure(`etcd is not healthy: ${[...new Set(faults)].join(", ")}`, {
    fix: `repair that; the members must also reach each other's port ${etcdPorts.clients}`,
  });
}

/** Says why kubeadm-ha cannot manage an etcd whose members have these distinct versions. The list is empty if it can. */
function versionReasons(versions: readonly string[], kubernetesVersion: string): string[] {
  const [version = ""] = versions;
  if (versions.length > 1) return [`its members have different versions: ${versions.join(", ")}`];
  const lowest = lowestEtcdVersion(kubernetesVersion);
  if (!/^3\.\d+\.\d+$/.test(version) || lt(version, lowest)) {
    return [
      `its version is ${version}, and Kubernetes ${kubernetesVersion} needs a release from ${lowest} on`,
    ];
  }
  const flaw = etcdReleaseFault(version);
  return flaw === undefined ? [] : [`its version, ${version}, is not safe: ${flaw}`];
}

/** Gives the members their names in the stack file: DNS labels that no other host has. On a clash, the name is etcd-ADDRESS. */
function withStackNames(
  listedMembers: readonly ListedMember[],
  nodeNames: readonly string[],
): Pick<ListedMember, "name" | "address">[] {
  const labelOf = (name: string): string =>
    name
      .toLowerCase()
      .replace(/[^a-z0-9]+/g, "-")
      .slice(0, 63)
      .replace(/^-|-$/g, "");
  const labels = [...nodeNames, ...listedMembers.map(({ name }) => labelOf(name))];
  return listedMembers
    .map(({ name, address }) => {
      const label = labelOf(name);
      const isUnique = labels.filter((other) => other === label).length === 1;
      return { name: label !== "" && isUnique ? label : `etcd-${labelOf(address)}`, address };
    })
    .sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
}
