// Carries out `kubeadm-ha upgrade`: for each version on the way, it writes that version into the stack file, and runs `pulumi up`.
import { Failure } from "../../../config/common/failure";
import type { EditableStackFile } from "../../shared/project/editableStack";
import type { Change } from "../../shared/project/editedText";

/** What an upgrade through several versions needs. */
export interface Runs {
  /** The versions of Kubernetes, in the order in which they are installed. */
  readonly versions: readonly string[];
  readonly file: EditableStackFile;
  /** Runs `pulumi up`. @returns whether it has succeeded, and was not interrupted. */
  readonly up: () => Promise<boolean>;
  readonly print: (text: string) => void;
}

/** The change of the stack file for a run. */
export function versionChange(version: string): Change {
  return { path: ["kubernetes", "version"], value: version };
}

/** Upgrades to one version after the other. @throws Failure at the first run that fails. The stack file keeps that run's version. */
export async function upgradeThroughVersions({ versions, file, up, print }: Runs): Promise<void> {
  for (const [i, version] of versions.entries()) {
    file.apply([versionChange(version)]);
    print(`\nRun ${i + 1} of ${versions.length}: Kubernetes ${version}\n`);
    if (await up()) continue;
    throw new Failure(
      `the run for Kubernetes ${version} has not finished; the stack file has that version`,
      "correct what Pulumi has reported above, if anything, and run this command again; it continues with that run",
    );
  }
}
