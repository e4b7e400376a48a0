import { plain, type Held } from "../../components/lock/holder";
import { factsOf } from "./cluster";
import type { Answers } from "./facts";

/** Finds the lock among the leases that the control planes have read; `undefined` if it is free. */
export function operationOf(answers: Answers): Held | undefined {
  const { holder, since } =
    [...answers.keys()]
      .flatMap((name) => factsOf(answers, name).leases ?? [])
      .find(({ holder, age, seconds }) => holder && Math.abs(age ?? Infinity) < (seconds ?? 0)) ??
    {};
  return holder && since ? { holder: plain(holder), since } : undefined;
}
