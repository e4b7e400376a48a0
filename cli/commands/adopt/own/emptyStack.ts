// If Pulumi's state of a cluster is lost, `kubeadm-ha adopt` without a host rebuilds it from the stack file and the running hosts. This
// file finds that stack, and makes sure that Pulumi knows the stack and has no resources in it.
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";

import { isOfFirstFormat } from "../../../../components/state/urns";
import { Failure } from "../../../../config/common/failure";
import {
  fileOfStack,
  projectAt,
  selectedStack,
  stackOfFile,
  stacksOf,
  type Project,
} from "../../../shared/project/project";
import { runPulumi } from "../../../shared/project/pulumi";
import { readPulumiYaml } from "../../../shared/project/pulumiYaml";
import type { StackOptions } from "../../../shared/project/stack";
import { refuseNewerState } from "../../../shared/project/state";

/** A stack that has a stack file, and perhaps no state. */
export interface LostStack {
  readonly project: Project;
  /** The stack's name as Pulumi's commands take it, perhaps with an organization in front. */
  readonly reference: string;
  /** The stack's name without an organization. */
  readonly name: string;
  /** The path of the stack file. */
  readonly fileName: string;
}

/**
 * Finds the stack and its file, without starting Pulumi. The stack is the first of these: `--stack`, the stack in the file name of
 * `--config-file`, the selected stack, and the project's only stack.
 *
 * @throws Failure if there is no project or no stack file, or if the program does not use a stack file.
 */
export function findStack({ stack, configFile }: StackOptions): LostStack {
  const project = projectAt(process.cwd());
  // The user may have meant the other use of `adopt`, and forgotten to name a host.
  const takeoverAdvice =
    "to take over a cluster that kubeadm-ha has not created, name a control plane";
  if (project === undefined) {
    throw new Failure("there is no Pulumi.yaml in this directory or above", {
      fix: `run this command in the project of the stack whose state is lost; ${takeoverAdvice}`,
    });
  }
  if (project.readsStackFile === false) {
    throw new Failure("the program does not take its cluster from a stack file", {
      fix: 'pass it the arguments `adopt` and `pki`: kubeadm-ha/docs/repair/disaster-recovery.md, "Without a copy"',
    });
  }
  const stackNames = stacksOf(project);
  const reference =
    stack ??
    stackOfFile(configFile ?? "") ??
    selectedStack(project) ??
    (stackNames.length === 1 ? stackNames[0] : undefined);
  const name = path.basename(reference ?? "");
  const fileName = configFile ?? fileOfStack(project, name);
  if (reference !== undefined && existsSync(fileName))
    return { project, reference, name, fileName };
  const problem = reference === undefined ? "no stack is selected" : `there is no ${fileName}`;
  const fix =
    stackNames.length > 0
      ? `choose one of ${stackNames.join(", ")} with --stack`
      : "put its file here";
  throw new Failure(problem, `to rebuild a stack's state, ${fix}; ${takeoverAdvice}`);
}

/**
 * Creates the stack if Pulumi does not know it, because Pulumi only decrypts the secrets of a stack that exists.
 *
 * @returns "first format" if kubeadm-ha 0.1.0 has written the stack's state. Such a state is accepted, but only its keys are used.
 * @throws Failure if the state has any other resources of a cluster, or if a later release of kubeadm-ha has written it.
 */
export async function ensureEmptyStack(stack: LostStack): Promise<"empty" | "first format"> {
  const { reference } = stack;
  const exported = await runPulumi(["stack", "export", "--stack", reference]).catch(
    (error: unknown) => {
      if (error instanceof Failure && error.code === "no-stack") return undefined;
      throw error;
    },
  );
  if (exported === undefined) return createStack(stack).then(() => "empty");
  const resources = (JSON.parse(exported) as Exported).deployment?.resources ?? [];
  refuseNewerState(resources);
  if (resources.some(({ urn = "" }) => isOfFirstFormat(urn))) return "first format";
  // A run that fails at its very start leaves only Pulumi's own resources, such as the stack and providers. These do not count.
  const { length } = resources.filter(({ type }) => !/^pulumi:/.test(type));
  if (length === 0) return "empty";
  throw new Failure(
    `the stack ${reference} has a state with ${length} resources; nothing was changed`,
    "if `pulumi up` works, there is nothing to rebuild. If the state is of no use, as that of a run whose hosts have all refused it,\n" +
      "  save it and remove it, which touches no host, and then run this command again:\n" +
      `    pulumi stack export --stack ${reference} --file former-state.json\n` +
      `    pulumi stack rm ${reference} --force --preserve-config`,
  );
}

/** The part of the output of `pulumi stack export` that is read here. */
interface Exported {
  readonly deployment?: {
    readonly resources?: readonly { readonly type: string; readonly urn?: string }[] | null;
  } | null;
}

/**
 * Runs `pulumi stack init`. That command writes Pulumi.<stack>.yaml and drops the user's comments, so this function puts the file back as
 * it was. With `--config-file`, the stack file (`fileName`) may be another file than that usual one.
 */
async function createStack({ project, reference, name, fileName }: LostStack): Promise<void> {
  const { top } = readPulumiYaml(path.resolve(fileName), fileName);
  // The new stack needs the secrets provider that has encrypted the file. `top` has the file's top-level keys; a salt means a passphrase.
  const provider = top["secretsprovider"] ?? ("encryptionsalt" in top ? "passphrase" : undefined);
  const options = typeof provider === "string" ? [`--secrets-provider=${provider}`] : [];
  const usualFile = fileOfStack(project, name);
  const previousContent = existsSync(usualFile) ? readFileSync(usualFile) : undefined;
  try {
    await runPulumi(["stack", "init", reference, ...options]);
  } finally {
    if (previousContent === undefined) rmSync(usualFile, { force: true });
    else writeFileSync(usualFile, previousContent);
  }
}
