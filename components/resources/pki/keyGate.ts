import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import { runWhole } from "../../engine/ledger";
import { settle } from "../../engine/settle";
import type { KeyChange } from "../../plan/keys/keyChange";
import type { StackState } from "../../state/state";

/**
 * Lets a change of keys begin only in a run that creates the cluster's resources. The record of keys is saved before any host gets them, and
 * cannot be taken back. Pulumi also saves it in `refresh --run-program`, and if `--target` names something else. So each change first
 * creates a resource of its own, which such a run leaves out.
 *
 * @throws RunError if Pulumi has left that resource out.
 */
export async function passKeyGate(
  state: StackState,
  { former, next }: KeyChange,
  parent: pulumi.Resource,
): Promise<void> {
  const name = `key-change-${next.stage}-${next.credentials}`;
  const changes = next.stage !== former.stage || next.credentials !== former.credentials;
  // It stays until the next change, so the run after this one has nothing to delete.
  if (!changes && !state.has(name)) return;
  const gate = new random.RandomId(
    `${state.cluster}-${name}`,
    { byteLength: 4 },
    { parent, protect: false },
  );
  if (pulumi.runtime.isDryRun() || (await settle(gate.hex)).known !== undefined) return;
  throw new pulumi.RunError(
    `the settings change the cluster's keys, and this run leaves the cluster out; nothing was changed\n${runWhole}`,
  );
}
