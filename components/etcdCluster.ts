import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import { etcdChecksumsOf } from "../config/checks/localFileProblems";
import { etcdVersionOf } from "../config/facts/topology";
import type { ExternalEtcdSpec, Spec } from "../config/schema/spec";
import { runStep, type After, type StepInputs } from "./engine/command";
import { digestOf } from "./engine/placeholders";
import { joinedAs, outputOf } from "./engine/printed";
import { memberParameters } from "./render/etcd/parameters";
import { etcdDownload, proxyExceptions } from "./render/hosts/preparation";
import { keysParameters } from "./render/keys/parameters";
import { replaceEtcdCa, type CaReplacementArgs } from "./resources/etcd/caReplacement";
import type { EtcdMember } from "./resources/etcd/etcdBackups";
import { EtcdPki } from "./resources/etcd/etcdPki";
import { prepareRestore } from "./resources/etcd/restore";
import { firstAvailable, type Host, type HostWithSecrets } from "./resources/hosts/host";
import type { Hosts } from "./resources/hosts/hosts";
import type { ExternalEtcd } from "./resources/kubernetes/clusterContext";
import type { Leaf } from "./resources/pki/certificates";
import type { ClusterPki } from "./resources/pki/clusterPki";
import { intermediateEtcd, type IntermediateEtcd } from "./state/intermediateEtcd";
import { lastRestoreId } from "./state/restoreProgress";
import { yesIf } from "./steps/definition";
import { etcdMemberLines, joinedEtcdLines } from "./text/records";

/** What an {@link EtcdCluster} needs. */
export interface EtcdClusterArgs extends Pick<
  CaReplacementArgs,
  "state" | "lostHosts" | "endpointReady"
> {
  readonly spec: Spec;
  /** The stack file's `etcd`. */
  readonly etcd: ExternalEtcdSpec;
  readonly pki: ClusterPki;
  readonly hosts: Hosts;
  /** What the members know about backups (secret). */
  readonly backupSettings: pulumi.Input<string>;
}

/**
 * etcd on dedicated hosts. It is initialized or taken over once, by a resource that never changes again. Then every member joins, one after the
 * other: as a learner that is promoted when it is in sync. A join does nothing on a host that is a member already.
 */
export class EtcdCluster extends pulumi.ComponentResource implements ExternalEtcd {
  readonly membersChecked: remote.Command;
  readonly apiServerClient: Leaf;
  readonly caReplaced: remote.Command | undefined;
  readonly takenOver: remote.Command | undefined;
  /** The hosts, each with its join, after which it is a healthy member. */
  readonly members: readonly EtcdMember[];
  /** The id of the last restore; empty for none. */
  private readonly restoreId: string;

  /** etcd's exact version. */
  private readonly version: string;
  /** The members' hosts, in the order of the stack file. */
  private readonly hosts: readonly Host[];
  private readonly pki: EtcdPki;
  private readonly intermediate: IntermediateEtcd | undefined;

  constructor(
    private readonly name: string,
    private readonly args: EtcdClusterArgs,
    opts: pulumi.ComponentResourceOptions,
  ) {
    super("kubeadm-ha:index:EtcdCluster", name, {}, opts);
    const { spec, etcd, pki, hosts } = args;
    this.version = etcdVersionOf(spec, etcd);
    this.intermediate = intermediateEtcd(args.state, spec);
    this.hosts = hosts.of(etcd.hosts);
    const pkiArgs = { etcd, trust: pki.etcdTrust, hostsReady: hosts.ready };
    this.pki = new EtcdPki(name, pkiArgs, { parent: this });
    this.apiServerClient = this.pki.apiServerClient;
    this.restoreId = lastRestoreId(args.state, "etcd-check-members", spec.restore);
    this.caReplaced = replaceEtcdCa({
      ...args,
      isAdopted: pki.isAdopted,
      authority: pki.etcdTrust.signer,
      pki: this.pki,
      hosts: [...this.hosts, ...hosts.of(spec.controlPlanes)],
      parent: this,
    });

    const members = this.hosts.map((host) => this.installSecrets(host));
    const first = firstAvailable(members);
    const initialized = this.initializeOn(first);
    this.takenOver = spec.adopt && initialized;
    const restored = this.restore(members, initialized);
    this.membersChecked = this.checkMembers(first, [initialized, restored]);
    const joins: EtcdMember[] = [];
    let ready = this.membersChecked;
    for (const member of members) ready = this.installIntermediate(member, ready);
    for (const member of members) joins.push(this.join(member, joins.at(-1)?.joined ?? ready));
    this.members = joins;
    this.registerOutputs();
  }

  get membersRemoved(): pulumi.Output<string> {
    return outputOf(this.membersChecked).apply((printed) => (printed.includes(" ") ? printed : ""));
  }

  get joined(): readonly remote.Command[] {
    return this.members.map(({ joined }) => joined);
  }

  /**
   * Removes the members that the stack file no longer has, and verifies that the others are healthy.
   *
   * @param apiServersUpdated the API servers' updates: no API server may use the removed members any more.
   * @returns a Command that prints the members' ids, one a line, and behind it the name of one that does not serve.
   */
  reconcileMembers(apiServersUpdated: readonly remote.Command[]): remote.Command {
    const first = firstAvailable(this.members).host;
    const members = this.members.map(({ host: { name, address, mode }, joined }) => {
      return { name, address, id: joinedAs(joined), mode };
    });
    return runStep(first.forCluster, "reconcile-etcd-members", {
      parameters: {
        CLUSTER_ID: this.args.pki.clusterId,
        MEMBERS: pulumi.output(members).apply(joinedEtcdLines),
      },
      parent: this,
      dependsOn: [...this.joined, ...apiServersUpdated],
      publicOutput: true,
      runsAgainFor: {
        // Hosts that joined or were removed in a failed run change nothing else here if the stack file is as it was before.
        CHECKED: this.membersChecked.stdout,
        RESTORED: this.restoreId,
      },
    });
  }

  private installSecrets(host: Host): HostWithSecrets {
    const secretsInstalled = host.installSecrets(
      "certificates-etcd",
      {
        ...this.pki.hostCertificates(host.name),
        ...this.args.pki.droppedKeys,
        BACKUP_SETTINGS: this.args.backupSettings,
      },
      {
        dependsOn: [this.caReplaced],
        // A member that is down then fails the run before the others are stopped.
        runsAgainFor: { RESTORED: this.restoreId },
      },
    );
    return { host, secretsInstalled };
  }

  private initializeOn({ host, secretsInstalled }: HostWithSecrets): remote.Command {
    const step = this.args.spec.adopt === undefined ? "init-etcd" : "take-over-etcd";
    return runStep(host.forCluster, step, {
      parameters: this.member(host),
      parent: this,
      dependsOn: [secretsInstalled],
      // A cluster is initialized or taken over once, whatever changes later.
      options: { ignoreChanges: ["*"] },
    });
  }

  private restore(
    members: readonly HostWithSecrets[],
    initialized: remote.Command,
  ): remote.Command | undefined {
    const { name, args } = this;
    const after = [initialized, ...args.hosts.prepared, ...args.endpointReady];
    const options = { parent: this, after, state: args.state };
    const restore = prepareRestore(name, args.spec.restore, members, options);
    if (restore === undefined) return undefined;
    const { host } = restore.member;
    return runStep(host.forCluster, "restore-etcd", {
      parameters: {
        ...this.member(host),
        MEMBERS: this.wanted(),
        FROM: restore.from,
        RESTORE: this.restoreId,
        ...args.pki.restoredKeys(),
        ADOPTED: yesIf(args.pki.isAdopted),
      },
      parent: this,
      dependsOn: restore.prepared,
    });
  }

  private checkMembers(
    { host, secretsInstalled }: HostWithSecrets,
    dependsOn: After,
  ): remote.Command {
    return runStep(host.forCluster, "check-etcd-members", {
      parameters: {
        CLUSTER_ID: this.args.pki.clusterId,
        ETCD_VERSION: this.version,
        // The step creates a snapshot before this version changes.
        KUBERNETES_VERSION: this.args.spec.kubernetes.version,
        MEMBERS: this.wanted(),
        INTERMEDIATE_ETCD: this.intermediate?.release,
      },
      parent: this,
      runsAgainFor: { RESTORED: this.restoreId },
      dependsOn: [secretsInstalled, ...dependsOn],
      publicOutput: true,
    });
  }

  /** Gives a member the release that it must run before the wanted one. @returns `previous` if it needs none. */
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
        ...this.member(host),
        INTERMEDIATE_ETCD: intermediate.release,
        ...etcdDownload(spec, etcdChecksumsOf(spec, intermediate.release)),
        PROXY_EXCEPTIONS: proxyExceptions(spec).join(","),
      },
      parent: this,
      dependsOn: [secretsInstalled, previous],
    });
  }

  private join({ host, secretsInstalled }: HostWithSecrets, previous: remote.Command): EtcdMember {
    const joined = runStep(host, "join-etcd", {
      parameters: this.member(host),
      parent: this,
      runsAgainFor: {
        // Members get renewed certificates one after the other.
        CERTIFICATES: this.pki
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

  /** The members of the stack file, each with the identity of its machine. */
  private wanted(): pulumi.Output<string> {
    return this.args.hosts.results.apply((results) =>
      etcdMemberLines(
        this.hosts.map((host) => ({
          name: host.name,
          address: host.address,
          identity: host.identity(results),
        })),
      ),
    );
  }

  private member(host: Host): StepInputs<"init-etcd"> {
    const { spec, etcd, pki } = this.args;
    return memberParameters(spec, etcd, host, pki.clusterId);
  }
}
