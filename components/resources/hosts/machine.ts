import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { ipv6AddressOf } from "../../../config/facts/dualStack";
import { specWithOverrides } from "../../../config/facts/ownSettings";
import { adoptionDigestOf, type Role } from "../../../config/facts/topology";
import type { StepTarget } from "../../engine/command";
import { runPreflight } from "../../engine/hostCommands";
import { preparationOf, type Program } from "../../programs/bundle";
import { prepareParameters, type PrepareParameters } from "../../render/hosts/preparation";
import { preflightParameters } from "../../render/hosts/requirements";
import { yesIf } from "../../steps/definition";
import { targetOf, type HostArgs } from "./hostArgs";

/**
 * The Pulumi type of `Machine`, which is the parent of a host's resources, including its teardown. Deleting the teardown erases the host,
 * so the teardown's URN must not change with the host's role. That is why a `Machine` is no child of a component such as `WorkerNode`.
 */
export const hostType = "kubeadm-ha:index:Host";

/**
 * A host before anything is changed on it. Its preflight checks it against the requirements of its role. The separate class `Host` then
 * prepares it.
 */
export class Machine extends pulumi.ComponentResource {
  /** The host's name in the stack file, which is also the name of its Node. */
  readonly name: string;
  /** The address at which the other hosts reach this host. */
  readonly address: string;
  readonly role: Role;
  /** How steps reach this machine. */
  readonly target: StepTarget;
  /** The name and the parameters of the step that will prepare the machine for its role. */
  readonly preparation: PrepareParameters<pulumi.Input<string>>;
  /** The bundle of scripts that the preparation runs. */
  readonly program: Program;
  /** The step that checks the requirements, and changes nothing. All preflights must pass before any machine is changed. */
  readonly preflight: remote.Command;

  /**
   * @param resourceName the prefix of the logical names of the machine's resources, such as `cluster-w1`.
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
   * Registers a second preflight, for a machine that seems to conflict with another, for example because both have the same identity.
   * Such a conflict only shows when the outputs of all first preflights are compared. Those outputs may be old, because Pulumi does not
   * repeat a step that has passed. The second preflight looks again, and fails in each run until the conflict is fixed.
   *
   * @param suspected a line `KIND VALUE OTHER-HOST` for each conflict, which is added to the preflight's parameter `SUSPECTED`.
   */
  recheck(suspected: string): remote.Command {
    return this.check("recheck", suspected);
  }

  /** Whether {@link program} can be uploaded by SFTP. The preflight's function `announce_sftp` prints that in its first line. */
  get acceptsUpload(): pulumi.Input<boolean> {
    if (!this.args.config.spec.ssh.sftp) return false;
    return this.preflight.stdout.apply((printed = "") => printed.startsWith("sftp yes\n"));
  }

  /** Whether an earlier run has checked the machine a second time, so that the first preflight's output may be out of date. */
  get wasRechecked(): boolean {
    return this.args.state.has(`${this.name}-recheck`);
  }

  /** Whether an earlier run has uploaded the program of the preparation. */
  get wasUploaded(): boolean {
    return this.args.state.has(`${this.name}-upload`);
  }

  /** Whether an earlier run has prepared the machine. */
  get wasPrepared(): boolean {
    return this.args.state.has(`${this.name}-prepare`);
  }

  /** Registers a preflight, whose name in Pulumi ends with `resource`. The host's own settings count for its requirements. */
  private check(resource: "preflight" | "recheck", suspected: string): remote.Command {
    const { host, role, config, clusterId, state, isFirewallPostponed } = this.args;
    const parameters = preflightParameters(role, specWithOverrides(config.spec, host));
    return runPreflight(this, {
      resource,
      parameters: {
        ADDRESS: host.address,
        ROLE: role,
        CLUSTER_ID: clusterId,
        ...parameters,
        // With its previous list of peers, the preflight has no reason to contact a host that is down.
        ...(isFirewallPostponed && {
          FIREWALL_PEERS: state.applied(`${host.name}-${resource}`)?.FIREWALL_PEERS,
        }),
        IPV6_ADDRESS: ipv6AddressOf(host),
        ADOPT: adoptionDigestOf(config.spec, host.name),
        ENDPOINT_MOVES: yesIf(config.movesEndpoint === true && role === "control-plane"),
        SUSPECTED: parameters.SUSPECTED + suspected,
      },
      parent: this,
      dependsOn: [this.after],
      publicOutput: true,
      // Changed scripts must be uploaded again. The preflight runs again before that, to find out whether the host still accepts SFTP.
      runsAgainFor: { PROGRAM_DIGEST: this.program.digest },
    });
  }
}
