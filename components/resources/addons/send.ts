// Copies the add-ons' manifests to a host with `ssh`, for the step `apply-manifests`. As a resource's input, the manifests would be in the
// state twice, encrypted. That would slow runs, because Pulumi writes the whole state after each step (docs/develop/design.md#add-ons).
import { execFile } from "node:child_process";

import * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../../config/clusterConfig";
import { failureText } from "../../../config/common/failure";
import { loginOf } from "../../../config/sources/logins";
import { isMocked } from "../../engine/isMocked";
import { runError } from "../../engine/plainError";
import { valueIfKnown } from "../../engine/settle";
import { asRoot } from "../../programs/stepCommand";
import { mustApplyManifests } from "../../render/addons/due";
import { sshClientFault } from "../../ssh/clientFault";
import { StackAccess } from "../../ssh/stackAccess";
import { summariesOf } from "../../state/addonSummaries";
import type { StackState } from "../../state/state";
import { printableLine } from "../../text/printable";

/**
 * The script that receives the manifests. The standard input of `ssh` has this one line, followed by the manifests. `bash -s` runs the
 * line, and `cat` writes the rest into the file that scripts/addons/applied-addons.sh reads. The file may have secrets, so it is in /run,
 * which is in memory, and only root can read it. The step `apply-manifests` deletes it.
 */
const receivingScript = "umask 077; mkdir -p /run/kubeadm-ha && cat >/run/kubeadm-ha/addons; exit";

/**
 * Checks at the beginning of a run that `ssh` works on this machine, because the run only sends the manifests at its end. A preview is not
 * checked: it sends nothing, and may run on another machine.
 *
 * @throws RunError if the run applies manifests, and `ssh` cannot work on this machine.
 */
export function requireSshForAddons(state: StackState, config: ClusterConfig): void {
  if (isMocked() || pulumi.runtime.isDryRun()) return;
  if (!mustApplyManifests(state, config.spec, summariesOf(config))) return;
  const fault = sshClientFault();
  if (!fault) return;
  throw runError(
    `this run must send the manifests of add-ons or metrics-server with \`ssh\`, but ${fault.problem}; nothing was changed`,
    `${fault.fix}, then run \`pulumi up\` again`,
  );
}

/**
 * Returns the hooks that send the manifests right before the step `apply-manifests` runs. Pulumi calls `beforeCreate` for a new or replaced
 * step, which needs all manifests, and `beforeUpdate` for a step with changed inputs, which needs only the changes.
 *
 * @param cluster the name of the cluster's component.
 * @param host the name of the host on which the step runs.
 * @param delivery builds the text to send. `isNew` is true for the step's first run, and for `pulumi up --replace`.
 */
export function sendingHooks(
  cluster: string,
  config: ClusterConfig,
  host: string,
  delivery: (isNew: boolean) => string,
): pulumi.ResourceHookBinding {
  const hook = (name: string, isNew: boolean): pulumi.ResourceHook[] => [
    new pulumi.ResourceHook(`kubeadm-ha-${name}-${cluster}`, () =>
      send(config, host, delivery(isNew)),
    ),
  ];
  return { beforeCreate: hook("send-all", true), beforeUpdate: hook("send-changes", false) };
}

async function send(config: ClusterConfig, host: string, delivery: string): Promise<void> {
  const command = `${asRoot("apply-manifests", loginOf(config, host).user)} bash -s`;
  const access = new StackAccess(config, await valueIfKnown(config.sshPrivateKey));
  await new Promise<void>((resolve, reject) => {
    const child = execFile("ssh", [...access.arguments(host), command], (error, _, stderr) => {
      if (error === null) return resolve();
      // A problem with this machine's `ssh` is reported first, because it explains more than the command's output does.
      const { problem, fix } = sshClientFault() ?? {
        problem: printableLine(stderr.trim()) || "no answer",
        fix: `see that \`kubeadm-ha ssh ${host}\` works`,
      };
      const text = `${host}: the add-ons' manifests cannot be sent, and no add-on was changed: ${problem}`;
      reject(new Error(failureText(text, `${fix}, then run \`pulumi up\` again`)));
    });
    // A write fails if `ssh` has ended early. The callback above reports that, so the stream's own error is ignored.
    child.stdin?.on("error", () => undefined).end(`${receivingScript}\n${delivery}\n`);
  }).finally(() => access.remove());
}
