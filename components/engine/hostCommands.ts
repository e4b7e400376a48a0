// Registers the Commands that `runStep` cannot: those that run before a host has kubeadm-ha's scripts (the host key and the preflight), and
// those that run something when Pulumi deletes them (the teardown, the claim and the monitoring).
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

/** Registers a Command that prints a host's public key. It runs again after every change that may mean another machine. */
export function readHostKey(name: string, target: StepTarget, order: StepOptions): remote.Command {
  // The plugin can fail with "EOF" if a command ends before its standard input has been sent, so the first `cat` reads that input.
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
  // `bash -s` reads three things: lines that continue as root, the parameters, and the compressed script of the checks.
  const before = withSudo(target.host.name, target.host.login.user);
  const texts = { before, after: packed(preflightProgram(parameters)) };
  return command(commandNameOf(site, "preflight", resource), "preflight", target, options, {
    create: "bash -s",
    stdin: standardInput("preflight", target, { ...parameters, ...runsAgainFor }, texts),
  });
}

/**
 * Registers the teardown, which erases a host when Pulumi deletes the Command, because the host's entry has left the stack file. Creating
 * the Command contacts no host. Pulumi also deletes a Command that it has replaced, and {@link registerClaim} protects the host then.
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
 * The claim depends on the teardown, so when a host is removed, Pulumi deletes the claim first. In a replacement, Pulumi must delete the
 * old claim before it creates the new one, or the deletion would remove the new file.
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
 * all other steps, so the rules that protect the metrics go last. When the host itself is removed, its teardown undoes the step.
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

const deleteBeforeCreate: pulumi.CustomResourceOptions = { deleteBeforeReplace: true };
