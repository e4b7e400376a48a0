// The Pulumi component for `etcd.topology: external`.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { etcdChecksumsOf } from "../config/checks/localFileProblems";
import { etcdVersionOf, type HostEntry } from "../config/facts/topology";
import type { ClusterConfig } from "../config/clusterConfig";
import type { ExternalEtcdSpec, Spec } from "../config/schema/spec";
import { runStep, type Dependencies, type StepInputs } from "./engine/command";
import { LastingPart } from "./engine/part";
import { digestOf } from "./engine/placeholders";
import { printedIdOf, outputOf } from "./engine/printed";
import { memberParameters } from "./render/etcd/parameters";
import { etcdDownload, proxyExceptions } from "./render/hosts/preparation";
import { keysParameters } from "./render/keys/parameters";
import { replaceEtcdCa } from "./resources/etcd/caReplacement";
import type { EtcdMember } from "./resources/etcd/etcdBackups";
import { EtcdPki } from "./resources/etcd/etcdPki";
import { onlyOnce, prepareRestore } from "./resources/etcd/restore";
import { firstAvailable, type Host, type HostWithSecrets } from "./resources/hosts/host";
import type { Hosts } from "./resources/hosts/hosts";
import type { ExternalEtcd } from "./resources/kubernetes/clusterContext";
import type { Leaf } from "./resources/pki/certificates";
import type { ClusterPki } from "./resources/pki/clusterPki";
import { intermediateEtcd, type IntermediateEtcd } from "./state/intermediateEtcd";
import { removedMembers } from "./state/removedMembers";
import { lastRestoreId } from "./state/restoreProgress";
import type { StackState } from "./state/state";
import { yesIf } from "./steps/definition";
import { etcdMemberLines, joinedEtcdLines } from "./text/records";

/** What an {@link EtcdCluster} needs. */
export interface EtcdClusterArgs {
  /** The settings of the whole cluster. */
  readonly spec: Spec;
  /** The section `etcd` of these settings, which lists the members. */
  readonly etcd: ExternalEtcdSpec;
  /** What earlier runs have done. */
  readonly state: StackState;
  /** The stack's settings with the hosts' logins, for a restore that copies a snapshot between hosts. */
  readonly config: ClusterConfig;
  /** The cluster's id, and the CA that issues etcd's certificates. */
  readonly pki: ClusterPki;
  /** All prepared hosts of the cluster. The control plane nodes are needed too, because they are etcd's clients. */
  readonly hosts: Hosts;
  /** The entries with `gone: true`, whose machines must not be contacted. */
  readonly lostHosts: readonly HostEntry[];
  /** The resources after which the API's endpoint accepts connections. A restore and the replacement of a lost CA wait for them. */
  readonly endpointReady: readonly pulumi.Resource[];
  /** The backup repository and its credentials, as the members' hosts get them (secret). */
  readonly backupSettings: pulumi.Input<string>;
}

/**
 * An external etcd: a cluster on dedicated hosts, with one member on each.
 *
 * The first member is initialized once, or a running etcd is taken over once. Then one member after the other joins as a learner, and is
 * promoted when it is in sync. On a host that is a member already, the join only applies a new version, settings or certificates.
 * Members that have left the stack file are removed later in the run, by {@link reconcileMembers}.
 */
export class EtcdCluster extends LastingPart implements ExternalEtcd {
  /** The step that records the wanted members, and refuses a change that would cost etcd its quorum. */
  readonly membersChecked: remote.Command;
  /** The client certificate with which the API servers log in to etcd. */
  readonly apiServerClient: Leaf;
  /** The last step of the replacement of a lost CA, if there is one. */
  readonly caReplaced: remote.Command | undefined;
  /** With the setting `adopt`, the step that takes the running etcd over. */
  readonly takenOver: remote.Command | undefined;
  /** The hosts, each with the join after which it is a healthy member. */
  readonly members: readonly EtcdMember[];

  /** The id of the last restore; empty if there has been no restore. Steps have it as `RESTORED`, to run again after each restore. */
  private readonly restoreId: string;
  /** etcd's exact version. */
  private readonly version: string;
  /** The members' hosts, in the order of the stack file. */
  private readonly memberHosts: readonly Host[];
  /** The certificates of etcd's members and clients. */
  private readonly etcdPki: EtcdPki;
  /** The patch release that members must run before they get the next minor version, if an upgrade needs one. */
  private readonly intermediate: IntermediateEtcd | undefined;

  constructor(
    private readonly name: string,
    private readonly args: EtcdClusterArgs,
    opts: pulumi.ComponentResourceOptions,
  ) {
    super("EtcdCluster", name, {}, opts);
    const { spec, etcd, state, hosts } = args;
    this.version = etcdVersionOf(spec, etcd);
    this.intermediate = intermediateEtcd(state, spec);
    this.restoreId = lastRestoreId(state, "etcd-check-members", spec.restore);
    this.memberHosts = hosts.of(etcd.hosts);

    this.etcdPki = this.createCertificates();
    this.caReplaced = this.replaceLostCa();
    const members = this.memberHosts.map((host) => this.installSecrets(host));
    const first = firstAvailable(members);
    const initialized = this.initializeOn(first);
    const restored = this.restore(members, initialized);
    this.membersChecked = this.checkMembers(first, [initialized, restored]);
    const readyForJoins = this.installIntermediateOnAll(members);
    this.members = this.joinAll(members, readyForJoins);

    this.apiServerClient = this.etcdPki.apiServerClient;
    this.takenOver = spec.adopt === undefined ? undefined : initialized;
  }

  /** A text that changes when the stack file drops members, so that the API servers' updates run again and stop using them. */
  get membersRemoved(): pulumi.Output<string> {
    return outputOf(this.membersChecked).apply((printed) =>
      droppedMembersIn(printed).length > 0 ? printed : "",
    );
  }

  /** The members' joins, after which all members are healthy. */
  get joined(): readonly remote.Command[] {
    return this.members.map(({ joined }) => joined);
  }

  /**
   * Removes the members that the stack file no longer has, and verifies that the others are healthy. This completes the component.
   *
   * @param apiServersUpdated the Commands after which no API server uses the removed members any more.
   * @returns a Command that prints a line for each member: its id, followed by its name if the member does not serve.
   */
  reconcileMembers(apiServersUpdated: readonly remote.Command[]): remote.Command {
    const first = firstAvailable(this.members).host;
    const members = this.members.map(({ host: { name, address, mode }, joined }) => {
      return { name, address, id: printedIdOf(joined), mode };
    });
    const reconciled = runStep(first.forCluster, "reconcile-etcd-members", {
      parameters: {
        CLUSTER_ID: this.args.pki.clusterId,
        MEMBERS: pulumi.output(members).apply(joinedEtcdLines),
        REMOVED: removedMembers(this.args.state, this.args, "etcd-check-members"),
      },
      parent: this,
      dependsOn: [...this.joined, ...apiServersUpdated],
      publicOutput: true,
      runsAgainFor: {
        // A failed run may have added or removed members. If the user then reverts the stack file, the parameters above are as before.
        // But the step `check-etcd-members` has run again and printed a new time, so this step runs again too.
        CHECKED: this.membersChecked.stdout,
        RESTORED: this.restoreId,
      },
    });
    this.complete();
    return reconciled;
  }

  private createCertificates(): EtcdPki {
    const { etcd, pki, hosts } = this.args;
    const args = { etcd, trust: pki.etcdTrust, hostsReady: hosts.ready };
    return new EtcdPki(this.name, args, { parent: this });
  }

  /**
   * Gives the running members and the API servers a new CA for etcd. That is needed when Pulumi's state was lost with the old CA's key, and
   * a new stack takes the cluster over. Otherwise the result is `undefined`.
   */
  private replaceLostCa(): remote.Command | undefined {
    const { spec, state, pki, hosts, lostHosts, endpointReady } = this.args;
    return replaceEtcdCa({
      isAdopted: pki.isAdopted,
      authority: pki.etcdTrust.signer,
      pki: this.etcdPki,
      state,
      hosts: [...this.memberHosts, ...hosts.of(spec.controlPlanes)],
      lostHosts,
      endpointReady,
      parent: this,
    });
  }

  /** Sends the host its certificates and the backups' credentials. */
  private installSecrets(host: Host): HostWithSecrets {
    const secretsInstalled = host.installSecrets(
      "certificates-etcd",
      {
        ...this.etcdPki.hostCertificates(host.name),
        ...this.args.pki.droppedKeys,
        BACKUP_SETTINGS: this.args.backupSettings,
      },
      {
        dependsOn: [this.caReplaced],
        // The step runs again before a restore, so that a host that is down fails the run before the other members are stopped.
        runsAgainFor: { RESTORED: this.restoreId },
      },
    );
    return { host, secretsInstalled };
  }

  private initializeOn({ host, secretsInstalled }: HostWithSecrets): remote.Command {
    const step = this.args.spec.adopt === undefined ? "init-etcd" : "take-over-etcd";
    return runStep(host.forCluster, step, {
      parameters: this.memberParametersOf(host),
      parent: this,
      dependsOn: [secretsInstalled],
      // A cluster is initialized or taken over once, whatever changes later.
      options: { ignoreChanges: ["*"] },
    });
  }

  /** With the setting `restore`, stops all members and restores one of them. The others then join that member. */
  private restore(
    members: readonly HostWithSecrets[],
    initialized: remote.Command,
  ): remote.Command | undefined {
    const { name, args } = this;
    // failure, and etcd would stay stopped.
    const after = [initialized, ...args.hosts.prepared, ...args.endpointReady];
    const options = { parent: this, after, state: args.state, config: args.config };
    const restore = prepareRestore(name, args.spec.restore, members, options);
    if (restore === undefined) return undefined;
    const { host } = restore.member;
    return runStep(host.forCluster, "restore-etcd", {
      parameters: {
        ...this.memberParametersOf(host),
        MEMBERS: this.wantedMembers(),
        FROM: restore.from,
        RESTORE: this.restoreId,
        // The snapshot may date from before a change of keys, so the step is told about the cluster's present keys.
        ...args.pki.restoredKeys(),
        ADOPTED: yesIf(args.pki.isAdopted),
      },
      parent: this,
      dependsOn: restore.prepared,
      options: onlyOnce(args.state, args.spec.restore),
    });
  }

  private checkMembers(
    { host, secretsInstalled }: HostWithSecrets,
    dependsOn: Dependencies,
  ): remote.Command {
    return runStep(host.forCluster, "check-etcd-members", {
      parameters: {
        CLUSTER_ID: this.args.pki.clusterId,
        ETCD_VERSION: this.version,
        // The step does not install Kubernetes. It takes a snapshot whenever this version is about to change.
        KUBERNETES_VERSION: this.args.spec.kubernetes.version,
        MEMBERS: this.wantedMembers(),
        INTERMEDIATE_ETCD: this.intermediate?.release,
        REMOVED: removedMembers(this.args.state, this.args, "etcd-check-members"),
      },
      parent: this,
      runsAgainFor: { RESTORED: this.restoreId },
      dependsOn: [secretsInstalled, ...dependsOn],
      publicOutput: true,
    });
  }

  /** Upgrades one member after the other to the intermediate release. Returns the Command after which the joins may begin. */
  private installIntermediateOnAll(members: readonly HostWithSecrets[]): remote.Command {
    let last = this.membersChecked;
    for (const member of members) last = this.installIntermediate(member, last);
    return last;
  }

  /** Gives a member the release that it must run before the wanted version. Returns `previous` if the member needs no such release. */
  private installIntermediate(
    { host, secretsInstalled }: HostWithSecrets,
    previous: remote.Command,
  ): remote.Command {
    const { intermediate } = this;
    if (!intermediate?.hosts.includes(host.name)) return previous;
    const { spec } = this.args;
    return runStep(host, "join-etcd", {
      resource: "intermediate-etcd",
      parameters: {
        ...this.memberParametersOf(host),
        INTERMEDIATE_ETCD: intermediate.release,
        ...etcdDownload(spec, etcdChecksumsOf(spec, intermediate.release)),
        PROXY_EXCEPTIONS: proxyExceptions(spec).join(","),
      },
      parent: this,
      dependsOn: [secretsInstalled, previous],
    });
  }

  /** Each join waits for the previous join, because etcd accepts only one learner at a time, and a restart must not cost the quorum. */
  private joinAll(members: readonly HostWithSecrets[], ready: remote.Command): EtcdMember[] {
    const joins: EtcdMember[] = [];
    for (const member of members) joins.push(this.join(member, joins.at(-1)?.joined ?? ready));
    return joins;
  }

  private join({ host, secretsInstalled }: HostWithSecrets, previous: remote.Command): EtcdMember {
    const joined = runStep(host, "join-etcd", {
      parameters: this.memberParametersOf(host),
      parent: this,
      runsAgainFor: {
        // The join runs again for renewed certificates, so that the members begin to use them one after the other.
        CERTIFICATES: this.etcdPki
          .memberCertificates(host.name)
          .apply((certificates) => certificates.map((pem) => digestOf(pem)).join(" ")),
        RESTORED: this.restoreId,
        ...keysParameters(this.args.pki.keys),
      },
      dependsOn: [secretsInstalled, previous],
      publicOutput: true,
    });
    return { host, joined };
  }

  /** The members of the stack file, a line for each. The `identity` of a member's machine lets a step notice a replaced machine. */
  private wantedMembers(): pulumi.Output<string> {
    return this.args.hosts.results.apply((results) =>
      etcdMemberLines(
        this.memberHosts.map((host) => ({
          name: host.name,
          address: host.address,
          identity: host.identity(results),
        })),
      ),
    );
  }

  private memberParametersOf(host: Host): StepInputs<"init-etcd"> {
    const { spec, etcd, pki } = this.args;
    return memberParameters(spec, etcd, host, pki.clusterId);
  }
}

/** Reads what the step `check-etcd-members` prints: the time, and then the names of the members that the stack file has dropped. */
function droppedMembersIn(printed: string): string[] {
  return printed.split(" ").slice(1);
}
