// The work of `kubeadm-ha out-of-service`. The taint of that name lets Kubernetes delete a dead node's pods and detach their volumes. That
// is only safe if the machine is really off, so the node must first fail to answer.
import type { Values } from "../../../components/steps/steps";
import { Failure } from "../../../config/common/failure";
import type { HostSpec, Spec } from "../../../config/schema/spec";
import { askForPart } from "../../shared/health/observe";
import { onFirstWorkingHost } from "../../shared/hosts/firstHost";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { withProgress } from "../../shared/terminal/progress";

/** A node that the user takes for dead. */
export interface DeadNode {
  readonly spec: Spec;
  /** The dead node's entry in the stack file. */
  readonly host: HostSpec;
  /** Runs a step on any host of the stack. */
  readonly hosts: Pick<StackHosts, "run">;
}

/** How long the node gets to accept a login, in milliseconds. */
const loginTime = 10_000;

/**
 * Declares that the node is off, by giving it Kubernetes' taint `out-of-service`. This does not take the cluster's lock, because a
 * `pulumi up` that holds the lock may be waiting for one of the node's pods.
 *
 * @param confirm gets the pods that the taint would free, and throws unless the user agrees.
 * @throws Failure if the node answers this machine or a control plane node.
 */
export async function declareOff(
  node: DeadNode,
  confirm: (pods: readonly string[]) => Promise<void>,
): Promise<void> {
  const checks = Promise.all([onControlPlane(node, "check"), requireNoSshAnswer(node)]);
  const [printed] = await withProgress(`checking that ${node.host.name} does not answer`, checks);
  await confirm(printed.split("\n").filter(Boolean));
  await onControlPlane(node, "begin");
}

/** Removes the taint `out-of-service`, if the node has it. */
export async function endDeclaration(node: DeadNode): Promise<void> {
  await onControlPlane(node, "end");
}

/** Throws if the node's SSH server answers. A node that is only cut off from the cluster may still answer this machine. */
async function requireNoSshAnswer({ host, hosts }: DeadNode): Promise<void> {
  const { name } = host;
  // Any step would do to test the login. This one only reads.
  const answer = await askForPart(hosts, host, "kubelet", AbortSignal.timeout(loginTime));
  // Only a connection that times out (`silent`) or fails (`unreachable`) counts as no answer. A machine that refuses our key still runs.
  if (answer instanceof Failure && (answer.code === "silent" || answer.code === "unreachable"))
    return;
  throw new Failure(
    `${name} answers by SSH, so its pods may still run; nothing was changed`,
    `switch the machine off first, or repair it with \`kubeadm-ha repair ${name}\``,
  );
}

/**
 * Runs the step `out-of-service` on the first control plane node that can be reached. The action `check` fails if the dead node answers,
 * and otherwise prints the pods that the taint would free. `begin` sets the taint, and `end` removes it.
 */
async function onControlPlane(
  { spec, host, hosts }: DeadNode,
  ACTION: Values<"out-of-service">["ACTION"],
): Promise<string> {
  // If the dead node is a control plane node, it can only run the action `end`, which the user asks for when the node is back.
  const isStillDead = (name: string): boolean => name === host.name && ACTION !== "end";
  const candidates = spec.controlPlanes.filter(
    ({ name, maintenance }) => !maintenance && !isStillDead(name),
  );
  if (candidates.length === 0)
    throw new Failure(
      `${host.name} is the only control plane node, so no other node can get its pods`,
    );
  const values = { ACTION, NODE: host.name, NODE_ADDRESS: host.address };
  const run = ({ name }: HostSpec): Promise<string> => hosts.run(name, "out-of-service", values);
  // If one control plane node refuses because the dead node answers it, that is final. Asking the next node could only hide the answer.
  const mayTryNext = ({ isUnreachable }: Failure): boolean => isUnreachable;
  return (await onFirstWorkingHost(candidates, run, mayTryNext)).printed;
}
