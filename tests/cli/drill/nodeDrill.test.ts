import {
  costLines,
  costsIn,
  crowdedIn,
  crowdedLines,
  watchValues,
} from "../../../cli/commands/drill/applications";
import { createCommand } from "../../../cli/commands/drill/command";
import { NodeDrill } from "../../../cli/commands/drill/nodeDrill";
import { StackHosts } from "../../../cli/shared/hosts/stackHosts";
import { readStack } from "../../../cli/shared/project/stack";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

jest.mock("../../../cli/shared/project/stack");
jest.mock("../../../cli/shared/hosts/stackHosts");

const spec = specOf(stackFile());
afterEach(() => jest.restoreAllMocks());

/** A client's attempts, one in each second of a minute and a half. A failure takes until the time limit. */
const attempts = (kind: string, fails: (second: number) => boolean): string =>
  Array.from({ length: 90 }, (_, second) => {
    const begin = 1_800_000_000_000 + second * 1000;
    return `${kind} ${begin} ${fails(second) ? `${begin + 900} failed` : `${begin} ok`}\n`;
  }).join("");
const within = (from: number, to: number) => (second: number) => second > from && second < to;

describe("the costs", () => {
  it("count from the beginning of the replica's longest outage, and not what failed before", () => {
    const costs = costsIn(
      attempts("replica", (second) => second === 3 || within(10, 62)(second)) +
        attempts("service", (second) => second % 2 === 0 && second <= 28) +
        attempts("dns", (second) => [2, 12, 14].includes(second)) +
        // A request that waits is recorded again each second.
        "ingress 1800000011000 1800000012000 failed\ningress 1800000011000 1800000020500 failed\n" +
        "ingress 1800000021000 1800000021003 ok\n",
    );
    expect(costLines(costs).map((line) => line.trim().split(/ {2,}/))).toEqual([
      ["DNS queries from a pod on another node", "2 of 79 failed, for 4.0 s"],
      ["a Service with a surviving replica", "failed at times for 18.0 s"],
      ["a single replica without a volume", "was back after 52.0 s"],
      ["an open connection through the ingress", "hung for at most 9.5 s"],
    ]);
  });

  it("say what did not come back, and what was not measured", () => {
    const costs = costsIn(attempts("replica", within(10, 99)) + attempts("dns", () => false));
    expect(costLines(costs).join("\n")).toMatch(
      /0 of 79 failed\n.*\n.*did not come back\n.*was not measured$/,
    );
  });

  it("have no replica that is back if no client has run", () => {
    expect(costsIn("")).toMatchObject({ replica: undefined, ingress: undefined });
  });
});

describe("the applications on one node", () => {
  const crowded = crowdedIn("w1 shop/Deployment.apps/web 3\nw2 shop/StatefulSet.apps/db 1\n");

  it("are named, with advice if they have pods to spread", () => {
    expect(crowdedLines(crowded).join("\n")).toMatch(
      /\/web +all 3 pods are on w1\n.*\/db +its only pod is on w2\n {2}fix: .*#spread-the-replicas$/,
    );
    expect(crowdedLines(crowded, "w2").slice(1)).toEqual([expect.stringContaining("/db ")]);
  });

  it("may be none", () => {
    expect([...crowdedLines(crowded, "cp1"), ...crowdedLines([])]).toEqual([
      "No application has all its pods on cp1.",
      "No application has all its pods on one node.",
    ]);
  });
});

it("opens connections to the ingress only if there is one, two for each node", () => {
  expect(watchValues(spec, "w1", 90)).not.toHaveProperty("INGRESS");
  expect(watchValues(specOf(stackFile({}, { ingress: {} })), "w1", 90)).toMatchObject({
    INGRESS: "192.168.1.11:80",
    INGRESS_CONNECTIONS: "6",
  });
});

describe("the watch", () => {
  const planned = {
    host: "cp1",
    seconds: 88,
    parameters: { ACTION: "remove", TARGET: "", PEERS: "" },
  } as const;

  it.each([
    [62, undefined],
    [99, "no other node has replaced the test pod"],
  ])(
    "runs on a node that stays, and cleans up, with a replica back at %i s",
    async (back, failure) => {
      jest.spyOn(process.stderr, "write").mockReturnValue(true);
      const run = jest.fn<Promise<string>, any[]>(() =>
        Promise.resolve(attempts("replica", within(10, back))),
      );
      const cancel = jest.fn();
      const drill = new NodeDrill(spec, { run, runAtExit: () => cancel }, "cp1");
      await drill.begin(planned);
      expect(cancel).not.toHaveBeenCalled();
      await drill.report(planned, jest.fn());
      expect(run.mock.calls.map(([host, , { ACTION }]) => `${host} ${ACTION}`)).toEqual([
        "cp2 begin",
        "cp2 report",
        "cp2 end",
      ]);
      expect(cancel).toHaveBeenCalled();
      const said = await Promise.resolve()
        .then(() => drill.requireReplica())
        .catch(String);
      expect(said).toEqual(failure && expect.stringContaining(failure));
    },
  );

  it("needs a second control plane node", () => {
    const one = specOf(stackFile({ controlPlanes: 1 }));
    expect(() => new NodeDrill(one, {} as any, "cp1")).toThrow(
      "without cp1 the cluster would have no API server",
    );
  });
});

describe("the command", () => {
  const drill = (...args: string[]) => {
    jest.mocked(readStack).mockResolvedValue({ settings: { spec } } as any);
    jest.mocked(StackHosts).mockClear();
    return createCommand().exitOverride().parseAsync(args, { from: "user" });
  };

  it.each([
    ["node", "the node's name is missing"],
    ["node lb1", "the cluster has no node lb1"],
    ["node --dry-run w9", "the cluster has no node w9"],
    ["api-server cp1", "only the fault `node` takes a node's name or --dry-run"],
    ["control-plane --dry-run", "only the fault `node` takes a node's name or --dry-run"],
  ])("refuses `%s` before it reaches a host", async (line, message) => {
    await expect(drill(...line.split(" "))).rejects.toThrow(message);
    expect(StackHosts).not.toHaveBeenCalled();
  });

  it("only lists the applications in a dry run", async () => {
    const { run, lock } = jest.mocked(StackHosts.prototype);
    run.mockResolvedValue("w1 shop/Deployment.apps/web 3\n");
    const write = jest.spyOn(process.stdout, "write").mockReturnValue(true);
    await drill("node", "--dry-run");
    expect(write.mock.calls.join()).toContain("all 3 pods are on w1");
    expect(run.mock.calls).toEqual([["cp1", "watch-drill", { ACTION: "list" }]]);
    expect(lock).not.toHaveBeenCalled();
  });
});
