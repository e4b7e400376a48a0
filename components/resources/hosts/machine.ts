import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { ipv6AddressOf } from "../../../config/facts/dualStack";
import { specOfHost } from "../../../config/facts/ownSettings";
import { adoptionDigestOf, type Role } from "../../../config/facts/topology";
import type { StepTarget } from "../../engine/command";
import { runPreflight } from "../../engine/hostCommands";
import { preparationOf, type Program } from "../../programs/bundle";
import { prepareParameters, type PrepareParameters } from "../../render/hosts/preparation";
import { preflightParameters } from "../../render/hosts/requirements";
import { yesIf } from "../../steps/definition";
import { targetOf, type HostArgs } from "./hostArgs";

/**
 * The type of the component that is the parent of a host's own resources. It is not a child of its role's component, so its teardown
 * keeps its identity whatever the host is used for.
 */
export const hostType = "kubeadm-ha:index:Host";

/** A machine before anything is changed on it: it is checked against the requirements of its role. */
export class Machine extends pulumi.ComponentResource {
  /** The host's name, which is also its Node's. */
  readonly name: string;
  /** The cluster address. */
  readonly address: string;
  readonly role: Role;
  /** Where steps for this machine run. */
  readonly target: StepTarget;
  /** The step that prepares it for its role. */
  readonly preparation: PrepareParameters<pulumi.Input<string>>;
  /** The program of that step. */
  readonly program: Program;
  /** The check that changes nothing. Every machine's must pass before any is changed. */
  readonly preflight: remote.Command;

  /**
   * @param resourceName what the logical names of its resources begin with: the cluster's name and the host's.
   * @param after what must have succeeded before the machine is contacted.
   */
  constructor(
    readonly resourceName: string,
    readonly args: HostArgs,
    opts: pulumi.ComponentResourceOptions,
    private readonly after?: pulumi.Resource,
  ) {
    super(hostType, resourceName, {}, opts);
    this.name = args.host.name;
    this.address = args.host.address;
    this.role = args.role;
    this.target = targetOf(args);
    this.preparation = prepareParameters(args);
    this.program = preparationOf(this.preparation.step, this.target.roles);
    this.preflight = this.check("preflight", "");
    this.registerOutputs();
  }

  /**
   * Checks the machine again when the comparison of all preflights suspects a conflict with another one. The preflight has passed and
   * does not run again; this check fails, and so it runs again until the conflict is fixed.
   *
   * @param suspected lines of the preflight's parameter `SUSPECTED`.
   */
  recheck(suspected: string): remote.Command {
    return this.check("recheck", suspected);
  }

  /** Whether the preflight has found that {@link program} can be uploaded: see `announce_sftp`. */
  get acceptsUpload(): pulumi.Input<boolean> {
    if (!this.args.config.spec.ssh.sftp) return false;
    return this.preflight.stdout.apply((printed = "") => printed.startsWith("sftp yes\n"));
  }

  /** An earlier run has checked the machine again, so what its preflight has printed may be out of date. */
  get wasRechecked(): boolean {
    return this.args.state.has(`${this.name}-recheck`);
  }

  /** An earlier run has uploaded the program of the preparation. */
  get wasUploaded(): boolean {
    return this.args.state.has(`${this.name}-upload`);
  }

  /** An earlier run has prepared the machine. */
  get wasPrepared(): boolean {
    return this.args.state.has(`${this.name}-prepare`);
  }

  private check(resource: "preflight" | "recheck", suspected: string): remote.Command {
    const { host, role, config, clusterId } = this.args;
    const parameters = preflightParameters(role, specOfHost(config.spec, host));
    return runPreflight(this, {
      resource,
      parameters: {
        ADDRESS: host.address,
        ROLE: role,
        CLUSTER_ID: clusterId,
        ...parameters,
        IPV6_ADDRESS: ipv6AddressOf(host),
        ADOPT: adoptionDigestOf(config.spec, host.name),
        ENDPOINT_MOVES: yesIf(config.movesEndpoint === true && role === "control-plane"),
        SUSPECTED: parameters.SUSPECTED + suspected,
      },
      parent: this,
      dependsOn: [this.after],
      publicOutput: true,
      // SFTP may have been turned off since the last upload.
      runsAgainFor: { PROGRAM_DIGEST: this.program.digest },
    });
  }
}
