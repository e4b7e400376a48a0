// `kubeadm-ha bundle` downloads all that a cluster without internet access needs. This file reads that cluster's settings from one of:
// - the stack file, which is read without Pulumi, because the machine with internet access may lack the state and the passphrase;
// - Pulumi's state, if the user's program passes the settings as arguments and so has no stack file for them;
// - the files of `--settings`, for a future cluster that has no stack yet.
import { existsSync } from "node:fs";
import path from "node:path";

import { localFileProblems } from "../../../config/checks/localFileProblems";
import { asFailure, Failure } from "../../../config/common/failure";
import { valueAt, type Tree } from "../../../config/common/tree";
import type { Spec } from "../../../config/schema/spec";
import { problemsText, resolveSettings } from "../../../config/settings/stackSettings";
import { resolvePathsFrom } from "../../../config/sources/readLocalFile";
import {
  parseRegistryPasswords,
  type RegistryPasswords,
} from "../../../config/sources/registryPasswords";
import { secretKeys, stackFileOf, type StackFile } from "../../../config/sources/stackFile";
import { readConfiguration } from "../../shared/project/configuration";
import {
  fileOfStack,
  projectAt,
  selectedStack,
  stacksOf,
  type Project,
} from "../../shared/project/project";
import { sealedStackFile } from "../../shared/project/sealedStackFile";
import { readStack, type StackOptions } from "../../shared/project/stack";
import { Overrides } from "../../shared/setup/overrides";
import { podNetworkFor } from "../../shared/setup/proposedNetwork";
import { warn } from "../../shared/terminal/print";
import { knownProposal } from "../../shared/versions/proposal";

/** The options that choose the settings. */
export interface SourceOptions extends StackOptions {
  /** Files with settings, in the format of `kubeadm-ha init --settings`. They are used in place of a stack. */
  readonly settings?: readonly string[];
}

/** The settings that a bundle is for. */
export interface BundleSettings {
  /** Where the settings come from, for messages, such as Pulumi.prod.yaml. */
  readonly name: string;
  readonly spec: Spec;
  /** The passwords of `registries`; empty if Pulumi cannot decrypt them on this machine. */
  readonly passwords: RegistryPasswords;
  /** Only present for a future cluster, for which `kubeadm-ha init` has not written a stack file yet. */
  readonly planned?: {
    /** The settings in the user's files, completed with a version of Kubernetes. */
    readonly settings: Tree;
    /** The same as `spec`, but with Flannel in place of Cilium, because `init` may propose either. Equals `spec` if the user has chosen. */
    readonly alternative: Spec;
  };
}

/**
 * Reads the files of `--settings` if there are any, and otherwise the stack file or the state.
 *
 * @returns `undefined` if there is nothing to read: no `--settings`, no project, and no option that names a stack.
 * @throws Failure if the settings are invalid.
 */
export async function readBundleSettings(
  options: SourceOptions,
): Promise<BundleSettings | undefined> {
  if (options.settings !== undefined) return settingsOfFutureCluster(options.settings);
  const project = projectAt(process.cwd());
  const namesStack = options.stack !== undefined || options.configFile !== undefined;
  if (project === undefined) return namesStack ? settingsFromState(options) : undefined;
  if (project.readsStackFile === false) return settingsFromState(options);
  const stack = options.stack ?? selectedStack(project) ?? onlyStackOf(project, options);
  // A stack's full name may be organization/project/prod. The last part names the stack file, and by default the cluster.
  const defaultName = stack.slice(stack.lastIndexOf("/") + 1);
  const fileName = options.configFile ?? fileOfStack(project, defaultName);
  const file = existsSync(fileName)
    ? sealedStackFile(project, path.resolve(fileName), { fileName, defaultName })
    : undefined;
  if (file === undefined) return settingsFromState(options);
  // `readsStackFile` is `undefined` if the program's source does not tell. A stack file that lists control plane nodes then counts as used.
  const usesStackFile = project.readsStackFile ?? "controlPlanes" in file.values;
  if (!usesStackFile) return settingsFromState(options);
  resolvePathsFrom(project.programDirectory);
  const spec = validated(file);
  const hasLogins = spec.registries.some(({ username }) => username !== undefined);
  const passwords = hasLogins ? await passwordsOf(stack, defaultName, options.configFile) : {};
  return { name: fileName, spec, passwords };
}

/** Reads the settings that the last run has stored in Pulumi's state. */
async function settingsFromState(options: StackOptions): Promise<BundleSettings> {
  const { name, settings, registryPasswords } = await readStack(options);
  return { name: `the stack ${name}`, spec: settings.spec, passwords: registryPasswords };
}

/** The stack to use if none is selected: the project's only stack. `--config-file` needs no stack, so the name "cluster" is a dummy. */
function onlyStackOf(project: Project, { configFile }: StackOptions): string {
  if (configFile !== undefined) return "cluster";
  const [first, ...others] = stacksOf(project);
  if (first !== undefined && others.length === 0) return first;
  throw new Failure("no stack is selected", {
    fix: "choose a stack with --stack; for a cluster that has no stack file yet, use --settings",
  });
}

/** Decrypts the passwords of `registries`. If Pulumi cannot do that here, this warns and returns none. */
async function passwordsOf(
  stack: string,
  defaultName: string,
  configFile: string | undefined,
): Promise<RegistryPasswords> {
  try {
    const { stackFile } = await readConfiguration(defaultName, ["--stack", stack], configFile);
    return parseRegistryPasswords(stackFile.registryPasswords);
  } catch (error) {
    warn(
      `the passwords of \`registries\` are not used, because Pulumi cannot read them here: ${asFailure(error).message.split("\n")[0]}`,
    );
    return {};
  }
}

/** Makes up the stack file that `kubeadm-ha init` would write with these files of `--settings`. */
function settingsOfFutureCluster(files: readonly string[]): BundleSettings {
  const overrides = new Overrides(files);
  // `init` would propose this version of Kubernetes for the pod network. The list of hosts is empty, because none is known yet.
  const version = knownProposal(podNetworkFor([], overrides), new Date());
  const settings = overrides.applyTo({ kubernetes: { version } });
  const name = files.join(", ");
  const specWith = (plugin: string): Spec => {
    const values = overrides.applyTo(proposal(settings, plugin));
    const file = stackFileOf({ fileName: name, defaultName: "cluster", encryptedKeys: [] }, {});
    // A future cluster has no secrets yet. Listing them all as `unreadSecrets` keeps the validation from checking them.
    return validated({ ...file, values, unreadSecrets: secretKeys });
  };
  // `init` proposes Cilium, or Flannel if a host's kernel does not fit Cilium. The hosts are not known yet, so the bundle covers both.
  const spec = specWith("cilium");
  const alternative = overrides.has("network.cni") ? spec : specWith("flannel");
  return { name, spec, passwords: {}, planned: { settings, alternative } };
}

/**
 * Returns the settings that `init` would propose, as far as downloads depend on them. The hosts are dummies with example addresses.
 *
 * @param settings the user's settings, which decide what kinds of hosts are needed.
 * @param plugin the pod network.
 */
function proposal(settings: Tree, plugin: string): Tree {
  const isDualStack = valueAt(settings, "network.ipv6") !== undefined;
  const hosts = (prefix: string, addressOffset: number): Tree[] =>
    [1, 2, 3].map((i) => ({
      name: `${prefix}${i}`,
      address: `192.0.2.${addressOffset + i}`,
      ...(prefix !== "etcd" && isDualStack && { ipv6Address: `2001:db8::${addressOffset + i}` }),
    }));
  const isExternal = valueAt(settings, "etcd.topology") === "external";
  const kind = valueAt(settings, "loadBalancer.kind");
  const balancers = { kind: "haproxy", hosts: [{ name: "lb", address: "192.0.2.10" }] };
  return {
    kubernetes: { version: valueAt(settings, "kubernetes.version") },
    ssh: { user: "admin" },
    loadBalancer: kind === "existing" || kind === "none" ? {} : balancers,
    ...(isExternal && { etcd: { hosts: hosts("etcd", 30) } }),
    controlPlanes: hosts("cp", 10),
    workers: hosts("w", 20),
    network: { cni: { plugin } },
  };
}

/**
 * Validates the settings. This machine need not have all local files that they name, such as SSH keys. So only the files of `network` and
 * `addons` are checked, which name the images to download.
 */
function validated(file: StackFile): Spec {
  const { spec } = resolveSettings(file, { checksLocalFiles: false });
  // `null` says that the secret `sshPrivateKey` is not known here.
  const problems = localFileProblems({ network: spec.network, addons: spec.addons }, null);
  if (problems.length === 0) return spec;
  throw new Failure(problemsText(file.fileName, problems));
}
