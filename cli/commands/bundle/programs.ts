// Runs the external programs that `kubeadm-ha bundle` needs, such as apt, gpg and skopeo, and checks that this machine has them.
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import path from "node:path";

import { Failure } from "../../../config/common/failure";

/** The Debian or Ubuntu packages to install for each program, as arguments of `apt-get install`. */
const packageOf = {
  "apt-cache": "apt",
  "apt-get": "apt",
  curl: "curl",
  "dpkg-deb": "dpkg",
  gpg: "gpg gpg-agent",
  "gpg-agent": "gpg gpg-agent",
  gpgconf: "gpg gpg-agent",
  skopeo: "skopeo",
  tar: "tar",
} as const;

/** A program that a command of `kubeadm-ha bundle` may need. */
export type Program = keyof typeof packageOf;

/** How to run a program. */
export interface RunOptions {
  /** Variables that are added to its environment. */
  readonly env?: Readonly<Record<string, string>>;
  /** Its standard input. */
  readonly input?: string;
}

/** Checks that these programs are on the PATH. @throws Failure that names the missing ones, and the command that installs them. */
export function requirePrograms(programs: readonly Program[]): void {
  const directories = (process.env["PATH"] ?? "").split(path.delimiter);
  const missing = programs.filter(
    (name) => !directories.some((directory) => existsSync(path.join(directory, name))),
  );
  if (missing.length === 0) return;
  const fix = missing.includes("apt-get")
    ? "run this command on Debian or Ubuntu; a container will do"
    : `run \`sudo apt-get install ${[...new Set(missing.map((name) => packageOf[name]))].join(" ")}\``;
  throw new Failure(`this machine lacks ${missing.join(", ")}`, fix);
}

/**
 * Runs a program without a shell, and with messages in English.
 *
 * @returns its standard output.
 * @throws Failure with the code `program-failed`. Its message is the program's standard error, and `printed` has its standard output.
 */
export function run(
  program: string,
  args: readonly string[],
  { env, input = "" }: RunOptions = {},
): Promise<string> {
  const options = { env: { ...process.env, LC_ALL: "C", ...env }, maxBuffer: 256 * 1024 ** 2 };
  return new Promise((resolve, reject) => {
    const child = execFile(program, args, options, (error, stdout, stderr) => {
      if (error === null) return resolve(stdout);
      const message = stderr.trim() || error.message;
      reject(new Failure(message, { code: "program-failed", printed: stdout }));
    });
    // Writing fails with EPIPE if the program ends before it reads its input. That error is ignored: the callback above reports the result.
    child.stdin?.on("error", () => undefined).end(input);
  });
}

/** Whether {@link run} has thrown this error because its program has failed. */
export function isProgramFailure(error: unknown): error is Failure {
  return error instanceof Failure && error.code === "program-failed";
}

/** Whether an error of Node.js, or of a program, means that a disk is full. */
export function isDiskFull(error: unknown): boolean {
  const pattern =
    /ENOSPC|EDQUOT|no space left on device|disk quota exceeded|enough free space|failure writing output/i;
  return error instanceof Error && pattern.test(error.message);
}
