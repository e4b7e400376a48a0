import { execFile } from "node:child_process";

import { Failure } from "../../../config/common/failure";
import { pulumiFailure } from "./pulumiErrors";

/**
 * Runs the `pulumi` executable non-interactively.
 *
 * @param input Pulumi's standard input.
 * @param variables are added to Pulumi's environment.
 * @returns Pulumi's standard output.
 * @throws Failure with Pulumi's message and its output.
 */
export function runPulumi(
  args: readonly string[],
  input = "",
  variables: Readonly<Record<string, string>> = {},
): Promise<string> {
  const env = { ...process.env, ...variables, PULUMI_SKIP_UPDATE_CHECK: "true" };
  const options = { maxBuffer: 1024 ** 3, env };
  return new Promise((resolve, reject) => {
    const child = execFile(
      "pulumi",
      [...args, "--non-interactive"],
      options,
      (error, stdout, stderr) => {
        if (error === null) return resolve(stdout);
        if (error.code === "ENOENT")
          return reject(
            new Failure(
              "pulumi is not installed, or not in $PATH",
              "install it as https://www.pulumi.com/docs/install/ describes",
            ),
          );
        const message = stderr.trim().replace(/^error: /, "") || `pulumi ${args[0] ?? ""} failed`;
        reject(pulumiFailure(message, stdout));
      },
    );
    // A command that fails early does not read its input.
    child.stdin?.on("error", () => undefined).end(input);
  });
}
