import { isMap, parse, parseDocument, type Document } from "yaml";

import { shellQuote } from "../../../../components/text/assignments";
import { sshArguments } from "../../../../lab/hosts/ssh";
import type { Result } from "../../../../lab/process";
import { readStack } from "../../../../lab/stack";
import { eventually } from "../eventually";
import type { Project } from "../suite/project";
import type { Suite } from "../suite/suite";

/** This machine has no kubectl. That of cp1 gets the user's kubeconfig, and leaves no file there. */
const kubectl = `kubectl() {
  local file=~/.kube/config
  if [[ $1 == --kubeconfig ]]; then file=$2; shift 2; fi
  ssh cp1 'folder=$(mktemp -d); trap "rm -r $folder" EXIT; cat >"$folder/config";' \\
    'kubectl --kubeconfig "$folder/config" --cache-dir "$folder"' "\${@@Q}" <"$file"
}`;

/** A shell function `ssh`: the user's way to log in, which leads to the suite's hosts and to no other. */
export function sshFunction({ lab }: Suite): string {
  const stack = readStack(lab);
  const cases = stack.hosts.map((host) => {
    const args = sshArguments(stack, host).map(shellQuote).join(" ");
    return `${host.name} | ${stack.user}@${host.address}) command ssh ${args} -- "\${@:2}" ;;`;
  });
  const other = `*) echo "the scenario has no host $1" >&2; return 255 ;;`;
  return ["ssh() { case $1 in", ...cases, other, "esac; }"].join("\n");
}

/** A user who follows the manual in a project's folder, for the cluster of a suite. */
export class Reader {
  /** The name of the stack file in the project. */
  readonly stackFile: string;

  /** @param env further variables for all commands. */
  constructor(
    private readonly project: Project,
    private readonly suite: Suite,
    private readonly env: Readonly<Record<string, string>> = {},
  ) {
    this.stackFile = `Pulumi.${suite.lab.stack}.yaml`;
  }

  /** A text of the manual with the suite's stack and addresses in place of the examples. */
  own(text: string): string {
    const { lab, origin } = this.suite;
    return text.replace(/\bprod\b/g, lab.stack).replaceAll("192.168.1.", `${origin.network[1]}.`);
  }

  /** Runs commands of the manual in one shell, up to the first that fails, and confirms what Pulumi asks. Accepts any exit status. */
  attempt(...commands: readonly string[]): Promise<Result> {
    const script = [
      sshFunction(this.suite),
      kubectl,
      ...commands.map((command) => this.own(command)),
    ];
    return this.project.attempt("bash", ["-euo", "pipefail", "-c", script.join("\n")], {
      // After a failed installation, npx must not look for the package in a registry.
      env: { PULUMI_SKIP_CONFIRMATIONS: "true", npm_config_yes: "false", ...this.env },
    });
  }

  /** The same. @returns their standard output. @throws with all their output if one fails. */
  async run(...commands: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(...commands);
    if (code === 0) return stdout;
    throw new Error(`${this.own(commands.join("\n"))}\nended with ${code}:\n${stdout}${stderr}`);
  }

  /**
   * Runs a command that shows the status, whose first line must say that the cluster is healthy. A busy machine gets a minute for that,
   * and the log has each other answer.
   *
   * @returns what it has printed.
   */
  healthy(command: string): Promise<string> {
    return eventually(60, async () => {
      const { code, stdout, stderr } = await this.attempt(command);
      if (code === 0 && stdout.startsWith(`${this.suite.lab.stack} is healthy `)) return stdout;
      const text = `${this.own(command)} ended with ${code}:\n${stdout}${stderr}`;
      console.log(text);
      throw new Error(text);
    });
  }

  /** Adds a block of the manual that begins with `config:` to the stack file, and keeps the file's other settings. */
  addSettings(block: string): void {
    const add = (file: Document, keys: readonly string[], value: unknown): void => {
      if (!isMap(file.getIn(keys))) return file.setIn(keys, file.createNode(value));
      for (const [key, inner] of Object.entries(value as object)) add(file, [...keys, key], inner);
    };
    this.edit((file) => add(file, [], parse(this.own(block))));
  }

  /** Removes a setting from the stack file. @throws if the file does not have it. */
  removeSetting(...keys: readonly string[]): void {
    this.edit((file) => {
      if (!file.deleteIn(["config", ...keys]))
        throw new Error(`${this.stackFile} has no ${keys.join(".")}`);
    });
  }

  private edit(change: (file: Document) => void): void {
    // Pulumi's commands may have put the project's name in front of the keys.
    const text = this.project.read(this.stackFile).replace(/^ {2}kubeadm-ha:/gm, "  ");
    const file = parseDocument(text);
    change(file);
    this.project.write(this.stackFile, file.toString({ lineWidth: 0 }));
  }
}
