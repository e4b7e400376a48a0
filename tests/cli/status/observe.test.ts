import { newerPatchOf, observe } from "../../../cli/shared/health/observe";
import type { StackHosts } from "../../../cli/shared/hosts/stackHosts";
import type { Values } from "../../../components/steps/steps";
import { Failure } from "../../../config/common/failure";
import type { SpecInput } from "../../../config/schema/spec";
import { specOf } from "../../support/spec";
import { hosts, stackFile } from "../../support/stackFile";

describe("observe", () => {
  it("asks each host but workers once, for all its parts, and not those in maintenance", async () => {
    const [first, second, third] = hosts("node", 3, 20);
    const spec = specOf(
      stackFile(
        {},
        {
          loadBalancer: {
            kind: "haproxy",
            onControlPlanes: true,
            port: 8443,
            virtualIp: "192.168.1.9",
          },
          controlPlanes: [
            first,
            { ...second, maintenance: true },
            third,
          ] as SpecInput["controlPlanes"],
        },
      ),
    );
    const run = jest.fn((name: string, _: string, parameters: Values<"observe">) =>
      name === "node3"
        ? Promise.reject(new Failure("node3: no answer"))
        : Promise.resolve(`{"apiServerReady":true}\n{"newestBackup":${parameters.PARTS.length}}\n`),
    );
    const daemons = [{ namespace: "net", name: "agent", selector: "a=b,c=d" }];
    expect([...(await observe(spec, { run } as unknown as StackHosts, daemons))]).toEqual([
      ["node1", { apiServerReady: true, newestBackup: 32 }],
      ["node3", new Failure("node3: no answer")],
    ]);
    expect(run).toHaveBeenCalledTimes(2);
    expect(run.mock.calls[0]).toEqual([
      "node1",
      "observe",
      {
        ADDRESS: "192.168.1.21",
        PARTS: "load-balancer control-plane etcd",
        BACKEND: "kubernetes-backend",
        VIRTUAL_IP: "192.168.1.9",
        NODE_NAMES: "node1\nnode3\nw1\nw2",
        NETWORK_PODS: "net/pods?labelSelector=a%3Db%2Cc%3Dd",
      },
      expect.any(AbortSignal),
    ]);
  });

  it("knows a host's clock only within the time that its answer took", async () => {
    jest.useFakeTimers({ now: 1_000_000 });
    const run = (): Promise<string> =>
      new Promise((resolve) => setTimeout(() => resolve('{"time":1060}\n'), 3000));
    const answers = observe(specOf(stackFile()), { run });
    await jest.runAllTimersAsync();
    jest.useRealTimers();
    expect((await answers).get("cp1")).toMatchObject({
      clockOffset: { least: 57_000, most: 61_000 },
    });
  });

  it.each([
    ["four seconds longer for silent hosts than for the first answer", 1000, 5000],
    ["as long again for silent hosts if the first answer is slow", 6000, 12_000],
    ["ten seconds if no host answers", undefined, 10_000],
  ])("waits %s", async (_, delay, expected) => {
    const answering = delay === undefined ? [] : ["cp2", "lb1"];
    jest.useFakeTimers();
    const begin = Date.now();
    const run = (name: string, _: string, __: unknown, timeLimit: AbortSignal): Promise<string> =>
      new Promise((resolve, reject) => {
        // The second answer comes later, and changes nothing.
        const later = name === answering[0] ? 0 : 900;
        if (answering.includes(name)) setTimeout(() => resolve("{}\n"), (delay ?? 0) + later);
        else timeLimit.addEventListener("abort", () => reject(new Failure("silent")));
      });
    const answers = observe(specOf(stackFile()), { run });
    const waited = answers.then(() => Date.now() - begin);
    await jest.runAllTimersAsync();
    const found = [...(await answers)].filter(([, answer]) => !(answer instanceof Failure));
    expect(found.map(([name]) => name).sort()).toEqual(answering);
    expect(await waited).toBe(expected);
    jest.useRealTimers();
  });
});

describe("a newer patch release", () => {
  const fetch = jest.spyOn(globalThis, "fetch");
  afterAll(() => fetch.mockRestore());

  it.each([
    ["is reported", "v1.37.4\n", "1.37.4"],
    ["is none if the cluster has it", "v1.37.2", undefined],
    ["is none if a proxy answers", "<html>", undefined],
  ])("%s", async (_, text, newer) => {
    fetch.mockResolvedValue(new Response(text));
    expect(await newerPatchOf(specOf(stackFile()))).toBe(newer);
    expect(fetch.mock.lastCall?.[0]).toBe("https://dl.k8s.io/release/stable-1.37.txt");
  });

  it("is unknown without internet access", async () => {
    fetch.mockRejectedValue(new TypeError("fetch failed"));
    expect(await newerPatchOf(specOf(stackFile()))).toBeUndefined();
  });
});
