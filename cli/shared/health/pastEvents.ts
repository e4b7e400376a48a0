// Finds the hosts that have come and gone in the last hour, from Kubernetes' events and the guards' journals. Such an event explains what
// users have noticed, but is no problem: it changes neither the state nor the exit code. What kubeadm-ha itself has caused is left out.
import { duration } from "../terminal/duration";
import { hostFactsOf } from "./hostFacts";
import type { Observations } from "./observations";

/** A fault that a host has had in the last hour. */
export interface PastEvent {
  readonly host: string;
  readonly kind: "not-ready" | "taken-out" | "lossy-link";
  readonly count: number;
  /** When it last happened, in ISO 8601. */
  readonly last: string;
}

const limitsInSeconds = {
  past: 3600,
  /** Guards that take a server out within this time have seen the same fault. */
  sameFault: 10,
  /** How long after a step on any host a guard may still notice its restart. */
  afterStep: 10,
  /** How long after a step on the host itself Kubernetes may still notice its reboot. */
  afterOwnStep: 120,
};

/** Returns the events of the stack's hosts. A kubelet can write an event about any name, so other names are ignored. */
export function pastEventsIn(seen: Observations): readonly PastEvent[] {
  const { cluster, now } = seen;
  const facts = hostFactsOf(seen);
  const hosts = [...cluster.loadBalancers, ...cluster.etcd, ...cluster.nodes]
    .filter(({ state }) => state !== "maintenance")
    .map(({ name }) => name);
  return [...new Set(hosts)].flatMap((host) => {
    const eventOf = (kind: PastEvent["kind"], count: number, ages: number[]): PastEvent[] => {
      if (count === 0) return [];
      const age = Math.max(0, Math.min(...ages));
      return [{ host, kind, count, last: new Date(now.getTime() - age * 1000).toISOString() }];
    };
    const silences = silencesOf(seen, host).filter(
      ({ first, last }) => !isPlanned(seen, host, first) || !isPlanned(seen, host, last),
    );
    const takeOuts = facts
      .flatMap(([, { takeOuts = [] }]) => takeOuts)
      .flatMap(({ server, age }) => (server === host && !isPlanned(seen, host, age) ? [age] : []))
      .toSorted((a, b) => a - b)
      .filter((age, i, ages) => age - (ages[i - 1] ?? -Infinity) > limitsInSeconds.sameFault);
    const isRecovering = facts.some(([name, { link }]) => name === host && link === "recovering");
    return [
      ...eventOf(
        "not-ready",
        silences.reduce((sum, { count }) => sum + count, 0),
        silences.map(({ last }) => last),
      ),
      ...eventOf("taken-out", takeOuts.length, takeOuts),
      ...eventOf("lossy-link", Number(isRecovering), [0]),
    ];
  });
}

/** Returns the records of the last hour which say that Kubernetes did not hear from this node, and so marked its pods as not ready. */
export function silencesOf(
  { readings }: Observations,
  host: string,
): NonNullable<Observations["readings"]["silences"]> {
  return (readings.silences ?? []).filter(
    ({ node, last }) => node === host && last <= limitsInSeconds.past,
  );
}

/** Returns the line that `kubeadm-ha status` shows about an event. */
export function pastEventLine({ host, kind, count, last }: PastEvent, now: Date): string {
  if (kind === "lossy-link") return `the link of ${host} lost packets until a moment ago`;
  const what = kind === "not-ready" ? "was not Ready" : "failed a guard's checks";
  const ago = duration(now.getTime() - Date.parse(last));
  return `${host} ${what} ${count === 1 ? "once," : `${count} times, last`} ${ago} ago`;
}

/** Whether a step of kubeadm-ha explains what happened to a host so many seconds ago. */
function isPlanned(seen: Observations, host: string, age: number): boolean {
  return hostFactsOf(seen).some(([name, { changes = [] }]) => {
    const delay = name === host ? limitsInSeconds.afterOwnStep : limitsInSeconds.afterStep;
    return changes.some(({ began, ended }) => age <= began && age >= ended - delay);
  });
}
