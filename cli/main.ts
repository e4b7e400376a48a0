// The start of all commands: cli/main.ts COMMAND [ARGUMENT...]
import { Failure } from "./failure";

/** What the command.ts in each command's folder exports. */
interface Command {
  main(args: string[]): Promise<void>;
  /** The exit status after an error. Default: 1. */
  readonly failed?: number;
}

const names = ["backup", "drill", "maintenance", "monitoring", "status"];

/** Ends with an error. A {@link Failure}, and a file that cannot be used, is a message without a stack trace. */
function fail(error: Error, status = 1): void {
  const { message, stack = message } = error;
  const isUsers = error instanceof Failure || "syscall" in error;
  process.stderr.write(`error: ${isUsers ? message : stack}\n`);
  process.exitCode = status;
}

const [name = "", ...args] = process.argv.slice(2);
if (names.includes(name)) {
  // With `| head`, for example, nobody reads all output. The command does its work all the same.
  process.stdout.on("error", () => undefined);
  // eslint-disable-next-line @typescript-eslint/no-require-imports -- Loading the other commands would slow down every start.
  const command = require(`./${name}/command`) as Command;
  command.main(args).catch((error: unknown) => fail(error as Error, command.failed));
} else {
  const problem = name === "" ? "a command is missing" : `there is no command ${name}`;
  fail(new Failure(`${problem}; there are ${names.join(", ")}`));
}
