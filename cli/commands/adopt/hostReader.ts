import type { SshLogin } from "../../../config/sources/logins";
import type { SshResult } from "../../shared/hosts/sshClient";
import { runAsRoot, type HostShell } from "../../shared/setup/rootProgram";
import type { FoundHost } from "./foundCluster";

type File = readonly [path: string, text: string];

/** Reads one host as root over SSH, for `kubeadm-ha adopt`. It caches the files that it has read, in memory only. */
export class HostReader {
  /** The files that match each shell pattern, such as `/etc/*.conf`. Promises are cached, so that concurrent checks share one read. */
  private readonly files = new Map<string, Promise<readonly File[]>>();

  /** @param run runs a script as the login user. */
  constructor(
    readonly login: SshLogin,
    private readonly run: (script: string) => Promise<SshResult>,
  ) {}

  /**
   * Returns the object through which adopt's checks read this host's files, and run read-only steps there (`inspect`). Error messages use
   * the name. The constructor cannot take the name, which is only known once the cluster's Nodes have been read.
   */
  as({ name, address, role }: Pick<FoundHost, "name" | "address" | "role">): FoundHost {
    const shell = { name, user: this.login.user, run: this.run };
    return {
      name,
      address,
      role,
      readFiles: (patterns) => this.readFiles(shell, patterns),
      inspect: (step, values) => runAsRoot(shell, step, values),
    };
  }

  private async readFiles(
    shell: HostShell,
    patterns: readonly string[],
  ): Promise<Map<string, string>> {
    // Only absolute paths without a line break are read, because the step gets one pattern a line. Other texts, such as "", are skipped.
    const wanted = [...new Set(patterns)].filter((pattern) => /^\/[^\n\0]*$/.test(pattern));
    const uncached = wanted.filter((pattern) => !this.files.has(pattern));
    if (uncached.length > 0) {
      const reading = runAsRoot(shell, "read-files", { PATTERNS: uncached.join("\n") });
      // Each printed line has the pattern's index, the path and the text, the last two in base64.
      const lines = reading.then((printed) => printed.split("\n").map((line) => line.split(" ")));
      for (const [i, pattern] of uncached.entries()) {
        const matches = lines.then((all) =>
          all.filter(([index]) => index === String(i)).map(fileIn),
        );
        this.files.set(pattern, matches);
      }
    }
    const files = await Promise.all(wanted.flatMap((pattern) => this.files.get(pattern) ?? []));
    return new Map(files.flat());
  }
}

function fileIn([, path = "", text = ""]: readonly string[]): File {
  return [Buffer.from(path, "base64").toString(), Buffer.from(text, "base64").toString()];
}
