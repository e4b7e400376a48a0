import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import type { Project } from "../../e2e/support/suite/project";

/** A pseudo-terminal in a project. It is a tmux with a socket of its own. */
export class Terminal {
  private static count = 0;
  private readonly socket: string;

  private constructor(private readonly project: Project) {
    this.socket = path.join(project.top, `tmux-${++Terminal.count}`);
  }

  /** Starts a command of the shell. The screen stays when the command has ended. */
  static async open(
    project: Project,
    command: string,
    { columns = 100, lines = 30 } = {},
  ): Promise<Terminal> {
    const terminal = new Terminal(project);
    const shell = ["sh", "-c", `${command}; echo "ended with $?"; read -r _`];
    await terminal.tmux("new-session", "-d", "-x", `${columns}`, "-y", `${lines}`, ...shell);
    return terminal;
  }

  /** Waits until the screen has this text, and returns the screen. @throws with the screen if the command ends first. */
  async screenWith(text: RegExp): Promise<string> {
    for (;;) {
      const screen = await this.tmux("capture-pane", "-p");
      if (text.test(screen)) return screen;
      if (/^ended with/m.test(screen)) throw new Error(`the screen lacks ${text}:\n${screen}`);
      await sleep(250);
    }
  }

  /** Takes the default answer to a question, which is "no" with Pulumi, and closes the terminal when the command has ended. */
  async close(): Promise<void> {
    if (!/^ended with/m.test(await this.tmux("capture-pane", "-p")))
      await this.tmux("send-keys", "Enter");
    await this.screenWith(/^ended with/m);
    await this.tmux("kill-session");
  }

  private tmux(...args: string[]): Promise<string> {
    // Pulumi asks nothing if it finds the variables of a CI system.
    const env = { PULUMI_DISABLE_CI_DETECTION: "1" };
    return this.project.output("tmux", ["-u", "-f", "/dev/null", "-S", this.socket, ...args], {
      env,
    });
  }
}
