// Written by `npm run docs:update` from config/schema/.
import type { Input } from "@pulumi/pulumi";

/** The arguments of a cluster: the keys of a stack file, and its secrets. */
export interface HighlyAvailableClusterArgs {
  /** Name of the cluster. Default: the name of the Pulumi stack. It cannot change in a running cluster. */
  readonly name?: string;
  /**
   * Protect the cluster from accidental deletion. `pulumi destroy` then fails until you set this to `false` and run
   * `pulumi up`. Default: `false`.
   */
  readonly protect?: boolean;
  /**
   * `hardened` meets the CIS Kubernetes Benchmark: see kubeadm-ha/docs/configure/hardening.md. Your own settings win
   * over the profile's. Default: `"default"`.
   */
  readonly profile?: "default" | "hardened";
  /**
   * `fast` takes a dead node's pods out of their Services within 20 seconds, replaces them within a minute, and gives
   * each node a DNS server of its own: see kubeadm-ha/docs/configure/failover.md. Your own arguments win over its
   * timers. Default: Kubernetes' timers, which take six minutes.
   */
  readonly failover?: "default" | "fast";
  /** Kubernetes and the configuration of its components. */
  readonly kubernetes: KubernetesArgs;
  /** The container runtime of the nodes. */
  readonly containerd?: ContainerdArgs;
  /**
   * DNS name or address of the Kubernetes API. Default: the virtual IP, or the address of the only load balancer. To
   * change it in a running cluster, see `formerLoadBalancer`.
   */
  readonly endpoint?: Input<string>;
  /** How Pulumi logs in to the hosts. */
  readonly ssh: SshArgs;
  /** The load balancer in front of the API servers. */
  readonly loadBalancer: HaproxyLoadBalancerArgs | NginxLoadBalancerArgs | ExistingLoadBalancerArgs | NoneLoadBalancerArgs;
  /**
   * Lets a running cluster move to another endpoint: the section `loadBalancer` as it was, with the former `endpoint`.
   * That endpoint keeps working until you remove this section. See kubeadm-ha/docs/operate/endpoint.md.
   */
  readonly formerLoadBalancer?: HaproxyFormerLoadBalancerArgs | NginxFormerLoadBalancerArgs | ExistingFormerLoadBalancerArgs;
  /**
   * Where etcd runs: on the control plane nodes, on dedicated hosts, or outside of the stack. Default:
   * `{"topology":"stacked"}`.
   */
  readonly etcd?: StackedEtcdArgs | ExternalEtcdArgs | ExistingEtcdArgs;
  /** Snapshots of etcd. The rest of a backup is Pulumi's state and this file. */
  readonly backup?: BackupArgs;
  /**
   * Restore etcd from a backup with the next `pulumi up`: see kubeadm-ha/docs/repair/disaster-recovery.md. Remove this
   * section when that run has succeeded. A restore that has ended never runs again: another one needs a new `reason`.
   */
  readonly restore?: RestoreArgs;
  /**
   * Take over a running cluster instead of creating one. `kubeadm-ha adopt` writes this section: see
   * kubeadm-ha/docs/start/adopting.md. Remove it after a `pulumi up` that has succeeded.
   */
  readonly adopt?: AdoptArgs;
  /**
   * Revoke the stack's kubeconfig, extend the CAs, or rotate keys in a running cluster: see
   * kubeadm-ha/docs/operate/replacing-keys.md.
   */
  readonly keys?: KeysArgs;
  /**
   * Close etcd, the kubelets, the pod network's tunnel and the cluster's other inner ports to all but its hosts and
   * pods. SSH and your own rules stay as they are. See kubeadm-ha/docs/configure/firewall.md.
   */
  readonly firewall?: FirewallArgs;
  /**
   * Make all components readable for Prometheus: for the servers that you list and the cluster's pods, and for nobody
   * else. See kubeadm-ha/docs/configure/monitoring.md. Without this section, metrics are only readable on the hosts
   * themselves.
   */
  readonly monitoring?: MonitoringArgs;
  /**
   * Who updates and restarts the cluster's services, such as containerd and HAProxy. With `maintenance`,
   * unattended-upgrades and needrestart leave them to `kubeadm-ha maintenance`, which takes one host at a time. With
   * `system`, these programs may do it on all hosts at once. See kubeadm-ha/docs/operate/maintenance.md. Default:
   * `"maintenance"`.
   */
  readonly serviceUpdates?: "maintenance" | "system";
  /**
   * The control plane nodes: 1, 3, 5 or 7 with stacked etcd, otherwise 1 to 7. `kubeadm init` runs on the first one.
   */
  readonly controlPlanes: readonly ControlPlaneArgs[];
  /**
   * The workers. If you delete an entry, the node is drained and removed from the cluster, and its host is cleaned. To
   * remove the last workers, write `workers: []`.
   */
  readonly workers?: readonly WorkerArgs[];
  /**
   * Packages, kernel modules and sysctls for all control plane nodes and workers: see
   * kubeadm-ha/docs/operate/nodes.md#packages-kernel-modules-and-sysctls. A change restarts nothing.
   */
  readonly nodes?: NodesArgs;
  /**
   * Settings that several workers share. A worker joins a pool with `pool` in its entry: see
   * kubeadm-ha/docs/operate/nodes.md#pools-of-workers.
   */
  readonly pools?: readonly PoolArgs[];
  /**
   * Static pods of your own on all control plane nodes, such as kube-vip or keepalived, with the files that they mount:
   * see kubeadm-ha/docs/configure/load-balancers.md#static-pods-of-your-own. A change restarts that pod, one control
   * plane node at a time.
   */
  readonly staticPods?: readonly StaticPodArgs[];
  /** The cluster's networks. */
  readonly network?: NetworkArgs;
  /** Install metrics-server, which `kubectl top` and the HorizontalPodAutoscaler need. Default: `false`. */
  readonly metricsServer?: boolean;
  /**
   * Install the ingress controller Traefik, behind the ports 80 and 443 of the load balancers: see
   * kubeadm-ha/docs/start/first-application.md.
   */
  readonly ingress?: IngressArgs;
  /**
   * Install local-path-provisioner as the default StorageClass. Such a volume is a directory on one node, and is lost
   * with that node.
   */
  readonly localStorage?: LocalStorageArgs;
  /**
   * Your own manifests and Helm charts, which are applied in this order when the cluster works. Objects that leave them
   * are deleted: see kubeadm-ha/docs/configure/addons.md.
   */
  readonly addons?: readonly AddonArgs[];
  /**
   * Namespaces, CustomResourceDefinitions, custom resources and volumes that are deleted, with all their data, when no
   * add-on has them any more. That also holds for one with `helm.sh/resource-policy: keep`. Others of these kinds stay,
   * and a warning names them.
   */
  readonly addonsMayDelete?: readonly string[];
  /** Where packages, images and release archives come from, if not from upstream. */
  readonly mirror?: MirrorArgs;
  /**
   * Mirrors, CAs and logins of image registries, for the cluster's own images and for all pods: see
   * kubeadm-ha/docs/configure/containerd.md#registries. A change restarts nothing.
   */
  readonly registries?: readonly RegistryArgs[];
  /**
   * Write a kubeconfig with administrator rights to `~/.kube/config` of the login user on every control plane node. An
   * existing file that contains other clusters is not changed. Default: `true`.
   */
  readonly loginUserKubeconfig?: boolean;
  /** The text of the SSH private key, without a passphrase. Alternatives: `ssh.privateKeyFile` or `ssh.agent`. */
  readonly sshPrivateKey?: Input<string>;
  /**
   * The password and the keys of the backup repository, as lines `NAME=value`: see kubeadm-ha/docs/operate/backups.md.
   */
  readonly backupCredentials?: Input<string>;
  /**
   * Secret files on the control plane nodes, such as an EncryptionConfiguration: text by file name. See
   * `kubernetes.files`.
   */
  readonly secretFiles?: Input<Readonly<Record<string, Input<string>>>>;
  /** The password of each entry of `registries` that has a `username`, by its `host`. */
  readonly registryPasswords?: Input<Readonly<Record<string, Input<string>>>>;
  /** Secret values of Helm charts, by name. In a chart's `values`, `{{secret.NAME}}` stands for one. */
  readonly chartSecrets?: Input<Readonly<Record<string, Input<string>>>>;
  /**
   * Your own CAs and service account key, in PEM, by the names of kubeadm's files: `ca.crt`, `ca.key`,
   * `front-proxy-ca.crt`, `front-proxy-ca.key`, `etcd/ca.crt`, `etcd/ca.key`, `sa.key`. They only change with
   * `keys.replace`: see kubeadm-ha/docs/operate/replacing-keys.md. Default: generated ones. After a state was lost,
   * `encryption.key` has the key for Secrets. An existing etcd needs `etcd/ca.crt` without its key,
   * `apiserver-etcd-client.crt` and `apiserver-etcd-client.key`, which can change.
   */
  readonly pki?: Input<Readonly<Record<string, Input<string>>>>;
}

/** Kubernetes and the configuration of its components. */
export interface KubernetesArgs {
  /** The exact Kubernetes version, from 1.30 to 1.38. A new value upgrades the cluster, one minor version at a time. */
  readonly version: string;
  /**
   * Allows `version` to be of this minor version, which kubeadm-ha does not know yet. Only the next one can be allowed:
   * 39 for Kubernetes 1.39. The plan says what is unchecked, and what is known to be harmful is still refused.
   */
  readonly allowUnknownMinor?: number;
  /**
   * Confirms that `version` goes back by one minor version: see kubeadm-ha/docs/operate/rollback.md. Keep this section
   * until you upgrade again.
   */
  readonly rollback?: KubernetesRollbackArgs;
  /**
   * Merged into kubeadm's ClusterConfiguration: arguments and volumes of the API servers, the controller managers, the
   * schedulers and a stacked etcd, and further names of the API (`apiServer.certSANs`). `extraArgs` can be a map or a
   * list with every version. What the stack file has elsewhere, such as `networking`, may be repeated with the same
   * value. A change restarts what it affects, one control plane node at a time.
   */
  readonly cluster?: Readonly<Record<string, unknown>>;
  /**
   * Strategic merge patches of the static pods `kube-apiserver`, `kube-controller-manager`, `kube-scheduler` and
   * `etcd`, for what `kubernetes.cluster` cannot set, such as resources. A change restarts that component, one control
   * plane node at a time.
   */
  readonly patches?: Readonly<Record<string, unknown>>;
  /**
   * Files that the settings in `kubernetes.cluster` need, such as an audit policy: text by file name. They are in
   * `/etc/kubernetes/files/` on all control plane nodes, and the API servers, controller managers and schedulers whose
   * arguments name that directory can read them there. A change restarts these, one control plane node at a time.
   * Secret files are in the secret `secretFiles`.
   */
  readonly files?: Readonly<Record<string, string>>;
  /**
   * Merged into the KubeletConfiguration of all nodes. A change restarts the kubelets, those of workers
   * `rollout.workersAtOnce` at a time. Containers keep running, unless the plan announces a drain.
   */
  readonly kubelet?: Readonly<Record<string, unknown>>;
  /**
   * Arguments of the kubelet on all nodes that the KubeletConfiguration does not have. A change restarts the kubelets,
   * those of workers `rollout.workersAtOnce` at a time. Containers keep running, unless the plan announces a drain.
   */
  readonly kubeletArguments?: Readonly<Record<string, string | number | boolean>>;
  /**
   * Kubelets serve with certificates of the cluster's CA, and the API servers verify them. With `false`, whoever can
   * intercept that connection reads the pods' logs and `kubectl exec`. Default: `true`.
   */
  readonly kubeletServingCertificates?: boolean;
  /**
   * Encrypt Secrets in etcd and its snapshots with a generated key: see
   * kubeadm-ha/docs/configure/hardening.md#encryption-at-rest. It cannot be turned off again. Default: true for a new
   * cluster, and with `profile: hardened`; otherwise a running cluster stays as it is.
   */
  readonly encryptSecrets?: boolean;
  /** Merged into the KubeProxyConfiguration. A change restarts kube-proxy on all nodes. */
  readonly kubeProxy?: Readonly<Record<string, unknown>>;
  /**
   * Keys, arguments and feature gates of the settings above that kubeadm-ha does not know, and your release of
   * Kubernetes does, with the path that the preview names. They are passed on as they are; kubeadm checks the keys on a
   * control plane node before the cluster changes. Other unknown ones, and values of a wrong type, are refused in the
   * preview. The value of an argument is checked by its component, on the first node. `kubernetes.files.NAME` switches
   * off the checks of a file for the API server, also of one in `secretFiles`.
   */
  readonly allowUnknownKeys?: readonly string[];
  /**
   * kubeadm preflight checks whose errors are shown as warnings. Before an upgrade, also `RemovedAPIs`; before
   * `profile: hardened` is switched on, `PodSecurity`.
   */
  readonly ignorePreflightErrors?: readonly string[];
  /** The certificates of the control plane nodes. */
  readonly certificates?: KubernetesCertificatesArgs;
  /** How changes are applied to nodes that run pods. */
  readonly rollout?: KubernetesRolloutArgs;
}

/**
 * Confirms that `version` goes back by one minor version: see kubeadm-ha/docs/operate/rollback.md. Keep this section
 * until you upgrade again.
 */
export interface KubernetesRollbackArgs {
  /**
   * The version of the upgrade that is rolled back. etcd keeps the release that belongs to this version, unless you
   * have set another one.
   */
  readonly from: string;
  /**
   * What does not stop the rollback: objects that the previous version does not serve, and Nodes that keep a newer
   * kubelet. A kind alone stands for all its objects.
   */
  readonly accept?: readonly string[];
}

/** The certificates of the control plane nodes. */
export interface KubernetesCertificatesArgs {
  /** How long the certificates that kubeadm issues are valid, in hours. Default: `8760`. */
  readonly validityHours?: number;
  /**
   * How long before their expiry `pulumi up` renews the certificates, in hours; less than `validityHours`. Without a
   * run, a weekly timer renews those that expire within 30 days. Default: `2880`.
   */
  readonly earlyRenewalHours?: number;
}

/** How changes are applied to nodes that run pods. */
export interface KubernetesRolloutArgs {
  /**
   * How many workers are updated or removed at the same time. For a new minor version of Kubernetes, and before its
   * removal, each of them is drained. A pool can have a lower limit for its own workers. Default: `1`.
   */
  readonly workersAtOnce?: number;
  /**
   * How long draining a node may take, in seconds. It must be longer than the `terminationGracePeriodSeconds` of your
   * pods. Default: `300`.
   */
  readonly drainSeconds?: number;
  /** How long the next node waits until the applications of a node are as Ready as before, in seconds. Default: 600. */
  readonly readySeconds?: number;
  /**
   * Commands that must pass before a node's kubelet restarts, and before a node is drained. Editing them restarts
   * nothing.
   */
  readonly beforeNode?: readonly NodeCommandArgs[];
  /**
   * Commands that must pass after a node's applications are Ready again, before the next node's turn. Editing them
   * restarts nothing.
   */
  readonly afterNode?: readonly NodeCommandArgs[];
  /**
   * Applications that may lose their last Ready pod. The run does not wait for them either. Each is the namespace and
   * the name of a Deployment, a StatefulSet or another owner of pods. Their PodDisruptionBudgets still hold.
   */
  readonly mayInterrupt?: readonly string[];
  /**
   * PersistentVolumeClaims whose data you give up, so that the only node with their volume can be removed. Each is a
   * namespace and a name.
   */
  readonly mayLoseVolumes?: readonly string[];
  /**
   * Lets a run go on whatever becomes of the applications, for example to rotate keys that have leaked. Nothing is
   * awaited, `beforeNode` and `afterNode` do not run, and a drain that does not end in time only warns. Volumes stay
   * protected. Default: false.
   */
  readonly emergency?: boolean;
}

/** A command of your own for the turn of each node. */
export interface NodeCommandArgs {
  /** What messages call the command. */
  readonly name: string;
  /**
   * A script for `bash -e -o pipefail`, which runs as root on a control plane node. It has `kubectl` with an
   * administrator's rights, and `jq`. `$NODE` is the node's name, and `$DISTURBANCE` is `restart`, `drain`, `remove` or
   * `pods`. A script that bash cannot parse is refused. The script is not secret, and its last lines of output appear
   * in messages.
   */
  readonly run: string;
  /** For how long the script is repeated before the run stops, in seconds. Default: `300`. */
  readonly timeoutSeconds?: number;
}

/** The container runtime of the nodes. */
export interface ContainerdArgs {
  /**
   * The package to install: the distribution's `containerd`, or Docker's `containerd.io` from download.docker.com. A
   * running cluster changes it one drained node at a time. Default: `"containerd"`.
   */
  readonly package?: "containerd" | "containerd.io";
  /**
   * How many files a process in a pod may open (`ulimit -n`). Running containers keep their limit until their pod is
   * created again. Default: `1048576`.
   */
  readonly openFiles?: number;
  /**
   * Merged into the CRI plugin's section of containerd's configuration, with the keys of containerd 1. For containerd 2
   * they are converted.
   */
  readonly settings?: Readonly<Record<string, unknown>>;
  /**
   * Keys of `settings` that kubeadm-ha does not know, and your containerd does. Nothing checks them: containerd ignores
   * a key that it does not have. Other keys that none of containerd 1.6, 1.7 and 2.2 has are refused in the preview.
   */
  readonly allowUnknownKeys?: readonly string[];
}

/** How Pulumi logs in to the hosts. */
export interface SshArgs {
  /** Login user: root, or a user with passwordless sudo. */
  readonly user: string;
  /** Port of the hosts' SSH servers. Default: `22`. */
  readonly port?: number;
  /** File with the SSH private key, without a passphrase. Alternatives: the secret `sshPrivateKey`, or `agent`. */
  readonly privateKeyFile?: string;
  /** Use the keys of the SSH agent at `$SSH_AUTH_SOCK` instead of a private key. Default: `false`. */
  readonly agent?: boolean;
  /**
   * The known_hosts file with the hosts' ed25519 keys. It may be hashed. If it has several keys for a host, the last
   * one counts. Default: `"~/.ssh/known_hosts"`.
   */
  readonly knownHosts?: string;
  /**
   * With `false`, any host key is accepted. Whoever answers at a host's address then gets the cluster's keys. Default:
   * `true`.
   */
  readonly checkHostKeys?: boolean;
  /**
   * Take the host key of a machine without a `hostKey` from the first connection to it, instead of from `knownHosts`.
   * The state pins that key until the host's address, SSH port, `machineId` or `generation` changes. Whoever answers at
   * that first connection gets the cluster's keys. Default: `false`.
   */
  readonly trustOnFirstUse?: boolean;
  /**
   * Upload the scripts by SFTP to hosts that offer it. Set `false` if a gateway blocks SFTP: the scripts then go with a
   * command, and Pulumi's state is several times as large. Default: `true`.
   */
  readonly sftp?: boolean;
  /** A jump host for the connections to all hosts. It uses the same SSH key. */
  readonly bastion?: SshBastionArgs;
}

/** A jump host for the connections to all hosts. It uses the same SSH key. */
export interface SshBastionArgs {
  /** DNS name or address of the jump host. */
  readonly host: Input<string>;
  /** Port of the jump host's SSH server. Default: `22`. */
  readonly port?: number;
  /** Login user on the jump host. Default: `ssh.user`. */
  readonly user?: string;
  /** The jump host's public ed25519 key. Default: the key in `ssh.knownHosts`. */
  readonly hostKey?: Input<string>;
}

/** `loadBalancer` with `kind: haproxy`. */
export interface HaproxyLoadBalancerArgs {
  /**
   * `haproxy` or `nginx`: installed on your hosts. `existing`: a load balancer that you already have; nothing is
   * installed. `none`: clients use the API server of the only control plane node.
   */
  readonly kind: "haproxy";
  /** Dedicated load balancer hosts. Leave it out with `onControlPlanes`. */
  readonly hosts?: readonly HostArgs[];
  /**
   * Run the load balancer on every control plane node. `port` must then differ from 6443, which the API servers use. To
   * change it in a running cluster, see `formerLoadBalancer`. Default: `false`.
   */
  readonly onControlPlanes?: boolean;
  /**
   * Port of the Kubernetes API on the load balancers. To change it in a running cluster, see `formerLoadBalancer`.
   * Default: `6443`.
   */
  readonly port?: number;
  /**
   * A free IPv4 address that keepalived assigns to one of the load balancers. It also works with a single load
   * balancer, so that you can add others later.
   */
  readonly virtualIp?: Input<string>;
  /** Settings of VRRP, the protocol that moves the virtual IP. */
  readonly vrrp?: LoadBalancerVrrpArgs;
  /**
   * Further TCP ports that the load balancers forward to the nodes, for example to your own ingress controller: see
   * kubeadm-ha/docs/configure/load-balancers.md#ports-for-applications.
   */
  readonly ports?: readonly ForwardedPortArgs[];
  /** Health checks of the API servers (`/readyz` over TLS). */
  readonly check?: LoadBalancerCheckArgs;
  /** Where HAProxy serves `/metrics` for Prometheus, over plain HTTP. */
  readonly metrics?: LoadBalancerMetricsArgs;
}

/** A host that is not a Kubernetes node. */
export interface HostArgs {
  /** The host's name. For a control plane node or a worker, also the name of its Node. */
  readonly name: string;
  /** The IPv4 address that the other hosts use. For a control plane node or a worker, also the Node's internal IP. */
  readonly address: Input<string>;
  /**
   * Where the host is, such as a data center or a rack. `pulumi preview` warns if the failure of one zone would stop
   * the Kubernetes API. For a control plane node or a worker, also the value of the Node's label
   * `topology.kubernetes.io/zone`.
   */
  readonly zone?: string;
  /** How to log in to this host, where that differs from the stack's `ssh`. */
  readonly ssh?: HostSshArgs;
  /**
   * Whatever names the machine at its provider, such as a server's id. When it changes, all steps run again, so a new
   * machine is noticed even if it has the old address and host key.
   */
  readonly machineId?: Input<string>;
  /**
   * Increase this number if the machine was reinstalled and still has the same SSH host key or machine-id. All steps
   * then run again. Default: `1`.
   */
  readonly generation?: number;
  /**
   * Set this if the machine is permanently lost. The next `pulumi up` removes it from the cluster without contacting
   * it. Then delete the entry. Default: `false`.
   */
  readonly gone?: boolean;
  /**
   * Set this while the machine is down or must not be changed. It stays a member of the cluster, but `pulumi up` does
   * not contact it. The first `pulumi up` after you remove this setting applies all changes that it missed. Default:
   * `false`.
   */
  readonly maintenance?: boolean;
}

/** How to log in to this host, where that differs from the stack's `ssh`. */
export interface HostSshArgs {
  /** Address or DNS name to connect to. Default: the host's `address`. */
  readonly host?: Input<string>;
  /** Port to connect to. Default: `port` in the stack's section `ssh`. */
  readonly port?: number;
  /** Login user. Default: `user` in the stack's section `ssh`. */
  readonly user?: string;
  /** The host's public ed25519 key. Default: the key in `ssh.knownHosts`. */
  readonly hostKey?: Input<string>;
}

/** Settings of VRRP, the protocol that moves the virtual IP. */
export interface LoadBalancerVrrpArgs {
  /** The VRRP virtual router ID. It must be unique among the virtual IPs in the same network. Default: `51`. */
  readonly routerId?: number;
  /**
   * Time between VRRP advertisements, in milliseconds. After three missed advertisements another load balancer takes
   * over the virtual IP. Default: `250`.
   */
  readonly advertIntervalMs?: number;
}

/** A port that the load balancers forward to the nodes. */
export interface ForwardedPortArgs {
  /** The port's name in `kubeadm-ha status` and in alerts. */
  readonly name: string;
  /** The port on the load balancers. */
  readonly port: number;
  /** The port on the nodes: a Service's node port, or a pod's host port. */
  readonly nodePort: number;
  /** Only forward to the workers of this pool. Default: to all nodes that take ordinary pods. */
  readonly pool?: string;
  /**
   * Begin each connection with the client's address, in version 1 of the PROXY protocol. The receiver must expect that.
   * Default: `false`.
   */
  readonly proxyProtocol?: boolean;
  /**
   * With HAProxy: a node only gets connections while this HTTP request has a status below 400. Default: while
   * `nodePort` accepts a connection.
   */
  readonly check?: ForwardedPortCheckArgs;
  /**
   * The most connections to a port at a time, on each load balancer. With HAProxy further ones wait, and nginx closes
   * them. The Kubernetes API has its own 8192. Default: `8192`.
   */
  readonly maxConnections?: number;
  /** A connection that carries no data for this long is closed. Default: 3600. */
  readonly idleSeconds?: number;
}

/**
 * With HAProxy: a node only gets connections while this HTTP request has a status below 400. Default: while `nodePort`
 * accepts a connection.
 */
export interface ForwardedPortCheckArgs {
  /** The port on the nodes that is asked. */
  readonly port: number;
  /** The path that is asked. Default: `"/healthz"`. */
  readonly path?: string;
}

/** Health checks of the API servers (`/readyz` over TLS). */
export interface LoadBalancerCheckArgs {
  /** Time between health checks, in milliseconds. Default: `1000`. */
  readonly intervalMs?: number;
  /** Number of failed checks after which a server is considered down. Default: `3`. */
  readonly fall?: number;
  /** Number of successful checks after which a server is considered up again. Default: `2`. */
  readonly rise?: number;
}

/** Where HAProxy serves `/metrics` for Prometheus, over plain HTTP. */
export interface LoadBalancerMetricsArgs {
  /** Address to listen on; `0.0.0.0` for all. Access needs no password. Default: `"127.0.0.1"`. */
  readonly address?: string;
  /** Port to listen on. It must differ from `loadBalancer.port`. Default: `8405`. */
  readonly port?: number;
}

/** `loadBalancer` with `kind: nginx`. */
export interface NginxLoadBalancerArgs {
  /**
   * `haproxy` or `nginx`: installed on your hosts. `existing`: a load balancer that you already have; nothing is
   * installed. `none`: clients use the API server of the only control plane node.
   */
  readonly kind: "nginx";
  /** Dedicated load balancer hosts. Leave it out with `onControlPlanes`. */
  readonly hosts?: readonly HostArgs[];
  /**
   * Run the load balancer on every control plane node. `port` must then differ from 6443, which the API servers use. To
   * change it in a running cluster, see `formerLoadBalancer`. Default: `false`.
   */
  readonly onControlPlanes?: boolean;
  /**
   * Port of the Kubernetes API on the load balancers. To change it in a running cluster, see `formerLoadBalancer`.
   * Default: `6443`.
   */
  readonly port?: number;
  /**
   * A free IPv4 address that keepalived assigns to one of the load balancers. It also works with a single load
   * balancer, so that you can add others later.
   */
  readonly virtualIp?: Input<string>;
  /** Settings of VRRP, the protocol that moves the virtual IP. */
  readonly vrrp?: LoadBalancerVrrpArgs;
  /**
   * Further TCP ports that the load balancers forward to the nodes, for example to your own ingress controller: see
   * kubeadm-ha/docs/configure/load-balancers.md#ports-for-applications.
   */
  readonly ports?: readonly ForwardedPortArgs[];
}

/** `loadBalancer` with `kind: existing`. */
export interface ExistingLoadBalancerArgs {
  /**
   * `haproxy` or `nginx`: installed on your hosts. `existing`: a load balancer that you already have; nothing is
   * installed. `none`: clients use the API server of the only control plane node.
   */
  readonly kind: "existing";
  /** DNS name or address of your load balancer. To change it in a running cluster, see `formerLoadBalancer`. */
  readonly endpoint: Input<string>;
  /**
   * Port of the Kubernetes API on your load balancer. To change it in a running cluster, see `formerLoadBalancer`.
   * Default: `6443`.
   */
  readonly port?: number;
}

/** `loadBalancer` with `kind: none`. */
export interface NoneLoadBalancerArgs {
  /**
   * `haproxy` or `nginx`: installed on your hosts. `existing`: a load balancer that you already have; nothing is
   * installed. `none`: clients use the API server of the only control plane node.
   */
  readonly kind: "none";
}

/** `formerLoadBalancer` with `kind: haproxy`. */
export interface HaproxyFormerLoadBalancerArgs {
  /** As `loadBalancer.kind` was. Use `existing` also if nothing of the stack has to serve the former endpoint. */
  readonly kind: "haproxy";
  /**
   * The former load balancer hosts, which are erased when you remove the section. Leave it out if they stay in
   * `loadBalancer.hosts`.
   */
  readonly hosts?: readonly HostArgs[];
  /** Whether the former load balancer ran on the control plane nodes. Default: `false`. */
  readonly onControlPlanes?: boolean;
  /** The port that the cluster's endpoint had. Default: `6443`. */
  readonly port?: number;
  /** The former virtual IP, which keepalived keeps until you remove the section. */
  readonly virtualIp?: Input<string>;
  /** Settings of VRRP, the protocol that moves the virtual IP. */
  readonly vrrp?: FormerLoadBalancerVrrpArgs;
  /**
   * Further TCP ports that the load balancers forward to the nodes, for example to your own ingress controller: see
   * kubeadm-ha/docs/configure/load-balancers.md#ports-for-applications.
   */
  readonly ports?: readonly ForwardedPortArgs[];
  /** Health checks of the API servers (`/readyz` over TLS). */
  readonly check?: FormerLoadBalancerCheckArgs;
  /** Where HAProxy serves `/metrics` for Prometheus, over plain HTTP. */
  readonly metrics?: FormerLoadBalancerMetricsArgs;
  /** The DNS name or address that the cluster's endpoint had. */
  readonly endpoint: Input<string>;
}

/** Settings of VRRP, the protocol that moves the virtual IP. */
export interface FormerLoadBalancerVrrpArgs {
  /** The VRRP virtual router ID. It must be unique among the virtual IPs in the same network. Default: `51`. */
  readonly routerId?: number;
  /**
   * Time between VRRP advertisements, in milliseconds. After three missed advertisements another load balancer takes
   * over the virtual IP. Default: `250`.
   */
  readonly advertIntervalMs?: number;
}

/** Health checks of the API servers (`/readyz` over TLS). */
export interface FormerLoadBalancerCheckArgs {
  /** Time between health checks, in milliseconds. Default: `1000`. */
  readonly intervalMs?: number;
  /** Number of failed checks after which a server is considered down. Default: `3`. */
  readonly fall?: number;
  /** Number of successful checks after which a server is considered up again. Default: `2`. */
  readonly rise?: number;
}

/** Where HAProxy serves `/metrics` for Prometheus, over plain HTTP. */
export interface FormerLoadBalancerMetricsArgs {
  /** Address to listen on; `0.0.0.0` for all. Access needs no password. Default: `"127.0.0.1"`. */
  readonly address?: string;
  /** Port to listen on. It must differ from `loadBalancer.port`. Default: `8405`. */
  readonly port?: number;
}

/** `formerLoadBalancer` with `kind: nginx`. */
export interface NginxFormerLoadBalancerArgs {
  /** As `loadBalancer.kind` was. Use `existing` also if nothing of the stack has to serve the former endpoint. */
  readonly kind: "nginx";
  /**
   * The former load balancer hosts, which are erased when you remove the section. Leave it out if they stay in
   * `loadBalancer.hosts`.
   */
  readonly hosts?: readonly HostArgs[];
  /** Whether the former load balancer ran on the control plane nodes. Default: `false`. */
  readonly onControlPlanes?: boolean;
  /** The port that the cluster's endpoint had. Default: `6443`. */
  readonly port?: number;
  /** The former virtual IP, which keepalived keeps until you remove the section. */
  readonly virtualIp?: Input<string>;
  /** Settings of VRRP, the protocol that moves the virtual IP. */
  readonly vrrp?: FormerLoadBalancerVrrpArgs;
  /**
   * Further TCP ports that the load balancers forward to the nodes, for example to your own ingress controller: see
   * kubeadm-ha/docs/configure/load-balancers.md#ports-for-applications.
   */
  readonly ports?: readonly ForwardedPortArgs[];
  /** The DNS name or address that the cluster's endpoint had. */
  readonly endpoint: Input<string>;
}

/** `formerLoadBalancer` with `kind: existing`. */
export interface ExistingFormerLoadBalancerArgs {
  /** As `loadBalancer.kind` was. Use `existing` also if nothing of the stack has to serve the former endpoint. */
  readonly kind: "existing";
  /** The DNS name or address that the cluster's endpoint had. */
  readonly endpoint: Input<string>;
  /** The port that the cluster's endpoint had. Default: `6443`. */
  readonly port?: number;
}

/** `etcd` with `topology: stacked`. */
export interface StackedEtcdArgs {
  /**
   * `stacked`: one member on each control plane node. `external`: members on dedicated hosts. `existing`: an etcd that
   * you run yourself. It cannot change in a running cluster.
   */
  readonly topology: "stacked";
}

/** `etcd` with `topology: external`. */
export interface ExternalEtcdArgs {
  /**
   * `stacked`: one member on each control plane node. `external`: members on dedicated hosts. `existing`: an etcd that
   * you run yourself. It cannot change in a running cluster.
   */
  readonly topology: "external";
  /** Dedicated etcd hosts: 3, 5 or 7. */
  readonly hosts: readonly HostArgs[];
  /** Allow a single etcd host. If that host is lost, all data of the cluster is lost with it. Default: `false`. */
  readonly allowSingle?: boolean;
  /**
   * The exact etcd version. Default: the newest one known to work with the Kubernetes version. kubeadm refuses versions
   * that are too old: kubeadm 1.37 requires 3.5.24 or later.
   */
  readonly version?: string;
  /**
   * The file SHA256SUMS that etcd publishes with this version. Without this setting, `pulumi preview` prints the
   * command that downloads it.
   */
  readonly checksumsFile: string;
  /**
   * Database size in MiB at which etcd refuses writes (`quota-backend-bytes`). etcd recommends at most 8 GiB. Default:
   * `8192`.
   */
  readonly quotaMib?: number;
  /**
   * Time between the leader's heartbeats, in milliseconds: about the round-trip time between members. Default: `100`.
   */
  readonly heartbeatIntervalMs?: number;
  /**
   * Time without a heartbeat after which the members elect a new leader, in milliseconds: at least five heartbeats.
   * Default: `1000`.
   */
  readonly electionTimeoutMs?: number;
  /** Directives merged over the section [Service] of etcd's systemd unit. */
  readonly service?: Readonly<Record<string, string>>;
  /** Certificates of the members and of etcd's clients. A generated CA is valid for ten years. */
  readonly certificates?: EtcdCertificatesArgs;
}

/** Certificates of the members and of etcd's clients. A generated CA is valid for ten years. */
export interface EtcdCertificatesArgs {
  /**
   * How long etcd's certificates are valid, in hours. **Only `pulumi up` renews them.** Unset, they last as long as
   * etcd's CA.
   */
  readonly validityHours?: number;
  /**
   * With `validityHours`: how long before their expiry `pulumi up` renews the certificates, in hours. Default: `8760`.
   */
  readonly earlyRenewalHours?: number;
  /**
   * Further names and addresses in every member's server certificate, for clients that do not use the members'
   * addresses.
   */
  readonly serverNames?: readonly string[];
}

/** `etcd` with `topology: existing`. */
export interface ExistingEtcdArgs {
  /**
   * `stacked`: one member on each control plane node. `external`: members on dedicated hosts. `existing`: an etcd that
   * you run yourself. It cannot change in a running cluster.
   */
  readonly topology: "existing";
  /**
   * The client URLs of your etcd. The API servers log in with `etcd/ca.crt`, `apiserver-etcd-client.crt` and
   * `apiserver-etcd-client.key` of the secret `pki`. After a change they restart in turn.
   */
  readonly endpoints: readonly string[];
}

/** Snapshots of etcd. The rest of a backup is Pulumi's state and this file. */
export interface BackupArgs {
  /**
   * Create snapshots of etcd on every etcd member: at regular times, and before a member is removed. Default: `true`.
   */
  readonly enabled?: boolean;
  /** Hours between two snapshots on the same member. The members take turns. Default: `6`. */
  readonly intervalHours?: 1 | 2 | 3 | 4 | 6 | 8 | 12 | 24;
  /** How many snapshots each member keeps on its disk. Default: `12`. */
  readonly keep?: number;
  /**
   * The most space that these snapshots take on each member, in MiB. Older ones are deleted first. The newest one is
   * always kept. Default: `8192`.
   */
  readonly maxMib?: number;
  /**
   * A restic repository that gets an encrypted copy of every snapshot: an S3-compatible store, an SFTP server, or a
   * directory on a file system that every etcd member has mounted, such as NFS. Its password and keys are in the secret
   * `backupCredentials`.
   */
  readonly repository?: string;
  /** How many days the repository keeps snapshots. Days without a backup do not count. Default: `30`. */
  readonly keepDays?: number;
}

/**
 * Restore etcd from a backup with the next `pulumi up`: see kubeadm-ha/docs/repair/disaster-recovery.md. Remove this
 * section when that run has succeeded. A restore that has ended never runs again: another one needs a new `reason`.
 */
export interface RestoreArgs {
  /**
   * What to restore. `latest`: the newest snapshot on any host or in the repository. `member`: the data of the etcd
   * member on `host`, if the other members are lost. Otherwise a snapshot's name, or the path on `host` of a snapshot,
   * or of a database that a restore has put aside. Default: `"latest"`.
   */
  readonly from?: string;
  /**
   * The etcd member that is restored first; the others join it. Default: the first one in the stack file that is not in
   * maintenance.
   */
  readonly host?: string;
  /** A text of your choice. Each text restores once: to restore again, write another one. */
  readonly reason: string;
  /** Restore although etcd works. All changes since the snapshot are undone. Default: `false`. */
  readonly evenIfHealthy?: boolean;
}

/**
 * Take over a running cluster instead of creating one. `kubeadm-ha adopt` writes this section: see
 * kubeadm-ha/docs/start/adopting.md. Remove it after a `pulumi up` that has succeeded.
 */
export interface AdoptArgs {
  /** The cluster's id. A cluster that kubeadm-ha has created keeps its own. */
  readonly clusterId: string;
  /**
   * The hosts to take over, each with a digest of the settings that were read from it. A host whose settings have
   * changed since then is refused.
   */
  readonly hosts?: Readonly<Record<string, string>>;
}

/**
 * Revoke the stack's kubeconfig, extend the CAs, or rotate keys in a running cluster: see
 * kubeadm-ha/docs/operate/replacing-keys.md.
 */
export interface KeysArgs {
  /**
   * The number of the stack's kubeconfig. Raise it to revoke that kubeconfig and get a new one. Nothing restarts. The
   * number can never go down. Default: `1`.
   */
  readonly credentials?: number;
  /**
   * Raise this number to make the generated CAs valid for ten years from now. They keep their keys, so all certificates
   * stay valid. The number can never go down. Default: `0`.
   */
  readonly extensions?: number;
  /** Rotate keys in three runs. Remove this section when the phase `drop` has ended. */
  readonly replace?: KeysReplaceArgs;
}

/** Rotate keys in three runs. Remove this section when the phase `drop` has ended. */
export interface KeysReplaceArgs {
  /**
   * Run `pulumi up` with each phase in turn. `trust`: all hosts accept the new keys beside the old ones. `switch`: the
   * cluster uses the new keys. `drop`: the old keys become invalid.
   */
  readonly phase: "trust" | "switch" | "drop";
  /**
   * The keys to rotate: `ca`, `front-proxy-ca`, `etcd/ca`, `sa` for the tokens of service accounts, and `encryption`
   * for Secrets. Default: all that the stack manages.
   */
  readonly only?: readonly ("ca" | "front-proxy-ca" | "etcd/ca" | "sa" | "encryption")[];
}

/**
 * Close etcd, the kubelets, the pod network's tunnel and the cluster's other inner ports to all but its hosts and pods.
 * SSH and your own rules stay as they are. See kubeadm-ha/docs/configure/firewall.md.
 */
export interface FirewallArgs {
  /**
   * `false` removes the rules. Set it only if another firewall keeps strangers from the hosts' inner ports, and from
   * the networks of pods and Services. Default: `true`.
   */
  readonly enabled?: boolean;
  /**
   * Addresses or networks that reach all of the cluster's ports, and may route to pods and Services, as its hosts do. A
   * new host in such a network changes nothing on the other hosts.
   */
  readonly trustedNetworks?: readonly string[];
  /**
   * Only these addresses or networks reach the Kubernetes API, besides the hosts, the pods and `trustedNetworks`.
   * Include the addresses of a load balancer that you manage yourself. Default: everybody.
   */
  readonly apiFrom?: readonly string[];
  /**
   * Only these addresses or networks reach the node ports of Services, besides the hosts, the pods and
   * `trustedNetworks`. Default: everybody.
   */
  readonly nodePortsFrom?: readonly string[];
}

/**
 * Make all components readable for Prometheus: for the servers that you list and the cluster's pods, and for nobody
 * else. See kubeadm-ha/docs/configure/monitoring.md. Without this section, metrics are only readable on the hosts
 * themselves.
 */
export interface MonitoringArgs {
  /**
   * Addresses or networks that may read the metrics: those of your Prometheus servers. For a Prometheus in the cluster,
   * the network of its nodes.
   */
  readonly scrapers: readonly Input<string>[];
}

/** A control plane node. */
export interface ControlPlaneArgs {
  /** The host's name. For a control plane node or a worker, also the name of its Node. */
  readonly name: string;
  /** The IPv4 address that the other hosts use. For a control plane node or a worker, also the Node's internal IP. */
  readonly address: Input<string>;
  /**
   * Where the host is, such as a data center or a rack. `pulumi preview` warns if the failure of one zone would stop
   * the Kubernetes API. For a control plane node or a worker, also the value of the Node's label
   * `topology.kubernetes.io/zone`.
   */
  readonly zone?: string;
  /** How to log in to this host, where that differs from the stack's `ssh`. */
  readonly ssh?: HostSshArgs;
  /**
   * Whatever names the machine at its provider, such as a server's id. When it changes, all steps run again, so a new
   * machine is noticed even if it has the old address and host key.
   */
  readonly machineId?: Input<string>;
  /**
   * Increase this number if the machine was reinstalled and still has the same SSH host key or machine-id. All steps
   * then run again. Default: `1`.
   */
  readonly generation?: number;
  /**
   * Set this if the machine is permanently lost. The next `pulumi up` removes it from the cluster without contacting
   * it. Then delete the entry. Default: `false`.
   */
  readonly gone?: boolean;
  /**
   * Set this while the machine is down or must not be changed. It stays a member of the cluster, but `pulumi up` does
   * not contact it. The first `pulumi up` after you remove this setting applies all changes that it missed. Default:
   * `false`.
   */
  readonly maintenance?: boolean;
  /**
   * The IPv6 address that the other nodes use, and the Node's second internal IP. It is required with `network.ipv6`,
   * and refused without it.
   */
  readonly ipv6Address?: Input<string>;
  /** Labels of the Node. */
  readonly labels?: Readonly<Record<string, string>>;
  /**
   * Taints of the Node, in addition to kubeadm's. A stack file may also write them as kubectl does:
   * `dedicated=database:NoSchedule`.
   */
  readonly taints?: readonly TaintArgs[];
  /** Merged over `kubernetes.kubelet` on this node. */
  readonly kubelet?: Readonly<Record<string, unknown>>;
  /** Merged over `kubernetes.kubeletArguments` on this node. */
  readonly kubeletArguments?: Readonly<Record<string, string | number | boolean>>;
  /** Merged over `containerd.settings` on this node. */
  readonly containerdSettings?: Readonly<Record<string, unknown>>;
  /**
   * Only for control plane nodes: run your pods on this one too. This removes the taint
   * `node-role.kubernetes.io/control-plane` and the label that excludes the Node from external load balancers, unless
   * `labels` has it. Default: `false`.
   */
  readonly schedulable?: boolean;
  /**
   * Only for control plane nodes: merged over `kubernetes.cluster` on this one. It takes `extraArgs`, `extraVolumes`
   * and `extraEnvs` of `apiServer`, `controllerManager`, `scheduler` and `etcd.local`, and merges each by name.
   */
  readonly cluster?: Readonly<Record<string, unknown>>;
  /** Only for control plane nodes: like `kubernetes.patches`, and applied after them on this one. */
  readonly patches?: Readonly<Record<string, unknown>>;
  /** Only for control plane nodes: what `{{values.NAME}}` in `staticPods` stands for on this one. */
  readonly staticPodValues?: Readonly<Record<string, string | number | boolean>>;
}

/** A taint of a Node. */
export interface TaintArgs {
  /** The taint's key. */
  readonly key: string;
  /** The taint's value. Default: `""`. */
  readonly value?: string;
  /** What happens to pods that do not tolerate the taint. */
  readonly effect: "NoSchedule" | "PreferNoSchedule" | "NoExecute";
}

/** A worker. */
export interface WorkerArgs {
  /** The host's name. For a control plane node or a worker, also the name of its Node. */
  readonly name: string;
  /** The IPv4 address that the other hosts use. For a control plane node or a worker, also the Node's internal IP. */
  readonly address: Input<string>;
  /**
   * Where the host is, such as a data center or a rack. `pulumi preview` warns if the failure of one zone would stop
   * the Kubernetes API. For a control plane node or a worker, also the value of the Node's label
   * `topology.kubernetes.io/zone`.
   */
  readonly zone?: string;
  /** How to log in to this host, where that differs from the stack's `ssh`. */
  readonly ssh?: HostSshArgs;
  /**
   * Whatever names the machine at its provider, such as a server's id. When it changes, all steps run again, so a new
   * machine is noticed even if it has the old address and host key.
   */
  readonly machineId?: Input<string>;
  /**
   * Increase this number if the machine was reinstalled and still has the same SSH host key or machine-id. All steps
   * then run again. Default: `1`.
   */
  readonly generation?: number;
  /**
   * Set this if the machine is permanently lost. The next `pulumi up` removes it from the cluster without contacting
   * it. Then delete the entry. Default: `false`.
   */
  readonly gone?: boolean;
  /**
   * Set this while the machine is down or must not be changed. It stays a member of the cluster, but `pulumi up` does
   * not contact it. The first `pulumi up` after you remove this setting applies all changes that it missed. Default:
   * `false`.
   */
  readonly maintenance?: boolean;
  /**
   * The IPv6 address that the other nodes use, and the Node's second internal IP. It is required with `network.ipv6`,
   * and refused without it.
   */
  readonly ipv6Address?: Input<string>;
  /** Labels of the Node. */
  readonly labels?: Readonly<Record<string, string>>;
  /**
   * Taints of the Node, in addition to kubeadm's. A stack file may also write them as kubectl does:
   * `dedicated=database:NoSchedule`.
   */
  readonly taints?: readonly TaintArgs[];
  /** Merged over `kubernetes.kubelet` on this node. */
  readonly kubelet?: Readonly<Record<string, unknown>>;
  /** Merged over `kubernetes.kubeletArguments` on this node. */
  readonly kubeletArguments?: Readonly<Record<string, string | number | boolean>>;
  /** Merged over `containerd.settings` on this node. */
  readonly containerdSettings?: Readonly<Record<string, unknown>>;
  /**
   * Only for workers: the name of an entry of `pools`. The worker gets that pool's settings, and its own settings win.
   */
  readonly pool?: string;
}

/**
 * Packages, kernel modules and sysctls for all control plane nodes and workers: see
 * kubeadm-ha/docs/operate/nodes.md#packages-kernel-modules-and-sysctls. A change restarts nothing.
 */
export interface NodesArgs {
  /** Packages to install. One that you remove from this list stays installed. */
  readonly packages?: readonly string[];
  /** Kernel modules to load, at once and at each boot. */
  readonly kernelModules?: readonly string[];
  /**
   * Sysctls to set, at once and at each boot. A value that Kubernetes or the pod network needs otherwise is refused.
   */
  readonly sysctls?: Readonly<Record<string, string | number>>;
}

/** Settings that several workers share. */
export interface PoolArgs {
  /** The pool's name, which the entries of its workers have as `pool`. */
  readonly name: string;
  /** Labels of the pool's Nodes. A worker's own label with the same key wins. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Taints of the pool's Nodes. A worker's own taint with the same key and effect wins. */
  readonly taints?: readonly TaintArgs[];
  /**
   * Holds the pool's kubelets at this exact version while `kubernetes.version` goes on, by at most 3 minor versions. A
   * higher value upgrades them. Default: `kubernetes.version`.
   */
  readonly kubeletVersion?: string;
  /** Merged over `kubernetes.kubelet` on the pool's workers. */
  readonly kubelet?: Readonly<Record<string, unknown>>;
  /** Merged over `kubernetes.kubeletArguments` on the pool's workers. */
  readonly kubeletArguments?: Readonly<Record<string, string | number | boolean>>;
  /** Merged over `containerd.settings` on the pool's workers. */
  readonly containerdSettings?: Readonly<Record<string, unknown>>;
  /** Added to `nodes.packages` on the pool's workers. */
  readonly packages?: readonly string[];
  /** Added to `nodes.kernelModules` on the pool's workers. */
  readonly kernelModules?: readonly string[];
  /** Merged over `nodes.sysctls` on the pool's workers. */
  readonly sysctls?: Readonly<Record<string, string | number>>;
  /**
   * At most this many of the pool's workers are updated, drained or removed at the same time.
   * `kubernetes.rollout.workersAtOnce` still limits all workers together, so only a lower number has an effect.
   * Default: only that limit applies.
   */
  readonly workersAtOnce?: number;
}

/** A static pod of your own. */
export interface StaticPodArgs {
  /**
   * The name of the manifest in `/etc/kubernetes/manifests/`. It gets the ending `.yaml` unless it ends with `.yaml`,
   * `.yml` or `.json`.
   */
  readonly name: string;
  /** The Pod as text, which may have placeholders. */
  readonly manifest: string;
  /** The files that the pod mounts from its host. */
  readonly files?: readonly StaticPodFileArgs[];
  /** What `{{values.NAME}}` stands for on control plane nodes whose `staticPodValues` lack that name. */
  readonly values?: Readonly<Record<string, string | number | boolean>>;
  /**
   * The address that this pod moves between the control plane nodes. A control plane node gives it up before it is
   * removed, reset or rebooted.
   */
  readonly virtualIp?: string;
}

/** A file that a static pod mounts. */
export interface StaticPodFileArgs {
  /** Where the file is on the control plane nodes. */
  readonly path: string;
  /** The file's text, which may have placeholders. */
  readonly text: string;
  /** The mode of the file, which belongs to root. Default: `"0644"`, or `"0600"` if the text has a secret. */
  readonly mode?: string;
}

/** The cluster's networks. */
export interface NetworkArgs {
  /**
   * Network of the pods, /8 to /24. Each node gets a /24 of it. It must not contain the address of a host or of the
   * API's endpoint. It cannot change in a running cluster. Default: `"10.244.0.0/16"`.
   */
  readonly podSubnet?: string;
  /**
   * Network of the Services, /12 to /28. It must not overlap with `podSubnet`, nor contain the address of a host or of
   * the API's endpoint. It cannot change in a running cluster. Default: `"10.96.0.0/12"`.
   */
  readonly serviceSubnet?: string;
  /**
   * Dual stack: nodes, pods and Services get IPv6 beside IPv4. Every control plane node and worker then needs an
   * `ipv6Address`. A running cluster cannot get, change or lose this section. See
   * kubeadm-ha/docs/configure/pod-networks.md#dual-stack.
   */
  readonly ipv6?: NetworkIpv6Args;
  /**
   * For a cluster that was adopted, and cannot change its networks: only warn if they overlap, contain the address of a
   * host or of the API's endpoint, or have no /24 for each node. `kubeadm-ha adopt` sets this if the cluster needs it.
   * Default: false.
   */
  readonly allowConflicts?: boolean;
  /** DNS domain of the Services. It cannot change in a running cluster. Default: `"cluster.local"`. */
  readonly dnsDomain?: string;
  /** The pod network. Default: `{"plugin":"cilium"}`. */
  readonly cni?: FlannelCniArgs | CiliumCniArgs | ManifestCniArgs | ChartCniArgs | NoneCniArgs;
  /**
   * Write the names of the API's endpoint and of all nodes to `/etc/hosts` on every host. With an existing load
   * balancer, the endpoint's name must be in DNS. Default: `false`.
   */
  readonly hostsEntries?: boolean;
}

/**
 * Dual stack: nodes, pods and Services get IPv6 beside IPv4. Every control plane node and worker then needs an
 * `ipv6Address`. A running cluster cannot get, change or lose this section. See
 * kubeadm-ha/docs/configure/pod-networks.md#dual-stack.
 */
export interface NetworkIpv6Args {
  /** IPv6 network of the pods, /48 to /64. Each node gets a /64 of it. */
  readonly podSubnet: string;
  /** IPv6 network of the Services, /108 to /124. It must not overlap with `podSubnet`. */
  readonly serviceSubnet: string;
}

/** `network.cni` with `plugin: flannel`. */
export interface FlannelCniArgs {
  /**
   * `cilium`, which enforces NetworkPolicy; `flannel`, which does not; `manifest`: your own manifest; `chart`: a Helm
   * chart; `none`: you install and update a pod network yourself. Until then the Nodes are NotReady. An installed
   * network stays, and cannot be replaced by another one.
   */
  readonly plugin: "flannel";
  /** `host-gw` is faster, but all nodes must be in the same layer 2 network. Default: `"vxlan"`. */
  readonly backend?: "vxlan" | "host-gw";
  /**
   * The largest packet that the network between the nodes carries, in bytes, if that is less than their interfaces say.
   * Pods get 50 less, or 70 less with dual stack. Only for `vxlan`. After a change, reboot the nodes: `kubeadm-ha
   * maintenance --reboot always`.
   */
  readonly mtu?: number;
  /**
   * flannel's image. It must contain the programs `cp` and `test`, and for dual stack `sh`. Default:
   * `"ghcr.io/flannel-io/flannel:v0.28.11"`.
   */
  readonly image?: string;
  /**
   * The image that installs flannel's CNI plugin. Default: `"ghcr.io/flannel-io/flannel-cni-plugin:v1.9.1-flannel3"`.
   */
  readonly cniPluginImage?: string;
}

/** `network.cni` with `plugin: cilium`. */
export interface CiliumCniArgs {
  /**
   * `cilium`, which enforces NetworkPolicy; `flannel`, which does not; `manifest`: your own manifest; `chart`: a Helm
   * chart; `none`: you install and update a pod network yourself. Until then the Nodes are NotReady. An installed
   * network stays, and cannot be replaced by another one.
   */
  readonly plugin: "cilium";
  /**
   * `tunnel` uses VXLAN. `native` is faster, but all nodes must be in the same layer 2 network. It cannot change in a
   * running cluster. Default: `"tunnel"`.
   */
  readonly routing?: "tunnel" | "native";
  /**
   * The largest packet that the network between the nodes carries, in bytes, if that is less than their interfaces say.
   * Pods get 50 less with `tunnel`, and 95 less than that with `wireguard`.
   */
  readonly mtu?: number;
  /** `wireguard` encrypts what pods on different nodes send each other. Default: `"none"`. */
  readonly encryption?: "none" | "wireguard";
  /**
   * Cilium implements Services, and kube-proxy is not installed. It needs Kubernetes 1.31, and cannot change in a
   * running cluster. Default: `false`.
   */
  readonly replaceKubeProxy?: boolean;
  /**
   * Cilium renames the files of all other CNI plugins in `/etc/cni/net.d`, so that no pod uses them. Set it to `false`
   * to run Multus beside Cilium. Default: true.
   */
  readonly exclusive?: boolean;
  /** The image of Cilium's agent. Default: `"quay.io/cilium/cilium:v1.20.6"`. */
  readonly image?: string;
  /** The image of Cilium's operator. Default: `"quay.io/cilium/operator-generic:v1.20.6"`. */
  readonly operatorImage?: string;
}

/** `network.cni` with `plugin: manifest`. */
export interface ManifestCniArgs {
  /**
   * `cilium`, which enforces NetworkPolicy; `flannel`, which does not; `manifest`: your own manifest; `chart`: a Helm
   * chart; `none`: you install and update a pod network yourself. Until then the Nodes are NotReady. An installed
   * network stays, and cannot be replaced by another one.
   */
  readonly plugin: "manifest";
  /** File with the manifest of your pod network. */
  readonly file: string;
}

/** `network.cni` with `plugin: chart`. */
export interface ChartCniArgs {
  /**
   * `cilium`, which enforces NetworkPolicy; `flannel`, which does not; `manifest`: your own manifest; `chart`: a Helm
   * chart; `none`: you install and update a pod network yourself. Until then the Nodes are NotReady. An installed
   * network stays, and cannot be replaced by another one.
   */
  readonly plugin: "chart";
  /**
   * The chart's namespace. It is created if it is missing, and the hardened profile exempts it from Pod Security.
   * Default: `"kube-system"`.
   */
  readonly namespace?: string;
  /** The Helm chart of your pod network: see kubeadm-ha/docs/configure/pod-networks.md. */
  readonly chart: ChartArgs;
}

/** A Helm chart with its values. */
export interface ChartArgs {
  /**
   * URL of the chart's repository, or `oci://` with a registry and a path, without the chart's name. The CA and the
   * login are those of that host's entry in `registries`.
   */
  readonly repository?: string;
  /** The chart's name in `repository`. */
  readonly name?: string;
  /** The chart's exact version. With a `file` it is optional. */
  readonly version?: string;
  /** The chart's archive, instead of `repository` and `name`. */
  readonly file?: string;
  /**
   * SHA-256 of the chart's archive. Any other archive is refused. Without this setting, `pulumi preview` stops and
   * prints the value to set.
   */
  readonly digest?: string;
  /** The release name, after which most charts name their objects. Default: the add-on's `name`, or `pod-network`. */
  readonly release?: string;
  /** The chart's values. In a text, `{{secret.NAME}}` stands for an entry of the secret `chartSecrets`. */
  readonly values?: Readonly<Record<string, unknown>>;
  /** File with values, in YAML. `values` win over it. */
  readonly valuesFile?: string;
  /**
   * APIs that the chart finds in the cluster, beside those of Kubernetes and the CRDs of the pod network and of earlier
   * add-ons.
   */
  readonly apiVersions?: readonly string[];
  /** Leave out the chart's directory `crds/`, for example because another add-on has these CRDs. Default: false. */
  readonly skipCrds?: boolean;
  /**
   * Run the chart's `pre-delete` and `post-delete` hooks when its add-on is removed. They can delete data. Set it in a
   * run before the one that removes the add-on. Default: false.
   */
  readonly uninstallHooks?: boolean;
}

/** `network.cni` with `plugin: none`. */
export interface NoneCniArgs {
  /**
   * `cilium`, which enforces NetworkPolicy; `flannel`, which does not; `manifest`: your own manifest; `chart`: a Helm
   * chart; `none`: you install and update a pod network yourself. Until then the Nodes are NotReady. An installed
   * network stays, and cannot be replaced by another one.
   */
  readonly plugin: "none";
}

/**
 * Install the ingress controller Traefik, behind the ports 80 and 443 of the load balancers: see
 * kubeadm-ha/docs/start/first-application.md.
 */
export interface IngressArgs {
  /** `false` means the same as leaving the section out. Default: `true`. */
  readonly enabled?: boolean;
  /**
   * The name of a TLS Secret in `kube-system`, for the hosts that have no certificate of their own. Default: a
   * self-signed certificate.
   */
  readonly defaultCertificate?: string;
  /**
   * Make `traefik` the default IngressClass, and serve the Ingresses without a class. Set it to `false` beside another
   * default class. Default: true.
   */
  readonly defaultClass?: boolean;
  /**
   * Further arguments of Traefik, by their names without dashes. They replace those of kubeadm-ha, but none that it
   * relies on: see kubeadm-ha/docs/configure/ingress.md#your-own-settings-for-traefik.
   */
  readonly extraArgs?: Readonly<Record<string, string | number | boolean>>;
  /** Also serve the Gateway API, whose CRDs you must add. Default: true if an add-on has these CRDs. */
  readonly gatewayApi?: boolean;
  /** Traefik's image, for example of a newer patch release. Default: `docker.io/library/traefik:v3.7.23`. */
  readonly image?: string;
  /**
   * Traefik also serves the Ingresses of the class `nginx`, with ingress-nginx's annotations. `beside` leaves the
   * IngressClass and the Ingresses' status to ingress-nginx, and `instead` takes both over: see
   * kubeadm-ha/docs/start/ingress-nginx.md.
   */
  readonly nginxClass?: "beside" | "instead";
  /**
   * Lets a run move Traefik from the workers to a cluster's only control plane node. The ingress is then down whenever
   * that node is. Default: false.
   */
  readonly onOneControlPlane?: boolean;
  /**
   * Only the workers of this pool get the connections. Traefik runs on the nodes with the pool's labels, and tolerates
   * its taints. Root on these nodes can read all Secrets. Default: the control plane nodes.
   */
  readonly pool?: string;
  /** The resources of each pod of Traefik. */
  readonly resources?: IngressResourcesArgs;
  /**
   * The namespaces whose Ingresses may use Traefik's annotations `router.priority`, `router.pathmatcher` and
   * `router.rulesyntax`. With these, they can take the requests of any other namespace.
   */
  readonly trustedNamespaces?: readonly string[];
  /**
   * The addresses or networks of a CDN or of proxies in front of the load balancers. Their `X-Forwarded-*` headers
   * count, and `maxConnectionsPerClient` does not apply to them.
   */
  readonly trustedProxies?: readonly string[];
  /**
   * The most connections to a port at a time, on each load balancer. With HAProxy further ones wait, and nginx closes
   * them. The Kubernetes API has its own 8192. Default: `8192`.
   */
  readonly maxConnections?: number;
  /**
   * The most connections to a port from one address. Further ones are closed. Default: a quarter of `maxConnections`.
   */
  readonly maxConnectionsPerClient?: number;
  /** A connection that carries no data for this long is closed. Default: 3600. */
  readonly idleSeconds?: number;
}

/** The resources of each pod of Traefik. */
export interface IngressResourcesArgs {
  /** What the scheduler sets aside. Default: 100m and 100Mi. */
  readonly requests?: IngressResourcesRequestsArgs;
  /** What a pod may use. Default: any CPU, and 1Gi, or 2Gi with `pool`. */
  readonly limits?: IngressResourcesLimitsArgs;
}

/** What the scheduler sets aside. Default: 100m and 100Mi. */
export interface IngressResourcesRequestsArgs {
  /** Cores, or thousandths of a core. */
  readonly cpu?: string;
  /** Memory in `Mi` or `Gi`. */
  readonly memory?: string;
}

/** What a pod may use. Default: any CPU, and 1Gi, or 2Gi with `pool`. */
export interface IngressResourcesLimitsArgs {
  /** Cores, or thousandths of a core. */
  readonly cpu?: string;
  /** Memory in `Mi` or `Gi`. */
  readonly memory?: string;
}

/**
 * Install local-path-provisioner as the default StorageClass. Such a volume is a directory on one node, and is lost
 * with that node.
 */
export interface LocalStorageArgs {
  /** `false` means the same as leaving the section out. Default: `true`. */
  readonly enabled?: boolean;
  /**
   * Where each node keeps its volumes. A change only applies to new volumes. No teardown deletes this directory.
   * Default: `"/var/lib/local-storage"`.
   */
  readonly directory?: string;
}

/** A manifest or a Helm chart of your own. */
export interface AddonArgs {
  /**
   * Its name in the preview and in messages. You can change it at any time; with a chart, first set `chart.release` to
   * the previous name.
   */
  readonly name: string;
  /** Namespace of its objects that name none, in place of `default`. It is created if it is missing. */
  readonly namespace?: string;
  /** File with its objects, in YAML or JSON. */
  readonly file?: string;
  /**
   * Its objects as text, instead of `file`. Settings are plain text in Pulumi's state, so a Secret with data must be in
   * a file.
   */
  readonly manifest?: string;
  /** A Helm chart, instead of `file`: see kubeadm-ha/docs/configure/addons.md#helm-charts. */
  readonly chart?: ChartArgs;
  /**
   * Only install it if the cluster does not have it, and then leave it to a program such as Flux or Argo CD: no run
   * changes or prunes its objects, and `kubeadm-ha drift` ignores them. Default: false.
   */
  readonly bootstrap?: boolean;
  /**
   * Wait until its workloads are ready before the next add-on is applied, and fail the run if they do not get ready.
   * Default: false.
   */
  readonly wait?: boolean;
  /** How long `wait` may take, and how long each hook of a chart may run. Default: 300. */
  readonly timeoutSeconds?: number;
}

/** Where packages, images and release archives come from, if not from upstream. */
export interface MirrorArgs {
  /** An apt repository with all packages: those of Kubernetes and those of the distribution. */
  readonly apt?: MirrorAptArgs;
  /** Registry that serves all images under their original paths. */
  readonly images?: string;
  /** Web server with release archives: `<files>/etcd/v3.6.16/etcd-v3.6.16-linux-amd64.tar.gz`. */
  readonly files?: string;
}

/** An apt repository with all packages: those of Kubernetes and those of the distribution. */
export interface MirrorAptArgs {
  /** The repository's URL. */
  readonly url: string;
  /** The suite. If it ends with a slash, the repository is a flat one. Default: `"./"`. */
  readonly suite?: string;
  /** The suite's components, at least one. A flat repository has none. */
  readonly components?: readonly string[];
  /** File with the repository's public key, ASCII-armored. */
  readonly keyFile: string;
}

/** An image registry. */
export interface RegistryArgs {
  /** The registry as it is in the names of images, with its port if they have one. */
  readonly host: string;
  /**
   * Where nodes look for this registry's images first, in this order. A path comes before each image's own, as a
   * project of Harbor does. A mirror gets its CA and its login from the entry of its own host. Default:
   * `mirror.images`.
   */
  readonly mirrors?: readonly string[];
  /** File with the certificate of this host's CA, in PEM, if the nodes do not trust it. */
  readonly caFile?: string;
  /** Who logs in to this host, for all pods. The password is in the secret `registryPasswords`. */
  readonly username?: string;
}
