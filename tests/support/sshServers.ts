// Real SSH servers and agents on this machine, for tests of logins. The servers let root in at 127.0.0.1, and need root themselves.
import { execFileSync, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";

// A test's mock of `spawn` drops the options.
const { spawn } = jest.requireActual<typeof import("node:child_process")>("node:child_process");

/** sshd needs a directory and a user for its unprivileged part, and an account that is not locked. It gets them in its own namespace. */
const startSshd = `mount -t tmpfs none /run && mkdir -m 755 /run/sshd && mount --bind "$1" /etc/passwd && exec "$(PATH=$PATH:/usr/sbin command -v sshd)" -i -f "$2" -E "$2.log"`;

export class SshServers {
  /** The home of the user, which also has the servers' files. */
  home = "";
  private servers: Server[] = [];
  private sessions: ChildProcess[] = [];
  private agentIds: number[] = [];

  constructor() {
    const [environment, base] = [process.env, tmpdir()];
    beforeEach(() => {
      this.home = mkdtempSync(`${base}/logins-`);
      process.env = {
        PATH: `${this.home}:${environment["PATH"]}`,
        LD_LIBRARY_PATH: environment["LD_LIBRARY_PATH"],
        HOME: this.home,
        TMPDIR: this.home,
        SSH_ASKPASS: this.write("askpass", "#!/bin/sh\necho open sesame\n", 0o755),
        SSH_ASKPASS_REQUIRE: "force",
      };
      // ssh finds its configuration by /etc/passwd, and not by $HOME. A later -F overrides this one.
      this.write("ssh", `#!/bin/sh\nPATH=\${PATH#*:} exec ssh -F "$HOME/config" "$@"\n`, 0o755);
      this.write("passwd", `root::0:0::${this.home}:/bin/bash\nsshd:x:990:990::/:/bin/false\n`);
      this.key("host_key");
      this.configure("");
    });
    afterEach(() => {
      for (const id of this.agentIds.splice(0)) process.kill(id);
      for (const session of this.sessions.splice(0)) session.kill();
      for (const server of this.servers.splice(0)) server.close();
      process.env = environment;
      rmSync(this.home, { recursive: true, force: true });
    });
  }

  write(name: string, text: string, mode = 0o600): string {
    writeFileSync(`${this.home}/${name}`, text, { mode });
    return `${this.home}/${name}`;
  }

  read(name: string): string {
    const file = `${this.home}/${name}`;
    return existsSync(file) ? readFileSync(file, "utf8") : "";
  }

  /** Writes the user's configuration of ssh. */
  configure(text: string, name = "config"): void {
    const forAll = `User root\nIdentityFile ${this.home}/absent\nUserKnownHostsFile ${this.home}/known_hosts\nStrictHostKeyChecking accept-new\nBatchMode yes`;
    this.write(name, `${text}\nHost *\n${forAll}\n`);
  }

  key(name: string, passphrase = ""): string {
    this.shell(`ssh-keygen -q -t ed25519 -a 1 -N '${passphrase}' -f '${name}'`);
    return `${this.home}/${name}`;
  }

  /** Starts a server. `trusted` is a key's name. The key `ca` is trusted as an authority. @returns the port. */
  async serve(trusted: string): Promise<number> {
    const trust =
      trusted === "ca" ? "AuthorizedKeysFile none\nTrustedUserCAKeys" : "AuthorizedKeysFile";
    const config = this.write(
      `sshd-${this.servers.length}`,
      `${trust} ${this.home}/${trusted}.pub\nHostKey ${this.home}/host_key\nStrictModes no\nAuthenticationMethods publickey\n`,
    );
    const args = ["-m", "sh", "-c", startSshd, "-", `${this.home}/passwd`, config];
    const server = createServer({ pauseOnConnect: true }, (socket) => {
      const session = spawn("unshare", args, {
        stdio: [socket, socket, "ignore"],
        env: process.env,
      });
      this.sessions.push(session);
      socket.destroy();
    });
    this.servers.push(server);
    await once(server.listen(0, "127.0.0.1"), "listening");
    return (server.address() as { port: number }).port;
  }

  /** Runs a command line in the home, and keeps the agent that it starts or names, as the user's shell would. */
  shell(line: string): void {
    const script = `{ ${line}; } >&2 && printf '%s\\n' "$SSH_AUTH_SOCK" "$SSH_AGENT_PID"`;
    const options = { cwd: this.home, env: process.env, stdio: "pipe", encoding: "utf8" } as const;
    const [socket, agentId] = execFileSync("bash", ["-c", script], options).split("\n");
    if (socket) process.env["SSH_AUTH_SOCK"] = socket;
    else delete process.env["SSH_AUTH_SOCK"];
    if (agentId) this.agentIds.push(Number(agentId));
  }
}
