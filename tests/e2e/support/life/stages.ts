import { existsSync, readFileSync, writeFileSync } from "node:fs";

/** Prints at once. Jest shows a failure only when all tests of the file have ended. */
export function say(text: string): void {
  process.stderr.write(`${new Date().toISOString().slice(11, 19)} ${text}\n`);
}

/** The tests of a scenario in which each needs those before it. A file records what has passed, so that a later run can go on from there. */
export class Stages {
  private readonly passed: Record<string, unknown>;
  private failed: string | undefined;

  /** @param evidence describes the cluster after a failure. */
  constructor(
    private readonly file: string,
    private readonly evidence: () => Promise<string>,
  ) {
    this.passed = existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : {};
  }

  /** Whether a stage, or a part of one, has passed. */
  has(name: string): boolean {
    return name in this.passed;
  }

  /** The result of a part that has passed. */
  resultOf(name: string): unknown {
    return this.passed[name];
  }

  /** Runs a part of a stage, unless it has passed in an earlier run. @returns its result, which must fit into JSON. */
  async once<T>(name: string, work: () => Promise<T>): Promise<T> {
    if (!this.has(name)) {
      this.passed[name] = (await work()) ?? null;
      writeFileSync(this.file, JSON.stringify(this.passed), { mode: 0o600 });
    }
    return this.passed[name] as T;
  }

  /** Declares a stage as a test, which is skipped if it has passed in an earlier run. After a failure, the later stages fail at once. */
  add(name: string, work: () => Promise<void>): void {
    const run = async (): Promise<void> => {
      if (this.failed !== undefined)
        throw new Error(`not run, because "${this.failed}" has failed`);
      // Set beforehand, because a test that exceeds its time throws nothing here.
      this.failed = name;
      say(`begins: ${name}`);
      try {
        await this.once(name, work);
      } catch (error) {
        say(`FAILED: ${name}\n${(error as Error).stack ?? String(error)}`);
        say(await this.evidence());
        throw error;
      }
      this.failed = undefined;
    };
    (this.has(name) ? it.skip : it)(name, run, 60 * 60 * 1000);
  }
}
