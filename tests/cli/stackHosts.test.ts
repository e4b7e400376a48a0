// jest is used as a global, because only then its mocks are moved above the imports.
import { spawn, spawnSync } from "node:child_process";
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { text } from "node:stream/consumers";

import { StackHosts } from "../../cli/shared/hosts/stackHosts";
import type { Stack } from "../../cli/shared/project/stack";
import { formatGuard } from "../../components/programs/bundle";
import { markBeginning } from "../../components/programs/ownOutput";

jest.mock("node:child_process", () => ({ spawn: jest.fn(), spawnSync: jest.fn() }));
const { spawn: start, execFileSync } =
  jest.requireActual<typeof import("node:child_process")>("child_process");

const login = { host: "192.168.1.21", port: 22, user: "admin", hostKey: "ssh-ed25519 AAAA" };
const other = { ...login, host: "192.168.1.22", port: 2222 };
const logins = new Map([
  ["cp1", login],
  ["cp2", other],
]);
const settings = { logins, spec: { ssh: { agent: true } } };

// Each StackHosts listens for the end of the process.
process.setMaxListeners(20);

const temporary = mkdtempSync(path.join(tmpdir(), "with a space "));
process.env["TMPDIR"] = temporary;
process.env["SSH_AUTH_SOCK"] = path.join(temporary, "agent");
afterAll(() => rmSync(temporary, { recursive: true }));
const hosts = new StackHosts({ settings } as unknown as Stack);

/** Runs a step with a program in bash instead of `ssh`. */
function run(program: string, on = hosts): Promise<string> {
  // The login user's .bashrc prints a line first.
  const instead = (name: string, args: readonly string[]) =>
    start("bash", ["-c", `echo hello; echo kubeadm-ha:begin; ${program}`, name, ...args]);
  jest.mocked(spawn).mockImplementation(instead);
  return on.run("cp1", "list-backups", {});
}

/** Runs a step whose `ssh` runs a program that prints, and then hangs. Then its time is over, and the clock says that seven seconds have passed. */
function runTooLong(program: string): Promise<string> {
  const timeLimit = new AbortController();
  const clock = jest.spyOn(performance, "now").mockReturnValue(1000);
  const endTime = (): void => {
    clock.mockReturnValue(8000);
    timeLimit.abort();
    clock.mockRestore();
  };
  jest.mocked(spawn).mockImplementation(() => {
    const child = start("bash", ["-c", `${program}; exec sleep 60`]);
    for (const output of [child.stdout, child.stderr])
      output.once("data", () => setImmediate(endTime));
    return child;
  });
  return hosts.run("cp1", "list-backups", {}, timeLimit.signal);
}

it("a command that connects needs the agent of ssh.agent", () => {
  const environment = jest.replaceProperty(process, "env", {});
  expect(() => new StackHosts({ settings } as unknown as Stack)).toThrow(
    /^ssh.agent is set, but no SSH agent is running .*\n {2}fix: .*ssh-add/,
  );
  environment.restore();
});

it("a step gets its parameters on standard input, and then the check of the host's format", async () => {
  expect(await run('echo "$0 … ${@: -2}"; cat')).toBe(
    "ssh … 192.168.1.21 sudo -n timeout -k 30 900 /usr/local/lib/kubeadm-ha/scripts/run list-backups\nHOST_NAME='cp1'\n" +
      formatGuard(),
  );
});

it("ssh knows the keys of the hosts, by the names that it looks for", async () => {
  // ssh splits the value at spaces, as bash does.
  const print = 'for word; do [[ $word != UserKnownHostsFile=* ]] || eval "cat ${word#*=}"; done';
  expect(await run(print)).toBe(
    "192.168.1.21 ssh-ed25519 AAAA\n[192.168.1.22]:2222 ssh-ed25519 AAAA\n",
  );
});

describe("ssh gets a key that it can read", () => {
  const file = path.join(temporary, "id_ed25519");
  execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", file]);
  const text = readFileSync(file, "utf8");
  const readKey = 'while [[ $1 != -i ]]; do shift; done; ssh-keygen -y -f "$2"';

  it.each([
    ["as ssh-keygen writes it", text, 0o600],
    ["with Windows line endings", text.replaceAll("\n", "\r\n"), 0o600],
    ["without a last line break", text.trimEnd(), 0o600],
    ["with text in front of it", `the key of prod\n${text}`, 0o600],
    ["that others can read", text, 0o644],
  ])("from a file or a secret %s", async (_, written, mode) => {
    writeFileSync(file, written);
    chmodSync(file, mode);
    const spec = { ssh: { agent: false, privateKeyFile: file } };
    for (const sshPrivateKey of [undefined, written]) {
      const on = new StackHosts({ settings: { logins, spec }, sshPrivateKey } as unknown as Stack);
      expect(await run(readKey, on)).toBe(readFileSync(`${file}.pub`, "utf8"));
    }
    expect(readFileSync(file, "utf8")).toBe(written);
  });
});

it("an error names the host, and has what a step has printed", async () => {
  await expect(run("echo 'cp1: backup: full' >&2; exit 1")).rejects.toThrow(/^cp1: backup: full$/);
  const failure = { message: "cp1: sudo: a password is required", printed: "one\n" };
  const fails = "echo one; echo 'sudo: a password is required' >&2; exit 1";
  await expect(run(fails)).rejects.toMatchObject(failure);
  await expect(run("exit 127")).rejects.toThrow("cp1: kubeadm-ha is not installed there");
  const older =
    "echo 'load.sh: line 5: /x/steps/list-backups.sh: No such file or directory' >&2; exit 1";
  await expect(run(older)).rejects.toThrow("cp1: has the scripts of an older kubeadm-ha");
});

describe("what a step waits for", () => {
  let shown: jest.SpyInstance;
  beforeEach(() => (shown = jest.spyOn(process.stderr, "write").mockReturnValue(true)));
  afterEach(() => shown.mockRestore());

  it("is shown while the step runs", async () => {
    const seen = path.join(temporary, "seen");
    shown.mockImplementation(() => (writeFileSync(seen, ""), true));
    const waits = `echo 'waiting for shop' >&2; until [[ -e "${seen}" ]]; do sleep 0.05; done`;
    expect(await run(`${waits}; echo done`)).toBe("done\n");
    expect(shown.mock.calls).toEqual([["waiting for shop\n"]]);
  });

  it("is shown in whole lines, and is no part of an error", async () => {
    const program = [
      "printf 'waiting for a\\nwaiting f'; sleep 0.2; echo 'or b'",
      "echo 'cp1: end-turn: tired of waiting for b'; exit 1",
    ].join("; ");
    await expect(run(`exec >&2; ${program}`)).rejects.toThrow(
      /^cp1: end-turn: tired of waiting for b$/,
    );
    expect(shown.mock.calls).toEqual([["waiting for a\n"], ["waiting for b\n"]]);
  });
});

it("a step of a turn brings its program, so it works with the scripts of an earlier release", async () => {
  const program = 'read -r mark; eval "$mark"; echo "${@: -1}"; sed -n "1,3p;\\$p"';
  jest
    .mocked(spawn)
    .mockImplementation((name, args) => start("bash", ["-c", program, name, ...args]));
  expect(await hosts.run("cp2", "preview-turns", { QUESTION: "{}" })).toMatch(
    /bash -s\nLC_ALL=C\nHOST_NAME='cp2'\nQUESTION='\{\}'\nrun_step preview-turns\n$/,
  );
});

it("what the login shell has printed is no part of the output of a step that brings its program", async () => {
  const program = 'printf Welcome; read -r mark; eval "$mark"; head -n 1';
  jest.mocked(spawn).mockImplementation(() => start("bash", ["-c", program]));
  expect(await hosts.run("cp2", "read-node", {})).toBe("HOST_NAME='cp2'\n");
});

it("a host that does not answer is reported when its time is over", async () => {
  const message = "cp1: cannot connect by SSH: no answer within 7 s";
  await expect(runTooLong("echo connecting >&2")).rejects.toMatchObject({
    message,
    code: "silent",
  });
});

it("a host that has begun the step is reported as slow when its time is over", async () => {
  const message = "cp1: no answer within 7 s";
  await expect(runTooLong("echo kubeadm-ha:begin")).rejects.toMatchObject({
    message,
    code: "slow",
  });
});

describe("a step with data", () => {
  function stream(program: string) {
    jest
      .mocked(spawn)
      .mockImplementation(() => start("bash", ["-c", `echo hello; ${markBeginning}${program}`]));
    return hosts.stream("cp1", "volume-directories", { ACTION: "send", PATHS: "/srv/pvc-1_a_b" });
  }

  it("gets them after its program, and prints its own without the login's lines", async () => {
    const { input, output, failure } = stream("tail -n 2");
    input.end("data");
    expect([await text(output), await failure]).toEqual([
      "run_step volume-directories; exit\ndata",
      undefined,
    ]);
  });

  it("has a failure with the host's words, but none if it was stopped", async () => {
    const failing = stream("echo 'the disk is full' >&2; exit 1");
    await text(failing.output);
    expect((await failing.failure)?.message).toContain("the disk is full");
    const stopped = stream("exec sleep 60");
    stopped.stop();
    expect(await stopped.failure).toBeUndefined();
  });
});

it("when the process ends, the steps for its end run, and then the files that ssh reads are deleted", async () => {
  const print = 'for word; do [[ $word != UserKnownHostsFile=* ]] || eval "echo ${word#*=}"; done';
  const file = (await run(print)).trim();
  const calls: object[] = [];
  jest.mocked(spawnSync).mockImplementation((_, args) => {
    calls.push({ host: args?.at(-2), hasFile: existsSync(file) });
    return undefined as never;
  });
  hosts.runAtExit("cp1", "list-backups", {});
  const cancel = hosts.runAtExit("cp2", "list-backups", {});
  cancel();
  process.emit("exit", 0);
  expect(calls).toEqual([{ host: "192.168.1.21", hasFile: true }]);
  expect(existsSync(file)).toBe(false);
});
