// Creates a Pulumi stack for commands such as `kubeadm-ha init`. `planStack` asks all questions first, and only `createStack` writes.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import path from "node:path";

import { Failure, type Objection } from "../../../config/common/failure";
import { isTree } from "../../../config/common/tree";
import { dnsLabel } from "../../../config/schema/values";
import { isWorthless, passphraseInEnvironment } from "../../../config/sources/passphrase";
import { runPulumi } from "../project/pulumi";
import { proposedStack, type SetupOptions } from "./options";
import type { SetupProject } from "./project";
import { checkOf, type Questions } from "./questions";
import { withSecrets, type Secrets } from "./secrets";
import { parseYaml } from "./usersFile";

/** The Pulumi stack that is going to be created. */
export interface NewStack {
  /** The name as Pulumi's commands take it, perhaps with an organization in front. */
  readonly reference: string;
  readonly name: string;
  readonly fileName: string;
  readonly secretsProvider: string;
  /** The passphrase, if the user has typed it. */
  readonly passphrase: string | undefined;
  /** Whether Pulumi has no backend yet, so that `createStack` must run `pulumi login --local`. */
  readonly needsLogin: boolean;
  /** Whether the stack exists without resources or settings: after `pulumi stack init`, or after this command was interrupted. */
  readonly exists: boolean;
}

/**
 * Settles the stack's name, its backend and its passphrase, without changing anything.
 *
 * @throws Failure if the name is in use, or Pulumi does not work.
 */
export async function planStack(
  project: SetupProject,
  { stack, secretsProvider }: SetupOptions,
  questions: Questions,
): Promise<NewStack> {
  // A project whose Pulumi.yaml names a backend needs no login.
  const needsLogin = !project.hasBackend && !isLoggedIn();
  if (needsLogin) await agreeOnLocalState(questions);
  // The existing stacks and their numbers of resources tell which names are taken.
  const resourceCounts = await (needsLogin
    ? localResourceCountsOf(project)
    : resourceCountsOf(project));
  const question = {
    message: "What is the name of the cluster and its Pulumi stack?",
    flag: "--stack NAME",
    proposal: process.env["PULUMI_STACK"] || proposedStack,
  };
  const checkName = (answer: string): string | undefined =>
    checkOf(dnsLabel)(answer) ?? whyTaken(answer, resourceCounts)?.problem;
  const reference = stack ?? (await questions.text(question, checkName)) ?? proposedStack;
  // The name is STACK, ORGANIZATION/STACK or ORGANIZATION/PROJECT/STACK.
  if (!/^(\w[\w.-]*\/){0,2}\w[\w.-]*$/.test(reference)) {
    throw new Failure(`${JSON.stringify(reference)} is not the name of a stack`, {
      fix: "use one such as prod",
    });
  }
  const taken = whyTaken(reference, resourceCounts);
  if (taken !== undefined) throw new Failure(taken.problem, taken.fix);
  const name = path.basename(reference);
  const exists = resourceCountOf(reference, resourceCounts) !== undefined;
  const needsPassphrase = !exists && secretsProvider === "passphrase";
  const passphrase = needsPassphrase ? await choosePassphrase(questions) : undefined;
  return {
    reference,
    name,
    fileName: stackFileName(name),
    secretsProvider,
    passphrase,
    needsLogin,
    exists,
  };
}

/**
 * Creates and selects the stack, and writes its file. The project must exist. The settings are written last and in one go, so the user
 * can run the command again after a failure.
 *
 * @param text the stack file's settings as YAML.
 * @param secrets the secrets in plain text, which are encrypted and added to the file.
 */
export async function createStack(
  stack: NewStack,
  text: string,
  secrets: Secrets = {},
): Promise<void> {
  const { reference, fileName, secretsProvider, passphrase } = stack;
  if (hasSettings(fileName)) {
    const { problem, fix } = existingFileObjection(reference);
    throw new Failure(problem, fix);
  }
  if (stack.needsLogin) await runPulumi(["login", "--local"]);
  if (passphrase !== undefined) process.env["PULUMI_CONFIG_PASSPHRASE"] = passphrase;
  const initArguments = ["init", reference, `--secrets-provider=${secretsProvider}`];
  await runPulumi(["stack", ...(stack.exists ? ["select", reference] : initArguments)]);
  // `pulumi stack init` has written into the file how secrets are encrypted. The settings are only added now, because Pulumi would have
  // dropped their comments.
  const encryption = existsSync(fileName) ? readFileSync(fileName, "utf8") : "";
  const isEmpty = /^(\{\})?$/.test(encryption.trim());
  const heading =
    "\n# How Pulumi encrypts the stack's secrets. Keep it: the state cannot be read without it.\n";
  const textWithEncryption = isEmpty ? text : text + heading + encryption.replace(/^---\n/m, "");
  writeFileSync(fileName, await withSecrets(textWithEncryption, reference, secrets));
}

/** Tells from Pulumi's files and variables whether it is logged in. `pulumi whoami` is no option: it may start a login to Pulumi Cloud. */
function isLoggedIn(): boolean {
  const { env } = process;
  const home =
    env["PULUMI_CREDENTIALS_PATH"] || env["PULUMI_HOME"] || path.join(homedir(), ".pulumi");
  const isInEnvironment = Boolean(env["PULUMI_BACKEND_URL"] || env["PULUMI_ACCESS_TOKEN"]);
  return isInEnvironment || existsSync(path.join(home, "credentials.json"));
}

async function agreeOnLocalState(questions: Questions): Promise<void> {
  const message = "Pulumi is not logged in. Keep its state on this machine, in ~/.pulumi?";
  const flag = "--yes, or run `pulumi login` first";
  if (await questions.confirm({ message, flag, proposal: true }, true)) return;
  throw new Failure("Pulumi needs a place for its state; nothing was written", {
    fix: "run `pulumi login` for Pulumi Cloud, or `pulumi login s3://BUCKET`, and then this command again",
  });
}

/** Returns the number of resources in each stack. Projects of the same name in other directories have their stacks in this list, too. */
async function resourceCountsOf({ name }: SetupProject): Promise<ReadonlyMap<string, number>> {
  const listed = await runPulumi(["stack", "ls", "--all", "--project", name, "--json"]);
  const resourceCounts = JSON.parse(listed) as readonly { name: string; resourceCount?: number }[];
  return new Map(resourceCounts.map((stack) => [stack.name, stack.resourceCount ?? 0]));
}

/** Works like {@link resourceCountsOf} on the local backend, without a login. That backend may have stacks from before a logout. */
async function localResourceCountsOf(project: SetupProject): Promise<ReadonlyMap<string, number>> {
  process.env["PULUMI_BACKEND_URL"] = "file://~";
  try {
    return await resourceCountsOf(project);
  } finally {
    delete process.env["PULUMI_BACKEND_URL"];
  }
}

/**
 * Returns a stack's number of resources; `undefined` if there is no such stack. Only the last part of the names is compared, because a name
 * may begin with an organization and a project. If several stacks match, the largest number counts.
 */
function resourceCountOf(
  reference: string,
  resourceCounts: ReadonlyMap<string, number>,
): number | undefined {
  const counts = [...resourceCounts].flatMap(([name, count]) =>
    path.basename(name) === path.basename(reference) ? count : [],
  );
  return counts.length === 0 ? undefined : Math.max(...counts);
}

/** Says why a name cannot be used for the new stack; `undefined` if it can. */
function whyTaken(
  reference: string,
  resourceCounts: ReadonlyMap<string, number>,
): Objection | undefined {
  const fileName = stackFileName(path.basename(reference));
  if (hasSettings(fileName)) return existingFileObjection(reference);
  const resources = resourceCountOf(reference, resourceCounts);
  if (resources === undefined) return undefined;
  // An empty stack is only reused if its file is in this directory. Otherwise it may belong to a project in another directory.
  if (resources === 0 && existsSync(fileName)) return undefined;
  const removal =
    resources === 0 ? `, or if no other directory uses it: pulumi stack rm ${reference}` : "";
  return {
    problem: `Pulumi already has a stack ${reference}`,
    fix: `choose another name with --stack${removal}`,
  };
}

function existingFileObjection(reference: string): Objection {
  return {
    problem: `${stackFileName(path.basename(reference))} already exists`,
    fix: `choose another name with --stack. To begin again before the first \`pulumi up\`, \`pulumi stack rm ${reference}\` removes the stack and this file`,
  };
}

/** Whether a stack file exists, with more than the lines about its encryption. */
export function hasSettings(fileName: string): boolean {
  if (!existsSync(fileName)) return false;
  const content = parseYaml(readFileSync(fileName, "utf8"), fileName) ?? {};
  const encryptionKeys = ["encryptionsalt", "secretsprovider", "encryptedkey"];
  return !isTree(content) || Object.keys(content).some((key) => !encryptionKeys.includes(key));
}

/** The name of a stack's file. */
export function stackFileName(name: string): string {
  return `Pulumi.${name}.yaml`;
}

/** Asks for a new stack's passphrase. @returns `undefined` if the environment has one. @throws Failure if that one is worthless. */
async function choosePassphrase(questions: Questions): Promise<string | undefined> {
  const given = passphraseInEnvironment();
  if (isWorthless(given)) {
    throw new Failure(
      'PULUMI_CONFIG_PASSPHRASE or its file is empty or "…", which would not protect the cluster\'s keys; nothing was written',
      "put a passphrase of your own there, or unset the variable to be asked for one",
    );
  }
  if (given !== undefined) return undefined;
  const { PULUMI_CONFIG_PASSPHRASE_FILE: file } = process.env;
  if (file) throw new Failure(`cannot read ${file}`, "correct PULUMI_CONFIG_PASSPHRASE_FILE");
  const flag = "set PULUMI_CONFIG_PASSPHRASE, or use --secrets-provider";
  const message = "Which passphrase encrypts the cluster's keys in Pulumi's state?";
  for (;;) {
    const first = await questions.password({ message, flag }, (answer) =>
      isWorthless(answer) ? "that passphrase protects nothing" : undefined,
    );
    if (first === undefined) return undefined;
    const second = await questions.password({ message: "Type it again", flag }, () => undefined);
    if (first === second) return first;
    process.stdout.write("The two differ.\n");
  }
}
