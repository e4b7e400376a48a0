import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../config/clusterConfig";
import type { EtcdTopology } from "../../config/schema/spec";
import { firstControlPlaneOf, nodesOf } from "../../config/facts/topology";
import { updateControlPlanes } from "./controlPlaneUpdates";
import type { EtcdCluster } from "../etcd/etcdCluster";
import { isInState } from "../engine/existingResources";
import type { Host } from "../hosts/host";
import type { Hosts } from "../hosts/hosts";
import type { ClusterPki } from "../pki/clusterPki";
import { kubeadmRenewal } from "../pki/renewal";
import { runStep } from "../engine/command";
import { kubeadmCluster, type KubeadmCluster } from "./render/kubeadmCluster";
import { shownFiles } from "./render/controlPlaneFiles";
import { fixedSettings } from "./render/fixedSettings";
import { joinRbac } from "./render/joinRbac";
import { imagesConfiguration, initConfiguration } from "./render/kubeadm";
import { podNetworkManifest } from "../network/podNetwork";
import { prepareRestore, restoreId } from "../etcd/restore";

/** What a {@link ClusterInitialization} needs. */
export interface ClusterInitializationArgs {
  readonly config: ClusterConfig;
  readonly pki: ClusterPki;
  readonly hosts: Hosts;
  /** The endpoint answers once these are there. */
  readonly endpointReady: readonly pulumi.Resource[];
  /** An external etcd; with stacked etcd each control plane brings its member. */
  readonly etcd: EtcdCluster | undefined;
  /** What the hosts with etcd know about backups (secret). */
  readonly backupSettings: pulumi.Input<string>;
}

/**
 * What comes before the joins: the cluster is initialized once, by a resource that never changes again; then the wanted members are
 * checked; then the control planes are updated, one after the other.
 */
export class ClusterInitialization extends pulumi.ComponentResource {
  /** Runs the steps for the whole cluster. */
  readonly firstControlPlane: Host;
  /** The wanted members are recorded, stale entries have been removed. */
  readonly membersChecked: remote.Command;
  /** Joins may begin: no API server is older than a new node. */
  readonly controlPlanesUpdated: remote.Command;
  /** The pod network's manifest; empty if the user installs one. */
  readonly podNetwork: string;
  /** What all kubeadm configurations of this cluster share. */
  readonly kubeadm: KubeadmCluster;
  readonly clusterId: pulumi.Input<string>;
  readonly workerCertificates: ClusterPki["workerCertificates"];
  readonly etcdTopology: EtcdTopology;
  /** The id of the last restore of etcd; empty for none. */
  readonly restoreId: string;

  constructor(
    name: string,
    args: ClusterInitializationArgs,
    opts: pulumi.ComponentResourceOptions,
  ) {
    super("kubeadm-ha:index:ClusterInitialization", name, {}, opts);
    const { config, pki, hosts, endpointReady, etcd } = args;
    const { spec } = config;
    const { files } = spec.kubernetes;
    this.clusterId = pki.clusterId;
    this.workerCertificates = pki.workerCertificates;
    this.etcdTopology = spec.etcd.topology;
    this.kubeadm = kubeadmCluster(spec);
    this.restoreId = restoreId(spec.restore);
    const certificates = {
      ...pki.controlPlaneCertificates(etcd?.apiServerClient),
      BACKUP_SETTINGS: etcd === undefined ? args.backupSettings : "",
      FILES: config.secretFiles.apply((secret) => JSON.stringify({ ...files, ...secret })),
    };
    for (const host of hosts.of(spec.controlPlanes)) {
      host.installCertificates("certificates-control-plane", certificates, {
        runsAgainFor: { RESTORED: this.restoreId },
      });
    }
    const first = hosts.get(firstControlPlaneOf(spec));
    this.firstControlPlane = first;
    const settings = fixedSettings(this.kubeadm, this.etcdTopology);

    const initialized = runStep(
      `${name}-init`,
      "init",
      first.target,
      {
        ADDRESS: first.address,
        CLUSTER_ID: this.clusterId,
        ENDPOINT: this.kubeadm.endpoint,
        SETTINGS: settings,
        KUBEADM_CONFIG: initConfiguration(this.kubeadm, first),
        JOIN_RBAC: joinRbac(),
        BALANCER: spec.loadBalancer.kind === "existing" ? "existing" : "built",
        EXISTS: isInState(`${name}-init`) ? "yes" : "",
        ETCD_TOPOLOGY: this.etcdTopology,
      },
      {
        parent: this,
        dependsOn: [first.certificatesInstalled, ...endpointReady, ...(etcd?.joined ?? [])],
        // Whatever changes later: a cluster is initialized once.
        options: { ignoreChanges: ["*"] },
      },
    );

    const members = hosts.results.apply((results) =>
      hosts
        .of(nodesOf(spec))
        .map((host) => `${host.name} ${host.address} ${host.identity(results)} ${host.role}\n`)
        .join(""),
    );
    // An external etcd was restored on its own hosts.
    const preparedRestore =
      etcd === undefined
        ? prepareRestore(name, spec.restore, hosts.of(spec.controlPlanes), {
            parent: this,
            initialized,
          })
        : undefined;
    const restoredOn = preparedRestore?.host ?? first;
    const restored =
      spec.restore &&
      runStep(
        `${name}-restore`,
        "restore-control-plane",
        restoredOn.target,
        {
          ADDRESS: restoredOn.address,
          ENDPOINT: this.kubeadm.endpoint,
          KUBEADM_CONFIG: initConfiguration(this.kubeadm, restoredOn),
          ETCD_TOPOLOGY: this.etcdTopology,
          MEMBERS: members,
          FROM: spec.restore.from,
          RESTORE: this.restoreId,
        },
        {
          parent: this,
          dependsOn: [
            initialized,
            restoredOn.certificatesInstalled,
            ...endpointReady,
            ...(preparedRestore?.prepared ?? []),
            ...(etcd?.joined ?? []),
          ],
        },
      );
    this.membersChecked = runStep(
      `${name}-check-members`,
      "check-members",
      first.target,
      {
        CLUSTER_ID: this.clusterId,
        SETTINGS: settings,
        MEMBERS: members,
        KUBERNETES_VERSION: spec.kubernetes.version,
        KUBEADM_CONFIG: imagesConfiguration(spec.kubernetes.version, spec.kubernetes.cluster),
        IGNORED_CHECKS: spec.kubernetes.ignorePreflightErrors.join(" "),
        ETCD_TOPOLOGY: this.etcdTopology,
      },
      {
        parent: this,
        runsAgainFor: { RESTORED: this.restoreId },
        dependsOn: [
          initialized,
          first.certificatesInstalled,
          ...endpointReady,
          etcd?.membersChecked,
          restored,
        ],
        publicOutput: true,
      },
    );

    this.controlPlanesUpdated = updateControlPlanes(
      {
        spec,
        hosts: hosts.of(spec.controlPlanes),
        kubeadm: this.kubeadm,
        clusterId: this.clusterId,
        certificatesUntil: kubeadmRenewal(name, spec.kubernetes.certificates, {
          parent: this,
          after: hosts.ready,
        }),
        shownFiles: pulumi.unsecret(
          pulumi
            .all([config.secretFiles, certificates.SERVICE_ACCOUNT_KEY])
            .apply(([secretFiles, key]) => shownFiles(files, secretFiles, key)),
        ),
        membersChecked: this.membersChecked,
        etcd,
      },
      this,
    );
    this.podNetwork = podNetworkManifest(spec, config.cniManifest) ?? "";
    this.registerOutputs();
  }
}
