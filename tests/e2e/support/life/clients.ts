import { watchInhabitants } from "../applications/inhabitants";
import type { Suite } from "../suite/suite";
import { startVisitor } from "../writes/visitor";
import { startWriter } from "../writes/writer";
import { acknowledged, failuresAfter, gapIn, type WriteReport } from "../writes/writes";
import { say } from "./stages";

/**
 * The milliseconds from one write to the next, as from one visit to the next. Each write leaves a ConfigMap, which the cluster deletes
 * during the next change. At ten writes a second that overloads two cores: a slow change leaves more to delete, and slows the next change.
 */
const writeInterval = 300;

/** The longest times without an answer, in seconds. */
export interface Pauses {
  readonly api: number;
  readonly application: number;
}

/** How the clients reach the API, and what they may meet. */
export interface Clients {
  /** The kubeconfig of the writer on w1. */
  readonly kubeconfig: string;
  /** The kubeconfig of the watch on this machine, which cannot resolve the lab's names. */
  readonly localKubeconfig: string;
  /** Whether an inhabitant may be without a Ready pod for a while. Default: false. */
  readonly mayInterrupt?: boolean;
  /** For a restore, which undoes the writes before it: a namespace for the writer that the snapshot has. */
  readonly restoredNamespace?: string;
}

/** The acknowledged writes that are lost although an earlier write has lasted. */
function lostAfterRestore({ writes, lost }: WriteReport): string[] {
  const gone = new Set(lost);
  const confirmed = writes.filter(acknowledged);
  const first = confirmed.findIndex(({ key }) => !gone.has(key));
  return confirmed.slice(Math.max(first, 0)).flatMap(({ key }) => (gone.has(key) ? [key] : []));
}

/**
 * Does something while a client writes to the API, another one asks the Service `shop` of the inhabitants, and a watch follows their
 * pods. No acknowledged write may be lost, and all inhabitants must be Ready in the end.
 */
export async function withClients(
  suite: Suite,
  what: string,
  { kubeconfig, localKubeconfig, mayInterrupt = false, restoredNamespace: namespace }: Clients,
  work: () => Promise<unknown>,
): Promise<Pauses> {
  const endVisits = await startVisitor(suite, "shop", "inhabitants");
  const writer = await startWriter(suite, {
    on: "w1",
    kubeconfig,
    interval: writeInterval,
    ...(namespace && { namespace }),
  });
  const inhabitants = await watchInhabitants(suite, localKubeconfig);
  const begin = Date.now();
  try {
    await work();
    await writer.steady(Date.now());
    expect(await inhabitants.problems(300)).toEqual([]);
  } catch (error) {
    // The first error is the one to report.
    await Promise.allSettled([
      endVisits(),
      writer
        .writes()
        .then((writes) => say(`writes that have failed:\n${failuresAfter(begin, writes)}`))
        .finally(() => writer.stop()),
    ]);
    throw error;
  } finally {
    await inhabitants.watcher.stop();
  }
  const visits = await endVisits();
  const report = await writer.stop();
  const pauses = { api: report.gap, application: gapIn(visits) };
  say(
    `${what}: ${((Date.now() - begin) / 1000).toFixed(0)} s; ${pausesText([pauses])}; ` +
      `${report.acknowledged} of ${report.attempted} writes acknowledged, ${report.lost.length} lost; ` +
      `${visits.filter(acknowledged).length} of ${visits.length} visits answered`,
  );
  expect(namespace === undefined ? report.lost : lostAfterRestore(report)).toEqual([]);
  expect(visits.slice(-10).some(acknowledged)).toBe(true);
  if (!mayInterrupt) expect(inhabitants.outages(begin)).toEqual([]);
  return pauses;
}

/** The longest of some pauses, for the log. */
export function pausesText(all: readonly Pauses[]): string {
  if (all.length === 0) return "no clients";
  const longest = (of: keyof Pauses): string => Math.max(...all.map((one) => one[of])).toFixed(1);
  return `longest pause of the API ${longest("api")} s, of the application ${longest("application")} s`;
}
