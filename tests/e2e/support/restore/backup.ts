import { backup } from "../../../../lab/pulumi";
import type { Edit } from "../suite/stackFile";
import type { Suite } from "../suite/suite";

/** Runs `kubeadm-ha backup` for a suite. @returns its output. @throws if it fails. */
export async function runBackup(suite: Suite, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await backup(suite.lab, args);
  if (code !== 0) throw new Error(`kubeadm-ha backup ended with ${code}:\n${stdout}${stderr}`);
  return stdout;
}

/** Creates a snapshot now. @returns its name. */
export async function createSnapshot(suite: Suite): Promise<string> {
  const printed = await runBackup(suite);
  return /^created the snapshot (\S+)/m.exec(printed)?.[1] ?? "";
}

/** Lets a member create a snapshot as its timer does, without `kubeadm-ha backup`. @returns the snapshot's name. */
export async function snapshotOn(suite: Suite, host: string): Promise<string> {
  // A start would only join a backup that is still running, and whose snapshot is older.
  const start = "systemctl start kubeadm-ha-backup";
  const newest = "cd /var/lib/kubeadm-ha/snapshots && ls -t 2*.db | sed -n 1p";
  return suite.outputOf(host, `${start} && ${start} && ${newest}`);
}

/** Expects that a new snapshot is listed, and that a rehearsal can restore it. */
export async function expectRestorableBackup(suite: Suite): Promise<void> {
  const snapshot = await createSnapshot(suite);
  expect(snapshot).not.toBe("");
  expect(await runBackup(suite, "list")).toContain(snapshot);
  expect(await runBackup(suite, "rehearse")).toMatch(/^ +\d+ configmaps$/m);
}

/** Declares a restore in the stack file. */
export function restoring(restore: {
  readonly reason: string;
  readonly from?: string;
  readonly host?: string;
  readonly evenIfHealthy?: boolean;
}): Edit {
  return ({ config }) => void (config["kubeadm-ha:restore"] = restore);
}
