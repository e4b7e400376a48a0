// The Commands that come before a host has scripts, or that run something when they are deleted.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { claimProgram, preflightProgram, teardownProgram } from "../programs/bundle";
import { packed } from "../programs/packed";
import { broughtStep, installedStep, withSudo } from "../programs/stepCommand";
import {
  command,
  machineInput,
  nameOf,
  standardInput,
  type StepArgs,
  type StepOptions,
  type StepSite,
  type StepTarget,
} from "./command";

/** Where sshd has the key that Pulumi checks. Every user can read it. */
export const hostKeyFile = "/etc/ssh/ssh_host_ed25519_key.pub";

/** Prints a host's public key. It runs again for whatever may mean another machine. */
export function readHostKey(name: string, target: StepTarget, order: StepOptions): remote.Command {
  // The plugin can fail with "EOF" if a command ends before its standard input has been sent.
  const create = `cat >/dev/null && cat ${hostKeyFile}`;
  const script = { create, stdin: pulumi.output(machineInput(target)) };
  return command(name, "host-key", target, { ...order, publicOutput: true }, script);
}

/** Runs the preflight. It is the first to use sudo on a host, so it also explains what sudo refuses. */
export function runPreflight(
  site: StepSite,
  { resource, parameters, runsAgainFor, ...options }: StepArgs<"preflight">,
): remote.Command {
  const { target } = site;
  const before = withSudo(target.host.name, target.host.login.user);
  const texts = { before, after: packed(preflightProgram(parameters)) };
  return command(nameOf(site, "preflight", resource), "preflight", target, options, {
    create: "bash -s",
    stdin: standardInput("preflight", target, { ...parameters, ...runsAgainFor }, texts),
  });
}

/**
 * Registers what cleans a host when its entry leaves the stack file. Before that nothing runs, and the host is not contacted. Pulumi
 * also runs it after it has replaced the resource: {@link registerClaim} keeps the host from being cleaned then.
 */
export function registerTeardown(
  site: StepSite,
  { parameters, hasRegistries, ...options }: StepArgs<"teardown"> & { hasRegistries: boolean },
): remote.Command {
  const { target } = site;
  return command(nameOf(site, "teardown"), "teardown", target, options, {
    delete: broughtStep("teardown", target.host.login.user),
    stdin: standardInput("teardown", target, parameters, { after: teardownProgram(hasRegistries) }),
  });
}

/**
 * Registers the stack's claim on a host, without which a teardown would clean it. It depends on the teardown, and so is
 * released before that runs. When it is replaced, it is released and made again at once, because nothing may be deleted
 * after its replacement is there (docs/develop/design.md#claims).
 */
export function registerClaim(site: StepSite, args: StepArgs<"claim">): remote.Command {
  const { target } = site;
  const claim = { ...args, options: pulumi.mergeOptions(args.options, replacedInPlace) };
  return command(nameOf(site, "claim"), "claim", target, claim, {
    create: `${broughtStep("claim", target.host.login.user)} claim`,
    delete: `${broughtStep("claim", target.host.login.user)} release`,
    stdin: standardInput("claim", target, args.parameters, { after: claimProgram() }),
  });
}

/**
 * Makes a host readable for Prometheus, until the stack file no longer has `monitoring`. Pulumi then deletes the resource when everything else
 * has ended, so the rules that protect the metrics go last. When the host itself is removed, its teardown does it.
 *
 * @param teardown the host's.
 */
export function registerMonitoring(
  site: StepSite,
  args: StepArgs<"configure-monitoring">,
  teardown: remote.Command,
): remote.Command {
  const { target } = site;
  const step = "configure-monitoring";
  const options = pulumi.mergeOptions(args.options, { ...replacedInPlace, deletedWith: teardown });
  const monitoring = { ...args, options };
  return command(nameOf(site, step), step, target, monitoring, {
    create: installedStep(step, target.host.login.user),
    delete: installedStep("remove-monitoring", target.host.login.user),
    stdin: standardInput(step, target, args.parameters),
  });
}

const replacedInPlace: pulumi.CustomResourceOptions = { deleteBeforeReplace: true };
