import { existsSync, readFileSync } from "node:fs";

import { load } from "js-yaml";

import type { ClientAccess } from "../components/pki/render/kubeconfig";
import { readLocalFile } from "../config/sources/readLocalFile";
import {
  InvalidStackFile,
  resolveSettings,
  type StackSettings,
} from "../config/sources/stackSettings";
import { stackFileOf, type StackFile } from "../config/sources/stackFile";
import { parseStackText } from "../config/sources/stackText";
import { Failure } from "./failure";
import { runPulumi } from "./pulumi";
import { clusterIn, type ClusterState } from "./state";

/** Which stack a command is for: its options. */
export interface StackOptions {
  /** Default: the selected stack. */
  readonly stack?: string | undefined;
  /** Default: `Pulumi.<stack>.yaml`. */
  readonly configFile?: string | undefined;
  /** The component's name. Default: that of the only cluster. */
  readonly cluster?: string | undefined;
}

/** A stack, as Pulumi has it on this machine. */
export interface Stack {
  readonly name: string;
  readonly settings: StackSettings;
  /** The SSH private key, if it is a secret of the stack. */
  readonly sshPrivateKey: string | undefined;
  /** The text of the stack file. */
  readonly file: string;
  /** What `pulumi stack export` prints. Its secrets are encrypted. */
  exportState(): Promise<string>;
  /** The cluster's resources in the state, with decrypted secrets. @throws Failure if no run has registered any. */
  state(): Promise<ClusterState>;
  /** What `pulumi stack history --json` prints: the last runs, the newest first. */
  history(): Promise<string>;
  /** The administrator's kubeconfig: a secret output of the stack. */
  kubeconfig(): Promise<string>;
  /** How Prometheus logs in: a secret output of the stack. There is none if the last run was without the setting `monitoring`. */
  monitoringAccess(): Promise<ClientAccess | undefined>;
}

/**
 * Reads and validates a stack. It contacts no host.
 *
 * @throws Failure if Pulumi does not know the stack, or if the stack file is invalid.
 */
export async function readStack({ stack, configFile, cluster }: StackOptions): Promise<Stack> {
  const selected = stack === undefined ? [] : ["--stack", stack];
  // `--stack` may have an organization and a project in front of the name.
  const name = stack?.split("/").pop() ?? (await runPulumi(["stack", "--show-name"])).trim();
  const fileName = configFile ?? `Pulumi.${name}.yaml`;
  if (!existsSync(fileName)) {
    throw new Failure(`there is no ${fileName} here; run this command in the project's folder`);
  }
  const file = ["--config-file", fileName];
  const listed = await runPulumi(["config", "--json", "--show-secrets", ...selected, ...file]);
  const { name: project } = load(readFileSync("Pulumi.yaml", "utf8")) as { name: string };
  const prefix = `${project}:`;
  const own = Object.entries(JSON.parse(listed) as Record<string, ConfigValue>)
    .filter(([key]) => key.startsWith(prefix))
    .map(([key, value]) => [key.slice(prefix.length), value] as const);
  const texts = own.flatMap(([key, { value }]) => (value === undefined ? [] : [[key, value]]));
  const stackFile = stackFileOf(
    {
      fileName,
      defaultName: name,
      encryptedKeys: own.flatMap(([key, { secret }]) => (secret === true ? [key] : [])),
      text: parseStackText(readLocalFile(fileName) ?? "", project),
    },
    Object.fromEntries(texts) as Record<string, string>,
  );
  const output = (...one: string[]): Promise<string> =>
    runPulumi(["stack", "output", ...one, "--show-secrets", ...selected]);
  return {
    name,
    sshPrivateKey: stackFile.sshPrivateKey,
    file: readFileSync(fileName, "utf8"),
    settings: resolve(stackFile),
    exportState: () => runPulumi(["stack", "export", ...selected]),
    state: async () => {
      const state = clusterIn(
        await runPulumi(["stack", "export", "--show-secrets", ...selected]),
        cluster,
      );
      if (state === undefined)
        throw new Failure(`the stack ${name} has no cluster\n  fix: run \`pulumi up\``);
      return state;
    },
    history: () => runPulumi(["stack", "history", "--json", "--page-size", "20", ...selected]),
    kubeconfig: () => output("kubeconfig"),
    monitoringAccess: async () =>
      (JSON.parse(await output("--json")) as { monitoring?: ClientAccess }).monitoring,
  };
}

/** A value as `pulumi config --json` lists it. */
interface ConfigValue {
  readonly value?: string;
  readonly secret?: boolean;
}

function resolve(file: StackFile): StackSettings {
  try {
    return resolveSettings(file);
  } catch (error) {
    throw error instanceof InvalidStackFile ? new Failure(error.message) : error;
  }
}
