/** What a history needs of a pod. Its label `app` names its application. */
export interface Pod {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly deletionTimestamp?: string;
  };
  readonly spec: { readonly nodeName?: string };
  readonly status: {
    readonly phase?: string;
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
}

/** The Ready pods that an application has from a moment on. Times are milliseconds since 1970. */
export interface Moment {
  readonly at: number;
  readonly application: string;
  /** The node of each. */
  readonly ready: readonly string[];
}

/** A time in which an application had no Ready pod, after it had one. */
export interface Outage {
  readonly application: string;
  readonly from: number;
  /** Undefined while it lasts. */
  readonly until: number | undefined;
}

const applicationOf = ({ metadata }: Pod): string => metadata.labels?.["app"] ?? "";

const isEnded = ({ metadata, status }: Pod): boolean =>
  metadata.deletionTimestamp !== undefined || status.phase === "Failed";

const isReady = (pod: Pod): boolean =>
  !isEnded(pod) &&
  (pod.status.conditions ?? []).some(({ type, status }) => type === "Ready" && status === "True");

/** What has become of some pods. A pod that is ending does not count as Ready. */
export class PodHistory {
  readonly moments: Moment[] = [];
  /** The pods that were evicted, deleted or ended by their kubelet, in that order of time. */
  readonly ended: { readonly at: number; readonly application: string; readonly uid: string }[] =
    [];
  private readonly pods = new Map<string, Pod>();

  /** Takes an event of a watch. */
  record(pod: Pod, isGone = false, at = Date.now()): void {
    this.store(pod, isGone, at);
    this.count(applicationOf(pod), at);
  }

  /** Takes a list of all pods. */
  replace(pods: readonly Pod[], at = Date.now()): void {
    const uids = new Set(pods.map(({ metadata }) => metadata.uid));
    const gone = [...this.pods.values()].filter(({ metadata }) => !uids.has(metadata.uid));
    for (const pod of gone) this.store(pod, true, at);
    for (const pod of pods) this.store(pod, false, at);
    for (const pod of [...gone, ...pods]) this.count(applicationOf(pod), at);
  }

  /** Whether it has exactly these versions of pods. */
  has(pods: readonly Pod[]): boolean {
    const isKnown = ({ metadata: { uid, resourceVersion } }: Pod): boolean =>
      this.pods.get(uid)?.metadata.resourceVersion === resourceVersion;
    return pods.length === this.pods.size && pods.every(isKnown);
  }

  /** The node of each Ready pod of an application, sorted. @param at default: now. */
  readyPods(application: string, at = Infinity): readonly string[] {
    return this.of(application).findLast((moment) => moment.at <= at)?.ready ?? [];
  }

  /** The fewest Ready pods that an application had at any moment since then. */
  fewestReady(application: string, since: number): number {
    const later = this.of(application).filter(({ at }) => at > since);
    const counts = later.map(({ ready }) => ready.length);
    return Math.min(this.readyPods(application, since).length, ...counts);
  }

  /** The outages that have begun since then. */
  outages(since = 0): Outage[] {
    return this.moments.flatMap((moment) => {
      const { application, at: from, ready } = moment;
      if (ready.length > 0 || from < since) return [];
      const own = this.of(application);
      return [{ application, from, until: own[own.indexOf(moment) + 1]?.at }];
    });
  }

  /** A line for each change since then. */
  toString(since = 0): string {
    return this.moments
      .filter(({ at }) => at >= since)
      .map(({ at, application, ready }) => {
        const time = new Date(at).toISOString().slice(11, 21);
        return `${time} ${application} is Ready on: ${ready.join(" ") || "no node"}`;
      })
      .join("\n");
  }

  private of(application: string): Moment[] {
    return this.moments.filter((moment) => moment.application === application);
  }

  private store(pod: Pod, isGone: boolean, at: number): void {
    const { uid } = pod.metadata;
    if ((isGone || isEnded(pod)) && !this.ended.some((one) => one.uid === uid))
      this.ended.push({ at, application: applicationOf(pod), uid });
    if (isGone) this.pods.delete(uid);
    else this.pods.set(uid, pod);
  }

  private count(application: string, at: number): void {
    const ready = [...this.pods.values()]
      .filter((pod) => applicationOf(pod) === application && isReady(pod))
      .map(({ spec }) => spec.nodeName ?? "")
      .sort();
    if (ready.join() !== this.readyPods(application).join())
      this.moments.push({ at, application, ready });
  }
}
