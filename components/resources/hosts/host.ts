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
import { machineIdIn } from "./conflicts";
import { configureFirewall } from "./firewall";
import type { Machine } from "./machine";
import { configureRegistries } from "./registries";
import { configureMonitoring, type ClaimedHost } from "./removable";
import { watchRoster } from "./watchRoster";

/**
 * A machine that is prepared for its role. The constructor registers the steps for that: registries, packages and images, the firewall and
 * monitoring. `Machine` is the same host before any change, and is the Pulumi component that these steps belong to.
 */
export class Host {
  /** The host's name in the stack file, which is also the name of its Node. */
  readonly name: string;
  /** The prefix of the logical names of the host's resources, such as `cluster-w1`. */
  readonly resourceName: string;
  /** The address at which the other hosts reach this host. */
  readonly address: string;
  readonly role: Role;
  /** How steps reach this host. */
  readonly target: StepTarget;
  /** The last step of the preparation. A step that depends on it finds the host ready, with its firewall and monitoring if it has those. */
  readonly prepared: remote.Command;

  /**
   * @param protection in a takeover, the resource that carries the setting `protect`. It must exist before anything is changed on the host.
   * @param dependsOn what else must have succeeded before the preparation.
   * @param roster the preflights' outputs and the cluster's CA, for a host that follows the roster.
   */
  constructor(
    readonly machine: Machine,
    { teardown, claim }: ClaimedHost,
    protection: readonly pulumi.Resource[],
    dependsOn: readonly pulumi.Resource[] = [],
    roster?: {
      readonly results: pulumi.Output<Readonly<Record<string, string>>>;
      readonly caCertificate: pulumi.Input<string>;
    },
  ) {
    const { resourceName: name, target } = machine;
    this.name = machine.name;
    this.resourceName = name;
    this.address = machine.address;
    this.role = machine.role;
    this.target = target;

    const parent = machine;
    const registries = configureRegistries(machine, { parent, dependsOn: [claim, ...protection] });
    // The step for registries is optional. Waiting for it includes waiting for the protection.
    const beforePreparation = registries === undefined ? protection : [registries];
    const { step, inputs: parameters } = machine.preparation;
    const { program, acceptsUpload, wasUploaded } = machine;
    const prepared = runPreparation<PrepareStep>(
      name,
      target,
      { step, parameters, program, acceptsUpload, wasUploaded, claim },
      {
        parent,
        dependsOn: [...dependsOn, ...beforePreparation],
      },
    );
    const access = roster && {
      identity: roster.results.apply((results) => this.identity(results)),
      caCertificate: roster.caCertificate,
    };
    const watching = access ? watchRoster(machine, access, prepared) : prepared;
    // The firewall and the monitoring are optional. `this.prepared` is the last of the steps that the host has.
    const withFirewall = configureFirewall(machine, [watching]) ?? watching;
    this.prepared =
      configureMonitoring(machine, teardown, { dependsOn: [withFirewall] }) ?? withFirewall;
  }

  /**
   * Returns a word that changes if another machine gets this host's name: `machine-id/address/generation`. `generation` is a number in the
   * host's entry, which the user raises if a reinstalled machine has kept its machine-id.
   *
   * @param results the output of each host's last preflight, by name.
   * @returns `-` for a host in maintenance (`isOutOfReach`). The steps read `-` as "the same machine as before".
   */
  identity(results: Readonly<Record<string, string>>): string {
    if (this.target.isOutOfReach) return "-";
    return `${machineIdIn(results[this.name] ?? "")}/${this.address}/${this.target.generation}`;
  }

  /**
   * This host as the site of a step for the whole cluster, to be passed to `runStep`. The Command is then named after the cluster, as in
   * `cluster-init`, and so stays the same resource if another host runs the step later.
   */
  get forCluster(): StepSite {
    return { resourceName: this.machine.args.state.cluster, target: this.target };
  }

  /** Whether the host is in maintenance, as a word for the lists of hosts that steps get. */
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

/** Returns the first host that is not in maintenance. That host runs the steps for the whole group. */
export function firstAvailable<T extends { readonly host: Host }>(candidates: readonly T[]): T {
  const first = candidates.find(({ host }) => host.mode === "normal");
  if (first === undefined) throw new Error("validation requires a host that is not in maintenance");
  return first;
}
