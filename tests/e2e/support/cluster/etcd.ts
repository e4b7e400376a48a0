import type { Suite } from "../suite/suite";

/** The folder with the certificates of an external member. */
export const etcdPki = "/etc/etcd/pki";

/**
 * etcdctl on an external member, with the client certificate that the product installs there.
 *
 * @param endpoints default: the member itself.
 */
export function etcdctl(
  suite: Suite,
  on: string,
  args: string,
  endpoints = "https://127.0.0.1:2379",
): Promise<string> {
  const tls = `--cacert=${etcdPki}/ca.crt --cert=${etcdPki}/client.crt --key=${etcdPki}/client.key`;
  return suite.outputOf(
    on,
    `timeout 30 /usr/local/bin/etcdctl --endpoints=${endpoints} ${tls} ${args}`,
  );
}

/** A member as etcd lists it. */
export interface Member {
  /** Hexadecimal. */
  readonly id: string;
  readonly name: string;
  readonly started: boolean;
  readonly learner: boolean;
  readonly peerUrl: string;
  readonly clientUrl: string;
}

/** The members, in the order of their names. */
export async function members(suite: Suite, on: string): Promise<readonly Member[]> {
  return membersIn(await etcdctl(suite, on, "member list"));
}

/** The members' names, in order. */
export async function memberNames(suite: Suite, on: string): Promise<string[]> {
  return (await members(suite, on)).map(({ name }) => name);
}

/** Where a member serves its clients. */
export function clientUrlOf(suite: Suite, name: string): string {
  return `https://${suite.addressOf(name)}:2379`;
}

/** What `etcdctl member list` prints, in the order of the names. */
export function membersIn(list: string): readonly Member[] {
  return list
    .trim()
    .split("\n")
    .map((line) => {
      const [id = "", status, name = "", peerUrl = "", clientUrl = "", learner] = line.split(", ");
      return {
        id,
        name,
        started: status === "started",
        learner: learner === "true",
        peerUrl,
        clientUrl,
      };
    })
    .sort((a, b) => a.name.localeCompare(b.name));
}

/** The status of a member. Ids are decimal text, because they are too large for numbers. */
interface Status {
  readonly Endpoint: string;
  readonly Status: {
    readonly header: { readonly cluster_id: string; readonly member_id: string };
    readonly leader: string;
  };
}

async function status(suite: Suite, on: string): Promise<readonly Status[]> {
  const text = await etcdctl(suite, on, "endpoint status --cluster -w json");
  return JSON.parse(text.replace(/:(\d{15,})/g, ':"$1"')) as Status[];
}

/** The name of the leader. */
export async function leader(suite: Suite, on: string): Promise<string> {
  const all = await status(suite, on);
  const leads = all.find(({ Status: one }) => one.leader === one.header.member_id);
  const found = (await members(suite, on)).find(({ clientUrl }) => clientUrl === leads?.Endpoint);
  if (found === undefined) throw new Error(`there is no leader: ${JSON.stringify(all)}`);
  return found.name;
}

/** The cluster ids that the members report: one in a healthy cluster. */
export async function clusterIds(suite: Suite, on: string): Promise<readonly string[]> {
  const ids = (await status(suite, on)).map(({ Status: one }) => one.header.cluster_id);
  return [...new Set(ids)];
}

/** The etcd endpoints in an API server's manifest, in their order. */
export async function etcdServersOf(suite: Suite, controlPlane: string): Promise<string[]> {
  const manifest = "/etc/kubernetes/manifests/kube-apiserver.yaml";
  const flag = await suite.outputOf(controlPlane, `grep -o -- '--etcd-servers=.*' ${manifest}`);
  return flag.replace("--etcd-servers=", "").split(",");
}
