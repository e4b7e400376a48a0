// Imitates what Pulumi's engine does with the Commands of one run after the other. A test that uses it must mock `untilItAnswers`.
import { beginRun, stateOf, type State } from "./plans";
import { plan as register, type Plan } from "./product";

/** What a run has done. */
export interface Run extends Plan {
  /** The Commands that have run, in their order. The one that has failed is the last. */
  readonly ran: readonly string[];
  /** The state afterwards. */
  readonly state: State;
}

/**
 * Runs the Commands that are new or have changed, one at a time.
 *
 * @param failing the Command that fails, if it runs. It keeps its former inputs, and no further one begins.
 */
export async function up(before: State, file: object, failing?: string): Promise<Run> {
  const { next, error } = await beginRun(before, file);
  if (next === undefined) throw error;
  const begins = ["cp1", "cp2", "cp3", "w1", "w2", "w3"].flatMap((node) =>
    ["update", "use-endpoint"].map((step) => [`begin-${step}-${node}`, "begun\n"]),
  );
  const product = await register(file as any, {
    state: before,
    printed: Object.fromEntries(begins),
  });
  const wanted = stateOf(product);
  const mark = (point: "begun" | "ended") => ({
    [`run-${point}`]: { record: JSON.stringify(next[point]) },
  });
  const state: State = { ...before, ...mark("begun") };
  const ran: string[] = [];
  for (const [name, { options }] of product.commands) {
    const isKept = name in before && options.ignoreChanges.includes("*");
    if (isKept || before[name]?.stdin === wanted[name].stdin) continue;
    ran.push(name);
    if (name === failing) return { ...product, ran, state };
    state[name] = wanted[name];
  }
  const kept = Object.entries(state).filter(([name]) => name in wanted);
  const ended = { ...Object.fromEntries(kept), ...mark("begun"), ...mark("ended") };
  return { ...product, ran, state: ended };
}

/** Expects that each of these Commands waits for the one before, directly or not. */
export function expectOrder(run: Plan, ...names: string[]): void {
  for (const [i, name] of names.slice(1).entries()) {
    expect({ name, waitsFor: run.waitsFor(name) }).toEqual({
      name,
      waitsFor: expect.arrayContaining([names[i]]),
    });
  }
}
