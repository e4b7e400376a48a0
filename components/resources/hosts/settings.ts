import type * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../../config/clusterConfig";
import { recordOf, settingsType, type RecordKind } from "../../../config/settings/settingsRecord";
import { withoutPlaceholders } from "../../engine/placeholders";
import { RecordKeeper } from "../../engine/recordKeeper";

/**
 * Keeps a cluster's machines in the state, which the next run compares with its own. Of a program's cluster it also keeps the arguments
 * and the SSH key, for the commands. They are saved before any host is contacted, so a first run that fails has them, too.
 */
export class Settings extends RecordKeeper {
  /** @param cluster the name of the cluster's component. */
  constructor(
    cluster: string,
    kind: RecordKind,
    config: ClusterConfig,
    opts: pulumi.ComponentResourceOptions,
  ) {
    super(settingsType, `${cluster}-${kind}`, opts);
    const { sshPrivateKey } = config;
    const args = kind === "settings" ? config.args : undefined;
    const settings = withoutPlaceholders(JSON.stringify(recordOf({ ...config, args })));
    this.registerOutputs({ settings, ...(args && sshPrivateKey && { sshPrivateKey }) });
  }
}
