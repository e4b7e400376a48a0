import path from "node:path";

import { attempt } from "../../../../lab/process";
import { productCommand } from "../../../../lab/pulumi";
import { dropState, stateResources } from "../../../../lab/state";
import type { Edit } from "../suite/stackFile";
import { exportState, importState } from "../suite/stateCopy";
import type { Suite } from "../suite/suite";

/**
 * Removes Pulumi's state of a stack, as if it were lost, and restores it from an export afterwards, as from a backup.
 */
export async function withoutState<T>(suite: Suite, work: () => Promise<T>): Promise<T> {
  const file = path.join(suite.lab.directory, "backup-of-state.json");
  await exportState(suite, file);
  const resources = stateResources(suite.lab);
  dropState(suite.lab);
  try {
    return await work();
  } finally {
    dropState(suite.lab);
    await importState(suite, file);
    expect(stateResources(suite.lab)).toBe(resources);
  }
}

/** Removes Pulumi's state of a stack for good, and runs `kubeadm-ha adopt`. @returns what it has printed. @throws if it fails. */
export async function loseAndAdopt({ lab }: Suite): Promise<string> {
  // This would create the stack again.
  const { program, args, options } = await productCommand(lab, "adopt", []);
  dropState(lab);
  const { code, stdout, stderr } = await attempt(program, args, { ...options, timeout: 300 });
  if (code !== 0) throw new Error(`kubeadm-ha adopt ended with ${code}:\n${stdout}${stderr}`);
  return stdout;
}

/** Removes the section that `kubeadm-ha adopt` has added. */
export const withoutAdopt: Edit = ({ config }) => {
  expect(config).toHaveProperty("adopt");
  delete config["adopt"];
};
