// The files in flushMetrics/ are excerpts from the leader of three members of etcd 3.6.8, before and after a reading. For `slow-*`, strace
// delayed each of its flushes by 400 ms.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { factsIn, type HostFacts } from "../../../cli/shared/health/facts";
import { Sandbox } from "../../support/sandbox";

const recorded = (name: string): string =>
  readFileSync(join(__dirname, "flushMetrics", `${name}.txt`), "utf8");
const slowBefore = recorded("slow-before");
const slowAfter = recorded("slow-after");

/** Returns the metrics of `slow-after`, with so many more slow flushes, which took so many seconds in all. */
const later = (flushes: number, seconds: number): string =>
  slowAfter
    .replace(/(?<=fsync_duration_seconds_count ).*/, (count) => String(Number(count) + flushes))
    .replace(/(?<=fsync_duration_seconds_sum ).*/, (sum) => String(Number(sum) + seconds));

let machine: Sandbox;
beforeEach(() => {
  machine = new Sandbox();
  machine.stub("sync");
  machine.stub(
    "curl",
    `if [[ \${*: -1} == */metrics ]]; then cat /metrics; else cp /metrics-after /metrics; fi`,
  );
  waitForProcessors("70.58");
});
afterEach(() => machine.remove());

function waitForProcessors(percent: string): void {
  machine.proc(
    "pressure/cpu",
    `some avg10=${percent} avg60=36.68 avg300=10.89 total=36815304\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=0\n`,
  );
}

function read(before: string, after: string): HostFacts {
  machine.write("/metrics", before);
  machine.write("/metrics-after", after);
  const { code, stdout, stderr } = machine.bash("read_etcd_disk 192.168.1.21 2");
  expect([code, stderr]).toEqual([0, ""]);
  return factsIn(stdout);
}

it.each<[string, string, string, number | undefined]>([
  ["is fast", recorded("healthy-before"), recorded("healthy-after"), undefined],
  ["has just become slow", slowBefore, slowAfter, 409],
  [
    "was slow, and is fast again",
    slowAfter,
    later(3, 0.01).replace('"0.032"} 17', '"0.032"} 20'),
    undefined,
  ],
  ["has a single outlier", slowAfter, later(1, 0.2), undefined],
  ["ends only one flush in the time", slowAfter, later(1, 1.7505), 1750],
  ["belongs to a member that restarts", slowAfter, recorded("healthy-before"), undefined],
  ["belongs to a member without quorum", slowAfter, slowAfter, undefined],
])("a disk that %s", (_, before, after, milliseconds) => {
  expect(read(before, after).slowEtcdDisk).toBe(milliseconds);
});

it("a disk that ends no flush at all is slow", () => {
  machine.stub("sync", "exit 124");
  expect(read(slowAfter, slowAfter).slowEtcdDisk).toBe(1000);
});

it("a member that does not answer has no slow disk", () => {
  machine.stub("curl", "exit 7");
  expect(read("", "")).toEqual({});
});

it.each([
  ["0.00", true],
  ["24.99", true],
  ["25.00", false],
  ["100.00", false],
])("if tasks wait for a processor during %s percent of the time, free is %s", (percent, free) => {
  waitForProcessors(percent);
  expect(read(slowBefore, slowAfter)).toEqual({ slowEtcdDisk: 409, cpusFree: free });
});
