import { spawnSync } from "node:child_process";
import {
  closeSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import {
  claimProgram,
  installedScripts,
  preflightProgram,
  preparationProgram,
  scriptsPath,
  teardownProgram,
} from "../../components/programs/bundle";
import { ownOutput } from "../../components/programs/ownOutput";
import { packed } from "../../components/programs/packed";
import type { PrepareStep, Step, StepParameters } from "../../components/steps/steps";
import { assignments } from "../../components/text/assignments";
import type { Role } from "../../config/facts/topology";

/** The exit status and the output of a program in the sandbox. */
export interface Outcome {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** The outcome of a step that has nothing to report. */
export const succeeded: Outcome = { code: 0, stdout: "", stderr: "" };

/** Where the installed scripts are in the sandbox's folder, which has its /usr/local in `.usr-local`. */
const installed = scriptsPath.replace("/usr/local", "/.usr-local");
const roles: readonly Role[] = ["load-balancer", "etcd", "control-plane", "worker"];

/** What every stub begins with. */
const recordCall = 'call="${0##*/} $*"\nprintf "%s\\n" "${call//$\'\\n\'/ }" >>/stubs/calls';

/**
 * What every bash reads first. Once SECONDS has been unset, it is an ordinary variable: real time no longer counts, so a slow
 * machine waits exactly as often as a fast one. Scripts take the time in nanoseconds as an id: here it is a count, so that
 * every test asks jq with the same ids.
 */
const clock = `unset SECONDS
SECONDS=0
sleep() { SECONDS=$((SECONDS + 10)); }
# /usr is on the real machine's disk, so only a stub gets a flush of file systems.
sync() { [[ $1 == -f && ! -e /stubs/sync ]] || command sync "$@"; }
date() {
  local second=0
  case $* in
    +%s%N) echo >>/.ids && wc -l </.ids ;;
    # Backups and restores are named after their second, and here two of them may begin within one.
    '-u +%Y%m%dT%H%M%SZ')
      [[ ! -f /.second ]] || second=$(</.second)
      echo $((second < EPOCHSECONDS ? EPOCHSECONDS : second + 1)) >/.second
      command date -d "@$(</.second)" "$@"
      ;;
    *) command date "$@" ;;
  esac
}
`;

/** A limit of a few real seconds could end a program that only waits for a busy machine. */
const patientTimeout = `#!/usr/bin/bash
if [[ $1 == ?([12])[0-9] ]]; then set -- 30 "\${@:2}"; fi
[[ ! -e /.uutils ]] || exec /.uutils/bin/timeout "$@"
exec /usr/bin/timeout "$@"\n`;

/** Memory if programs may run from there: the scripts write many small files, and wait until they are on the disk. */
const temporary = /^\S+ \/dev\/shm tmpfs rw(?!.*noexec)/m.test(readFileSync("/proc/mounts", "utf8"))
  ? "/dev/shm"
  : tmpdir();

/** What jq has answered in the sandboxes of this test file: see stubs/jq.sh. */
let answersOfJq: string | undefined;
afterAll(() => {
  if (answersOfJq !== undefined) rmSync(answersOfJq, { recursive: true });
  answersOfJq = undefined;
});

/** The result of the lab's recipe `uutils`, whose programs then come before those of the real machine. tests/runner/uutils.ts sets it. */
const uutils = process.env["KUBEADM_HA_UUTILS"];

const devices = ["null", "zero", "random", "urandom"];

/**
 * A disposable machine for the product's scripts. They run unchanged, as root and with their absolute paths, but in Linux
 * namespaces: with a temporary folder as `/`, without a network, and unable to change the real machine. The programs are the
 * real machine's, except for stubs, which come first in PATH and record their calls.
 *
 * `sleep` returns at once, and bash's SECONDS advance by ten. Nothing else advances them.
 */
export class Sandbox {
  /** The folder that is `/` inside. */
  readonly root = mkdtempSync(join(temporary, "kubeadm-ha-sandbox-"));
  /** What is mounted, in this order: by its path inside, the source and the options. */
  private readonly mounts = new Map<string, readonly [string, string]>([
    // The real machine's programs, read-only. The sandbox has its own /usr/local.
    ["/usr", ["/usr", "bind,ro"]],
    ["/usr/local", [join(this.root, ".usr-local"), "bind"]],
    ["/etc/alternatives", ["/etc/alternatives", "rbind"]],
    // Kernel settings outside the network namespace are the real machine's.
    ["/proc", ["/proc", "rbind,ro,nosuid,nodev,noexec"]],
    ["/.jq", [(answersOfJq ??= mkdtempSync(join(temporary, "kubeadm-ha-jq-"))), "bind"]],
    ...devices.map((name) => [`/dev/${name}`, [`/dev/${name}`, "bind"]] as const),
  ]);

  constructor() {
    const system = [
      "usr",
      ".usr-local/bin",
      "proc",
      "dev",
      "sys",
      "etc/alternatives",
      "stubs",
      ".jq",
    ];
    const others = ["root", "run/systemd/system", "tmp", "var/lib", "var/log", "home/admin"];
    for (const folder of [...system, ...others]) {
      mkdirSync(join(this.root, folder), { recursive: true });
    }
    for (const link of ["bin", "sbin", "lib", "lib64"]) {
      symlinkSync(`usr/${link}`, join(this.root, link));
    }
    for (const device of devices) this.write(`/dev/${device}`, "");
    symlinkSync("/proc/self/fd", join(this.root, "dev/fd"));
    symlinkSync("/proc/self/fd/0", join(this.root, "dev/stdin"));
    symlinkSync("/proc/self/fd/2", join(this.root, "dev/stderr"));
    this.write("/etc/os-release", 'ID=debian\nVERSION_ID="12"\n');
    this.write("/etc/hosts", "127.0.0.1 localhost\n");
    // The namespace has no other user than root. The login user has root's id, so that `install -o admin` works.
    this.write("/etc/passwd", "root:x:0:0::/root:/bin/bash\nadmin:x:0:0::/home/admin:/bin/bash\n");
    this.write("/etc/group", "root:x:0:\n");
    this.write("/etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files\n");
    this.write("/stubs/calls", "");
    this.write("/.clock", clock);
    this.write("/.fstab", "");
    this.write("/stubs/timeout", patientTimeout, 0o755);
    this.write("/stubs/jq", stubFile("jq"), 0o755);
    if (uutils !== undefined) this.mount(uutils, "/.uutils");
    this.stub("logger");
    // It would find the real machine's processes.
    this.stub("pkill");
  }

  /** Deletes the machine. */
  remove(): void {
    rmSync(this.root, { recursive: true, force: true });
  }

  /** Deletes files and folders, which must exist. */
  delete(...paths: readonly string[]): void {
    for (const path of paths) rmSync(join(this.root, path), { recursive: true });
  }

  /** Writes a file, with the folders above it. */
  write(path: string, text: string, mode = 0o644): void {
    const file = join(this.root, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text, { mode });
  }

  /** Creates a symbolic link, with the folders above it. */
  link(path: string, target: string): void {
    const file = join(this.root, path);
    mkdirSync(dirname(file), { recursive: true });
    symlinkSync(target, file);
  }

  /** A file's text; undefined if it does not exist. */
  read(path: string): string | undefined {
    const file = join(this.root, path);
    return existsSync(file) ? readFileSync(file, "utf8") : undefined;
  }

  /** Whether a path exists. */
  has(path: string): boolean {
    return lstatSync(join(this.root, path), { throwIfNoEntry: false }) !== undefined;
  }

  /** The inode of a path, which changes when the file is replaced. */
  inode(path: string): number {
    return lstatSync(join(this.root, path)).ino;
  }

  /** A file's permissions, such as "600". */
  mode(path: string): string {
    return (lstatSync(join(this.root, path)).mode & 0o7777).toString(8);
  }

  /** The names in a folder, sorted. */
  list(path: string): string[] {
    return readdirSync(join(this.root, path)).sort();
  }

  /** Sets the text of a file of /proc. */
  proc(name: string, text: string): void {
    this.write(`/.proc/${name}`, text);
    this.mounts.set(`/proc/${name}`, [join(this.root, ".proc", name), "bind"]);
  }

  /** Mounts a folder of the real machine, read-only. */
  mount(source: string, target: string): void {
    mkdirSync(join(this.root, target), { recursive: true });
    this.mounts.set(target, [source, "bind,ro"]);
  }

  /** Makes `/` a mount point, as it is on a host. `unshare --mount` needs that. */
  mountRoot(): void {
    this.write("/.mount-root", "");
  }

  /** Accepts TCP connections at an address while a program runs. */
  listen(address: string, port: number): void {
    this.write("/.listen", `${this.read("/.listen") ?? ""}${address} ${port}\n`);
  }

  /**
   * Replaces a program, and records its calls.
   *
   * @param body what it does, in bash; nothing by default. Standard input and `$@` are the call's.
   */
  stub(name: string, body = ""): void {
    this.write(`/stubs/${name}`, `#!/usr/bin/bash\n${recordCall}\n${body}\n`, 0o755);
  }

  /** Runs bash text before the body of a stub, such as `[[ $1 != install ]] || exit 1`. */
  extendStub(name: string, text: string): void {
    const stub = this.read(`/stubs/${name}`) ?? "";
    this.write(
      `/stubs/${name}`,
      stub.replace(recordCall, () => `${recordCall}\n${text}`),
      0o755,
    );
  }

  /**
   * The calls of stubs in their order, such as `kubeadm init --config …`; without the options that every call of kubectl as the
   * administrator has, and without those of `logger`.
   */
  calls(name?: string): string[] {
    const options = / --kubeconfig \/var\/lib\/kubeadm-ha\/admin\.conf( --request-timeout=20s)?/;
    const all = (this.read("/stubs/calls") ?? "")
      .split("\n")
      .map((line) => line.replace(options, "").trimEnd())
      .filter((line) => line !== "");
    const own = all.filter((line) => !line.startsWith("logger "));
    return name === undefined ? own : own.filter((line) => line.split(" ")[0] === name);
  }

  /** Deletes the recorded calls. */
  forget(): void {
    this.write("/stubs/calls", "");
  }

  /**
   * Runs an installed step, as a Command does.
   *
   * @param on the host's role. Default: the parameter ROLE, or the first role that has the step.
   */
  step<S extends Exclude<Step, "preflight" | PrepareStep | "teardown" | "claim">>(
    step: S,
    parameters: StepParameters[S],
    on?: Role,
  ): Outcome {
    const own = on ?? (parameters as { readonly ROLE?: Role }).ROLE;
    const role = own ?? roles.find((one) => scriptsOf(one).has(`steps/${step}.sh`));
    if (role === undefined) throw new Error(`${step} is installed nowhere`);
    this.installScripts(role);
    // On a host, steps run in a home folder, where some programs behave differently than in /.
    const login = ["bash", "-c", 'echo "Printed by .bashrc"; cd /root; exec "$@"', "-"];
    return this.run([...login, `${scriptsPath}/run`, step], texts(parameters));
  }

  /** Runs a preflight, as a Command does. */
  preflight(parameters: StepParameters["preflight"]): Outcome {
    return this.run(["bash", "-s"], texts(parameters) + packed(preflightProgram(parameters)));
  }

  /**
   * Runs a preparation, as a Command does.
   *
   * @param shell the command that gets the program on its standard input. Default: `bash -s`.
   */
  runPreparation<S extends PrepareStep>(
    step: S,
    parameters: StepParameters[S],
    shell = "bash -s",
  ): Outcome {
    const { ROLE } = parameters;
    return this.run(["bash", "-c", shell], texts(parameters) + preparationProgram(step, ROLE));
  }

  /** Tears a host down, as a Command does when the host leaves the stack file. */
  teardown(parameters: StepParameters["teardown"]): Outcome {
    return this.run(["bash", "-s"], texts(parameters) + teardownProgram());
  }

  /** Claims a host for its stack, or releases it, as a Command does. */
  claim(word: "claim" | "release", clusterId: string): Outcome {
    return this.run(["bash", "-s", word], texts({ CLUSTER_ID: clusterId }) + claimProgram());
  }

  /** Runs bash text that can use what the steps of control planes share. */
  bash(text: string): Outcome {
    this.installScripts("control-plane");
    const load = `source ${scriptsPath}/load.sh ${scriptsPath}\n`;
    return this.run(["bash", "-c", load + text], "");
  }

  /** Installs the scripts of a role. */
  installScripts(role: Role): void {
    rmSync(join(this.root, installed), { recursive: true, force: true });
    for (const [name, text] of scriptsOf(role)) {
      this.write(`${installed}/${name}`, text, name === "run" ? 0o755 : 0o644);
    }
  }

  /** Runs any program inside. */
  run(command: readonly string[], input: string): Outcome {
    const enter = ["bash", join(__dirname, "enterSandbox.sh"), this.root];
    const table = [...this.mounts].map(([target, [source, options]]) => {
      const paths = [source, this.root + target].map((path) => path.replaceAll(" ", "\\040"));
      return `${paths.join(" ")} none ${options}\n`;
    });
    this.write("/.fstab", table.join(""));
    // bash reads a pipe with one system call for each byte, which takes longer than most programs need to run.
    this.write("/.input", input);
    const stdin = openSync(join(this.root, ".input"), "r");
    this.delete("/.input");
    const child = spawnSync(
      "unshare",
      ["--map-root-user", "--mount", "--net", "--ipc", "--", ...enter, ...command],
      { stdio: [stdin, "pipe", "pipe"], encoding: "utf8", timeout: 60_000, killSignal: "SIGKILL" },
    );
    closeSync(stdin);
    if (child.error !== undefined) throw child.error;
    // Otherwise a test that expects a failure would pass.
    if (child.status === 213) throw new Error(`cannot enter the sandbox: ${child.stderr}`);
    return { code: child.status ?? 128, stdout: ownOutput(child.stdout), stderr: child.stderr };
  }
}

/** Files of tests/support/stubs, one after the other, as the body of a stub. */
export function stubBody(...names: readonly string[]): string {
  return ["builtins", ...names].map(stubFile).join("");
}

const scriptsByRole = new Map<Role, ReadonlyMap<string, string>>();

/** Reads the scripts of a role once for all tests of a file. */
function scriptsOf(role: Role): ReadonlyMap<string, string> {
  const scripts = scriptsByRole.get(role) ?? installedScripts(role);
  scriptsByRole.set(role, scripts);
  return scripts;
}

function stubFile(name: string): string {
  return readFileSync(join(__dirname, "stubs", `${name}.sh`), "utf8");
}

function texts(parameters: object): string {
  return assignments(parameters as Record<string, string>);
}
