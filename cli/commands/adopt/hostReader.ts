import { programOf } from "../../../components/programs/bundle";
import type { InspectionStep } from "../../../components/steps/steps";
import type { SshLogin } from "../../../config/facts/logins";
import type { SshResult } from "../../shared/hosts/sshClient";
import { runAsRoot } from "../../shared/setup/rootProgram";
import type { FoundHost } from "./foundCluster";

type File = readonly [path: string, text: string];

/** Reads one host as root. It keeps the files that it has read, in memory only. */
export class HostReader {
  private readonly files = new Map<string, Promise<readonly File[]>>();

  /** @param run runs a script as the login user. */
  constructor(
    readonly login: SshLogin,
    private readonly run: (script: string) => Promise<SshResult>,
  ) {}

  /** This host under a name, which its messages have. */
  as({ name, address, role }: Pick<FoundHost, "name" | "address" | "role">): FoundHost {
    return {
      ...{ name, address, role },
      readFiles: (patterns) => this.readFiles(name, patterns),
      inspect: (step, parameters) => this.inspect(name, step, parameters),
    };
  }

  private async readFiles(name: string, patterns: readonly string[]): Promise<Map<string, string>> {
    // A line break would make two patterns of one.
    const wanted = [...new Set(patterns)].filter((pattern) => /^\/[^\n\0]*$/.test(pattern));
    const missing = wanted.filter((pattern) => !this.files.has(pattern));
    if (missing.length > 0) {
      const reading = this.inspect(name, "read-files", { PATTERNS: missing.join("\n") });
      const lines = reading.then((printed) => printed.split("\n").map((line) => line.split(" ")));
      for (const [i, pattern] of missing.entries()) {
        const own = lines.then((all) => all.filter(([number]) => number === String(i)).map(fileIn));
        this.files.set(pattern, own);
      }
    }
    const files = await Promise.all(wanted.flatMap((pattern) => this.files.get(pattern) ?? []));
    return new Map(files.flat());
  }

  private inspect(name: string, step: InspectionStep, parameters: object): Promise<string> {
    const { user } = this.login;
    return runAsRoot({ name, user, run: this.run }, step, parameters, programOf(step));
  }
}

function fileIn([, path = "", text = ""]: readonly string[]): File {
  return [Buffer.from(path, "base64").toString(), Buffer.from(text, "base64").toString()];
}
