import type { NamedSpec } from "../../config/schema/spec";
import { endpointText } from "../../config/facts/topology";
import { isConfirmed, type Terminal } from "../confirm";
import { Failure } from "../failure";
import { faults, type Fault } from "./faults";

/**
 * Names the cluster and asks before a fault. Without a terminal nobody could answer, so nothing is asked.
 *
 * @throws Failure unless the answer is yes.
 */
export async function confirmFault(
  fault: Fault,
  spec: NamedSpec,
  terminal: Terminal,
): Promise<void> {
  if (terminal.input.isTTY !== true) return;
  const question = `cluster: ${spec.name}, https://${endpointText(spec)}\nThis drill ${faults[fault]}. Go on?`;
  if (!(await isConfirmed(question, terminal)))
    throw new Failure("not confirmed, so no fault was caused");
}
