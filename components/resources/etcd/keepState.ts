// Sends Pulumi's state to the backup repository in each run that changes the cluster, because a snapshot is useless without the keys in
// the state (docs/develop/design.md#backups-and-restore). That happens right before the step `check-backups`.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../../config/clusterConfig";
import { asFailure, Failure, failureText } from "../../../config/common/failure";
import type { Spec } from "../../../config/schema/spec";
import { exportState } from "../../engine/exportState";
import { valueIfKnown } from "../../engine/settle";
import { withSshBefore } from "../../engine/sshHook";
import { stepCall } from "../../programs/stepCommand";
import { warningsIn } from "../../programs/warnings";
import { textOverSsh, type SshHosts } from "../../ssh/runOverSsh";
import { stateCopyWarning } from "../../state/exportedState";
import { hasRestoreEnded } from "../../state/restoreProgress";
import type { StackState } from "../../state/state";
import type { ClusterPki } from "../pki/clusterPki";

/** What the backups need to know of a cluster. */
export interface BackedUpCluster {
  readonly name: string;
  readonly parent: pulumi.Resource;
  readonly spec: Spec;
  readonly config: ClusterConfig;
  readonly state: StackState;
  readonly pki: ClusterPki;
}

/** What the step `check-backups` needs in order to keep the state. Without a repository, that is nothing. */
export interface StateKeeping {
  /** Names the repository and the version of the keys. As the step's parameter, it records that this repository has got these keys. */
  readonly keptKeys?: string | undefined;
  readonly options?: pulumi.CustomResourceOptions;
}

/**
 * A failure fails the run if the repository lacks the present keys. Otherwise it is a warning, so that the store's outage blocks no change.
 *
 * @param host the etcd member that sends the state.
 */
export function keepState(
  cluster: BackedUpCluster,
  host: string,
  smokeTest: remote.Command,
): StateKeeping {
  const { name, spec, state, pki } = cluster;
  const { repository } = spec.backup;
  if (repository === undefined) return {};
  const { stage, credentials } = pki.keys;
  const presentKeys = `${repository} ${stage} ${credentials} ${pki.encryptsSecrets}`;
  const formerKeys = state.applied("backups-check")?.KEPT_KEYS;
  // A restore must succeed with read-only credentials, so it leaves that duty to the next run.
  const isRestoring = spec.restore !== undefined && !hasRestoreEnded(state, spec.restore);
  const keptKeys = isRestoring ? formerKeys : presentKeys;

  const send = async (hosts: SshHosts): Promise<void> => {
    const exported = await exportState((await valueIfKnown(smokeTest.stdout)) ?? "");
    const values = { STACK: pulumi.getStack(), STATE_EXPORT: exported };
    const call = stepCall({ name: host, user: hosts.userOf(host) }, "keep-stack", values);
    const printed = await textOverSsh(hosts, host, call);
    for (const warning of [stateCopyWarning(exported), ...warningsIn(printed)]) {
      if (warning !== undefined) await pulumi.log.warn(warning);
    }
  };
  const options = withSshBefore(`keep-state-${name}`, cluster, async (hosts) => {
    const failure = await send(hosts).catch(asFailure);
    if (!(failure instanceof Failure)) return;
    const { problem, fix } = failure;
    if (keptKeys === formerKeys) {
      const text = `the backup repository has not got this run's state: ${problem}`;
      return pulumi.log.warn(failureText(text, `${fix}, then run \`kubeadm-ha backup\``));
    }
    throw new Failure(
      `the cluster works, but the backup repository lacks its keys, without which no snapshot can be restored: ${problem}`,
      `${fix}, then run \`pulumi up\` again`,
    );
  });
  return { keptKeys, options };
}
