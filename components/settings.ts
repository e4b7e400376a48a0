import * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../config/clusterConfig";
import {
  recordOf,
  settingsType,
  type RecordKind,
  type SettingsRecord,
} from "../config/sources/settingsRecord";
import { outputsInState } from "./engine/existingResources";
import { withoutStandIns } from "./engine/standIns";

/**
 * Keeps a cluster's machines in the state, which the next run compares with its own. Of a program's cluster it also keeps the arguments
 * and the SSH key, for the commands. They are saved before any host is contacted, so a first run that fails has them, too.
 */
export class Settings extends pulumi.ComponentResource {
  /** @param cluster the name of the cluster's component. */
  constructor(
    cluster: string,
    kind: RecordKind,
    config: ClusterConfig,
    opts: pulumi.ComponentResourceOptions,
  ) {
    super(settingsType, `${cluster}-${kind}`, {}, opts);
    const { sshPrivateKey } = config;
    const args = kind === "settings" ? config.args : undefined;
    const settings = withoutStandIns(JSON.stringify(recordOf({ ...config, args })));
    this.registerOutputs({ settings, ...(args && sshPrivateKey && { sshPrivateKey }) });
  }
}

/** What the last run has kept of a cluster's settings; `undefined` if none has. */
export function formerSettings(
  cluster: string,
  kind: RecordKind = "settings",
): SettingsRecord | undefined {
  const text = outputsInState(`${cluster}-${kind}`)?.["settings"];
  return typeof text === "string" ? (JSON.parse(text) as SettingsRecord) : undefined;
}
