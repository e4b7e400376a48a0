// `kubeadm-ha set-secret` encrypts a value into the stack file. Unlike `pulumi config set`, it keeps the file's comments and layout.
import { chmodSync, statSync } from "node:fs";
import path from "node:path";

import { Argument, type Command } from "commander";

import { Failure } from "../../../config/common/failure";
import { secretKeys, type SecretKey } from "../../../config/sources/stackFile";
import { chooseStack, type StackOptions } from "../../shared/project/configuration";
import { writePrivateFile } from "../../shared/project/privateFile";
import { readPulumiYaml } from "../../shared/project/pulumiYaml";
import { withSecrets } from "../../shared/setup/secrets";
import { documentedCommand } from "../../shared/terminal/commandLine";
import { print } from "../../shared/terminal/print";
import { readValue } from "./readValue";

/** Some secrets are maps, such as one password for each registry. An entry is a key of such a map. Each has an example of a key here. */
const entryExamples: Partial<Record<SecretKey, string>> = {
  secretFiles: "encryption.yaml",
  registryPasswords: "harbor.example.com",
  chartSecrets: "database",
  pki: "ca.key",
};

/** `kubeadm-ha set-secret`. */
export function createCommand(): Command {
  return documentedCommand("set-secret", {
    summary: "encrypt a secret into the stack file",
    description:
      "Reads a value from standard input, without its last line break, or asks for a password in a terminal. Pulumi encrypts it. Unlike `pulumi config set`, this command keeps the stack file's comments and the order of its keys. To remove a secret, delete its lines from the file.",
    examples: [
      ["set-secret backupCredentials < backup.env", "store a file's contents"],
      ["set-secret registryPasswords harbor.example.com", "type the password of a registry"],
    ],
  })
    .addArgument(new Argument("<secret>", "which secret").choices(secretKeys))
    .argument("[entry]", `the entry's name, for ${Object.keys(entryExamples).join(", ")}`)
    .option("-s, --stack <name>", "the Pulumi stack (default: the selected one)")
    .option("--config-file <file>", "the stack file (default: Pulumi.<stack>.yaml)")
    .action(run);
}

async function run(
  secret: SecretKey,
  entry: string | undefined,
  options: StackOptions,
): Promise<void> {
  checkEntry(secret, entry);
  const { name, stackFile } = await chooseStack(options);
  const file = path.resolve(stackFile.fileName);
  const mode = statSync(file, { throwIfNoEntry: false })?.mode;
  if (mode === undefined)
    throw new Failure(
      `there is no ${stackFile.fileName}`,
      "choose a stack that has a stack file with --stack",
    );
  const value = await readValue(secret);
  const { text } = readPulumiYaml(file, stackFile.fileName);
  const secrets = { [secret]: entry === undefined ? value : { [entry]: value } };
  writePrivateFile(file, await withSecrets(text, options.stack ?? name, secrets));
  // `writePrivateFile` has made the file private, so it gets its previous permissions back.
  chmodSync(file, mode);
  print(`saved the secret ${secret} in ${stackFile.fileName}; the next \`pulumi up\` uses it`);
}

/** Refuses an entry that is missing, malformed or not expected. No message quotes it, because the user may have typed the secret there. */
function checkEntry(secret: SecretKey, entry: string | undefined): void {
  const example = entryExamples[secret];
  const isMap = example !== undefined;
  if (!isMap && entry !== undefined) {
    throw new Failure(`${secret} has no entries, and its value is never an argument`, {
      fix: `run \`kubeadm-ha set-secret ${secret} < FILE\``,
    });
  }
  if (isMap && !/^[^\s"\\]+$/.test(entry ?? "")) {
    throw new Failure(`${secret} needs the name of an entry, without spaces or quotes`, {
      fix: `name it as in \`kubeadm-ha set-secret ${secret} ${example}\``,
    });
  }
}
