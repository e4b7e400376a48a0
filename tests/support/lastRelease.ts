import { writeFileSync } from "node:fs";
import { join } from "node:path";

import type { SpecInput } from "../../config/schema/spec";
import { certificate } from "./certificate";
import { sshKey } from "./sshKey";
import { hostKey } from "./stackFile";
import { inputOf } from "./stackFiles";

/** The commit of the last release, 1.2.0. */
export const lastRelease = "51a0a3f6";

/** The folder with that release's stack files and states, relative to the project's folder. They are never edited. */
export const lastReleaseFolder = join("tests", "components", "lastRelease");

/** The commit of version 1.1.0. */
export const eleventhRelease = "79d6bece";

/** The folder with that version's stack files and states. */
export const eleventhReleaseFolder = join(lastReleaseFolder, eleventhRelease);

/** The commit of version 1.0.0. */
export const tenthRelease = "a8a26fef";

/** The folder with that version's stack files and states. */
export const tenthReleaseFolder = join(lastReleaseFolder, tenthRelease);

/** The folder with the stack files and states of version 0.9.0. */
export const ninthReleaseFolder = join(lastReleaseFolder, "0a5f26a9");

/** The folder with the stack files and states of version 0.8.0. */
export const eighthReleaseFolder = join(lastReleaseFolder, "bfdd16c6");

/** The folder with the stack files and states of version 0.7.0, whose state and hosts have format 7. */
export const seventhFormatFolder = join(lastReleaseFolder, "30f07f47");

/** The folder with the stack files and states of version 0.2.0, whose state and hosts have format 2. */
export const secondFormatFolder = join(lastReleaseFolder, "bec3011");

/** Version 0.1.0, the last commit whose state and hosts have format 1. */
export const firstFormat = "07d14c2";

/** The folder with that commit's stack files. */
export const firstFormatFolder = join(lastReleaseFolder, firstFormat);

/** What is kept of a stack's state. */
export interface KeptState {
  /** How it was made, and what was left out. */
  readonly origin: string;
  /** Its stack file in {@link lastReleaseFolder}, and settings that were added to it. */
  readonly stackFile: string;
  readonly added: Partial<SpecInput>;
  readonly outputs: Readonly<Record<string, unknown>>;
  /** The outputs in which resources keep a record for the next run, by the resources' short names. */
  readonly records?: Readonly<Record<string, object>>;
  /** All resources but the stack and the providers. A Command has only its command lines as its inputs. */
  readonly resources: readonly {
    readonly urn: string;
    readonly inputs: Readonly<Record<string, unknown>>;
  }[];
}

const registryCa = certificate(30);

/** The settings of one of the release's stack files, with the files that they name written to a folder. */
export function settingsOf(stackFile: string, folder: string): SpecInput {
  // The release's etcd, and today's, which the changelog tells users to add.
  const sums = ["3.7.3", "3.7.5"].flatMap((version) =>
    ["amd64", "arm64"].map((cpu) => `${"0".repeat(64)}  etcd-v${version}-linux-${cpu}.tar.gz\n`),
  );
  const texts: Readonly<Record<string, string>> = {
    privateKeyFile: sshKey,
    knownHosts: `* ${hostKey("any")}\n`,
    keyFile: "the apt key\n",
    checksumsFile: sums.join(""),
    caFile: registryCa,
    file: "apiVersion: v1\nkind: Namespace\nmetadata: { name: addon }\n",
  };
  for (const [name, text] of Object.entries(texts)) writeFileSync(join(folder, name), text);
  const input = inputOf(join(lastReleaseFolder, stackFile));
  const all = { ...input, ssh: { ...input.ssh, knownHosts: "" } };
  return JSON.parse(JSON.stringify(all), (key, value: unknown) =>
    Object.hasOwn(texts, key) ? join(folder, key) : value,
  ) as SpecInput;
}
