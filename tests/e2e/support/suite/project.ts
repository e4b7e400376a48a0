import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { attempt, type Result, type RunOptions } from "../../../../lab/process";
import { passphrase } from "../../../../lab/pulumi";
import { readStack } from "../../../../lab/stack";
import { pulumiEnvironment } from "../../../../lab/toolchain/environment";
import { homeOfUser } from "../../../../lab/toolchain/home";
import { name, version } from "../../../../package.json";
import { outsideOfCheckout, packedPackage } from "../../../support/package";
import { changesIn, type PulumiRun } from "./pulumiRun";
import { read } from "./stackFile";
import type { Suite } from "./suite";

type Environment = NonNullable<RunOptions["env"]>;
type Options = Pick<RunOptions, "env" | "input" | "timeout">;

/**
 * A user's project: an empty folder outside of the checkout, with a $HOME of its own. Its programs find the lab's Pulumi, which keeps
 * the state in that home, as after `pulumi login --local`, with the lab's passphrase.
 */
export class Project {
  readonly folder: string;
  readonly home: string;
  /** Where the manual has the user's clone: next to the project. */
  readonly clone: string;

  /**
   * @param env further variables for all programs; undefined removes one.
   * @param top the folder that has the project and the home. Default: a new one.
   */
  constructor(
    private readonly env: Environment = {},
    readonly top = realpathSync(mkdtempSync(path.join(tmpdir(), "kubeadm-ha-project-"))),
  ) {
    this.folder = path.join(top, "cluster");
    this.home = path.join(top, "home");
    this.clone = path.join(top, "kubeadm-ha");
    mkdirSync(this.folder, { recursive: true });
    mkdirSync(this.home, { recursive: true, mode: 0o700 });
  }

  /** `npm install` of the package's tarball. @param others further packages. */
  async install(...others: string[]): Promise<void> {
    await this.output("npm", ["install", await packedPackage(), ...others]);
  }

  /** Puts the tarball where `npm pack` in {@link clone} would, for commands of the manual. */
  async packInClone(): Promise<void> {
    mkdirSync(this.clone, { recursive: true });
    copyFileSync(await packedPackage(), path.join(this.clone, `${name}-${version}.tgz`));
  }

  /** Writes a file of the project. */
  write(file: string, text: string): void {
    const full = path.join(this.folder, file);
    mkdirSync(path.dirname(full), { recursive: true });
    writeFileSync(full, text);
  }

  /** Reads a file of the project. */
  read(file: string): string {
    return readFileSync(path.join(this.folder, file), "utf8");
  }

  /** Runs a program in the project's folder, and accepts any exit status. */
  async attempt(program: string, args: readonly string[], options: Options = {}): Promise<Result> {
    const env = { ...(await this.environment()), ...options.env };
    // On real machines these programs take no processor from the hosts.
    const all = ["-n", "10", program, ...args];
    return attempt("nice", all, { timeout: 900, ...options, cwd: this.folder, env });
  }

  /** The same. @returns its standard output. @throws with all its output if it fails. */
  async output(program: string, args: readonly string[], options: Options = {}): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(program, args, options);
    if (code === 0) return stdout;
    throw new Error(`${program} ${args.join(" ")} ended with ${code}:\n${stdout}${stderr}`);
  }

  /** Runs `npx kubeadm-ha`, and accepts any exit status. If it is not installed, npx does not look for it elsewhere. */
  kubeadmHa(args: readonly string[], options: Options = {}): Promise<Result> {
    return this.attempt("npx", ["--no", "--offline", "--", "kubeadm-ha", ...args], options);
  }

  /** Runs Pulumi without prompts. @throws with its output if it fails. */
  async pulumi(args: readonly string[], options: Options = {}): Promise<PulumiRun> {
    const begin = performance.now();
    const { code, output } = await this.runPulumi(args, options);
    if (code !== 0) throw new Error(`pulumi ${args.join(" ")} ended with ${code}:\n${output}`);
    return { output, seconds: (performance.now() - begin) / 1000, changed: changesIn(output) };
  }

  /** The same for a run that must fail. @returns its output. @throws if it succeeds. */
  async failingPulumi(args: readonly string[], options: Options = {}): Promise<string> {
    const { code, output } = await this.runPulumi(args, options);
    if (code === 0) throw new Error(`pulumi ${args.join(" ")} succeeded:\n${output}`);
    return output;
  }

  /** Removes the folder and the home. `KUBEADM_HA_KEEP=1` keeps them for inspection. */
  remove(): void {
    if (process.env["KUBEADM_HA_KEEP"] === "1") console.log(`kept ${this.top}`);
    else rmSync(this.top, { recursive: true, force: true });
  }

  private async runPulumi(
    args: readonly string[],
    options: Options,
  ): Promise<{ code: number; output: string }> {
    const all = ["--non-interactive", "--color", "never", ...args];
    const { code, stdout, stderr } = await this.attempt("pulumi", all, options);
    return { code, output: `${stdout}${stderr}` };
  }

  private async environment(): Promise<Environment> {
    const { program, env } = await pulumiEnvironment();
    const outside = outsideOfCheckout();
    // Only the plugins are the lab's: logins and selected stacks stay in this home.
    const pulumiHome = path.join(this.home, ".pulumi");
    homeOfUser(pulumiHome, env["PULUMI_HOME"] ?? "");
    return {
      ...outside,
      ...env,
      PATH: [path.dirname(program), outside["PATH"]].join(path.delimiter),
      HOME: this.home,
      KUBECONFIG: undefined,
      SSH_AUTH_SOCK: undefined,
      PULUMI_HOME: pulumiHome,
      PULUMI_BACKEND_URL: `file://${this.home}`,
      PULUMI_CONFIG_PASSPHRASE: passphrase,
      PULUMI_STACK: undefined,
      ...this.env,
    };
  }
}

/** The settings of a suite's stack file for a project in another folder: without the keys' prefix, and with absolute paths. */
export function settingsOf({ lab }: Suite): Record<string, any> {
  const entries = Object.entries(read(lab.stackFile).config);
  const settings = Object.fromEntries(
    entries.map(([key, value]) => [key.replace(/^kubeadm-ha:/, ""), value]),
  );
  const { privateKeyFile, knownHosts } = readStack(lab);
  return { ...settings, ssh: { ...(settings["ssh"] as object), privateKeyFile, knownHosts } };
}
