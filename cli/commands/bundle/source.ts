// Reads the settings for which `kubeadm-ha bundle` gathers downloads: from a stack file, from the state of a program that passes them as
// arguments, or from `--settings` for a future cluster. The machine with internet access may have neither the site's state nor its keys.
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
import { warn } from "../../shared/terminal/print";
import { podNetworkFor } from "../init/podNetwork";
import { knownProposal } from "../init/version";

/** The options that choose the settings. */
export interface SourceOptions extends StackOptions {
  /** Files as for `kubeadm-ha init`, in place of a stack. */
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
    /** What the user has chosen, with the version of Kubernetes. */
    readonly settings: Tree;
    /** The settings if `init` proposes the other pod network, which depends on the hosts' kernels. */
    readonly alternative: Spec;
  };
}

/**
 * Reads the files of `--settings`, or else the stack file.
 *
 * @returns `undefined` if there are no such files, and no project.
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
  // "Sealed" means that the secrets stay encrypted, so this needs neither the passphrase nor the state.
  const file = existsSync(fileName)
    ? sealedStackFile(project, path.resolve(fileName), { fileName, defaultName })
    : undefined;
  if (file === undefined) return settingsFromState(options);
  // If the program's source does not tell whether it reads the stack file, a file that lists control plane nodes counts as used.
  const usesStackFile = project.readsStackFile ?? "controlPlanes" in file.values;
  if (!usesStackFile) return settingsFromState(options);
  resolvePathsFrom(project.programDirectory);
  const spec = validated(file);
  const hasLogins = spec.registries.some(({ username }) => username !== undefined);
  const passwords = hasLogins ? await passwordsOf(stack, defaultName, options.configFile) : {};
  return { name: fileName, spec, passwords };
}

/** Reads the settings from the state of the last run, which is where a program that passes them as arguments has them. */
async function settingsFromState(options: StackOptions): Promise<BundleSettings> {
  const { name, settings, registryPasswords } = await readStack(options);
  return { name: `the stack ${name}`, spec: settings.spec, passwords: registryPasswords };
}

/** The stack to use if none is selected: the project's only stack. With `--config-file`, the name "cluster" stands in. */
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
  // This is the version of Kubernetes that `init` would propose. A version in the user's files overrides it.
  const version = knownProposal(podNetworkFor([], overrides), new Date());
  const settings = overrides.applyTo({ kubernetes: { version } });
  const name = files.join(", ");
  const specWith = (plugin: string): Spec => {
    const values = overrides.applyTo(proposal(settings, plugin));
    const file = stackFileOf({ fileName: name, defaultName: "cluster", encryptedKeys: [] }, {});
    // There are no secrets yet, and `unreadSecrets` keeps the validation from checking them.
    return validated({ ...file, values, unreadSecrets: secretKeys });
  };
  // `init` proposes Cilium, or Flannel if a host's kernel does not fit Cilium. The hosts are not known yet, so the bundle covers both.
  const spec = specWith("cilium");
  const alternative = overrides.has("network.cni") ? spec : specWith("flannel");
  return { name, spec, passwords: {}, planned: { settings, alternative } };
}

/** The settings that `init` would propose, as far as downloads depend on them. The hosts are stand-ins with example addresses. */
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
    kubernetes: {
      version: valueAt(settings, "kubernetes.version"),
      kubeletServingCertificates: true,
    },
    ssh: { user: "admin" },
    loadBalancer: kind === "existing" || kind === "none" ? {} : balancers,
    ...(isExternal && { etcd: { hosts: hosts("etcd", 30) } }),
    controlPlanes: hosts("cp", 10),
    workers: hosts("w", 20),
    network: { cni: { plugin } },
  };
}

/** Validates the settings. Of the local files that they name, only those that name images must exist on this machine. */
function validated(file: StackFile): Spec {
  const checksAllLocalFiles = false;
  const { spec } = resolveSettings(file, checksAllLocalFiles);
  const problems = localFileProblems({ network: spec.network, addons: spec.addons }, null);
  if (problems.length === 0) return spec;
  throw new Failure(problemsText(file.fileName, problems));
}
