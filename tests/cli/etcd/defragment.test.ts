import { defragment } from "../../../cli/commands/etcd/defragment";
import type { StackHosts } from "../../../cli/shared/hosts/stackHosts";
import { Failure } from "../../../config/common/failure";
import { etcdMembersOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

const threeNodes = specOf(stackFile({ etcd: 3 }));
const external = { ...threeNodes, controlPlanes: threeNodes.controlPlanes.slice(0, 2) };

/** Each step as a line, such as `cp1 release etcd2 70`. */
let calls: string[];
/** What a call answers instead of the usual. */
let answers: Record<string, string | Failure>;
/** By call, what would have run if the process had ended during it. */
let atExitDuring: Record<string, string[]>;
const atExit = new Set<string>();
let stdout: string;
let stderr: string;

beforeEach(() => {
  calls = [];
  answers = {};
  atExitDuring = {};
  stdout = stderr = "";
  jest.spyOn(process.stdout, "write").mockImplementation((text) => !!(stdout += String(text)));
  jest.spyOn(process.stderr, "write").mockImplementation((text) => !!(stderr += String(text)));
});
afterEach(() => jest.restoreAllMocks());

type Given = Record<string, string | undefined>;

function lineOf(host: string, values: Given): string {
  const names = ["ACTION", "MEMBER_ID", "MEMBER_NAME", "CONNECTIONS", "STACKED"];
  return [host, ...names.map((name) => values[name])].filter(Boolean).join(" ");
}

/** Defragments an etcd whose members have other names than their hosts, and whose first member leads. */
function run(spec: Spec): Promise<void> {
  const members = etcdMembersOf(spec).map(
    ({ address }, i) => `member ${i + 1} ${address} m${i + 1}\n`,
  );
  const hosts = {
    lock: async () => calls.push("lock"),
    run: async (host: string, _: string, values: Given) => {
      const call = lineOf(host, values);
      calls.push(call);
      atExitDuring[call] = [...atExit];
      const usual: Given = {
        begin: members.toReversed().join(""),
        hold: "connections 70\n",
        member: `m${values["MEMBER_ID"]}: 9 MiB before, 1 MiB now\n`,
      };
      const answer = answers[call] ?? usual[values["ACTION"] ?? ""] ?? "";
      if (answer instanceof Failure) throw answer;
      return answer;
    },
    runAtExit: (host: string, _: string, values: Given) => {
      atExit.add(lineOf(host, values));
      return () => atExit.delete(lineOf(host, values));
    },
  };
  return defragment(hosts as unknown as StackHosts, spec, "first");
}

const results = [3, 2, 1].map((n) => `m${n}: 9 MiB before, 1 MiB now\n`).join("");

it("holds each member of an external etcd out during its turn, and awaits the API servers", async () => {
  answers = { "first end": "disarmed\n" };
  await run(external);
  expect(calls).toEqual([
    "lock",
    "first begin",
    ...[3, 2, 1].flatMap((n) => [
      `cp1 hold etcd${n}`,
      `cp2 hold etcd${n}`,
      `first member ${n}`,
      `cp1 release etcd${n} 70`,
      `cp2 release etcd${n} 70`,
    ]),
    "first end",
  ]);
  expect({ stdout, stderr }).toEqual({ stdout: `${results}disarmed\n`, stderr: "" });
});

it("leaves the release of the present hold for a process that ends early", async () => {
  await run(external);
  expect(atExitDuring).toMatchObject({
    "cp1 hold etcd2": ["cp1 release etcd2", "cp2 release etcd2"],
    "first member 2": ["cp1 release etcd2", "cp2 release etcd2"],
    "first end": [],
  });
});

it("stops at a member that fails, and releases it without a wait", async () => {
  answers = { "first member 2": new Failure("unhealthy", { printed: "m2: done\n" }) };
  await expect(run(external)).rejects.toThrow("unhealthy");
  expect(calls.slice(-3)).toEqual(["first member 2", "cp1 release etcd2", "cp2 release etcd2"]);
  expect(stdout).toBe("m3: 9 MiB before, 1 MiB now\nm2: done\n");
});

it("says that the work may go on if the connection breaks", async () => {
  answers = { "first member 3": new Failure("closed", { code: "unreachable" }) };
  await expect(run(external)).rejects.toThrow("closed\n  fix: the work may go on there");
});

it("warns once about a node that is down, and goes on", async () => {
  const down = new Failure("no route", { host: "cp2", code: "unreachable" });
  answers = { "cp2 hold etcd2": down, "cp2 release etcd2": down };
  await run(external);
  expect(calls).toContain("cp2 release etcd2");
  expect({ stdout, stderr }).toEqual({
    stdout: results,
    stderr: "warning: cp2: requests may not be kept away from etcd2: no route\n",
  });
});

it("warns about a hold that may have stayed", async () => {
  answers = { "cp2 release etcd2 70": new Failure("no route", { host: "cp2" }) };
  await run(external);
  expect(stderr).toBe(
    "warning: cp2: its API server may avoid etcd2 for up to 15 minutes: no route\n",
  );
});

it("shows the warnings of steps on standard error, and does not await a node without a hold", async () => {
  answers = {
    "cp1 hold etcd3": "warning cp1: no guard\tstart it\n",
    "first end": "warning first: late\tlook\n",
  };
  await run(external);
  expect(calls).toContain("cp1 release etcd3");
  expect({ stdout, stderr }).toEqual({
    stdout: results,
    stderr: "warning: cp1: no guard\n  fix: start it\nwarning: first: late\n  fix: look\n",
  });
});

it("leaves a node in maintenance alone, and says so", async () => {
  const controlPlanes = external.controlPlanes.map((node) => ({
    ...node,
    maintenance: node.name === "cp2",
  }));
  await run({ ...external, controlPlanes });
  expect(calls.filter((call) => call.startsWith("cp2"))).toEqual([]);
  expect(stderr).toMatch(/^warning: cp2: is in maintenance.*\n$/);
});

it("does not hold a single member out, and says that the API pauses", async () => {
  const etcd = { ...external.etcd, hosts: etcdMembersOf(external).slice(0, 1) };
  await run({ ...external, etcd });
  expect(calls).toEqual(["lock", "first begin", "first member 1", "first end"]);
  expect(stderr).toContain("the API pauses");
});

it("holds no stacked member out, and lets the step await its API server", async () => {
  await run(specOf(stackFile()));
  expect(calls.slice(2, -1)).toEqual([3, 2, 1].map((n) => `first member ${n} yes`));
  expect({ stdout, stderr }).toEqual({ stdout: results, stderr: "" });
});
