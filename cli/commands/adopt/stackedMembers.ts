import { z } from "zod";

import { jsonIn } from "../../../config/common/json";
import { etcdPorts } from "../../../config/facts/ports";
import type { Describer, Finding } from "./description";
import { obstacle, unchecked } from "./findings";
import { joinControlPlane, removeNode } from "./fixes";
import type { FoundHost } from "./foundCluster";
import { isStacked } from "./record";

/** etcd's gateway leaves out what is empty or false, and prints ids in decimal. */
const member = z.object({
  ID: z.string().regex(/^\d+$/),
  name: z.string().default(""),
  peerURLs: z.array(z.string()).default([]),
  isLearner: z.boolean().default(false),
});
type Member = z.infer<typeof member>;
const answer = z.object({ members: z.array(member).min(1) });

const keys = "/etc/kubernetes/pki/etcd";

/** Checks that the members of a stacked etcd are the control planes, as the steps on hosts expect. No setting comes from it. */
export const describeStackedMembers: Describer = async ({ configuration, controlPlanes }) => {
  const [first] = controlPlanes;
  if (first === undefined || !isStacked(configuration)) return { settings: {}, findings: [] };
  const findings = await checkMembers(first, controlPlanes).catch((error: unknown) => [
    unchecked(subject, error),
  ]);
  return { settings: {}, findings };
};

const subject = "whether etcd's members are the control planes, with their names and addresses";

async function checkMembers(first: FoundHost, hosts: readonly FoundHost[]): Promise<Finding[]> {
  const printed = await first.inspect("list-stacked-members", { ADDRESS: first.address });
  const members = answer.safeParse(jsonIn(printed)).data?.members;
  if (members === undefined) return [unchecked(subject, "etcd's answer has no members")];
  const etcdctl = `kubectl -n kube-system exec etcd-${first.name} -- etcdctl --cacert ${keys}/ca.crt --cert ${keys}/healthcheck-client.crt --key ${keys}/healthcheck-client.key member`;
  const own = hosts.map(
    (host) =>
      members.find(({ peerURLs }) => peerURLs.includes(peerUrlOf(host))) ??
      members.find(({ name }) => name === host.name),
  );
  const strangers = members.filter((one) => !own.includes(one));
  return [
    ...hosts.flatMap((host, i) => ofControlPlane(host, own[i], etcdctl)),
    ...strangers.map((one) => {
      const removal = `${etcdctl} remove ${idOf(one)}`;
      return obstacle(
        `etcd's member ${one.name || idOf(one)} at ${one.peerURLs.join(", ")} is no control plane`,
        // The removal of a member that runs under another name and URL would end it.
        own.includes(undefined)
          ? `if it runs on one, run \`${etcdctl} update ${idOf(one)} --peer-urls=https://ADDRESS:${etcdPorts.peers}\`; if its host is gone, \`${removal}\``
          : removal,
      );
    }),
  ];
}

function ofControlPlane(host: FoundHost, own: Member | undefined, etcdctl: string): Finding[] {
  const refusal = (what: string, fix: string): Finding => obstacle(what, fix, [host.name]);
  const url = peerUrlOf(host);
  if (own === undefined) {
    return [
      refusal(
        `etcd has no member with this name or the peer URL ${url}`,
        `correct its member, if it has one; otherwise ${removeNode}; then ${joinControlPlane}`,
      ),
    ];
  }
  const checks: readonly (readonly [boolean, Finding])[] = [
    [
      own.peerURLs.join() !== url,
      refusal(
        `its etcd member has the peer URL ${own.peerURLs.join(", ")}, and not ${url}`,
        `${etcdctl} update ${idOf(own)} --peer-urls=${url}`,
      ),
    ],
    [
      own.name !== host.name,
      refusal(
        own.name === "" ? "its etcd member has never started" : `its etcd member is ${own.name}`,
        `let it run with --name=${host.name} in /etc/kubernetes/manifests/etcd.yaml`,
      ),
    ],
    [own.isLearner, refusal("its etcd member is a learner", `${etcdctl} promote ${idOf(own)}`)],
  ];
  return checks.flatMap(([holds, finding]) => (holds ? [finding] : []));
}

function peerUrlOf({ address }: FoundHost): string {
  return `https://${address}:${etcdPorts.peers}`;
}

/** As etcdctl takes it. */
function idOf({ ID }: Member): string {
  return BigInt(ID).toString(16);
}
