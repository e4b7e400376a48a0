import { execFile } from "node:child_process";

import { Failure } from "./failure";

/**
 * Runs Pulumi's command line without questions.
 *
 * @returns what it printed.
 * @throws Failure with its message.
 */
export function runPulumi(args: readonly string[]): Promise<string> {
  const env = { ...process.env, PULUMI_SKIP_UPDATE_CHECK: "true" };
  const options = { maxBuffer: 1024 ** 3, env };
  return new Promise((resolve, reject) => {
    execFile("pulumi", [...args, "--non-interactive"], options, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else if (error.code === "ENOENT")
        reject(new Failure("pulumi is not installed, or not in $PATH"));
      else
        reject(
          new Failure(stderr.trim().replace(/^error: /, "") || `pulumi ${args[0] ?? ""} failed`),
        );
    });
  });
}
