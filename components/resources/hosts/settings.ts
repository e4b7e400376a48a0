import type * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../../config/clusterConfig";
import { recordOf, settingsType, type RecordKind } from "../../../config/settings/settingsRecord";
import { withoutPlaceholders } from "../../engine/placeholders";
import { RecordKeeper } from "../../engine/recordKeeper";

/**
 * Stores a record of the cluster's machines in the state, as JSON in the output `settings`: each host's name, address and login, and what
 * tells a machine from its replacement. The next run compares the record with its own settings to see which machines have changed.
 *
 * If a program passes the settings as arguments, there is no stack file that the commands of `kubeadm-ha` could read. The record of the
 * kind `settings` then also has those arguments, and the output `sshPrivateKey` has the SSH key. That record is saved before any host is
 * contacted, so a first run that fails has saved it, too.
 */
export class StoredSettings extends RecordKeeper {
  /**
   * @param cluster the name of the cluster's component.
   * @param kind `settings` for the record at the beginning of a run. With `ssh.trustOnFirstUse`, a second record of the kind
   *   `trusted-keys` follows once the hosts have shown their SSH host keys.
   */
  constructor(
    cluster: string,
    kind: RecordKind,
    config: ClusterConfig,
    opts: pulumi.ComponentResourceOptions,
  ) {
    super(settingsType, `${cluster}-${kind}`, opts);
    const { sshPrivateKey } = config;
    // The second record repeats neither the arguments nor the SSH key.
    const args = kind === "settings" ? config.args : undefined;
    const settings = withoutPlaceholders(JSON.stringify(recordOf({ ...config, args })));
    const storesKey = args !== undefined && sshPrivateKey !== undefined;
    this.registerOutputs(storesKey ? { settings, sshPrivateKey } : { settings });
  }
}
