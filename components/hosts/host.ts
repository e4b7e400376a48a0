import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import {
  registerClaim,
  registerMonitoring,
  registerTeardown,
  runPreflight,
  runPreparation,
  runStep,
  type StepInputs,
  type InstalledStepOptions,
  type StepOptions,
  type StepTarget,
} from "../engine/command";
import { loadBalancerOfRole, type Role } from "../../config/facts/topology";
import { connectionOf, loginOf } from "../engine/connection";
import type { CertificatesStep, PrepareStep } from "../steps/steps";
import { isInState } from "../engine/existingResources";
import { machineId } from "./conflicts";
import { monitoringParameters } from "./monitoring";
import { prepareParameters, type HostArgs } from "./preparation";
import { preflightParameters } from "./requirements";

/**
 * One machine: whether it meets the requirements of its role (preflight), who cleans it when it is removed (teardown), what its role
 * needs (prepare), and its keys (certificates).
 *
 * It is not a child of its role's component, so its teardown keeps its identity whatever the host is used for.
 */
export class Host extends pulumi.ComponentResource {
  /** The host's name, which is also its Node's. */
  readonly name: string;
  /** What the logical names of its resources begin with. */
  readonly resourceName: string;
  /** The cluster address. */
  readonly address: string;
  readonly role: Role;
  /** Where steps for this host run. */
  readonly target: StepTarget;
  /** The check that changes nothing; every host's must pass before any host is changed. */
  readonly preflight: remote.Command;

  private readonly args: HostArgs;
  private preparation: remote.Command | undefined;
  private certificates: remote.Command | undefined;

  /** @param name the logical name: the cluster's and the host's. */
  constructor(name: string, args: HostArgs, opts: pulumi.ComponentResourceOptions) {
    const { host, role } = args;
    super("kubeadm-ha:index:Host", name, {}, opts);
    this.args = args;
    this.name = host.name;
    this.resourceName = name;
    this.address = host.address;
    this.role = role;
    this.target = targetOf(args);
    this.preflight = this.check("preflight", "");
    this.registerOutputs();
  }

  /**
   * Checks the host again when the comparison of all preflights suspects a conflict with another host. The preflight has passed and
   * does not run again; this one fails, and so it runs again until the conflict is fixed.
   *
   * @param suspected lines of the preflight's parameter `SUSPECTED`.
   */
  recheck(suspected: string): remote.Command {
    return this.check("recheck", suspected);
  }

  /** An earlier run has checked the host again: what its preflight has printed may be out of date. */
  get wasRechecked(): boolean {
    return isInState(`${this.resourceName}-recheck`);
  }

  /** An earlier run has prepared the host. */
  get wasPrepared(): boolean {
    return isInState(`${this.resourceName}-prepare`);
  }

  private check(suffix: string, suspected: string): remote.Command {
    const { host, role, config, clusterId } = this.args;
    const parameters = preflightParameters(role, config.spec);
    return runPreflight(
      `${this.resourceName}-${suffix}`,
      this.target,
      {
        HOST_NAME: host.name,
        ADDRESS: host.address,
        ROLE: role,
        CLUSTER_ID: clusterId,
        ...parameters,
        SUSPECTED: parameters.SUSPECTED + suspected,
      },
      { parent: this, dependsOn: [], publicOutput: true },
    );
  }

  /**
   * Which machine this is: changes when the machine behind the name does. Without spaces, for it is a word in a line.
   *
   * @param results what the last check of each host has printed, by name.
   * @returns `-` for a host in maintenance: it is the one that it was.
   */
  identity(results: Readonly<Record<string, string>>): string {
    if (this.target.isOutOfReach) return "-";
    return `${machineId(results[this.name] ?? "")}/${this.address}/${this.target.generation}`;
  }

  /** Whether steps for the whole cluster leave the host alone: a word in a line about it. */
  get mode(): "normal" | "maintenance" {
    return this.target.isOutOfReach ? "maintenance" : "normal";
  }

  /** The login user who gets a kubeconfig on this host; empty for nobody. */
  get kubeconfigUser(): string {
    const { loginUserKubeconfig } = this.args.config.spec;
    return this.role === "control-plane" && loginUserKubeconfig ? this.target.host.login.user : "";
  }

  /** The host is ready for its role, and its metrics are protected. */
  get prepared(): remote.Command {
    if (this.preparation === undefined) throw new Error(`${this.name} has not been prepared`);
    return this.preparation;
  }

  /** The host has its keys and certificates. */
  get certificatesInstalled(): remote.Command {
    if (this.certificates === undefined) throw new Error(`${this.name} has no certificates`);
    return this.certificates;
  }

  /**
   * Registers the teardown, claims the host and prepares it, once all hosts are ready to be changed.
   *
   * @param after what must have succeeded before the preparation.
   */
  prepare(hostsReady: pulumi.Resource, after: readonly pulumi.Resource[] = []): remote.Command {
    const teardown = teardownOf(this.resourceName, this.args, {
      parent: this,
      dependsOn: [hostsReady],
    });
    const claim = claimOf(this.resourceName, this.args, { parent: this, dependsOn: [teardown] });
    const { step, inputs } = prepareParameters(this.args);
    const prepared = runPreparation<PrepareStep>(
      `${this.resourceName}-prepare`,
      step,
      this.target,
      inputs,
      { parent: this, dependsOn: [claim, ...after] },
    );
    this.preparation =
      monitoringOf(this.resourceName, this.args, teardown, {
        parent: this,
        dependsOn: [prepared],
      }) ?? prepared;
    return this.preparation;
  }

  /** Installs the keys and certificates of the host's role. */
  installCertificates<S extends CertificatesStep>(
    step: S,
    keys: Omit<StepInputs<S>, "HOST_NAME">,
    options: Pick<InstalledStepOptions, "runsAgainFor" | "publicOutput"> = {},
  ): void {
    this.certificates = runStep(`${this.resourceName}-certificates`, step, this.target, keys, {
      ...options,
      parent: this,
      dependsOn: [this.prepared],
      secret: true,
    });
  }
}

/**
 * A machine that is permanently lost, under its old name: nothing contacts it, and its teardown is dropped instead of run. Its other
 * resources leave the state with this run.
 */
export class LostHost extends pulumi.ComponentResource {
  constructor(
    name: string,
    args: HostArgs,
    hostsReady: pulumi.Resource,
    opts: pulumi.ComponentResourceOptions,
  ) {
    super("kubeadm-ha:index:Host", name, {}, opts);
    const dropped = { retainOnDelete: true };
    const teardown = teardownOf(name, args, {
      parent: this,
      dependsOn: [hostsReady],
      options: dropped,
    });
    const claim = claimOf(name, args, { parent: this, dependsOn: [teardown], options: dropped });
    monitoringOf(name, args, teardown, { parent: this, dependsOn: [claim], options: dropped });
    this.registerOutputs();
  }
}

/** Deletions run without the program and its hooks, so the plugin itself has to retry connections. */
const retriesWithoutHooks = 10;

function targetOf({ host, role, config }: HostArgs, dialErrorLimit?: number): StepTarget {
  return {
    isOutOfReach: host.gone || host.maintenance,
    connection: connectionOf(config, host.name, dialErrorLimit),
    host: { name: host.name, login: loginOf(config, host.name), bastion: config.bastion },
    roles:
      role === "control-plane" && loadBalancerOfRole(role, config.spec)
        ? [role, "load-balancer"]
        : [role],
    generation: host.generation,
  };
}

function teardownOf(resourceName: string, args: HostArgs, options: StepOptions): remote.Command {
  const { host, role, clusterId } = args;
  const target = targetOf(args, retriesWithoutHooks);
  return registerTeardown(
    `${resourceName}-teardown`,
    target,
    {
      HOST_NAME: host.name,
      ROLE: role,
      CLUSTER_ID: clusterId,
      LOGIN_USER: target.host.login.user,
    },
    options,
  );
}

function claimOf(resourceName: string, args: HostArgs, options: StepOptions): remote.Command {
  const target = targetOf(args, retriesWithoutHooks);
  return registerClaim(`${resourceName}-claim`, target, { CLUSTER_ID: args.clusterId }, options);
}

/**
 * What makes the host readable for Prometheus; `undefined` without the setting. If nothing may contact the host now, it keeps what it has:
 * the deletion of this resource would run on it.
 */
function monitoringOf(
  resourceName: string,
  args: HostArgs,
  teardown: remote.Command,
  options: StepOptions,
): remote.Command | undefined {
  const name = `${resourceName}-monitoring`;
  const target = targetOf(args, retriesWithoutHooks);
  const { spec } = args.config;
  if (target.isOutOfReach ? !isInState(name) : spec.monitoring === undefined) return undefined;
  const parameters = monitoringParameters(args.host, args.role, spec);
  return registerMonitoring(name, target, parameters, teardown, options);
}
