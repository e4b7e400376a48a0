/** A row of the table in docs/reference/tested.md. Its texts are Markdown. */
export interface Subject {
  readonly subject: string;
  /** Names of groups in tests/e2e/scenarios.json. `others` stands for all groups that no row names. */
  readonly groups?: readonly string[] | "others";
  /** What is tested, besides what these groups say about themselves. */
  readonly tested?: string;
  readonly untested: string;
}

/** The rows, in the table's order. When a scenario closes a gap, take the gap out of `untested`. */
export const subjects: readonly Subject[] = [
  {
    subject: "Machines",
    groups: ["boot"],
    tested: "otherwise containers on one x86-64 machine",
    untested: "**real servers, and clouds**; arm64; the recommended sizes of machines",
  },
  {
    subject: "Systems",
    groups: ["ubuntu"],
    tested:
      "Debian 12; Debian 13 with Kubernetes 1.37; Ubuntu 26.04's uutils and sudo-rs on Debian 12",
    untested: "Ubuntu itself; a real [release upgrade](../operate/os-upgrades.md)",
  },
  {
    subject: "The features together",
    groups: ["life"],
    untested: "the same with external etcd, dual stack or pools",
  },
  {
    subject: "Pulumi",
    tested:
      "the CLI 3.259 and 3.280, and the SDK 3.270 and 3.280, with Node.js 22 on Linux and the lab's own `command` plugin and language host; the README's commands also with Node.js 26 and npm 12",
    untested:
      "**the official `command` plugin**, which has created one cluster with an earlier version of kubeadm-ha; the official language host; other versions; macOS and Windows",
  },
  {
    subject: "Installation, and [your own program](../start/component.md)",
    groups: ["installed", "package", "manual"],
    untested:
      "Python, Go, .NET and Java; [the examples](../../examples/README.md#programs) for Hetzner, Proxmox and `@pulumi/kubernetes` against their providers; [the trial](../start/trial.md) in one piece",
  },
  {
    subject: "Kubernetes, and its [upgrades](../operate/upgrades.md)",
    groups: ["versions", "unknownVersion", "route", "upgrade", "patch"],
    tested:
      "one release of each minor version, and of 1.38 only 1.38.0-rc.0; each minor upgrade from 1.30 to 1.35, and from 1.36 to 1.38",
    untested:
      "1.38.0, and other patch releases, among them those that `init` proposes; the upgrade from 1.35 to 1.36, which has only passed with an earlier version of kubeadm-ha; upgrades between 1.31 and 1.35 with several control planes, except from 1.33 to 1.34; going back to an older patch release",
  },
  {
    subject: "Stacked etcd",
    groups: ["journey", "outages", "members"],
    tested: "etcd 3.5.35, 3.6.8, 3.6.11 and 3.7.3",
    untested: "more than five members; raising the quota by hand with Kubernetes 1.30",
  },
  {
    subject: "[Repairs](../repair/damaged-nodes.md)",
    groups: ["damage"],
    untested:
      "a repair with Cilium, with external etcd, or of Kubernetes before 1.37; disks that fail",
  },
  {
    subject: "External etcd",
    groups: ["externalJourney", "externalOutages", "externalMembers"],
    tested: "etcd 3.7.3, and upgrades from 3.5 and 3.6; an adopted 3.5.35 with Kubernetes 1.30",
    untested:
      "Kubernetes 1.31 to 1.35; more than five members; the renewal of expired certificates while etcd runs",
  },
  {
    subject: "[Backups](../operate/backups.md) and restores",
    groups: ["restore", "brokenEdits", "ownClusters"],
    untested:
      "a mounted folder as the repository; the restore from one member without any new machine",
  },
  {
    subject: "Load balancers, and [the endpoint](../operate/endpoint.md)",
    groups: ["three", "endpoint", "one-to-three"],
    tested: "HAProxy, nginx and an existing load balancer; HAProxy and nginx with a virtual IP",
    untested:
      "those of clouds; several behind a DNS name; more than three; an existing one with external etcd; a move with a DNS server, nginx, pools or an existing load balancer",
  },
  {
    subject: "[Power outages](../repair/power.md), and [other addresses](../operate/addresses.md)",
    groups: ["procedures"],
    untested:
      "a move to another subnet with several control plane nodes, external etcd, a virtual IP or Cilium; another address for a single node",
  },
  {
    subject: "[Static pods](../configure/static-pods.md)",
    groups: ["staticPods"],
    untested: "kube-vip",
  },
  {
    subject: "[containerd](../configure/containerd.md)",
    groups: ["containerd"],
    tested: "Debian's 1.6 and 1.7; the lab's builds of 2.2.1 and 2.4.3",
    untested: "Ubuntu's and Docker's own packages",
  },
  {
    subject: "[Pod networks](../configure/pod-networks.md)",
    groups: ["cilium"],
    tested: "Cilium's `mtu`; flannel's chart",
    untested:
      "Cilium's WireGuard, `routing: native`, `replaceKubeProxy` and `exclusive: false`; an upgrade of Cilium; Multus; the charts of Calico and Cilium; a change to or from a chart; the teardown of a real Calico",
  },
  {
    subject: "[Dual stack](../configure/dual-stack.md)",
    groups: ["dualStack"],
    tested:
      "with flannel also [Kubernetes' own network tests](../develop/lab.md#kubernetes-own-tests)",
    untested:
      "several control planes; external etcd; an upgrade or a restore with Cilium; `init --dual-stack`; flannel's `host-gw`; a firewall; ifupdown, NetworkManager and dhcpcd; global addresses; two nodes with Cilium that join in one run",
  },
  {
    subject: "Settings and [pools](../configure/pools.md)",
    groups: ["settings"],
    untested: "a pool that is more than one minor version behind",
  },
  {
    subject: "[Bundles](../start/air-gapped.md)",
    groups: ["bundle"],
    tested: "skopeo 1.9 and 1.22; Debian 12's real archive, also for arm64",
    untested:
      "**public registries, Ubuntu's own archive**, and the real repositories of Kubernetes and Docker; Harbor; skopeo 1.4 of Ubuntu 22.04; a real exFAT disk",
  },
  {
    subject: "[Add-ons](../configure/addons.md) and [registries](../configure/registries.md)",
    groups: ["addons"],
    tested: "Debian's registry server",
    untested: "Harbor and Docker Hub; a login with containerd 2; a credential provider",
  },
  {
    subject: "[Helm charts](../configure/charts.md)",
    groups: ["charts"],
    tested: "Helm 4.2.0; the takeover of a release that Helm has installed",
    untested:
      "dual stack with a chart; the example with cert-manager; public charts other than those of flannel and metrics-server",
  },
  {
    subject: "[Hardening](../configure/hardening.md)",
    groups: ["hardening"],
    tested: "the CIS controls, with the project's own checks",
    untested:
      "kube-bench with this version; version 0.15.6 has found no failure with an earlier one",
  },
  {
    subject: "[Replacing keys](../operate/replacing-keys.md)",
    groups: ["keys", "externalKeys"],
    untested:
      "a renewed certificate or a Kubernetes CA of your own; a join or a restore between two phases",
  },
  {
    subject: "[Pipelines](../operate/pipelines.md) and [OIDC](../configure/oidc.md)",
    groups: ["team"],
    tested: "OIDC also with the API servers of Kubernetes 1.30, 1.32 and 1.34, without hosts",
    untested:
      "GitHub and GitLab themselves; a real identity provider, kubelogin, and a login in a browser",
  },
  {
    subject: "[Applications](../operate/applications.md)",
    groups: ["applications", "postgres"],
    untested: "the examples of `beforeNode` and `afterNode`, except that for CloudNativePG",
  },
  {
    subject: "[Adopting](../start/adopting.md) and [converting](../start/converting.md)",
    groups: ["adoption", "adoptionExternal", "adoptionConverted"],
    tested:
      "takeovers with Kubernetes 1.30 and 1.37, behind HAProxy or static pods; conversions with stand-ins for Calico and NodeLocal DNS",
    untested:
      "a cluster that kubespray itself has built; the real Calico, or a Cilium that kubeadm-ha has not installed; kube-vip; a conversion with IPVS, or to another version of containerd",
  },
  {
    subject: "Failures, updates of kubeadm-ha, and the other commands",
    groups: "others",
    untested: "`kubeadm-ha drift` on hosts, for a changed object of Cilium or metrics-server",
  },
];
