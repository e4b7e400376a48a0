import { medianOf, type Measurement } from "../report";
import type { Cost } from "../scale/figures";
import type { AtRest } from "./runs";

/** The lines of a table for a stack in which nothing changes. */
export type RestFigures = Readonly<Record<"state" | "preview" | "memory", Measurement>>;

/** @param when such as "with 9 charts". */
export function restFigures(when: string, { state, previews }: AtRest): RestFigures {
  const seconds = previews.map((one) => one.seconds);
  const memory = Math.max(...previews.map((one) => one.memory)) / 1e6;
  const from = "the highest sum of all its processes";
  return {
    state: { what: `state ${when}`, value: state / 1000, unit: "KB" },
    preview: medianOf(`unchanged preview ${when}`, seconds),
    memory: { what: `memory of that preview ${when}`, value: memory, unit: "MB", from },
  };
}

/** The line for a single run. */
export function once(what: string, { seconds, memory }: Cost): Measurement {
  return { what, value: seconds, unit: "s", from: `one run, ${(memory / 1e6).toFixed(0)} MB` };
}

/** The line for the ratio of two measurements. */
export function ratio(
  what: string,
  one: Measurement,
  base: Measurement,
  goal: number,
): Measurement {
  return { what, value: one.value / base.value, unit: "×", goal };
}
