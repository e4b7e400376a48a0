import { existsSync, realpathSync } from "node:fs";
import path from "node:path";

import { Failure } from "./failure";

/** The files of a stack on this machine. */
export interface Lab {
  /** The stack's name, such as "dev". */
  readonly stack: string;
  /** The checkout with Pulumi.yaml, in which Pulumi runs. Paths in stack files are relative to it. */
  readonly root: string;
  /** The stack file, which lists the hosts. */
  readonly stackFile: string;
  /** The folder with this stack's keys, known hosts and logs: `<root>/.lab/<stack>`. */
  readonly directory: string;
}

/** This checkout's root. */
export const checkout = realpathSync(path.join(__dirname, ".."));

/** The stack file that comes with the lab: in lab/stacks/, but that of `dev` at the top level. Others there belong to users' clusters. */
export function committedStackFile(stack: string): string {
  return path.join(checkout, stack === "dev" ? "." : "lab/stacks", `Pulumi.${stack}.yaml`);
}

/**
 * Describes the lab of a stack. Nothing is read or created yet.
 *
 * @param stack the stack's name: lower-case letters, digits and dashes.
 * @param stackFile the stack file, relative to the checkout or absolute. Default: {@link committedStackFile}, or the file of
 *   that name in the stack's folder below .lab, which tests use.
 */
export function openLab(stack: string, stackFile?: string): Lab {
  if (!/^[a-z][a-z0-9-]{0,30}$/.test(stack)) {
    throw new Failure(
      `"${stack}" is not a valid stack of the lab: use lower-case letters, digits and dashes`,
    );
  }
  const directory = path.join(checkout, ".lab", stack);
  const name = `Pulumi.${stack}.yaml`;
  const committed = committedStackFile(stack);
  const found = [committed, path.join(directory, name)].find((file) => existsSync(file));
  return {
    stack,
    root: checkout,
    stackFile: stackFile === undefined ? (found ?? committed) : path.resolve(checkout, stackFile),
    directory,
  };
}
