import { copyFileSync, cpSync, existsSync } from "node:fs";
import path from "node:path";

import { passphrase } from "../../../../lab/pulumi";
import { packedPackage } from "../../../support/package";
import {
  runJob,
  type JobResult,
  type Platform,
  type Variables,
} from "../../../support/pipelineJobs";
import { tasks } from "../manual/tasks";
import { Project } from "../suite/project";
import { read, save, type Edit, type StackFile } from "../suite/stackFile";
import { Backend } from "./backend";

/** Backend and keys come only from the pipeline's settings, and AWS's library asks no other service for any. */
const bare = {
  PULUMI_BACKEND_URL: undefined,
  PULUMI_CONFIG_PASSPHRASE: undefined,
  AWS_EC2_METADATA_DISABLED: "true",
  npm_config_audit: "false",
};

const workflows = { github: ".github/workflows/cluster.yaml", gitlab: ".gitlab-ci.yml" };

/** A repository that is set up as docs/operate/teams.md#pipelines says, with the stack `prod`. Each CI system has a checkout and a home of its own. */
export class Team {
  /** Its folder is the repository that the others clone. */
  private readonly author = new Project(bare);
  private readonly runners = { github: new Project(bare), gitlab: new Project(bare) };
  private readonly backend = new Backend();
  private readonly stackFile = path.join(this.author.folder, "Pulumi.prod.yaml");
  private reader: Variables = {};
  private writer: Variables = {};

  /** Commits the project to the branch `main`, and creates its empty stack. @param ssh the login, with absolute paths. */
  async setUp(
    stack: StackFile,
    ssh: Readonly<Record<"user" | "privateKeyFile" | "knownHosts", string>>,
  ): Promise<void> {
    const { author } = this;
    const secret = { PULUMI_CONFIG_PASSPHRASE: passphrase };
    this.reader = { ...secret, ...(await this.backend.serve("reader")) };
    this.writer = { ...secret, ...(await this.backend.serve("writer")) };

    const runtime = "runtime: { name: nodejs, options: { typescript: false } }";
    author.write("Pulumi.yaml", `name: kubeadm-ha\nmain: index.js\n${runtime}\n`);
    author.write("index.js", 'module.exports = require("kubeadm-ha").clusterFromStackFile();\n');
    author.write(".gitignore", "node_modules/\n");
    author.write("package.json", "{}\n");
    copyFileSync(await packedPackage(), path.join(author.folder, "kubeadm-ha.tgz"));
    copyFileSync(ssh.knownHosts, path.join(author.folder, "known_hosts"));
    cpSync(ssh.privateKeyFile, path.join(author.home, ".ssh", "id_ed25519"));
    const login = { user: ssh.user, knownHosts: "known_hosts" };
    save(this.stackFile, { config: { ...stack.config, "kubeadm-ha:ssh": login } });
    await this.asAuthor(
      "npm install ./kubeadm-ha.tgz",
      "pulumi stack init prod",
      ...[tasks.preparePipeline(), tasks.gitHubActions(), tasks.gitLabCi()].flatMap(Object.values),
      // The runners must do without the key's file.
      "rm ~/.ssh/id_ed25519",
      "git init --initial-branch main",
      "git config user.name Test && git config user.email test@example.com",
      "git add --all && git commit --message Begin",
    );
  }

  /** Commits an edit of the stack file to a new branch. */
  async propose(branch: string, edit: Edit): Promise<void> {
    const stack = read(this.stackFile);
    edit(stack);
    save(this.stackFile, stack);
    await this.asAuthor(
      `git switch --create ${branch}`,
      "git commit --all --message Change",
      "git switch main",
    );
  }

  /** Merges a branch into `main`. */
  async merge(branch: string): Promise<void> {
    await this.asAuthor(`git merge ${branch}`);
  }

  /** Runs a job on the newest commit of a branch. Only a checkout's first job installs the packages, which takes a while. */
  async job(
    platform: Platform,
    name: Parameters<typeof runJob>[1],
    { branch = "main", approved = "" } = {},
  ): Promise<JobResult> {
    const runner = this.runners[platform];
    const has = (file: string): boolean => existsSync(path.join(runner.folder, file));
    if (!has(".git")) await runner.output("git", ["clone", this.author.folder, "."]);
    const checkOut = `git fetch && git switch --detach origin/${branch} && git clean --force`;
    await runner.output("bash", ["-c", checkOut]);
    const installed = has("node_modules") ? "npm() { :; }\n" : "";
    const site = {
      platform,
      workflow: runner.read(workflows[platform]),
      variables: this.reader,
      ofEnvironment: this.writer,
      bash: (script: string, env: Variables) =>
        runner.attempt("bash", ["-c", installed + script], { env }),
    };
    return runJob(site, name, approved);
  }

  /** Removes the folders and the backend. */
  async remove(): Promise<void> {
    for (const project of [this.author, ...Object.values(this.runners)]) project.remove();
    await this.backend.remove();
  }

  private asAuthor(...commands: readonly string[]): Promise<string> {
    return this.author.output("bash", ["-ec", commands.join("\n")], { env: this.writer });
  }
}
