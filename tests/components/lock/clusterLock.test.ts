// The holder's side of the cluster's lock. tests/validation/clusterLock.test.ts tries the hosts' side with a real API server.
import { ClusterLock } from "../../../components/lock/clusterLock";
import { newHolder } from "../../../components/lock/holder";
import type { LockHost } from "../../../components/lock/lockHosts";
import { sshClientFault } from "../../../components/ssh/clientFault";

jest.mock("../../../components/ssh/clientFault");

let lease: { holder: string; since: string; renewed: number } | undefined;
let down: Set<string>;
let left: Record<string, string[][]>;
let asked: string[];
let heard: string[];
let locks: ClusterLock[];

beforeEach(() => {
  jest.useFakeTimers({ now: new Date("2026-03-01T10:00:00Z") });
  [lease, down, left, asked, heard, locks] = [undefined, new Set(), {}, [], [], []];
});
afterEach(() => {
  for (const lock of locks) lock.close(true);
  jest.useRealTimers();
});
jest.mock("node:timers/promises", () => ({
  setTimeout: (time: number) => new Promise((resolve) => setTimeout(resolve, time)),
}));

function answer(name: string, { ACTION, HOLDER, LEASE_SECONDS }: any): string[][] {
  asked.push(`${name} ${ACTION}`);
  if (down.has(name)) throw new Error("Connection refused");
  if (ACTION === "look") return left[name] ?? [];
  const before = [lease?.holder ?? "", lease?.since ?? "", String(lease?.renewed)];
  const isOwn = lease?.holder === HOLDER;
  if (ACTION !== "take") {
    if (isOwn) lease = ACTION === "end" ? undefined : { ...lease!, renewed: 0 };
    return [];
  }
  if (lease && !isOwn && Date.now() - lease.renewed < LEASE_SECONDS * 1000)
    return [["held", ...before]];
  const since = isOwn ? lease!.since : new Date().toISOString();
  lease = { holder: HOLDER, since, renewed: Date.now() };
  return [["Printed by .bashrc"], ["taken", ...before], [""]];
}

const hosts: LockHost[] = ["cp1", "cp2", "lb1"].map((name) => ({
  name,
  isControlPlane: name !== "lb1",
  ask: async (request) => answer(name, request),
  askSync: (request) => !down.has(name) && !!answer(name, request),
}));

function lockFor(operation: string, inherited?: string): ClusterLock {
  const hear = (text: string) => void heard.push(text);
  const refusal = (text: string) => new Error(text);
  locks.push(
    new ClusterLock({ operation, inherited, hosts: () => hosts, say: hear, warn: hear, refusal }),
  );
  return locks.at(-1)!;
}

/** Lets time pass until the lock has decided. */
async function take(lock: ClusterLock): Promise<{ result: boolean | string; seconds: number }> {
  const begin = Date.now();
  let result: boolean | string | undefined;
  lock.take().then(
    (value) => (result = value),
    (error: Error) => (result = error.message),
  );
  await jest.advanceTimersByTimeAsync(0);
  while (result === undefined) await jest.advanceTimersByTimeAsync(1000);
  return { result, seconds: (Date.now() - begin) / 1000 };
}

const killed = (renewed = Date.now()) =>
  (lease = { holder: "kubeadm-ha maintenance by ada", since: "2026-03-01T09:30:00.0Z", renewed });

it("a free lock costs one question, and one more at the end", async () => {
  const lock = lockFor("pulumi up");
  expect(await take(lock)).toEqual({ result: true, seconds: 0 });
  await lock.confirm();
  lock.close(true);
  expect([asked, heard, lease]).toEqual([["cp1 take", "cp1 end"], [], undefined]);
});

it("the second caller hears who does what since when, however long the first one takes", async () => {
  const first = lockFor("kubeadm-ha maintenance");
  await take(first);
  await jest.advanceTimersByTimeAsync(3_600_000);
  const second = lockFor("kubeadm-ha drill");
  const { result, seconds } = await take(second);
  expect(result).toContain(`: ${first.holder}, since 2026-03-01 10:00:00 UTC; nothing was changed`);
  expect(seconds).toBeLessThanOrEqual(12);
  second.close(false);
  expect(lease?.holder).toBe(first.holder);
});

it("the lock outlives the control plane through which it was taken", async () => {
  await take(lockFor("kubeadm-ha maintenance"));
  down.add("cp1");
  await jest.advanceTimersByTimeAsync(300_000);
  expect(asked.filter((call) => call === "cp1 take")).toHaveLength(2);
  expect((await take(lockFor("pulumi up"))).result).toContain("another operation is under way");
});

it("a run that a command has started shares its lock, and leaves it to the command", async () => {
  const command = lockFor("kubeadm-ha upgrade");
  await take(command);
  const run = lockFor("pulumi up", command.holder);
  expect(await take(run)).toEqual({ result: true, seconds: 0 });
  run.close(true);
  expect([lease?.holder, asked]).toEqual([command.holder, ["cp1 take", "cp1 take"]]);
});

describe("after a holder that was killed, the next one", () => {
  it("waits until the Lease has expired, and looks at all hosts", async () => {
    killed();
    expect(await take(lockFor("pulumi up"))).toEqual({ result: true, seconds: 46 });
    expect(asked.slice(-3)).toEqual(["cp1 look", "cp2 look", "lb1 look"]);
  });

  it("waits for a host that still works, also while that host reboots", async () => {
    killed(0);
    left["cp2"] = [["busy"]];
    setTimeout(() => down.add("cp2"), 9_000);
    setTimeout(() => (down.clear(), (left = {})), 99_000);
    expect(await take(lockFor("pulumi up"))).toEqual({ result: true, seconds: 100 });
    expect(heard).toEqual([expect.stringMatching(/^waiting for cp2, still at work for .* ada,/)]);
  });

  it("does not wait for a host that is dead", async () => {
    killed(0);
    down.add("cp2");
    expect(await take(lockFor("pulumi up"))).toEqual({ result: true, seconds: 0 });
  });

  it("gives up after ten minutes, and leaves the look to its successor", async () => {
    killed(0);
    left["lb1"] = [["busy"]];
    const lock = lockFor("pulumi up");
    expect(await take(lock)).toEqual({ result: expect.stringContaining(": lb1;"), seconds: 600 });
    lock.close(false);
    expect(asked.at(-1)).toBe("cp1 leave");
  });

  it.each([
    [
      "pulumi up",
      [expect.stringMatching(/^w1 is still out of service.*\n.*`kubeadm-ha maintenance`/)],
    ],
    ["kubeadm-ha maintenance", []],
  ])("names a host that only another command returns to service: %s", async (operation, said) => {
    killed(0);
    left["cp1"] = left["cp2"] = [["out", "w1", "kubeadm-ha maintenance"]];
    await take(lockFor(operation));
    expect(heard).toEqual(said);
  });
});

it.each([
  [true, "cp1 leave"],
  [false, "cp1 end"],
])("an operation that fails, having disturbed a host (%s), ends with %s", async (has, call) => {
  const lock = lockFor("pulumi up");
  await take(lock);
  if (has) await lock.confirm();
  lock.close(false);
  expect(asked.at(-1)).toBe(call);
  expect(await take(lockFor("pulumi up"))).toEqual({ result: true, seconds: 0 });
});

it("a cluster that is down locks nobody out, and the lock is taken when it is back", async () => {
  killed();
  down = new Set(["cp1", "cp2"]);
  const lock = lockFor("pulumi up");
  expect(await take(lock)).toEqual({ result: false, seconds: 0 });
  expect(heard).toEqual([expect.stringContaining("cp1 (Connection refused), cp2 (Connection")]);
  await jest.advanceTimersByTimeAsync(100_000);
  await lock.confirm();
  down.clear();
  await jest.advanceTimersByTimeAsync(10_000);
  expect(lease?.holder).toBe(lock.holder);
});

describe("the warning of a caller without the lock", () => {
  const without = "going on without the cluster's lock, because";
  beforeEach(() => (down = new Set(["cp1", "cp2"])));

  it("blames the API only if a control plane has asked it", async () => {
    await take(lockFor("pulumi up"));
    jest.spyOn(hosts[0]!, "ask").mockResolvedValueOnce([["unavailable", "no leader\x1b"]]);
    await take(lockFor("pulumi up"));
    expect(heard.map((text) => text.split("\n")[0])).toEqual([
      `${without} no control plane can be asked with \`ssh\`: cp1 (Connection refused), cp2 (Connection refused)`,
      `${without} no API server stores it: cp1 (no leader\\x1b), cp2 (Connection refused)`,
    ]);
  });

  it("names the fault of this machine's ssh, and its fix", async () => {
    jest.mocked(sshClientFault).mockReturnValueOnce({ problem: "it is missing", fix: "get it" });
    expect((await take(lockFor("pulumi up"))).result).toBe(false);
    expect(heard).toEqual([expect.stringContaining(`${without} it is missing\n  fix: get it; `)]);
  });
});

it("a cluster that goes down while its killed holder is awaited locks nobody out", async () => {
  killed();
  setTimeout(() => (down = new Set(["cp1", "cp2"])), 5_000);
  expect((await take(lockFor("pulumi up"))).result).toBe(false);
});

it("a holder whose machine has slept stops before its next step, and never takes the lock back", async () => {
  const lock = lockFor("kubeadm-ha maintenance");
  await take(lock);
  jest.setSystemTime(Date.now() + 600_000);
  killed();
  await expect(lock.confirm()).rejects.toThrow("now belongs to kubeadm-ha maintenance by ada");
  await lock.confirm(false);
  await jest.advanceTimersByTimeAsync(100_000);
  expect(lease?.holder).toBe("kubeadm-ha maintenance by ada");
});

it.each([
  [{ USER: 'a"b\\\u001b' }, /^pulumi up by a_b__@\S+ \(process \d+, \w{8}\)$/],
  [
    { CI_JOB_URL: "https://git.example.com/-/jobs/7" },
    / by https:\/\/git.example.com\/-\/jobs\/7 /,
  ],
  [
    { GITHUB_SERVER_URL: "https://h.example", GITHUB_REPOSITORY: "a/b", GITHUB_RUN_ID: "9" },
    / by https:\/\/h.example\/a\/b\/actions\/runs\/9 /,
  ],
])("a holder is named after its person or its job: %j", (env, name) => {
  expect(newHolder("pulumi up", env)).toMatch(name);
});
