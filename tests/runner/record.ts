import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import path from "node:path";

import { z } from "zod";

import { Failure } from "../../lab/failure";
import { checkout } from "../../lab/lab";
import { creationMinutes } from "./budget";
import { fileOf, minutesOf, type Scenario } from "./scenarios";

const entrySchema = z.object({
  result: z.enum(["passed", "failed"]),
  commit: z.string(),
  date: z.string(),
  minutes: z.number(),
  /** Whether it had to create the cluster that an earlier scenario of its group usually leaves. */
  alone: z.boolean(),
  /** Of the scenario's own file. */
  digest: z.string(),
  /** The messages of its last failure. They stay when it passes, so that a repetition hides nothing. */
  failures: z.array(z.string()),
});

type Entry = z.output<typeof entrySchema>;

/** A result as the runner reports it. */
export type Result = Omit<Entry, "digest">;

/** The last result of each scenario, in a file. A later run goes on from it, also on another machine. */
export class SuiteRecord {
  private readonly entries: Record<string, Entry>;

  /** @throws Failure if the file exists and is no record. */
  constructor(readonly file: string) {
    try {
      const text = existsSync(file) ? readFileSync(file, "utf8") : "{}";
      this.entries = z.record(z.string(), entrySchema).parse(JSON.parse(text));
    } catch (error) {
      const why = error instanceof z.ZodError ? z.prettifyError(error) : String(error);
      throw new Failure(
        `${file} is no record of scenarios: ${why}\n  fix: repair it, or give --record another file`,
      );
    }
  }

  /** A scenario's result. Undefined if it has not run, or if its file has changed since it passed. */
  entryOf(one: Scenario): Entry | undefined {
    const entry = this.entries[one.scenario];
    return entry?.result === "passed" && entry.digest !== digestOf(one) ? undefined : entry;
  }

  /** Call it before the scenario begins, whose file may be edited while it runs. @returns the function that saves the result. */
  begin(one: Scenario): (result: Result) => void {
    const digest = digestOf(one);
    mkdirSync(path.dirname(this.file), { recursive: true });
    return (result) => {
      const earlier = this.entries[one.scenario]?.failures ?? [];
      const failures = result.result === "failed" ? result.failures : earlier;
      this.entries[one.scenario] = { ...result, digest, failures };
      writeFileSync(`${this.file}.new`, `${JSON.stringify(this.entries, undefined, 2)}\n`, {
        flush: true,
      });
      renameSync(`${this.file}.new`, this.file);
    };
  }

  /** The failures, the wrong minutes of scenarios.json, and the count and minutes of the passed, failed and remaining scenarios. */
  summary(all: readonly Scenario[]): string {
    const ran = all.flatMap((one) => {
      const entry = this.entryOf(one);
      return entry === undefined ? [] : [{ ...one, ...entry, listed: one.minutes }];
    });
    const passed = ran.filter(({ result }) => result === "passed");
    const failed = ran.filter(({ result }) => result === "failed");
    const remaining = all.filter((one) => this.entryOf(one) === undefined);
    const farOff = passed.flatMap(({ scenario, minutes, listed, alone }) => {
      // Some scenarios need no cluster, and take no longer when they run alone.
      const expected = Math.max(listed, Math.min(minutes, listed + (alone ? creationMinutes : 0)));
      const [less, more] = [Math.min(minutes, expected), Math.max(minutes, expected)];
      if (more - less < 2 || more < 1.5 * less) return [];
      return `${scenario} took ${minutes}${alone ? " alone" : ""}, not ${listed}`;
    });
    const line = (head: string, items: readonly string[]): string =>
      items.length === 0 ? "" : `${head}: ${items.join("; ")}\n`;
    const count = (some: readonly Scenario[], what: string): string =>
      `${some.length} ${what} (${Math.round(minutesOf(some))} min)`;
    return [
      line("minutes to correct in scenarios.json", farOff),
      line(
        "passed after a failure",
        passed.filter(({ failures }) => failures.length > 0).map(({ scenario }) => scenario),
      ),
      line(
        "failed, and run again only when named as here or with --failed",
        failed.map(({ scenario, commit }) => `${scenario} at ${commit}`),
      ),
      `scenarios in ${this.file}: ${count(passed, "passed")}, ${count(failed, "failed")}, ${count(remaining, "not yet run")}\n`,
    ].join("");
  }
}

function digestOf(one: Scenario): string {
  const text = readFileSync(path.join(checkout, fileOf(one)));
  return createHash("sha256").update(text).digest("hex").slice(0, 16);
}
