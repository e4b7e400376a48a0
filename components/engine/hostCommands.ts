// The Commands that come before a host has scripts, or that run something when they are deleted.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { claimProgram, preflightProgram, teardownProgram } from "../programs/bundle";
import { packed } from "../programs/compact";
import { broughtStep, installedStep, withSudo } from "../programs/stepCommand";
import {
  command,
  machineInput,
  standardInput,
  type RepeatedStepOptions,
  type StepInputs,
  type StepOptions,
  type StepTarget,
} from "./command";

/** Where sshd has the key that Pulumi checks. Every user can read it. */
export const hostKeyFile = "/etc/ssh/ssh_host_ed25519_key.pub";

/** Prints a host's public key. It runs again for whatever may mean another machine. */
export function readHostKey(
  name: string,
  target: StepTarget,
  options: StepOptions,
): remote.Command {
  return command(
    name,
    "host-key",
    target,
    { ...options, publicOutput: true },
    { create: `cat ${hostKeyFile}`, stdin: pulumi.output(machineInput(target)) },
  );
}

/** Runs the preflight. It is the first to use sudo on a host, so it also explains what sudo refuses. */
export function runPreflight(
  name: string,
  target: StepTarget,
  parameters: StepInputs<"preflight">,
  options: RepeatedStepOptions<"preflight">,
): remote.Command {
  return command(name, "preflight", target, options, {
    create: "bash -s",
    stdin: standardInput(
      "preflight",
      target,
      { HOST_NAME: target.host.name, ...parameters, ...options.runsAgainFor },
      {
        before: withSudo(target.host.name, target.host.login.user),
        after: packed(preflightProgram(parameters)),
      },
    ),
  });
}

/**
 * Registers what cleans a host when its entry leaves the stack file. Before that nothing runs, and the host is not contacted. Pulumi
 * also runs it after it has replaced the resource: {@link registerClaim} keeps the host from being cleaned then.
 */
export function registerTeardown(
  name: string,
  target: StepTarget,
  parameters: StepInputs<"teardown">,
  { hasRegistries, ...options }: StepOptions & { readonly hasRegistries: boolean },
): remote.Command {
  const values = { HOST_NAME: target.host.name, ...parameters };
  return command(name, "teardown", target, options, {
    delete: broughtStep("teardown", target.host.login.user),
    stdin: standardInput("teardown", target, values, { after: teardownProgram(hasRegistries) }),
  });
}

/**
 * Registers the stack's claim on a host, without which a teardown would clean it. It depends on the teardown, and so is
 * released before that runs. When it is replaced, it is released and made again at once, because nothing may be deleted
 * after its replacement is there (docs/develop/design.md#claims).
 */
export function registerClaim(
  name: string,
  target: StepTarget,
  parameters: StepInputs<"claim">,
  options: StepOptions,
): remote.Command {
  const claim = { ...options, options: pulumi.mergeOptions(options.options, replacedInPlace) };
  return command(name, "claim", target, claim, {
    create: `${broughtStep("claim", target.host.login.user)} claim`,
    delete: `${broughtStep("claim", target.host.login.user)} release`,
    stdin: standardInput("claim", target, parameters, { after: claimProgram() }),
  });
}

/**
 * Makes a host readable for Prometheus, until the stack file no longer has `monitoring`. Pulumi then deletes the resource when everything else
 * has ended, so the rules that protect the metrics go last. When the host itself is removed, its teardown does it.
 *
 * @param teardown the host's.
 */
export function registerMonitoring(
  name: string,
  target: StepTarget,
  parameters: StepInputs<"configure-monitoring">,
  teardown: remote.Command,
  options: StepOptions,
): remote.Command {
  const {
    name: hostName,
    login: { user },
  } = target.host;
  const own = { ...replacedInPlace, deletedWith: teardown };
  return command(
    name,
    "configure-monitoring",
    target,
    { ...options, options: pulumi.mergeOptions(options.options, own) },
    {
      create: installedStep("configure-monitoring", user),
      delete: installedStep("remove-monitoring", user),
      stdin: standardInput("configure-monitoring", target, { HOST_NAME: hostName, ...parameters }),
    },
  );
}

const replacedInPlace: pulumi.CustomResourceOptions = { deleteBeforeReplace: true };
