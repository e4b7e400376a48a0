// Registers the special steps of a host as Commands. Ordinary steps use `runStep` (command.ts), which calls a script that is installed on
// the host. It cannot serve two kinds of steps:
// - steps that run before the scripts are installed: the host key and the preflight;
// - steps that run something when Pulumi deletes them: the teardown, the claim and the monitoring.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { claimProgram, preflightProgram, teardownProgram } from "../programs/bundle";
import { packed } from "../programs/packed";
import { standardInputStep, installedStep, withSudo } from "../programs/stepCommand";
import {
  command,
  machineInput,
  commandNameOf,
  standardInput,
  type StepArgs,
  type StepOptions,
  type StepSite,
  type StepTarget,
} from "./command";

/** The public host key that Pulumi checks. Every user of a host can read this file. */
export const hostKeyFile = "/etc/ssh/ssh_host_ed25519_key.pub";

/** Registers a Command that prints a host's public key. It runs again whenever `machineInput`, which identifies the machine, changes. */
export function readHostKey(name: string, target: StepTarget, order: StepOptions): remote.Command {
  // Pulumi's command plugin can fail with "EOF" if a command ends before its standard input has been sent. So the first `cat` reads it.
  const create = `cat >/dev/null && cat ${hostKeyFile}`;
  const script = { create, stdin: pulumi.output(machineInput(target)) };
  return command(name, "host-key", target, { ...order, publicOutput: true }, script);
}

/** Registers the preflight, which checks a host's requirements. As the first step that uses sudo, it also explains sudo's refusals. */
export function runPreflight(
  site: StepSite,
  { resource, parameters, runsAgainFor, ...options }: StepArgs<"preflight">,
): remote.Command {
  const { target } = site;
  // `bash -s` reads three things from standard input: a line that switches to root, the parameters, and the compressed script of the
  // checks.
  const switchToRoot = withSudo(target.host.name, target.host.login.user);
  const texts = { before: switchToRoot, after: packed(preflightProgram(parameters)) };
  return command(commandNameOf(site, "preflight", resource), "preflight", target, options, {
    create: "bash -s",
    stdin: standardInput("preflight", target, { ...parameters, ...runsAgainFor }, texts),
  });
}

/**
 * Registers the teardown, which erases a host when Pulumi deletes the Command. Creating the Command contacts no host.
 *
 * Pulumi deletes the Command when the host's entry has left the stack file, but also when it replaces the Command. In the second case the
 * host must not be erased, and {@link registerClaim} prevents that.
 */
export function registerTeardown(
  site: StepSite,
  { parameters, hasRegistries, ...options }: StepArgs<"teardown"> & { hasRegistries: boolean },
): remote.Command {
  const { target } = site;
  return command(commandNameOf(site, "teardown"), "teardown", target, options, {
    delete: standardInputStep("teardown", target.host.login.user),
    stdin: standardInput("teardown", target, parameters, { after: teardownProgram(hasRegistries) }),
  });
}

/**
 * Registers the claim: a file on the host that makes the teardown do nothing (docs/develop/design.md#claims).
 *
 * The claim depends on the teardown. So when a host is removed, Pulumi first deletes the claim, which removes the file, and the teardown
 * can then erase the host.
 */
export function registerClaim(site: StepSite, args: StepArgs<"claim">): remote.Command {
  const { target } = site;
  const claim = { ...args, options: pulumi.mergeOptions(args.options, deleteBeforeCreate) };
  return command(commandNameOf(site, "claim"), "claim", target, claim, {
    create: `${standardInputStep("claim", target.host.login.user)} claim`,
    delete: `${standardInputStep("claim", target.host.login.user)} release`,
    stdin: standardInput("claim", target, args.parameters, { after: claimProgram() }),
  });
}

/**
 * Registers the step that lets Prometheus read a host's metrics. When `monitoring` leaves the stack file, Pulumi deletes the Command after
 * all other steps, so the nftables rules that protect the metrics are removed last.
 *
 * @param teardown the host's teardown. When the host itself is removed, the teardown undoes this step, so Pulumi skips `remove-monitoring`.
 */
export function registerMonitoring(
  site: StepSite,
  args: StepArgs<"configure-monitoring">,
  teardown: remote.Command,
): remote.Command {
  const { target } = site;
  const step = "configure-monitoring";
  const options = pulumi.mergeOptions(args.options, {
    ...deleteBeforeCreate,
    deletedWith: teardown,
  });
  const monitoring = { ...args, options };
  return command(commandNameOf(site, step), step, target, monitoring, {
    create: installedStep(step, target.host.login.user),
    delete: installedStep("remove-monitoring", target.host.login.user),
    stdin: standardInput(step, target, args.parameters),
  });
}

/** Makes Pulumi delete the old Command before it creates the new one. In the usual order, the deletion would undo the new one's work. */
const deleteBeforeCreate: pulumi.CustomResourceOptions = { deleteBeforeReplace: true };
