// `kubeadm-ha etcd` lists or defragments etcd's members. It uses etcdctl on a member's host, and so needs no Kubernetes API.
import { Argument, type Command } from "commander";

import { hostLines } from "../../../components/text/records";
import { Failure } from "../../../config/common/failure";
import { jsonText } from "../../../config/common/json";
import { etcdMembersOf } from "../../../config/facts/topology";
import { refuseExistingEtcd } from "../../shared/hosts/existingEtcd";
import { onFirstWorkingHost } from "../../shared/hosts/firstHost";
import { StackHosts } from "../../shared/hosts/stackHosts";
import { readStack, type StackOptions } from "../../shared/project/stack";
import { stackCommand } from "../../shared/terminal/commandLine";
import { confirm, yesOption, type YesOption } from "../../shared/terminal/confirm";
import { write } from "../../shared/terminal/print";
import { withProgress } from "../../shared/terminal/progress";
import { defragment } from "./defragment";
import { membersIn, memberTable } from "./members";

const actions = ["members", "defragment"] as const;

/** `kubeadm-ha etcd`. */
export function createCommand(): Command {
  return stackCommand("etcd", {
    summary: "show etcd's members, or defragment them",
    description: `Works with a stacked or an external etcd, also while the Kubernetes API is unavailable.

  members     shows each member's health, role, size and alarms
  defragment  gives unused space back: one member at a time, the leader last, and only while all are healthy

A member does not answer while it is defragmented, so defragment names the cluster and asks first. The API servers of an external etcd avoid that member meanwhile. During the alarm NOSPACE, defragment compacts the history first, and disarms the alarm if a tenth of each quota is free.`,
    examples: [
      ["etcd members", "see who leads, and how full etcd is"],
      ["etcd defragment", "shrink the databases after many objects were deleted"],
    ],
  })
    .addArgument(new Argument("[action]", "what to do").choices(actions).default("members"))
    .option("--json", "print the members as JSON")
    .addOption(yesOption())
    .action(run);
}

async function run(
  action: (typeof actions)[number],
  options: StackOptions & YesOption & { readonly json?: boolean },
): Promise<void> {
  if (options.json === true && action !== "members")
    throw new Failure("--json is only for members");
  const stack = await readStack(options);
  const { spec } = stack.settings;
  refuseExistingEtcd(spec, "neither checks nor changes its members", "use etcdctl");
  if (action === "defragment") {
    const question = "Each etcd member stops answering while it is defragmented. Go on?";
    await confirm({ cluster: spec, question, yes: options.yes });
  }
  const memberHosts = etcdMembersOf(spec);
  const hosts = new StackHosts(stack, {
    adviceAfterCtrlC:
      action === "defragment" ? "a defragmentation that has begun continues on its host\n" : "",
  });
  const MEMBERS = hostLines(memberHosts);
  // Both actions list the members. For `defragment`, that only serves to find a host on which etcdctl works.
  const { host, printed } = await onFirstWorkingHost(
    memberHosts.filter(({ maintenance }) => !maintenance),
    ({ name }) =>
      withProgress(
        `${name}: asking etcd's members`,
        hosts.run(name, "list-etcd-members", { MEMBERS }, AbortSignal.timeout(90_000)),
      ),
  );
  if (action === "defragment") return defragment(hosts, spec, host.name);
  const members = membersIn(printed, memberHosts);
  const json = jsonText({ version: 1, members });
  write(options.json === true ? json : memberTable(members));
}
