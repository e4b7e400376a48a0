// Gets a copy of Pulumi's state during a run. The engine gives a program only decrypted values, so this file asks a second `pulumi`, which
// reads the backend without taking its lock.
import { execFile } from "node:child_process";
import { setTimeout } from "node:timers/promises";

import * as pulumi from "@pulumi/pulumi";

import { Failure } from "../../config/common/failure";
import { hasPrinted } from "../state/exportedState";
import { printableLine } from "../text/printable";

/**
 * Returns what `pulumi stack export` prints.
 *
 * @param printedInThisRun the unique output of a step that has ended. It proves that the copy is of this stack, and has got that far.
 * @throws Failure
 */
export async function exportState(printedInThisRun: string): Promise<string> {
  const stack = pulumi.getStack();
  const qualified = `${pulumi.getOrganization()}/${pulumi.getProject()}/${stack}`;
  const failures: Failure[] = [];
  // Old backends in a directory or a bucket only accept the short name. The other tries are for a state that is being written.
  for (const name of [qualified, stack, qualified, stack, qualified]) {
    const state = await exportOf(name);
    if (typeof state === "string" && hasPrinted(state, printedInThisRun)) return state;
    failures.push(typeof state === "string" ? outdated : state);
    await setTimeout(500);
  }
  throw failures.includes(outdated) ? outdated : (failures[0] ?? outdated);
}

const outdated = new Failure(
  "`pulumi stack export` does not show this run",
  "unset PULUMI_SKIP_CHECKPOINTS, and see that the program's environment leads to this run's backend",
);

function exportOf(stack: string): Promise<string | Failure> {
  const args = ["stack", "export", "--stack", stack, "--non-interactive"];
  const env = { ...process.env, PULUMI_SKIP_UPDATE_CHECK: "true" };
  return new Promise((resolve) => {
    execFile("pulumi", args, { env, maxBuffer: 1024 ** 3 }, (error, stdout, stderr) => {
      if (error === null) return resolve(stdout);
      resolve(
        new Failure(
          `\`pulumi stack export\` fails: ${printableLine(stderr.trim() || error.message)}`,
          "see that the program finds `pulumi` in its PATH, and is logged in; an inline program needs PULUMI_BACKEND_URL in its own environment",
        ),
      );
    });
  });
}
