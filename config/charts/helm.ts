// Runs Helm on the user's machine, for the Helm charts that a stack file names.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { ChartFault } from "./fault";

/** What a call of Helm has printed. */
export interface HelmResult {
  readonly stdout: string;
  /** Why Helm has failed; `undefined` if it has succeeded. The text may quote what Helm was given. */
  readonly error: string | undefined;
}

const timeoutSeconds = 300;

const installAdvice =
  "install Helm 4 (https://helm.sh/docs/intro/install/), and check that `helm version` works";

/** Runs the program `helm` with a private temporary directory in place of the user's repositories, logins, plugins and kubeconfig. */
export class Helm {
  private readonly directory = mkdtempSync(join(tmpdir(), "kubeadm-ha-helm-"));

  /** Helm's version, once {@link requireVersion} has found it out. */
  version = "";

  /** @throws ChartFault unless this machine has Helm 4 or later. */
  requireVersion(): void {
    const { stdout, error } = this.run(["version", "--template", "{{.Version}}"]);
    if (error !== undefined) {
      throw new ChartFault(`a chart needs Helm on this machine, but ${error}; ${installAdvice}`);
    }
    this.version = stdout.trim();
    // The first number is the major version, as in v4.0.1.
    if (Number(/\d+/.exec(stdout)?.[0]) >= 4) return;
    throw new ChartFault(
      `this machine has Helm ${this.version}, which is too old; ${installAdvice}`,
    );
  }

  /** The path of a name in the private directory. */
  path(name: string): string {
    return join(this.directory, name);
  }

  /** Writes a file into the private directory. @returns its path. */
  write(name: string, content: string | Buffer): string {
    writeFileSync(this.path(name), content, { mode: 0o600 });
    return this.path(name);
  }

  /**
   * Runs Helm. Other users of this machine can read the arguments, so a secret must be in `input` or in a file of {@link write}.
   *
   * @param input Helm's standard input.
   * @param zone Helm's time zone. Rendering a chart in two zones reveals whether it prints the present time (nondeterminism.ts).
   */
  run(args: readonly string[], input = "", zone = "UTC"): HelmResult {
    // Helm does not inherit the user's settings for Helm and Kubernetes, nor Pulumi's variables, which contain the stack's secrets. All
    // other variables stay, such as those for a proxy and for the system's CAs.
    const inherited = Object.entries(process.env).filter(
      ([name]) => !/^(HELM_|KUBE|PULUMI_)/i.test(name),
    );
    const env = {
      ...Object.fromEntries(inherited),
      HELM_CONFIG_HOME: this.path("config"),
      HELM_CACHE_HOME: this.path("cache"),
      HELM_DATA_HOME: this.path("data"),
      DOCKER_CONFIG: this.path("docker"),
      KUBECONFIG: this.path("no-kubeconfig"),
      TZ: zone,
    };
    const limits = { timeout: timeoutSeconds * 1000, maxBuffer: 256 * 1024 ** 2 };
    const result = spawnSync("helm", args, { env, input, encoding: "utf8", ...limits });
    const { code } = (result.error ?? {}) as NodeJS.ErrnoException;
    const failure = (error: string): HelmResult => ({ stdout: "", error });
    if (result.status === 0) return { stdout: result.stdout, error: undefined };
    if (code === "ENOENT") return failure("there is no program helm on the PATH");
    if (code === "ETIMEDOUT") return failure(`helm did not end within ${timeoutSeconds} s`);
    // EPIPE means that Helm has exited before it read its input, and then its standard error says why.
    if (code !== undefined && code !== "EPIPE") return failure(`helm cannot run (${code})`);
    return failure(`helm says: ${errorIn(result.stderr)}`);
  }

  /** Deletes the private directory. */
  remove(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}

/** Helm's error in one line, without the warnings before it. */
function errorIn(stderr: string): string {
  return stderr
    .slice(Math.max(stderr.search(/^Error: /m), 0))
    .replace(/^Error: |Use --debug flag.*/g, "")
    .replace(/[\s\p{Cc}]+/gu, " ")
    .trim()
    .slice(0, 1000);
}
