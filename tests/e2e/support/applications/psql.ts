import { spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import path from "node:path";
import { createInterface } from "node:readline";

import { ensure } from "../../../../lab/build/recipe";
import {
  postgresql,
  postgresqlLibraries,
  postgresqlPrograms,
} from "../../../../lab/build/recipes/postgresql";
import { lines } from "../../../../lab/output";

/** How this machine reaches a database. */
export interface Database {
  /** Each of them leads to the primary. */
  readonly addresses: readonly string[];
  readonly port: number;
  readonly name: string;
  readonly user: string;
  readonly password: string;
}

/** The folder of the lab's PostgreSQL, whose psql also runs on this machine. */
export async function postgresqlFolder(): Promise<string> {
  return (await ensure([postgresql], lines())).get(postgresql.name) ?? "";
}

/** Printed after each statement that has succeeded. */
const done = "statement done";

/** One connection, held by psql. It ends with its first error. */
export class Session {
  private readonly psql: ChildProcessWithoutNullStreams;
  private readonly lines: AsyncIterator<string, undefined>;
  private readonly ended: Promise<unknown>;
  private errors = "";

  /** @param folder see {@link postgresqlFolder}. */
  constructor(folder: string, { port, name, user, password }: Database, address: string) {
    const flags = ["--no-psqlrc", "--quiet", "--tuples-only", "--no-align", "-vON_ERROR_STOP=1"];
    this.psql = spawn(path.join(folder, postgresqlPrograms, "psql"), flags, {
      env: {
        LD_LIBRARY_PATH: path.join(folder, postgresqlLibraries),
        PGHOST: address,
        PGPORT: String(port),
        PGDATABASE: name,
        PGUSER: user,
        PGPASSWORD: password,
        PGCONNECT_TIMEOUT: "2",
        PGSSLMODE: "disable",
      },
    });
    this.ended = new Promise((resolve) => this.psql.on("close", resolve));
    this.psql.on("error", (error) => (this.errors += error.message));
    this.psql.stderr.on("data", (text) => (this.errors += String(text)));
    // psql may have ended already, which `run` reports.
    this.psql.stdin.on("error", () => undefined);
    this.lines = createInterface(this.psql.stdout)[Symbol.asyncIterator]();
  }

  /** Runs and commits a statement. @returns its rows. @throws if it fails, or has no answer in time. */
  async run(statement: string, seconds: number): Promise<string[]> {
    const timer = setTimeout(() => {
      this.errors = `no answer in ${seconds} s`;
      this.close();
    }, seconds * 1000);
    try {
      this.psql.stdin.write(`${statement};\n\\echo ${done}\n`);
      const rows: string[] = [];
      for (let line = await this.lines.next(); !line.done; line = await this.lines.next()) {
        if (line.value === done) return rows;
        rows.push(line.value);
      }
      await this.ended;
      throw new Error(this.errors.split("\n")[0]);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Ends it. psql gets no chance to cancel a commit, which the server would then acknowledge without a standby. */
  close(): void {
    this.psql.kill("SIGKILL");
  }
}
