// A check of `kubeadm-ha adopt`: the members of a stacked etcd must be exactly the control plane nodes, with their names and addresses,
// because our scripts on the hosts assume that.
import { z } from "zod";

import { jsonIn } from "../../../config/common/json";
import { etcdPorts } from "../../../config/facts/ports";
import type { Describer, Finding } from "./description";
import { obstacle, unchecked } from "./findings";
import { howToJoinControlPlane, howToRemoveNode } from "./fixes";
import type { FoundHost } from "./foundCluster";
import { isStacked } from "./record";

/** A member as etcd's HTTP API prints it. That API leaves out fields that are empty or false, and prints ids in decimal. */
const memberSchema = z.object({
  ID: z.string().regex(/^\d+$/),
  name: z.string().default(""),
  peerURLs: z.array(z.string()).default([]),
  isLearner: z.boolean().default(false),
});
type Member = z.infer<typeof memberSchema>;
const memberListSchema = z.object({ members: z.array(memberSchema).min(1) });

const pkiDirectory = "/etc/kubernetes/pki/etcd";

/** Compares etcd's member list with the control plane nodes. */
export const describeStackedMembers: Describer = async ({ configuration, controlPlanes }) => {
  const [first] = controlPlanes;
  if (first === undefined || !isStacked(configuration)) return { settings: {}, findings: [] };
  const findings = await checkMembers(first, controlPlanes).catch((error: unknown) => [
    unchecked(subject, error),
  ]);
  return { settings: {}, findings };
};

/** If the member list cannot be read, a note says that this was not checked. */
const subject = "whether etcd's members are the control planes, with their names and addresses";

async function checkMembers(first: FoundHost, hosts: readonly FoundHost[]): Promise<Finding[]> {
  const printed = await first.inspect("list-stacked-members", { ADDRESS: first.address });
  const members = memberListSchema.safeParse(jsonIn(printed)).data?.members;
  if (members === undefined) return [unchecked(subject, "etcd's answer has no members")];
  // This is the start of a command that the fixes print for the user. It is never run here.
  const etcdctl = `kubectl -n kube-system exec etcd-${first.name} -- etcdctl --cacert ${pkiDirectory}/ca.crt --cert ${pkiDirectory}/healthcheck-client.crt --key ${pkiDirectory}/healthcheck-client.key member`;
  // A host's member is found by its peer URL, or else by its name. A host without a member gets `undefined`.
  const memberOfEachHost = hosts.map(
    (host) =>
      members.find(({ peerURLs }) => peerURLs.includes(peerUrlOf(host))) ??
      members.find(({ name }) => name === host.name),
  );
  const unmatchedMembers = members.filter((member) => !memberOfEachHost.includes(member));
  return [
    ...hosts.flatMap((host, i) => memberFindings(host, memberOfEachHost[i], etcdctl)),
    ...unmatchedMembers.map((member) => {
      const removal = `${etcdctl} remove ${idOf(member)}`;
      return obstacle(
        `etcd's member ${member.name || idOf(member)} at ${member.peerURLs.join(", ")} is no control plane`,
        // If some node has no member, this may be that node's member under another name and URL, which must not be removed.
        memberOfEachHost.includes(undefined)
          ? `if it runs on one, run \`${etcdctl} update ${idOf(member)} --peer-urls=https://ADDRESS:${etcdPorts.peers}\`; if its host is gone, \`${removal}\``
          : removal,
      );
    }),
  ];
}

/** Returns what is wrong with one host's member. @param etcdctl the start of the command `etcdctl member`, for the fixes. */
function memberFindings(host: FoundHost, member: Member | undefined, etcdctl: string): Finding[] {
  const hostObstacle = (what: string, fix: string): Finding => obstacle(what, fix, [host.name]);
  const url = peerUrlOf(host);
  if (member === undefined) {
    return [
      hostObstacle(
        `etcd has no member with this name or the peer URL ${url}`,
        `correct its member, if it has one; otherwise ${howToRemoveNode}; then ${howToJoinControlPlane}`,
      ),
    ];
  }
  const findings: Finding[] = [];
  if (member.peerURLs.join() !== url) {
    const what = `its etcd member has the peer URL ${member.peerURLs.join(", ")}, and not ${url}`;
    findings.push(hostObstacle(what, `${etcdctl} update ${idOf(member)} --peer-urls=${url}`));
  }
  if (member.name !== host.name) {
    const what =
      member.name === ""
        ? "its etcd member has never started"
        : `its etcd member is ${member.name}`;
    findings.push(
      hostObstacle(
        what,
        `let it run with --name=${host.name} in /etc/kubernetes/manifests/etcd.yaml`,
      ),
    );
  }
  if (member.isLearner)
    findings.push(
      hostObstacle("its etcd member is a learner", `${etcdctl} promote ${idOf(member)}`),
    );
  return findings;
}

function peerUrlOf({ address }: FoundHost): string {
  return `https://${address}:${etcdPorts.peers}`;
}

/** The member's id in hexadecimal, as etcdctl takes it. */
function idOf({ ID }: Member): string {
  return BigInt(ID).toString(16);
}
