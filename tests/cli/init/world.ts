// A home, a project's folder, and hosts that the stubs in programs/ serve. A test file must mock node:child_process and node:os with
// the factories of processMocks.ts, because Node.js does not see Jest's process.env.
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";

import type { Command } from "commander";
import { load } from "js-yaml";

import { createCommand } from "../../../cli/commands/init/command";
import { ReleaseServer } from "../../support/releaseServer";
import { sshKey } from "../../support/sshKey";

/** The public host key of that seed. */
export function hostKey(seed: string): string {
  const prefix = Buffer.from("\0\0\0\x0bssh-ed25519\0\0\0\x20", "latin1");
  const key = Buffer.concat([prefix, createHash("sha256").update(seed).digest()]);
  return `ssh-ed25519 ${key.toString("base64")}`;
}

interface HostOptions {
  port?: number;
  hostname?: string;
  addresses?: string[];
  facts?: string[];
  kernel?: string[];
  gib?: number;
  cpus?: number;
  accepts?: string;
  keys?: string;
  hidden?: boolean;
  problem?: string;
  printed?: string;
}

export class World {
  root = "";
  readonly releases = new ReleaseServer();

  constructor() {
    const [environment, folder, base] = [{ ...process.env }, process.cwd(), tmpdir()];
    // Each run listens for the end of the process.
    process.setMaxListeners(0);
    beforeAll(() => this.releases.start());
    afterAll(() => this.releases.stop());
    beforeEach(() => {
      Object.assign(this.releases, { answers: {}, asked: [] });
      this.root = fs.realpathSync(fs.mkdtempSync(path.join(base, "init-")));
      process.env = {
        PATH: `${path.join(__dirname, "programs")}:${environment["PATH"]}`,
        WORLD: this.root,
        HOME: `${this.root}/home`,
        TMPDIR: this.root,
        PULUMI_CONFIG_PASSPHRASE: "open sesame",
        PULUMI_BACKEND_URL: "s3://state",
        KUBEADM_HA_RELEASES_URL: this.releases.url,
      };
      this.write("home/.ssh/id_a", sshKey);
      this.write("stacks.json", "[]");
      this.sshConfig("");
      for (const name of ["kubeadm-ha", "@pulumi/pulumi"]) {
        fs.mkdirSync(`${this.root}/project/node_modules/${name}`, { recursive: true });
      }
      process.chdir(`${this.root}/project`);
    });
    afterEach(() => {
      process.chdir(folder);
      process.env = environment;
      fs.rmSync(this.root, { recursive: true });
    });
  }

  write(file: string, text: string): void {
    fs.mkdirSync(path.dirname(`${this.root}/${file}`), { recursive: true });
    fs.writeFileSync(`${this.root}/${file}`, text);
  }

  read(file: string): string {
    const whole = `${this.root}/${file}`;
    return fs.existsSync(whole) ? fs.readFileSync(whole, "utf8") : "";
  }

  /** Lets $SSH_AUTH_SOCK name a socket that accepts connections. */
  startAgent(): void {
    process.env["SSH_AUTH_SOCK"] = `${this.root}/agent`;
    createServer().listen(`${this.root}/agent`).unref();
  }

  sshConfig(text: string): void {
    const defaults = `User admin\nIdentityFile ~/.ssh/id_a\nIdentityFile ~/.ssh/id_b\nUserKnownHostsFile ${this.root}/known_hosts\nGlobalKnownHostsFile none`;
    this.write("ssh_config", `${text}\nHost *\n${defaults}\n`);
  }

  host(host: string, options: HostOptions = {}): string {
    const { port = 22, hostname = `node${host.split(".").at(-1)}`, facts = [] } = options;
    const { addresses = [`${host}/24 eth0`], kernel = ["kernel 6.1.0-28-amd64", "btf"] } = options;
    const { gib = 8, cpus = 4 } = options;
    const lines = [
      `hostname ${hostname}`,
      ...addresses.map((one) => `address ${one}`),
      ...kernel,
      // The kernel keeps a part of the memory for itself.
      `memory ${Math.round(gib * 0.97 * 2 ** 20)}`,
      `cpus ${cpus}`,
      ...facts,
    ];
    const files = {
      keys: options.keys ?? hostKey(`${host}:${port}`),
      accepts: options.accepts ?? "admin id_a",
      facts: ["Welcome!", ...lines.map((line) => `kubeadm-ha: ${line}`)].join("\n"),
      problem: options.problem ?? "",
      printed: options.printed ?? "",
      ...(options.hidden && { hidden: "" }),
    };
    for (const [name, text] of Object.entries(files)) {
      this.write(`hosts/${host}-${port}/${name}`, text && `${text}\n`);
    }
    return port === 22 ? host : `${host}:${port}`;
  }

  /** Hosts from 192.168.1.11 on. */
  hosts(count: number): string[] {
    return Array.from({ length: count }, (_, i) => this.host(`192.168.1.${11 + i}`));
  }

  init(...args: string[]): Promise<string> {
    return this.run(createCommand(), args);
  }

  /** Runs a command. @returns what it printed, with its error. */
  async run(command: Command, args: string[]): Promise<string> {
    let printed = "";
    const spies = [process.stdout, process.stderr].map((stream) =>
      jest.spyOn(stream, "write").mockImplementation((text) => Boolean((printed += text))),
    );
    try {
      await command.exitOverride().parseAsync(args, { from: "user" });
      return printed;
    } catch (error) {
      return `${printed}${(error as Error).constructor.name}: ${(error as Error).message}`;
    } finally {
      for (const spy of spies) spy.mockRestore();
    }
  }

  /** Runs it with --yes. @returns the settings of the stack file. */
  async settings(...args: string[]): Promise<any> {
    expect(await this.init("--yes", ...args)).toContain("run `pulumi up`.");
    return (load(this.read("project/Pulumi.prod.yaml")) as any).config;
  }

  get files(): string[] {
    return fs.readdirSync(`${this.root}/project`).filter((name) => name !== "node_modules");
  }
}
