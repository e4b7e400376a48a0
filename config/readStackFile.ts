import { join } from "node:path";

import * as pulumi from "@pulumi/pulumi";

import { readLocalFile } from "./sources/readLocalFile";
import { secretKeys, stackFileOf, type StackFile } from "./sources/stackFile";
import { isSourceOf, parseStackText, type StackText } from "./sources/stackText";

/** Reads the stack file. The only place that reads Pulumi's configuration. */
export function readStackFile(): StackFile {
  const prefix = `${pulumi.getProject()}:`;
  const isOwn = (key: string): boolean => key.startsWith(prefix);
  const texts = Object.entries(pulumi.runtime.allConfig()).filter(([key]) => isOwn(key));
  const encrypted = texts.map(([key]) => key).filter(isEncrypted);
  const file = stackFileOf(
    {
      fileName: `Pulumi.${pulumi.getStack()}.yaml`,
      defaultName: pulumi.getStack(),
      encryptedKeys: encrypted.map((key) => key.slice(prefix.length)),
    },
    Object.fromEntries(texts.map(([key, text]) => [key.slice(prefix.length), text])),
  );
  return { ...file, text: textOf(file) };
}

/**
 * The engine tells a program which keys are encrypted, and Pulumi's library has no public function for it. The private one also serves an
 * inline program, which gets no environment, but it forgets all keys when a program calls `pulumi.runtime.setConfig`.
 */
function isEncrypted(key: string): boolean {
  const runtime = pulumi.runtime as { isConfigSecret?: (key: string) => boolean };
  const listed = JSON.parse(process.env["PULUMI_CONFIG_SECRET_KEYS"] ?? "[]") as string[];
  return listed.includes(key) || runtime.isConfigSecret?.(key) === true;
}

/** The text of `Pulumi.<stack>.yaml`, unless there is no such file or Pulumi has read another one. */
function textOf(file: StackFile): StackText | undefined {
  const written = readLocalFile(join(pulumi.getRootDirectory(), file.fileName));
  const text = written === undefined ? undefined : parseStackText(written, pulumi.getProject());
  // That a secret is there is enough: the file has it encrypted.
  const secrets = secretKeys.filter((key) => file[key] !== undefined).map((key) => [key, null]);
  const passed = { ...file.values, ...(Object.fromEntries(secrets) as object) };
  return text && isSourceOf(text, passed) ? text : undefined;
}
