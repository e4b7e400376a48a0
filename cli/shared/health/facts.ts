// The facts that a host reports about itself and the cluster, from which `kubeadm-ha status` finds all problems.
// - A claim is a PersistentVolumeClaim.
// - "If the host was asked for it" marks a fact that a host only collects if the step's parameter PARTS requests it.
import { z } from "zod";

import type { Failure } from "../../../config/common/failure";
import type { ReplaceableKey, ReplacementPhase } from "../../../config/constants/keys";

const guard = z.enum(["etcd", "api", "nodes"]);
const takenOutReason = z.enum(["unreachable", "silent", "unhealthy", "held", "no-etcd"]);

/** A guard, by the servers that it watches: the members of an external etcd, the API servers, or the nodes behind the forwarded ports. */
export type Guard = z.infer<typeof guard>;

/** Why a guard has taken a server out. `takenOutReasons` in guardProblems.ts has their meanings. */
export type TakenOutReason = z.infer<typeof takenOutReason>;

/**
 * What the step `observe` prints on a host. A field is missing if the host does not have that part, or if the part did not answer.
 * partAnswer.ts lists the fields that a worker may print.
 */
export interface HostFacts {
  /** Only there while a run, a backup, `kubeadm-ha maintenance` or `kubeadm-ha drill` changes the host. */
  readonly changing?: true;
  /** The fields that are missing because their query timed out, although nothing refused the connection. */
  readonly slow?: readonly (keyof HostFacts)[];
  readonly loadBalancer?: {
    /** Whether HAProxy or nginx answers. */
    readonly answers: boolean;
    /** Whether keepalived runs. */
    readonly keepalived: boolean;
    /** Only there if keepalived runs, the host lacks the virtual IP, and the last state that keepalived has logged is FAULT. */
    readonly fault?: true;
    /** Only there if keepalived runs as a standby that is not in FAULT, and the host has no socket for VRRP. */
    readonly noSocket?: true;
    /** Whether this host has the virtual IP now. */
    readonly virtualIp: boolean;
    /** The API servers that HAProxy sees down; `null` if it does not say. */
    readonly down: readonly string[] | null;
  };
  /** For each port that the load balancer forwards to the nodes, and each node: whether this load balancer sees the node serve it. */
  readonly forwardedPorts?: readonly {
    readonly name: string;
    readonly node: string;
    readonly up: boolean;
  }[];
  readonly apiServerReady?: boolean;
  /** Only there if etcd is not stacked, and the API server passes all checks that are not about etcd. */
  readonly readyApartFromEtcd?: true;
  /** The endpoints of an existing etcd that accept this host's connections, and whether each answers a read. */
  readonly existingMembers?: readonly { readonly url: string; readonly serves: boolean }[];
  /** The servers that the guards on this host have taken out, by their hosts' names. Only there if there are any. */
  readonly takenOut?: readonly {
    readonly guard: Guard;
    readonly server: string;
    readonly reason: TakenOutReason;
  }[];
  /** The guards that are installed on this host, and do not run. Only there if there are any. */
  readonly stoppedGuards?: readonly Guard[];
  /** All Nodes, if the API answers this host at the endpoint. */
  readonly nodes?: readonly NodeFacts[];
  /** The leases in kube-system. They and the following lists of Kubernetes' objects come from the API server on this host. */
  readonly leases?: readonly LeaseFacts[];
  /** The pods of the control plane, DNS and the network, without those that have ended or are being deleted. */
  readonly pods?: readonly PodFacts[];
  /** Pods that the scheduler has not looked at, and how many seconds ago they were created. */
  readonly waitingPods?: readonly { readonly name: string; readonly age: number }[];
  /** Pods that the scheduler cannot place, as `namespace/name`. Pods of DaemonSets and pods with special tolerations are left out. */
  readonly unplacedPods?: readonly string[];
  /**
   * The pods on a silent node (see `NodeFacts.silent`) that no other node can replace: those of StatefulSets, and those with a claim.
   * Names are `namespace/name`. Only there if a node is silent.
   */
  readonly stuckPods?: readonly { readonly name: string; readonly node: string }[];
  /** The claims whose volumes only one node can use, as `namespace/name`. Only there with `localStorage`, or if a node is silent. */
  readonly localClaims?: readonly {
    readonly name: string;
    readonly node: string;
    /** The volume's directory on that node, if it has one. */
    readonly path?: string | null;
  }[];
  /** The unfinished moves of `kubeadm-ha volumes` from one node to another. `claim` is the first of the claims that a move takes. */
  readonly volumeMoves?: readonly Readonly<Record<"claim" | "from" | "to", string>>[];
  /** By node: whether this host reaches it through the pod network. Empty if the pod network gives nodes no address that can be tested. */
  readonly podsReached?: Readonly<Record<string, boolean>>;
  /** With dual stack: the nodes that are `false` in `podsReached`, although they answer by IPv4. */
  readonly reachedOnlyByIpv4?: readonly string[];
  /** By node: how many percent of this host's pings through the pod network were lost. A node that answers none is left out. */
  readonly pingLoss?: Readonly<Record<string, number>>;
  /** What keepalived's check says of this host's own link. Only there on a load balancer with peers. */
  readonly link?: "good" | "recovering" | "lossy";
  /** How often Kubernetes has not heard from a node, and how many seconds ago that was first and last. A node may have several entries. */
  readonly silences?: readonly (Readonly<Record<"count" | "first" | "last", number>> & {
    readonly node: string;
  })[];
  /** The servers that this host's guards have given up in the last hour, and how many seconds ago. */
  readonly takeOuts?: readonly { readonly server: string; readonly age: number }[];
  /** How many seconds ago each step of the last hour began and ended that may have restarted something on this host. */
  readonly changes?: readonly Readonly<Record<"began" | "ended", number>>[];
  /** By node: how many seconds ago its kubelet started, the last four times at most, the newest first. */
  readonly kubeletStarts?: Readonly<Record<string, readonly number[]>>;
  /** How often systemd has restarted this host's kubelet since it was last started on purpose. Only there if the host was asked for it. */
  readonly kubeletCrashes?: number;
  /** By node: the HTTP status of a request through the API server to its kubelet; 0 without an answer. */
  readonly kubelets?: Readonly<Record<string, number>>;
  /** The nodes whose kubelets have requested a serving certificate in vain. Only there if the control plane nodes approve such requests. */
  readonly unapprovedKubelets?: readonly string[];
  /** The APIServices that are not available, for how many seconds, and what their condition says. */
  readonly unavailableApis?: readonly {
    readonly name: string;
    readonly age: number;
    readonly why: string;
  }[];
  /** A sentence for each Ingress that Traefik cannot serve as the Ingress asks. Only there with the setting `ingress`. */
  readonly unsafeIngresses?: readonly string[];
  /** The Ingresses that have `tls`, but no redirect of plain HTTP, each as `namespace/name`. Only there with the setting `ingress`. */
  readonly plainIngresses?: readonly string[];
  /** The certificates that Traefik serves, in PEM, each with its Secret as `namespace/name`. Only there with the setting `ingress`. */
  readonly ingressCertificates?: readonly Readonly<Record<"secret" | "certificate", string>>[];
  /** Only there if the host was asked for it. */
  readonly keyReplacement?: KeyReplacementFacts;
  readonly etcd?: {
    /** The member's id as a decimal number, which is how alarms name it. */
    readonly id?: string;
    readonly version: string;
    readonly role: "leader" | "follower" | "learner" | "leaderless";
    readonly bytes: number;
    /** `null` before etcd 3.6, which does not report its quota. */
    readonly quotaBytes: number | null;
    /** The errors that the member reports, such as alarms. */
    readonly errors: readonly string[];
  };
  /** How many milliseconds this host's etcd member now waits for a flush of its log. Only there if that is too long. */
  readonly slowEtcdDisk?: number;
  /** Whether the host's processors have time to spare, so that load does not explain `slowEtcdDisk`. It comes with that field. */
  readonly cpusFree?: boolean;
  /**
   * A bug of etcd 3.6 can leave a member with a wrong list of voters after its next start (docs/develop/design.md#lost-voters). These are
   * the addresses of the members that must join etcd again to correct this member's list. Only there if there are any.
   */
  readonly lostVoters?: readonly string[];
  /** The time of etcd's newest backup, in seconds since 1970; `null` if there is none. Backups dated in the future do not count. */
  readonly newestBackup?: number | null;
  /** By host: the time of its last backup, in seconds since 1970. */
  readonly lastBackups?: Readonly<Record<string, number>>;
  /** The time from which all of the host's certificates are valid, in seconds since 1970. The kubelet's certificate does not count. */
  readonly certificatesBegin?: number;
  /** The time at which the first of the same certificates expires. */
  readonly certificatesExpire?: number;
  /** The CA that must be extended first: from when on that is reported, and when the CA expires, in seconds since 1970. */
  readonly authority?: { readonly noticeBegins: number; readonly expires: number };
  /** The validity of the kubelet's client certificate, in seconds since 1970. */
  readonly kubeletCertificate?: { readonly begins: number; readonly expires: number };
  /** The static pods that started before their certificates were renewed. Only there if there are any. */
  readonly staleComponents?: readonly string[];
  /** The file systems that etcd, containerd, the kubelet and local volumes use. */
  readonly disks?: readonly DiskFacts[];
  /** The mount point of the file system with `localStorage.directory`. */
  readonly volumeMount?: string;
  /** Only there if `localStorage.directory` has a disk of its own, which is not mounted. */
  readonly volumeDiskMissing?: true;
  /** The names of the volumes' directories in `localStorage.directory`. */
  readonly volumeDirectories?: readonly string[];
  /** The largest claims on this node. Only there if the host was asked, because their file system is filling up. */
  readonly largestVolumes?: readonly { readonly claim: string; readonly kib: number }[];
  /** Only there if the host has the firewall's file, and its rules are not loaded. */
  readonly firewallMissing?: true;
  /** Only there if the host serves nobody, because the cluster has removed it, or was restored without it. */
  readonly stoodDown?: "removed" | "restored";
  /** The host's clock, in seconds since 1970. */
  readonly time?: number;
  /** The host does not print this. It follows from `time`, and from when the host was asked. */
  readonly clockOffset?: ClockOffset;
  /** The updates, restarts and reboot that wait for `kubeadm-ha maintenance`. Only there if the host was asked for it. */
  readonly waiting?: WaitingFacts;
  /** What is wrong with a node's drop-ins for containerd. A host reports this together with `waiting`. */
  readonly dropInProblem?: string;
  /** Files besides ours that define one of the stack's static pods. `file` is quoted for the shell. Only there if there are any. */
  readonly secondManifests?: readonly { readonly pod: string; readonly file: string }[];
}

/** A file system. */
export interface DiskFacts {
  /** The mount point. */
  readonly mount: string;
  readonly usedKib: number;
  readonly freeKib: number;
  /** 0 if the file system has no limit. */
  readonly inodes: number;
  readonly freeInodes: number;
}

/** By how many milliseconds a host's clock is ahead of this machine's. A login takes time, so only the bounds are known. */
export interface ClockOffset {
  readonly least: number;
  readonly most: number;
}

/** What the cluster has recorded of its last replacement of keys. */
export interface KeyReplacementFacts {
  /** The last phase that has ended. */
  readonly phase: ReplacementPhase | "none";
  readonly keys: readonly ReplaceableKey[];
  /** The pods that may depend on an old key, as `namespace/name`. */
  readonly pods: readonly string[];
}

/** What waits for `kubeadm-ha maintenance` on a host. */
export interface WaitingFacts {
  /** The cluster's packages that have an update, which the system's automatic updates must not install. */
  readonly updates: readonly string[];
  /** The cluster's services that still run with a replaced program or library, or with outdated settings. */
  readonly restarts: readonly string[];
  readonly reboot: boolean;
}

/** A Node, as the API describes it. */
export interface NodeFacts {
  readonly name: string;
  /** The kubelet's version, such as `v1.37.2`; `none` if the Node reports a text that is no version. */
  readonly version: string;
  readonly ready: boolean;
  /** Only there if Kubernetes has not heard from the kubelet for the grace period. */
  readonly silent?: true;
  /** Only there if the node has been declared to be off. */
  readonly outOfService?: true;
  /** Only there if the pod network says that it does not work on this node. */
  readonly networkUnavailable?: true;
  /** Which of the conditions `DiskPressure`, `MemoryPressure` and `PIDPressure` hold. Only there if any does. */
  readonly pressure?: readonly string[];
  /** What keeps ordinary pods away: `cordoned`, or `taint KEY`. */
  readonly closedBy?: string;
}

/** A lease, which a leader renews. */
export interface LeaseFacts {
  readonly name: string;
  /** The seconds since the lease was renewed. */
  readonly age: number | null;
  /** For how many seconds the lease holds. */
  readonly seconds: number | null;
  /** Only there for the lease that is kubeadm-ha's lock on the cluster: who has it, and since when, in ISO 8601. */
  readonly holder?: string | null;
  readonly since?: string | null;
}

/** A pod. The restarts and times are those of its container with the most restarts. */
export interface PodFacts {
  /** `namespace/name`. */
  readonly name: string;
  /** `kube-dns`, the name of its DaemonSet, or a component of the control plane. */
  readonly app: string | null;
  readonly node: string | null;
  readonly ready: boolean;
  /** Why a container does not run, such as `CrashLoopBackOff`. */
  readonly waitsFor: string | null;
  readonly restarts: number;
  /** The seconds since the container started; `null` if it does not run. */
  readonly runsFor: number | null;
  /** For how many seconds the container ran before its last restart. */
  readonly ranFor: number | null;
}

/** What hosts have answered, by name: their facts, or why there are none. Hosts in maintenance are not asked. */
export type Answers = ReadonlyMap<string, HostFacts | Failure>;

/** Reads what `observe` has printed: an object in each line. */
export function factsIn(printed: string): HostFacts {
  const lines = printed.split("\n").filter(Boolean);
  const parts = lines.map((line) => JSON.parse(line) as HostFacts);
  // The lines are merged into one object. Several lines may have a list `slow`, so those lists are joined.
  const slow = parts.flatMap((part) => part.slow ?? []);
  const facts = Object.assign({}, ...parts, slow.length > 0 && { slow }) as HostFacts;
  const takenOutEntry = z.object({ guard, server: z.string(), reason: takenOutReason });
  // A host's scripts may be of another release, and name a guard or a reason that this release does not know.
  return {
    ...facts,
    ...(facts.takenOut && { takenOut: validEntries(takenOutEntry, facts.takenOut) }),
    ...(facts.stoppedGuards && { stoppedGuards: validEntries(guard, facts.stoppedGuards) }),
  };
}

/** Leaves out the entries that this release does not understand. */
function validEntries<T>(schema: z.ZodType<T>, list: unknown): T[] {
  return Array.isArray(list) ? list.flatMap((entry) => schema.safeParse(entry).data ?? []) : [];
}

/** By node: how often systemd has started its kubelet again since somebody last started it on purpose. */
export type KubeletCrashes = ReadonlyMap<string, number>;
