import { setTimeout as sleep } from "node:timers/promises";

import { eventually } from "../eventually";
import { longestGap, reportOf, type Write, type WriteReport } from "../writes/writes";
import { postgresqlFolder, Session, type Database } from "./psql";

/** Between two commits of one connection, in milliseconds. */
const interval = 300;

/** After this many seconds without an answer, a connection is given up. */
const patience = 5;

/** How long commits may fail before the scenario fails, in seconds. */
const limit = 180;

/** A client on this machine that commits numbered rows. */
export interface Committer {
  /** Waits until commits that begin from now on are acknowledged through every address. */
  steady(): Promise<void>;
  /** Stops it, and reads the acknowledged rows back. A commit has the status 200 if it was acknowledged. */
  stop(): Promise<WriteReport>;
}

/**
 * Starts the client, with a new table. It keeps a connection through each address, so a pause is a time in which the database took no
 * commit at all, and not one in which the node of one address was away.
 */
export async function startCommitter(database: Database): Promise<Committer> {
  const folder = await postgresqlFolder();
  const table = `commits_${Date.now().toString(36)}`;
  const ask = (statement: string): Promise<string[]> => askAny(folder, database, statement);
  await ask(`create table if not exists ${table} (number bigint primary key)`);

  const state = { number: 0, isStopped: false };
  const writes: (Write & { readonly address: string })[] = [];
  const commitThrough = async (address: string, index: number): Promise<void> => {
    await sleep((index * interval) / database.addresses.length);
    let session: Session | undefined;
    while (!state.isStopped) {
      const attempt = { address, key: String(++state.number), start: Date.now() };
      try {
        session ??= new Session(folder, database, address);
        await session.run(`insert into ${table} values (${attempt.key})`, patience);
        writes.push({ ...attempt, end: Date.now(), status: 200 });
      } catch (error) {
        writes.push({ ...attempt, end: Date.now(), status: 0, error: String(error) });
        session = undefined;
      }
      await sleep(interval);
    }
    session?.close();
  };
  const running = Promise.all(database.addresses.map(commitThrough));
  const end = async (): Promise<void> => {
    state.isStopped = true;
    await running;
  };

  const steady = async (): Promise<void> => {
    const since = Date.now();
    await eventually(limit, async () => {
      for (const address of database.addresses) {
        const last = writes.findLast((write) => write.address === address);
        if (last?.status === 200 && last.start >= since) continue;
        throw new Error(`no commit through ${address}; the last: ${JSON.stringify(last)}`);
      }
    });
  };
  await steady().catch(async (error: unknown) => {
    await end();
    throw error;
  });
  return {
    steady,
    async stop() {
      await end();
      return reportOf(writes, new Set(await ask(`select number from ${table}`)));
    },
  };
}

/** Tries the addresses in turn until a statement succeeds. */
function askAny(folder: string, database: Database, statement: string): Promise<string[]> {
  const { addresses } = database;
  let turn = 0;
  return eventually(limit, () => {
    const session = new Session(folder, database, addresses[turn++ % addresses.length] ?? "");
    return session.run(statement, 30).finally(() => session.close());
  });
}

/** Does something while the client commits, and prints the longest pause, also after a failure. No acknowledged commit may be lost. */
export async function whileCommitting(
  database: Database,
  what: string,
  work: () => Promise<unknown>,
): Promise<WriteReport> {
  const committer = await startCommitter(database);
  const begin = Date.now();
  const [outcome] = await Promise.allSettled([work().then(() => committer.steady())]);
  const seconds = (Date.now() - begin) / 1000;
  const report = await committer.stop().catch((error: unknown) => {
    throw outcome.status === "rejected" ? outcome.reason : error;
  });
  const { gap, acknowledged, attempted, lost, writes } = report;
  const since = new Date(longestGap(writes).since).toISOString().slice(11, 19);
  process.stdout.write(
    `${what}: ${seconds.toFixed(0)} s; longest pause: ${gap.toFixed(1)} s, from ${since}; ${acknowledged} of ${attempted} commits acknowledged, ${lost.length} lost\n`,
  );
  if (outcome.status === "rejected") throw outcome.reason;
  expect(lost).toEqual([]);
  return report;
}
