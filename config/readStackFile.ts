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
  // The engine tells a program which keys are encrypted. Pulumi's library has no public function for it.
  const encrypted = JSON.parse(process.env["PULUMI_CONFIG_SECRET_KEYS"] ?? "[]") as string[];
  const file = stackFileOf(
    {
      fileName: `Pulumi.${pulumi.getStack()}.yaml`,
      defaultName: pulumi.getStack(),
      encryptedKeys: encrypted.filter(isOwn).map((key) => key.slice(prefix.length)),
    },
    Object.fromEntries(texts.map(([key, text]) => [key.slice(prefix.length), text])),
  );
  return { ...file, text: textOf(file) };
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
