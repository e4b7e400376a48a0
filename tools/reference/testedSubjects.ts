/** A row of the table in tests/e2e/README.md. Its texts are Markdown. */
export interface Subject {
  readonly subject: string;
  /** Names of groups in tests/e2e/scenarios.json. `others` stands for all groups that no row names. */
  readonly groups?: readonly string[] | "others";
  /** What is tested, in a user's words. */
  readonly tested: string;
  readonly untested: string;
}

/** The rows, in the table's order. When a scenario closes a gap, take the gap out of `untested`. */
export const subjects: readonly Subject[] = [
  {
    subject: "Machines",
    groups: ["boot"],
    tested:
      "containers on one x86-64 machine; one node with its own kernel, through a power cut and a reboot",
    untested: "**real servers, and clouds**; arm64; the recommended sizes of machines",
  },
  {
    subject: "Systems",
    groups: ["ubuntu"],
    tested:
      "Debian 12; Debian 13 with Kubernetes 1.37; Ubuntu 26.04's uutils and sudo-rs on Debian 12; some of the scripts' tests with Debian 13's uutils; an imitation of Ubuntu with ufw and automatic updates",
    untested:
      "Ubuntu itself; a real [release upgrade](../../docs/operate/maintenance.md#upgrading-debian-or-ubuntu-to-a-new-release)",
  },
  {
    subject: "The features together",
    groups: ["life"],
    tested:
      "one hardened cluster with Cilium and a chart, through an update of kubeadm-ha, a new ingress, the firewall, the fast failover, a volume's move, repairs, a lost node, key rotation, a new endpoint, a restore, an upgrade, a rollback, a maintenance, `release` and `adopt`",
    untested: "the same with external etcd, dual stack or pools",
  },
  {
    subject: "Pulumi",
    tested:
      "the CLI 3.259 and 3.280, and the SDK 3.270 and 3.280, on Linux with the lab's own `command` plugin and language host; Node.js 26; the README's commands also with npm 12",
    untested:
      "**the official `command` plugin**; the official language host; other versions; macOS and Windows",
  },
  {
    subject: "Installation, and [your own program](../../docs/start/component.md)",
    groups: ["installed", "package", "manual"],
    tested:
      "the tarball and a git URL; the commands of the README and of the manual's tasks; a program that creates its machines; Pulumi YAML",
    untested:
      "Python, Go, .NET and Java; [the examples](../../examples/README.md#programs) for Hetzner, Proxmox and `@pulumi/kubernetes` against their providers; [the trial](../../docs/start/production.md#a-trial-on-spare-machines) in one piece",
  },
  {
    subject: "Kubernetes, and its [upgrades](../../docs/operate/upgrades.md)",
    groups: ["versions", "unknownVersion", "route", "upgrade", "patch"],
    tested:
      "one release of each minor version, and of 1.38 only 1.38.0-rc.0; each minor upgrade from 1.30 to 1.35, and from 1.36 to 1.38; an interrupted upgrade, a patch upgrade, a held pool, and `allowUnknownMinor`",
    untested:
      "1.38.0, and other patch releases, among them those that `init` proposes; the upgrade from 1.35 to 1.36; upgrades between 1.31 and 1.35 with several control plane nodes, except from 1.33 to 1.34; going back to an older patch release",
  },
  {
    subject: "[Rollbacks](../../docs/operate/rollback.md)",
    groups: ["rollback", "lostVoter", "rollbackExternal"],
    tested:
      "from 1.34.3 to 1.33.4 with stacked etcd, and from 1.37.2 to 1.36.7 with external etcd; both hardened, with flannel, and also without a working API server; half an upgrade; from 1.37.2 to 1.36.7 with stacked etcd and Cilium",
    untested:
      "**all other pairs of versions**; an upgrade from the middle of a rollback; Cilium without a working API server; held pools; nodes in maintenance; a single control plane node; an older release of CoreDNS, because the lab has only one",
  },
  {
    subject:
      "[Ingress, local storage](../../docs/start/first-application.md) and [what nodes need](../../docs/operate/nodes.md#packages-kernel-modules-and-sysctls)",
    groups: ["firstApplication"],
    tested:
      "hardened, with flannel, and HAProxy on the nodes; an HTTPRoute; reboots, an upgrade and a power loss; a pool's package and sysctl; a kernel module through a reboot; with Cilium, a request and a volume after each change",
    untested:
      "the published images; requests with Cilium while a node is added, removed or upgraded; `ingress.pool`; a package that brings a service or a module",
  },
  {
    subject:
      "[Real traffic](../../docs/configure/ingress.md), certificates and [the class `nginx`](../../docs/start/ingress-nginx.md)",
    groups: ["ingress"],
    tested:
      "hardened, with Cilium, the firewall, and both load balancers on the nodes: streams of five minutes, stalled clients, a trusted proxy, a bad argument and reboots; cert-manager's chart, controllers and webhook behind the lab's own entry point, with Pebble; popular annotations with Traefik and an API server",
    untested:
      "Let's Encrypt, and cert-manager's published programs; a real ingress-nginx beside Traefik",
  },
  {
    subject: "[The rights of the add-ons](../../SECURITY.md#tokens-on-a-worker)",
    groups: ["trustedAddons", "defaults"],
    tested:
      "the tokens on workers, unsafe Ingresses and closed volumes, after updates from earlier releases under a client; flannel's rights and a second default IngressClass only with an API server",
    untested: "a real ingress-nginx or cert-manager beside Traefik",
  },
  {
    subject: "Stacked etcd",
    groups: ["journey", "outages", "members"],
    tested:
      "etcd 3.5.35, 3.6.8, 3.6.11 and 3.7.3; outages, expired certificates, and members that join, leave or lose a disk",
    untested: "more than five members; raising the quota by hand with Kubernetes 1.30",
  },
  {
    subject: "[Repairs](../../docs/repair/damaged-nodes.md)",
    groups: ["damage"],
    tested:
      "damaged workers, control plane nodes, external etcd members and a load balancer; with Cilium, damaged databases of etcd and containerd",
    untested: "other repairs with Cilium; Kubernetes before 1.34; disks that fail",
  },
  {
    subject: "External etcd",
    groups: ["externalJourney", "externalOutages", "externalMembers"],
    tested:
      "etcd 3.7.3, and upgrades from 3.5 and 3.6; an adopted 3.5.35 with Kubernetes 1.30; outages, a full database, and members that join, leave or are lost",
    untested:
      "Kubernetes 1.31 to 1.35; more than five members; the renewal of expired certificates while etcd runs",
  },
  {
    subject: "[The guards](../../docs/configure/load-balancers.md#the-guards)",
    groups: ["halfWorking"],
    tested:
      "each part of the API's path freezes, loses its peers or its address, or ends by a signal, in both topologies, with HAProxy and nginx, and beside the firewall and ufw; a lossy link, an overload, a flush of the packet filter, and lost machines that return",
    untested: "a flush of the packet filter under Cilium; a disk that hangs",
  },
  {
    subject: "[The fast failover](../../docs/configure/failover.md)",
    groups: ["failover"],
    tested:
      "on three machines: switching it on and off, an upgrade and its rollback, a key rotation, a restore, a maintenance, the drills, a stopped etcd member or API server, and a dead machine",
    untested:
      "an existing load balancer; one control plane node; volumes that a CSI driver attaches",
  },
  {
    subject:
      "[Moving volumes](../../docs/operate/volumes.md) and [their backups](../../docs/operate/volume-backups.md)",
    groups: ["volumes"],
    tested:
      "hardened, with the firewall: PostgreSQL and a writer with mmap; a kill after each step, a full disk, an unreachable target, a restore of etcd, and a disk that is not mounted; the three procedures with Velero 1.18.3, and its alerts with promtool",
    untested:
      "Amazon S3; PostgreSQL's official image; a move between different file systems, other than to a tmpfs; an operator's database",
  },
  {
    subject: "[Backups](../../docs/operate/backups.md) and restores",
    groups: ["restore", "brokenEdits", "ownClusters"],
    tested:
      "lost quorum, the loss of all control plane nodes, failed restores, and a rebuilt state",
    untested: "a mounted directory as the repository",
  },
  {
    subject: "Load balancers, and [the endpoint](../../docs/operate/endpoint.md)",
    groups: ["three", "endpoint", "one-to-three"],
    tested:
      "HAProxy, nginx and an existing load balancer; HAProxy and nginx with a virtual IP; moves of the endpoint, also from a dead address; growth from one control plane node to three",
    untested:
      "those of clouds; several behind a DNS name; more than three; an existing one with external etcd; a move with a DNS server, nginx, pools or an existing load balancer",
  },
  {
    subject:
      "[Power outages](../../docs/repair/replacing-hosts.md#after-a-power-outage), and [other addresses](../../docs/operate/endpoint.md#changing-ip-addresses)",
    groups: ["procedures"],
    tested:
      "with one control plane node: a power outage, a shutdown, a changed host key, a StatefulSet on a dead node, and a move to another subnet",
    untested:
      "a move to another subnet with several control plane nodes, external etcd, a virtual IP or Cilium; another address for a single node",
  },
  {
    subject: "[Static pods](../../docs/configure/load-balancers.md#static-pods-of-your-own)",
    groups: ["staticPods"],
    tested: "serving the endpoint of a new and of an adopted cluster",
    untested: "kube-vip",
  },
  {
    subject: "[containerd](../../docs/configure/containerd.md)",
    groups: ["containerd"],
    tested: "Debian's 1.6 and 1.7; the lab's builds of 2.2.1 and 2.4.3; the change of the package",
    untested: "Ubuntu's and Docker's own packages",
  },
  {
    subject: "[Pod networks](../../docs/configure/pod-networks.md)",
    groups: ["cilium"],
    tested:
      "flannel and its chart; Cilium, its upgrade from 1.20.5 under requests, its `mtu` beside a VPN, and its removal",
    untested:
      "Cilium's WireGuard, `routing: native`, `replaceKubeProxy` and `exclusive: false`; an upgrade of Cilium to another minor version; Multus; the charts of Calico and Cilium; a change to or from a chart; the teardown of a real Calico",
  },
  {
    subject: "[Dual stack](../../docs/configure/pod-networks.md#dual-stack)",
    groups: ["dualStack"],
    tested:
      "flannel and Cilium, with reboots and announced routes; with flannel also an upgrade, a restore and [Kubernetes' own network tests](../../docs/develop/lab.md#kubernetes-own-tests)",
    untested:
      "several control plane nodes; external etcd; an upgrade or a restore with Cilium; `init --dual-stack`; flannel's `host-gw`; ifupdown, NetworkManager and dhcpcd; global addresses; two nodes with Cilium that join in one run",
  },
  {
    subject: "[The firewall](../../docs/configure/firewall.md)",
    groups: ["firewall"],
    tested:
      "flannel with dual stack and kube-proxy's mode `nftables`, while hosts join, leave and reboot; Cilium's tunnel; the README's cluster",
    untested:
      "a cluster with WireGuard, without a tunnel, or with a pod network of your own; the commands for firewalld",
  },
  {
    subject: "Settings and [pools](../../docs/operate/nodes.md#pools-of-workers)",
    groups: ["settings"],
    tested: "valid and faulty settings, drift, and admission policies",
    untested: "a pool that is more than one minor version behind",
  },
  {
    subject: "[Bundles](../../docs/start/air-gapped.md)",
    groups: ["bundle"],
    tested:
      "an offline creation, join and upgrade; skopeo 1.9 and 1.22; Debian 12's real archive, also for arm64",
    untested:
      "**public registries, Ubuntu's own archive**, and the real repositories of Kubernetes and Docker; Harbor; skopeo 1.4 of Ubuntu 22.04; a real exFAT disk",
  },
  {
    subject:
      "[Add-ons](../../docs/configure/addons.md) and [registries](../../docs/configure/containerd.md#registries)",
    groups: ["addons"],
    tested: "the examples; Debian's registry server",
    untested: "Harbor and Docker Hub; a login with containerd 2; a credential provider",
  },
  {
    subject: "[Helm charts](../../docs/configure/addons.md#helm-charts)",
    groups: ["charts"],
    tested:
      "add-ons and the pod network with Helm 4.2.0; the takeover of a release that Helm has installed",
    untested:
      "dual stack with a chart; the example with cert-manager; public charts other than those of flannel and metrics-server",
  },
  {
    subject: "[Hardening](../../docs/configure/hardening.md)",
    groups: ["hardening"],
    tested: "new and running clusters; the CIS controls, with the project's own checks",
    untested: "kube-bench",
  },
  {
    subject: "[Key rotation](../../docs/operate/replacing-keys.md)",
    groups: ["keys", "externalKeys"],
    tested:
      "revocation and the rotation of all keys with one control plane node, and a restore afterwards; with external etcd, extended CAs and your own CA for etcd",
    untested:
      "a renewed certificate or a Kubernetes CA of your own; a join or a restore between two phases",
  },
  {
    subject:
      "[Pipelines](../../docs/operate/teams.md#pipelines) and [OIDC](../../docs/operate/certificates.md#login-with-oidc)",
    groups: ["team"],
    tested:
      "the example pipelines with a shared backend; OIDC also with the API servers of Kubernetes 1.30, 1.32 and 1.34, without hosts",
    untested:
      "GitHub and GitLab themselves; the job `patch`, which no scenario runs; a real identity provider, kubelogin, and a login in a browser",
  },
  {
    subject: "[Applications](../../docs/operate/applications.md)",
    groups: ["applications", "postgres"],
    tested:
      "replicas and volumes in a change of settings, a maintenance and a removal; CloudNativePG also in an upgrade and a key rotation",
    untested: "the examples of `beforeNode` and `afterNode`, except that for CloudNativePG",
  },
  {
    subject:
      "[Adopting](../../docs/start/adopting.md) and [converting](../../docs/start/adopting.md#convert-a-cluster-before-you-adopt-it)",
    groups: ["adoption", "adoptionExternal", "adoptionConverted"],
    tested:
      "takeovers with Kubernetes 1.30 and 1.37, behind HAProxy or static pods; conversions with stand-ins for Calico and NodeLocal DNS; external etcd; dual stack",
    untested:
      "a cluster that kubespray itself has built; the real Calico, or a Cilium that kubeadm-ha has not installed; kube-vip; a conversion with IPVS, or to another version of containerd",
  },
  {
    subject: "Failures, updates of kubeadm-ha, and the other commands",
    groups: "others",
    tested:
      "unreachable, unfit and reinstalled hosts; lost connections; a jump host; an old state; damaged downloads; your own keys; alerts, drills and maintenance; random sequences of edits and faults",
    untested: "`kubeadm-ha drift` on hosts, for a changed object of Cilium or metrics-server",
  },
];
