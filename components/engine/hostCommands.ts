// The Commands that bring their own program, or run something when they are deleted.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { claimProgram, preflightProgram, registryProgram, teardownProgram } from "../steps/bundle";
import { packed } from "../steps/packed";
import { asRoot, installedStep, withSudo } from "../steps/stepCommand";
import type { RegistryStep } from "../steps/steps";
import {
  command,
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
    { create: `cat ${hostKeyFile}`, stdin: standardInput(target, {}) },
  );
}

/** Runs the preflight. It is the first to use sudo on a host, so it also explains what sudo refuses. */
export function runPreflight(
  name: string,
  target: StepTarget,
  parameters: StepInputs<"preflight">,
  options: RepeatedStepOptions,
): remote.Command {
  return command(name, "preflight", target, options, {
    create: "bash -s",
    stdin: standardInput(
      target,
      { ...parameters, ...options.runsAgainFor },
      {
        before: withSudo(target.host.name, target.host.login.user),
        after: packed(preflightProgram(parameters)),
      },
    ),
  });
}

/** Runs a step for `registries` whenever its parameters change. They have passwords, so its whole input is secret. */
export function runRegistryStep<S extends RegistryStep>(
  name: string,
  step: S,
  target: StepTarget,
  parameters: Omit<StepInputs<S>, "HOST_NAME">,
  options: StepOptions,
): remote.Command {
  const all = { HOST_NAME: target.host.name, ...parameters };
  return command(
    name,
    step,
    target,
    { ...options, secret: true },
    {
      create: `${asRoot(step, target.host.login.user)} bash -s`,
      stdin: standardInput(target, all, { after: registryProgram(step) }),
    },
  );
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
  return command(name, "teardown", target, options, {
    delete: `${asRoot("teardown", target.host.login.user)} bash -s`,
    stdin: standardInput(target, parameters, { after: teardownProgram(hasRegistries) }),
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
    create: `${asRoot("claim", target.host.login.user)} bash -s claim`,
    delete: `${asRoot("claim", target.host.login.user)} bash -s release`,
    stdin: standardInput(target, parameters, { after: claimProgram() }),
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
  const { user } = target.host.login;
  const own = { ...replacedInPlace, deletedWith: teardown };
  return command(
    name,
    "configure-monitoring",
    target,
    { ...options, options: pulumi.mergeOptions(options.options, own) },
    {
      create: installedStep("configure-monitoring", user),
      delete: installedStep("remove-monitoring", user),
      stdin: standardInput(target, parameters),
    },
  );
}

const replacedInPlace: pulumi.CustomResourceOptions = { deleteBeforeReplace: true };
