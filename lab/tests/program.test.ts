// jest is used as a global, because only then its mocks are moved above the imports.
import { Command } from "commander";

import { kubectlAttached } from "../kubectl";
import { attached } from "../process";
import { program, withCommand } from "../program";
import { pulumiAttached } from "../pulumi";
import { startLab } from "../up";

jest.mock("../kubectl");
jest.mock("../process");
jest.mock("../pulumi");
jest.mock("../up");

/** Parses a command line like main.ts, but throws instead of ending the process. */
async function run(...args: readonly string[]): Promise<void> {
  const quiet = { writeErr: () => undefined, writeOut: () => undefined };
  const strict = (command: Command): Command => command.exitOverride().configureOutput(quiet);
  const lab = strict(program());
  lab.commands.forEach(strict);
  await lab.parseAsync(withCommand(args), { from: "user" });
}

beforeEach(() => {
  jest.resetAllMocks();
  jest.spyOn(process.stdout, "write").mockReturnValue(true);
  jest.mocked(kubectlAttached).mockResolvedValue(0);
  jest.mocked(pulumiAttached).mockResolvedValue(0);
  jest.mocked(attached).mockResolvedValue(0);
});

describe("without a command", () => {
  test.each([
    [[], {}],
    [["--upstream"], { upstream: true }],
    [["--take-over"], { takeOver: true }],
  ])("%j means up for the stack dev", async (args, options) => {
    // The mock ends the run here, because the next part needs a cluster.
    jest.mocked(startLab).mockRejectedValue(new Error("stop"));
    await expect(run(...args)).rejects.toThrow("stop");
    const [lab, given] = jest.mocked(startLab).mock.calls[0] ?? [];
    expect(lab?.stack).toBe("dev");
    expect(given).toEqual(options);
  });
});

describe("arguments of Pulumi and kubectl", () => {
  test("are passed on unchanged, including options", async () => {
    await run("kubectl", "-n", "kube-system", "get", "pods", "-o", "wide", "--help");
    expect(kubectlAttached).toHaveBeenCalledWith(expect.objectContaining({ stack: "dev" }), [
      ...["-n", "kube-system", "get", "pods", "-o", "wide", "--help"],
    ]);
    await run("pulumi", "up", "--yes", "--stack", "other", "-h");
    expect(pulumiAttached).toHaveBeenCalledWith(expect.objectContaining({ stack: "dev" }), [
      ...["up", "--yes", "--stack", "other", "-h"],
    ]);
  });

  test("follow the lab's --stack", async () => {
    await run("kubectl", "--stack", "e2e", "get", "nodes");
    expect(kubectlAttached).toHaveBeenCalledWith(expect.objectContaining({ stack: "e2e" }), [
      ...["get", "nodes"],
    ]);
  });

  test("are also passed on by ssh", async () => {
    await run("ssh", "cp1", "ls", "-l", "--stack");
    const [program, args] = jest.mocked(attached).mock.calls[0] ?? [];
    expect(program).toBe("ssh");
    expect(args?.slice(-5)).toEqual(["admin@127.0.0.1", "--", "ls", "-l", "--stack"]);
    expect(args).toContain("2211");
  });
});

describe("a mistake", () => {
  test.each([
    ["an unknown command", ["frob"], "unknown command 'frob'"],
    ["an unknown option", ["down", "--frob"], "unknown option '--frob'"],
    ["a missing host", ["stop"], "missing required argument 'host'"],
    ["too many hosts", ["stop", "cp1", "cp2"], "too many arguments"],
  ])("%s is reported", async (_, args, message) => {
    await expect(run(...args)).rejects.toThrow(message);
  });

  test("an unknown host is reported with the stack's hosts", async () => {
    await expect(run("ssh", "cp9")).rejects.toThrow("its hosts are lb, cp1, cp2, cp3, w1, w2");
  });
});

test("every command has a description", () => {
  for (const command of program().commands) expect(command.description()).not.toBe("");
});
