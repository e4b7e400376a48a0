import type { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";

import type { Role } from "../../../config/facts/topology";
import {
  runStep,
  type StepArgs,
  type StepInputs,
  type StepSite,
  type StepTarget,
} from "../../engine/command";
import { runPreparation } from "../../engine/preparation";
import type { CertificatesStep, PrepareStep } from "../../steps/steps";
import { machineId } from "./conflicts";
import { configureFirewall } from "./firewall";
import type { Machine } from "./machine";
import { configureRegistries } from "./registries";
import { monitoringOf, type Claimed } from "./removable";

/** A machine that the stack has claimed and prepared for its role. It is cleaned when its entry leaves the stack file. */
export class Host {
  /** The host's name, which is also its Node's. */
  readonly name: string;
  /** What the logical names of its resources begin with. */
  readonly resourceName: string;
  /** The cluster address. */
  readonly address: string;
  readonly role: Role;
  /** Where steps for this host run. */
  readonly target: StepTarget;
  /** The host is ready for its role, and its ports and metrics are protected. */
  readonly prepared: remote.Command;

  /**
   * @param protection what must exist before anything is changed on the host.
   * @param dependsOn what else must have succeeded before the preparation.
   */
  constructor(
    readonly machine: Machine,
    { teardown, claim }: Claimed,
    protection: readonly pulumi.Resource[],
    dependsOn: readonly pulumi.Resource[] = [],
  ) {
    const { resourceName: name, target } = machine;
    this.name = machine.name;
    this.resourceName = name;
    this.address = machine.address;
    this.role = machine.role;
    this.target = target;

    const parent = machine;
    const registries = configureRegistries(machine, { parent, dependsOn: [claim, ...protection] });
    const { step, inputs: parameters } = machine.preparation;
    const { program, acceptsUpload, wasUploaded } = machine;
    const prepared = runPreparation<PrepareStep>(
      name,
      target,
      { step, parameters, program, acceptsUpload, wasUploaded, claim },
      {
        parent,
        dependsOn: [...dependsOn, ...(registries === undefined ? protection : [registries])],
      },
    );
    const withFirewall = configureFirewall(machine, [prepared]) ?? prepared;
    this.prepared = monitoringOf(machine, teardown, { dependsOn: [withFirewall] }) ?? withFirewall;
  }

  /**
   * Which machine this is: changes when the machine behind the name does. It has no spaces, for it is a word in a line.
   *
   * @param results what the last check of each host has printed, by name.
   * @returns `-` for a host in maintenance, which counts as the machine that it was.
   */
  identity(results: Readonly<Record<string, string>>): string {
    if (this.target.isOutOfReach) return "-";
    return `${machineId(results[this.name] ?? "")}/${this.address}/${this.target.generation}`;
  }

  /** Where a step for the whole cluster runs on this host. Its Command has no host's name, so another host can take the step over. */
  get forCluster(): StepSite {
    return { resourceName: this.machine.args.state.cluster, target: this.target };
  }

  /** Whether steps for the whole cluster leave the host alone: a word in a line about it. */
  get mode(): "normal" | "maintenance" {
    return this.target.isOutOfReach ? "maintenance" : "normal";
  }

  /** The login user who gets a kubeconfig on this host; empty for nobody. */
  get kubeconfigUser(): string {
    const { loginUserKubeconfig } = this.machine.args.config.spec;
    return this.role === "control-plane" && loginUserKubeconfig ? this.target.host.login.user : "";
  }

  /** Installs the secrets of the host's role: keys and certificates, and with them passwords and files. */
  installSecrets<S extends CertificatesStep>(
    step: S,
    secrets: StepInputs<S>,
    options: Partial<Pick<StepArgs<S>, "runsAgainFor" | "publicOutput" | "dependsOn">> = {},
  ): remote.Command {
    return runStep(this, step, {
      parameters: secrets,
      ...options,
      parent: this.machine,
      dependsOn: [this.prepared, ...(options.dependsOn ?? [])],
      secret: true,
    });
  }
}

/** A host, and the Command after which it has the secrets of its role. */
export interface HostWithSecrets {
  readonly host: Host;
  readonly secretsInstalled: remote.Command;
}

/** The first that is not in maintenance. It runs the steps for all of them. */
export function firstAvailable<T extends { readonly host: Host }>(candidates: readonly T[]): T {
  const first = candidates.find(({ host }) => host.mode === "normal");
  if (first === undefined) throw new Error("validation requires a host that is not in maintenance");
  return first;
}
