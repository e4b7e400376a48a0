import type * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../../config/clusterConfig";
import { recordOf, settingsType, type RecordKind } from "../../../config/settings/settingsRecord";
import { withoutPlaceholders } from "../../engine/placeholders";
import { RecordKeeper } from "../../engine/recordKeeper";

/**
 * Stores the list of a cluster's machines in the state, so that the next run can tell which machines have changed.
 *
 * If a program passes the settings as arguments, there is no stack file that the commands of `kubeadm-ha` could read. The component then
 * also stores the arguments and the SSH key. All is saved before any host is contacted, so a first run that fails has saved it, too.
 */
export class StoredSettings extends RecordKeeper {
  /**
   * @param cluster the name of the cluster's component.
   * @param kind `settings` for the record at the beginning of a run, `trusted-keys` for a second record with the pinned SSH host keys.
   */
  constructor(
    cluster: string,
    kind: RecordKind,
    config: ClusterConfig,
    opts: pulumi.ComponentResourceOptions,
  ) {
    super(settingsType, `${cluster}-${kind}`, opts);
    const { sshPrivateKey } = config;
    const args = kind === "settings" ? config.args : undefined;
    // In a preview, a machine's address may be a placeholder. The output is then unknown.
    const settings = withoutPlaceholders(JSON.stringify(recordOf({ ...config, args })));
    this.registerOutputs({ settings, ...(args && sshPrivateKey && { sshPrivateKey }) });
  }
}
