import yaml from "js-yaml";

import { restore } from "../../config/schema/backup";

/** The command that writes 1 MiB of random bytes into the database of a stopped etcd, from its third page on. */
export function damageDatabase(file: string): string {
  return `dd if=/dev/urandom of=${file} bs=4096 seek=2 count=256 conv=notrunc status=none`;
}

/** A section `restore` with a host. */
export interface ProposedRestore {
  readonly from: string;
  readonly host: string;
  readonly reason: string;
  readonly evenIfHealthy: boolean;
}

/** Reads the section `restore` that a refusal has printed, as the stack file would. @throws if there is none, or if it is invalid. */
export function proposedRestore(output: string): ProposedRestore {
  const line = /^ +(restore: \{.*\})\s*$/m.exec(output)?.[1];
  if (line === undefined) throw new Error(`no section \`restore\` was printed:\n${output}`);
  return restore.required({ host: true }).parse((yaml.load(line) as { restore: unknown }).restore);
}
