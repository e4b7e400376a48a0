import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";

import type { NamedSpec } from "../../config/schema/spec";
import { endpointText } from "../../config/facts/topology";
import { Failure } from "../failure";
import { faults, type Fault } from "./faults";

/** Where the user reads and types. */
export interface Terminal {
  readonly input: Readable & { readonly isTTY?: boolean };
  readonly output: Writable;
}

/**
 * Names the cluster and asks before a fault. Without a terminal nobody could answer, so nothing is asked.
 *
 * @throws Failure unless the answer is yes.
 */
export async function confirmFault(
  fault: Fault,
  spec: NamedSpec,
  { input, output }: Terminal,
): Promise<void> {
  if (input.isTTY !== true) return;
  output.write(
    `cluster: ${spec.name}, https://${endpointText(spec)}\nThis drill ${faults[fault]}. Go on? [y/N] `,
  );
  const lines = createInterface({ input, terminal: false });
  const answer = await new Promise<string>((resolve) => {
    lines.once("line", resolve).once("close", () => resolve(""));
  });
  lines.close();
  if (!/^y(es)?$/i.test(answer.trim())) throw new Failure("not confirmed, so no fault was caused");
}
