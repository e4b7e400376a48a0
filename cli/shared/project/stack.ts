// `readStack` is where most commands begin. It gives them the validated settings, and reads Pulumi's state when they ask for it.
//
// A cluster's settings are in the stack file, unless the user's own Pulumi program passes them as arguments to our component. Commands then
// read those arguments from the state, in which each run leaves a record of its settings.
import { existsSync } from "node:fs";

import type { ClientAccess } from "../../../components/state/outputs";
import { Failure } from "../../../config/common/failure";
import {
  pinsIn,
  recordIn,
  settingsIn,
  settingsType,
  withPinnedKeys,
  type RecordKind,
} from "../../../config/settings/settingsRecord";
import {
  InvalidStackFile,
  resolveSettings,
  type StackSettings,
} from "../../../config/settings/stackSettings";
import {
  parseRegistryPasswords,
  type RegistryPasswords,
} from "../../../config/sources/registryPasswords";
import type { StackFile } from "../../../config/sources/stackFile";
import { chooseStack, type ChosenStack, type StackOptions } from "./configuration";
import { runPulumi } from "./pulumi";
import { clusterIn, type ClusterState, type StateResource } from "./state";

export type { StackOptions };

/** A stack, as Pulumi has it on this machine. */
export interface Stack {
  readonly name: string;
  readonly settings: StackSettings;
  /** The SSH private key, if it is a secret of the stack. */
  readonly sshPrivateKey: string | undefined;
  /** The registries' passwords in the stack file. Passwords that the user's program passes as an argument are not included. */
  readonly registryPasswords: RegistryPasswords;
  /** The text of the stack file. If a program passes the settings as arguments, the file does not have them. */
  readonly file: string;
  /** Returns the output of `pulumi stack export`, in which secrets are encrypted. */
  exportState(): Promise<string>;
  /** The cluster's resources in the state, with decrypted secrets. @throws Failure if no run has registered any. */
  state(): Promise<ClusterState>;
  /** What `pulumi stack history --json` prints: the last runs, the newest first. */
  history(): Promise<string>;
  /** The administrator's kubeconfig. */
  kubeconfig(): Promise<string>;
  /** The credentials with which Prometheus logs in; `undefined` if the last run was without the setting `monitoring`. */
  monitoringAccess(): Promise<ClientAccess | undefined>;
}

/**
 * Reads and validates a stack. It contacts no host. The settings are those of the stack file, or those of the last run if a program
 * passes them as arguments.
 *
 * @param chosen the result of `chooseStack`, if the command has called it already.
 * @throws Failure if Pulumi does not know the stack, or if the stack file is invalid.
 */
export async function readStack(
  options: StackOptions,
  chosen: Promise<ChosenStack> = chooseStack(options),
): Promise<Stack> {
  const { cluster } = options;
  const { name, selected, stackFile, text } = await chosen;

  // Decrypting a large state takes seconds, so it is only read if it is needed.
  let reading: Promise<ClusterState | undefined> | undefined;
  const stateIfAny = (): Promise<ClusterState | undefined> =>
    (reading ??= runPulumi(["stack", "export", "--show-secrets", ...selected]).then((exported) =>
      clusterIn(exported, cluster),
    ));
  const state = async (): Promise<ClusterState> => {
    const clusterState = await stateIfAny();
    if (clusterState !== undefined) return clusterState;
    throw new Failure(`the stack ${name} has no cluster`, "run `pulumi up`");
  };
  const credentials = async (): Promise<Credentials> => {
    // The credentials are outputs of ClusterPki, the Pulumi component with the cluster's keys.
    const pkiOutputs: Credentials = outputsOf(await state(), "kubeadm-ha:index:ClusterPki", "pki");
    if (pkiOutputs.kubeconfig !== undefined) return pkiOutputs;
    // The fallback below reads the stack's outputs. In the user's own program those may belong to another cluster, so it is skipped there.
    const hasSettingsAsArguments = recordIn(settingsOutputsIn(await state()))?.args !== undefined;
    if (hasSettingsAsArguments) return pkiOutputs;
    // Earlier releases have the credentials only in the stack's outputs.
    return JSON.parse(
      await runPulumi(["stack", "output", "--json", "--show-secrets", ...selected]),
    ) as Credentials;
  };
  return {
    name,
    ...(await settingsOf(stackFile, stateIfAny, cluster)),
    registryPasswords: parseRegistryPasswords(stackFile.registryPasswords),
    // A backup includes the stack file, so a stack without one gets a file without settings.
    file: text === "" ? "config: {}\n" : text,
    exportState: () => runPulumi(["stack", "export", ...selected]),
    state,
    history: () => runPulumi(["stack", "history", "--json", "--page-size", "20", ...selected]),
    kubeconfig: async () => {
      const { kubeconfig } = await credentials();
      if (kubeconfig !== undefined) return kubeconfig;
      throw new Failure(`the stack ${name} has no kubeconfig yet`, "run `pulumi up`");
    },
    monitoringAccess: async () => (await credentials()).monitoring,
  };
}

interface Credentials {
  readonly kubeconfig?: string;
  readonly monitoring?: ClientAccess;
}

/** The outputs of the component `Settings`, which stores what the last run has used. Earlier releases have no such component. */
interface SettingsOutputs {
  readonly settings?: string;
  readonly sshPrivateKey?: string;
}

/** Takes the settings from the stack file, or from the state if the last run got them as a program's arguments. */
async function settingsOf(
  file: StackFile,
  state: () => Promise<ClusterState | undefined>,
  cluster: string | undefined,
): Promise<Pick<Stack, "settings" | "sshPrivateKey">> {
  const fromFile = settingsOrProblemsOf(file);
  const isValid = !(fromFile instanceof InvalidStackFile);
  // Reading the state is slow, so it is only done in three cases:
  // - The file is invalid. The settings may then be a program's arguments, which the state records.
  // - The hosts' SSH keys are trusted on first use. The state has those keys.
  // - `--cluster` is given. Only the state knows which cluster has that name.
  const needsState = !isValid || fromFile.spec.ssh.trustOnFirstUse || cluster !== undefined;
  const storedOutputsOf = settingsOutputsIn(needsState ? await state() : undefined);
  const lastRun = recordIn(storedOutputsOf);
  const pinnedHostKeys = pinsIn(storedOutputsOf);

  if (lastRun?.args !== undefined) {
    const settings = settingsIn(lastRun);
    if (settings === undefined) {
      throw new Failure("this release refuses the settings of the last run", {
        fix: "`pulumi preview` says why; then run `pulumi up`",
      });
    }
    const { sshPrivateKey } = storedOutputsOf("settings");
    return { settings: withPinnedKeys(settings, pinnedHostKeys), sshPrivateKey };
  }
  if (!isValid) throw stackFileFailure(file, fromFile);
  return { settings: withPinnedKeys(fromFile, pinnedHostKeys), sshPrivateKey: file.sshPrivateKey };
}

function stackFileFailure(file: StackFile, invalid: InvalidStackFile): Failure {
  const hint =
    "controlPlanes" in file.values
      ? ""
      : "\nIf your program passes the settings as arguments, run `pulumi up` first.";
  const missing = `there is no ${file.fileName} here; run this command in the project's directory`;
  return new Failure((existsSync(file.fileName) ? invalid.message : missing) + hint);
}

/** Returns a lookup for the outputs of the cluster's two `Settings` components: `settings`, and `trusted-keys` with the host keys. */
function settingsOutputsIn(state: ClusterState | undefined): (kind: RecordKind) => SettingsOutputs {
  return (kind) => outputsOf(state, settingsType, kind);
}

function settingsOrProblemsOf(file: StackFile): StackSettings | InvalidStackFile {
  try {
    // No command uses the keys in `pki`, and `status` must work when a CA has expired, so `pki` is not validated.
    return resolveSettings({ ...file, unreadSecrets: ["pki"] });
  } catch (error) {
    if (error instanceof InvalidStackFile) return error;
    throw error;
  }
}

/** Returns the outputs of one resource of the cluster, or `{}` if the state lacks it. The suffix `pki` stands for `cluster-pki`. */
function outputsOf(
  state: ClusterState | undefined,
  type: string,
  suffix: string,
): StateResource["outputs"] {
  const name = `${state?.component ?? ""}-${suffix}`;
  return (
    state?.resources.find((resource) => resource.type === type && resource.name === name)
      ?.outputs ?? {}
  );
}
