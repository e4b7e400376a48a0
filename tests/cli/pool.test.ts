import { forAllHosts, inPool, loginsAtOnce } from "../../cli/shared/hosts/pool";
import { Failure } from "../../config/common/failure";

const hosts = Array.from({ length: 11 }, (_, i) => i);

/** The hosts whose work has begun, each with the means to end that work. */
let begun: Map<number, { resolve(result: string): void; reject(error: Error): void }>;
beforeEach(() => (begun = new Map()));

const work = (host: number): Promise<string> =>
  new Promise((resolve, reject) => begun.set(host, { resolve, reject }));

/** Ends the work of some hosts, and lets the pool react to each. */
async function end(ended: readonly number[], error?: Error): Promise<void> {
  for (const host of ended) {
    if (error === undefined) begun.get(host)!.resolve(`result ${host}`);
    else begun.get(host)!.reject(error);
    await new Promise(setImmediate);
  }
}

it("at most eight hosts are asked at the same time", async () => {
  void inPool(hosts, work);
  expect([...begun.keys()]).toEqual([0, 1, 2, 3, 4, 5, 6, 7]);
  await end([3]);
  expect(begun.size).toBe(loginsAtOnce + 1);
  expect(await inPool([], work)).toEqual([]);
});

it("a slow host delays no other, and the results have the order of the hosts", async () => {
  const results = inPool(hosts, work);
  await end([7, 8, 9, 10, 6, 5, 4, 3, 2, 1, 0]);
  expect(await results).toEqual(hosts.map((host) => `result ${host}`));
});

it("no further host begins after an error", async () => {
  const outcome = inPool(hosts, work).catch((error: unknown) => error);
  await end([1], new Failure("broken"));
  await end([0, 2]);
  expect(await outcome).toEqual(new Failure("broken"));
  expect(begun.size).toBe(loginsAtOnce);
});

it("forAllHosts goes on after a failure, and gives each message once, in the order of the hosts", async () => {
  const outcome = forAllHosts(hosts, work).catch((error: unknown) => error);
  await end([5, 6], new Failure("later"));
  await end([2], new Failure("earlier"));
  await end([0, 1, 3, 4, 7, 8, 9, 10]);
  expect(await outcome).toEqual(new Failure("earlier\nlater"));
});

it("forAllHosts stops at an error that is no failure", async () => {
  const outcome = forAllHosts(hosts, work).catch((error: unknown) => error);
  await end([0], new TypeError("a bug"));
  expect(await outcome).toBeInstanceOf(TypeError);
  expect(begun.size).toBe(loginsAtOnce);
});
