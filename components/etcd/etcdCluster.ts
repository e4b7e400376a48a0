import { createHash } from "node:crypto";

import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { ExternalEtcdSpec, Spec } from "../../config/schema/spec";
import { etcdVersionOf } from "../../config/facts/topology";
import type { Host } from "../hosts/host";
import type { Hosts } from "../hosts/hosts";
import type { Leaf } from "../pki/certificates";
import type { ClusterPki } from "../pki/clusterPki";
import { EtcdPki } from "./etcdPki";
import { joinedAs, outputOf } from "../steps/ownOutput";
import { runStep, type StepInputs } from "../engine/command";
import { etcdEnvironment, etcdUnit } from "./render/member";
import { hostLines } from "../steps/hostLines";
import { prepareRestore, restoreId } from "./restore";

/** What an {@link EtcdCluster} needs. */
export interface EtcdClusterArgs {
  readonly spec: Spec;
  /** The stack file's `etcd`. */
  readonly etcd: ExternalEtcdSpec;
  readonly pki: ClusterPki;
  readonly hosts: Hosts;
  /** What the members know about backups (secret). */
  readonly backupSettings: pulumi.Input<string>;
}

/**
 * etcd on dedicated hosts. It is initialized once, by a resource that never changes again. Then every member joins, one after the
 * other: as a learner that is promoted when it is in sync. A join does nothing on a host that is a member already.
 */
export class EtcdCluster extends pulumi.ComponentResource {
  /** The wanted members are recorded; what would cost etcd its majority has been refused. */
  readonly membersChecked: remote.Command;
  /** The hosts, each with its join, after which it is a healthy member. */
  readonly members: readonly { readonly host: Host; readonly joined: remote.Command }[];
  /** How API servers log in. */
  readonly apiServerClient: Leaf;
  /** The id of the last restore; empty for none. */
  private readonly restoreId: string;

  private readonly name: string;
  private readonly args: EtcdClusterArgs;
  /** etcd's exact version. */
  private readonly version: string;
  /** The members' hosts, in the order of the stack file. */
  private readonly hosts: readonly Host[];
  private readonly pki: EtcdPki;

  constructor(name: string, args: EtcdClusterArgs, opts: pulumi.ComponentResourceOptions) {
    super("kubeadm-ha:index:EtcdCluster", name, {}, opts);
    this.name = name;
    this.args = args;
    const { spec, etcd, pki, hosts, backupSettings } = args;
    this.version = etcdVersionOf(spec, etcd);
    this.hosts = hosts.of(etcd.hosts);
    const pkiArgs = { etcd, authority: pki.etcdAuthority, hostsReady: hosts.ready };
    this.pki = new EtcdPki(name, pkiArgs, { parent: this });
    this.apiServerClient = this.pki.apiServerClient;
    for (const host of this.hosts) {
      host.installCertificates("certificates-etcd", {
        ...this.pki.hostCertificates(host.name),
        BACKUP_SETTINGS: backupSettings,
      });
    }
    const first = this.firstHost();
    const initialized = runStep(`${name}-init`, "init-etcd", first.target, this.member(first), {
      parent: this,
      dependsOn: [first.certificatesInstalled],
      // Whatever changes later: a cluster is initialized once.
      options: { ignoreChanges: ["*"] },
    });
    const members = hosts.results.apply((results) =>
      this.hosts.map((host) => `${host.name} ${host.address} ${host.identity(results)}\n`).join(""),
    );
    const restore = prepareRestore(name, spec.restore, this.hosts, { parent: this, initialized });
    this.restoreId = restoreId(spec.restore);
    const restored =
      restore &&
      runStep(
        `${name}-restore`,
        "restore-etcd",
        restore.host.target,
        {
          ...this.member(restore.host),
          MEMBERS: members,
          FROM: restore.from,
          RESTORE: this.restoreId,
        },
        { parent: this, dependsOn: restore.prepared },
      );
    this.membersChecked = runStep(
      `${name}-check-members`,
      "check-etcd-members",
      first.target,
      {
        CLUSTER_ID: pki.clusterId,
        ETCD_VERSION: this.version,
        // Before it changes, a snapshot is created.
        KUBERNETES_VERSION: spec.kubernetes.version,
        MEMBERS: members,
      },
      {
        parent: this,
        runsAgainFor: { RESTORED: this.restoreId },
        dependsOn: [initialized, first.certificatesInstalled, restored],
        publicOutput: true,
      },
    );
    const joins: { readonly host: Host; readonly joined: remote.Command }[] = [];
    for (const host of this.hosts) {
      joins.push({ host, joined: this.join(host, joins.at(-1)?.joined) });
    }
    this.members = joins;
    this.registerOutputs();
  }

  /** Changes when members were removed. */
  get membersRemoved(): pulumi.Output<string> {
    return outputOf(this.membersChecked).apply((printed) => (printed.includes(" ") ? printed : ""));
  }

  /** All joins. */
  get joined(): readonly remote.Command[] {
    return this.members.map(({ joined }) => joined);
  }

  /**
   * Removes the members that the stack file no longer has, and verifies that the others are healthy.
   *
   * @param after the API servers' updates: no API server may use the removed members any more.
   * @returns a Command that prints the members' ids, one a line, and behind it the name of one that does not serve.
   */
  reconcileMembers(after: readonly remote.Command[]): remote.Command {
    const first = this.firstHost();
    return runStep(
      `${this.name}-reconcile-members`,
      "reconcile-etcd-members",
      first.target,
      {
        CLUSTER_ID: this.args.pki.clusterId,
        MEMBERS: pulumi.concat(
          ...this.members.map(
            ({ host: { name, address, mode }, joined }) =>
              pulumi.interpolate`${name} ${address} ${joinedAs(joined)} ${mode}\n`,
          ),
        ),
      },
      {
        parent: this,
        dependsOn: [...this.joined, ...after],
        publicOutput: true,
        runsAgainFor: {
          // Hosts that joined or were removed in a failed run change nothing else here if the stack file is as it was before.
          CHECKED: this.membersChecked.stdout,
          RESTORED: this.restoreId,
        },
      },
    );
  }

  private join(host: Host, previous: remote.Command | undefined): remote.Command {
    return runStep(`${host.resourceName}-join`, "join-etcd", host.target, this.member(host), {
      parent: this,
      runsAgainFor: {
        // Members get renewed certificates one after the other.
        CERTIFICATES: this.pki
          .memberCertificates(host.name)
          .apply((certificates) => certificates.map(sha256).join(" ")),
        RESTORED: this.restoreId,
      },
      dependsOn: [host.certificatesInstalled, previous ?? this.membersChecked],
      publicOutput: true,
    });
  }

  private member(host: Host): Omit<StepInputs<"init-etcd">, "HOST_NAME"> {
    const { version } = this;
    const { spec, etcd, pki } = this.args;
    const { name, address } = host;
    const isMonitored = spec.monitoring !== undefined;
    return {
      ADDRESS: address,
      CLUSTER_ID: pki.clusterId,
      ETCD_VERSION: version,
      ETCD_ENVIRONMENT: etcdEnvironment({ ...etcd, version, name, address, isMonitored }),
      ETCD_UNIT: etcdUnit({ version, service: etcd.service }),
      MEMBERS: hostLines(this.hosts),
    };
  }

  /** Runs the steps for the whole etcd cluster. */
  private firstHost(): Host {
    const first = this.hosts.find(({ mode }) => mode === "normal");
    if (first === undefined) throw new Error("validation accepts no etcd without a host");
    return first;
  }
}

function sha256(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}
