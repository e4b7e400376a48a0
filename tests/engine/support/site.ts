import { readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";

import yaml from "js-yaml";

import { isInCluster } from "../../../components/state/urns";
import { encryptionSalt } from "../../../lab/pulumi";
import type { Project } from "../../e2e/support/suite/project";
import { sshKey } from "../../support/sshKey";
import { installedProject, ssh2Of, type Sdk } from "./installedProject";
import { PretendHosts, type HostName, type World } from "./pretendHosts";

/** The settings of a stack file. */
export type Settings = Record<string, any>;

/** What a run of Pulumi differs in. */
export interface Circumstances {
  /** The settings that differ from those with which the cluster was created. */
  readonly edit?: Settings;
  /** See `PretendHosts.failing`. */
  readonly failing?: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** What a run of Pulumi has done. */
export interface Run {
  readonly code: number;
  readonly output: string;
  /** See `PretendHosts.ran`. */
  readonly ran: readonly string[];
}

/** Pulumi's state and the hosts at one moment. */
export interface Moment {
  readonly state: string;
  readonly world: World;
}

/** The outputs of the components `pki` and `run-ended`. */
export type Records = Readonly<Record<"pki" | "ended", unknown>>;

/** A resource in Pulumi's state. */
interface Resource {
  readonly urn: string;
  readonly outputs?: Record<string, any>;
}

/** For the installation and the first cluster, in milliseconds. It includes the build of Pulumi on a machine that has none. */
const setupTime = 3600_000;

/** A user's project with the real Pulumi, and a cluster of hosts that pretend: a load balancer, a control plane and two workers. */
export class Site {
  readonly hosts = new PretendHosts();
  project!: Project;
  /** Before the cluster was created. */
  empty!: Moment;
  /** The {@link records} of the cluster that each test begins with. */
  firstRecords!: Records;

  private created!: Moment;

  /** Creates the cluster before the tests of a file, and gives each test a copy of it. */
  constructor(readonly sdk: Sdk) {
    beforeAll(() => this.create(), setupTime);
    beforeEach(() => this.returnTo(this.created));
    afterAll(() => {
      this.hosts.stop();
      this.project.remove();
    });
  }

  /** The rows of a table of cases for this SDK. To save time, the oldest only gets every third. */
  sample<T>(rows: readonly T[]): T[] {
    return rows.filter((_, i) => this.sdk === "newest" || i % 3 === 0);
  }

  /** The setting `workers` with these hosts. */
  workers(...names: HostName[]): Settings {
    return { workers: names.map((name) => this.hosts.entry(name)) };
  }

  /** The cluster's settings, on these hosts or on others. */
  settings(hosts = this.hosts): Settings {
    return {
      kubernetes: { version: "1.34.3" },
      ssh: { user: "admin", privateKeyFile: path.join(this.project.folder, "key") },
      loadBalancer: { kind: "haproxy", hosts: [hosts.entry("lb")] },
      controlPlanes: [hosts.entry("cp1")],
      workers: [hosts.entry("w1"), hosts.entry("w2")],
    };
  }

  /** Writes the program that `kubeadm-ha init` writes. */
  writeProgram(): void {
    this.project.write(
      "index.js",
      'module.exports = require("kubeadm-ha").clusterFromStackFile();',
    );
  }

  /** Writes the stack file. */
  write(edit: Settings = {}): void {
    const config = { ...this.settings(), ...edit };
    const file = yaml.dump(
      { encryptionsalt: encryptionSalt, config },
      { noRefs: true, skipInvalid: true },
    );
    this.project.write("Pulumi.test.yaml", file);
  }

  /**
   * Runs `up`, `refresh` or `destroy` without a preview, and accepts any exit status.
   *
   * @param command its words and flags, with spaces between them.
   */
  async run(command: string, { edit, failing, env = {} }: Circumstances = {}): Promise<Run> {
    this.write(edit);
    Object.assign(this.hosts, { failing, ran: [] });
    const plain = [
      "--yes",
      "--skip-preview",
      "--non-interactive",
      "--suppress-outputs",
      "--color",
      "never",
    ];
    const args = [...command.split(" "), ...plain];
    const { code, stdout, stderr } = await this.project.attempt("pulumi", args, { env });
    const output = stdout + stderr;
    // This holds for every run, also for one that fails.
    expect(this.hosts.holder).toBeUndefined();
    expect(output).not.toMatch(/panic|snapshot integrity|Pulumi CLI encountered a/i);
    return { code, output, ran: this.hosts.ran };
  }

  /** {@link run} that must succeed. @throws with Pulumi's output if it fails. */
  async succeed(command: string, circumstances?: Circumstances): Promise<Run> {
    const run = await this.run(command, circumstances);
    if (run.code !== 0) throw new Error(`pulumi ${command} ended with ${run.code}:\n${run.output}`);
    return run;
  }

  /** The plain `up` with which a user goes on, and which must succeed. It saves time by writing the state only once. */
  goOn(edit: Settings = {}): Promise<Run> {
    return this.succeed("up", { edit, env: { PULUMI_SKIP_CHECKPOINTS: "true" } });
  }

  /** {@link run} that must fail. @throws with Pulumi's output if it succeeds. */
  async fail(command: string, circumstances?: Circumstances): Promise<Run> {
    const run = await this.run(command, circumstances);
    if (run.code === 0) throw new Error(`pulumi ${command} succeeded:\n${run.output}`);
    return run;
  }

  /** The URNs of the cluster's resources in the state, sorted. */
  urns(): string[] {
    const { resources } = JSON.parse(this.now().state).checkpoint.latest;
    return (resources as Resource[])
      .map(({ urn }) => urn)
      .filter(isInCluster)
      .sort();
  }

  /** What later runs and the commands take as done: the keys, the kubeconfig, and the end of the last run. */
  async records(): Promise<Records> {
    const exported = await this.project.output("pulumi", ["stack", "export", "--show-secrets"]);
    const resources: Resource[] = JSON.parse(exported).deployment.resources;
    const of = (name: string): unknown =>
      resources.find(({ urn }) => urn.endsWith(`::cluster-${name}`))?.outputs;
    return { pki: of("pki"), ended: of("run-ended") };
  }

  now(): Moment {
    const state = readFileSync(this.stateFile, "utf8");
    return { state, world: structuredClone(this.hosts.world) };
  }

  returnTo({ state, world }: Moment): void {
    writeFileSync(this.stateFile, state);
    // A Pulumi that has crashed leaves its lock, which must not fail the next test.
    rmSync(path.join(this.project.home, ".pulumi", "locks"), { recursive: true, force: true });
    Object.assign(this.hosts, {
      world: structuredClone(world),
      ran: [],
      failing: undefined,
      holder: undefined,
    });
  }

  private get stateFile(): string {
    return path.join(this.project.home, ".pulumi", "stacks", "kubeadm-ha", "test.json");
  }

  private async create(): Promise<void> {
    this.project = await installedProject(this.sdk);
    await this.hosts.start(ssh2Of(this.project));
    const runtime = { name: "nodejs", options: { typescript: false } };
    this.project.write("Pulumi.yaml", yaml.dump({ name: "kubeadm-ha", runtime, main: "index.js" }));
    this.writeProgram();
    writeFileSync(path.join(this.project.folder, "key"), sshKey, { mode: 0o600 });
    this.write();
    await this.project.pulumi(["stack", "init", "test"]);
    this.empty = this.now();
    await this.goOn();
    this.created = this.now();
    this.firstRecords = await this.records();
  }
}
