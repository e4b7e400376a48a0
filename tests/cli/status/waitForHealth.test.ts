import { metricsOf } from "../../../cli/commands/status/metrics";
import { picture } from "../../../cli/commands/status/picture";
import { requireSmokeTest } from "../../../cli/shared/health/probe";
import type { Status } from "../../../cli/shared/health/status";
import { waitForHealth, type HealthChecks } from "../../../cli/shared/health/waitForHealth";
import type { StackHosts } from "../../../cli/shared/hosts/stackHosts";
import { stackStepFailure } from "../../../cli/shared/hosts/stepFailure";
import { Failure } from "../../../config/common/failure";
import type { StackSettings } from "../../../config/settings/stackSettings";
import { ObservedCluster } from "../../support/observedCluster";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";
import { fakeTerminal } from "../../support/terminal";

const file = stackFile({}, { backup: { enabled: false } });
const spec = { ...specOf(file), name: "prod" };
const run = (kind: string, result: string): object => ({
  kind,
  result,
  endTime: new Date().toISOString(),
});
const failing = (host: string, stderr: string): Failure =>
  stackStepFailure(host, "probe", { code: 1, stdout: "", stderr });
const noStep = (host: string): Failure =>
  failing(
    host,
    `/usr/local/lib/kubeadm-ha/scripts/load.sh: line 4: /usr/local/lib/kubeadm-ha/scripts/steps/probe.sh: No such file or directory`,
  );

let cluster: ObservedCluster;
let history: readonly object[] | Failure;
/** What the step `probe` does on a host. */
let onProbe: (host: string) => string | Failure;
let probed: string[];
beforeEach(() => {
  cluster = new ObservedCluster(file);
  [history, onProbe, probed] = [[], () => "", []];
  jest.spyOn(globalThis, "fetch").mockRejectedValue(new TypeError("fetch failed"));
});
afterEach(() => jest.restoreAllMocks());

const settle = (answer: string | Failure): Promise<string> =>
  answer instanceof Failure ? Promise.reject(answer) : Promise.resolve(answer);
const hosts: Pick<StackHosts, "run"> = {
  run(host, step) {
    if (step === "observe")
      return settle(
        JSON.stringify({
          ...cluster.factsOf(host),
          certificatesExpire: Date.now() / 1000 + 300 * 24 * 3600,
        }),
      );
    probed.push(host);
    return settle(onProbe(host));
  },
};
const look = (demands?: HealthChecks): Promise<Status> =>
  waitForHealth(
    {
      settings: { spec } as StackSettings,
      state: jest.fn(),
      history: () => settle(history instanceof Failure ? history : JSON.stringify(history)),
    },
    hosts,
    0,
    demands,
  );
const problems = ({ problems }: Status): string[] =>
  problems.map(({ name, text }) => `${name}: ${text}`);

describe("the last run", () => {
  it.each<[string, object[], string[]]>([
    ["none", [], []],
    [
      "one that has failed",
      [run("update", "failed")],
      ["LastRunFailed: `pulumi up` failed 0 min ago"],
    ],
    ["a green one after it", [run("update", "succeeded"), run("update", "failed")], []],
    [
      "only a refresh after it, and a run that is under way",
      [
        { kind: "update", result: "in-progress" },
        run("refresh", "succeeded"),
        run("destroy", "failed"),
      ],
      ["LastRunFailed: `pulumi destroy` failed 0 min ago"],
    ],
  ])("%s", async (_, runs, expected) => {
    history = runs;
    expect(problems(await look({ lastRun: true }))).toEqual(expected);
  });

  it("does not keep a drill from beginning", async () => {
    history = [run("update", "failed")];
    expect((await look()).state).toBe("healthy");
  });

  it("is named as not checked if Pulumi cannot read its history", async () => {
    history = new Failure("getting history: access denied");
    expect(await look({ lastRun: true })).toMatchObject({
      state: "degraded",
      unchecked: ["the last run"],
    });
  });

  it("is a metric", async () => {
    history = [run("update", "failed")];
    const metrics = metricsOf(await look({ lastRun: true }));
    expect(metrics.match(/.* 1$/gm)).toEqual([
      'kubeadm_ha_status_problem{cluster="prod",problem="LastRunFailed"} 1',
    ]);
    expect(metrics).not.toContain("ProbeFailed");
  });
});

describe("the probe", () => {
  it("is only made if it is asked for, and if the API answers", async () => {
    expect((await look()).probe).toBeNull();
    cluster.withoutApi();
    expect([(await look({ probe: true })).state, probed]).toEqual(["unavailable", []]);
  });

  it("runs on a control plane that is not being changed, and has its warnings", async () => {
    cluster.change("cp1", { changing: true });
    onProbe = (host) => `warning ${host}: probe: no room on w1\tadd a worker\n`;
    const status = await look({ probe: true });
    const warnings = ["cp2: probe: no room on w1\n  fix: add a worker"];
    expect([status.state, status.probe]).toEqual([
      "healthy",
      { host: "cp2", failure: null, warnings },
    ]);
    expect(picture(status, new Date(), (_, text) => text)).toMatch(
      /probe +passed on cp2\n +warning: cp2: probe: no room on w1\n/,
    );
  });

  it("makes a cluster degraded if it fails", async () => {
    onProbe = (host) => new Failure(`${host}: probe: DNS does not answer\n  fix: look at CoreDNS`);
    const status = await look({ probe: true });
    expect([status.state, problems(status), probed]).toEqual([
      "degraded",
      ["ProbeFailed: cp1: probe: DNS does not answer\n  fix: look at CoreDNS"],
      ["cp1"],
    ]);
  });

  it("moves on from control planes that cannot make it", async () => {
    onProbe = (host) =>
      ({
        cp1: new Failure("cannot connect by SSH", { host: "cp1", code: "unreachable" }),
        cp2: noStep(host),
      })[host] ?? "";
    expect((await look({ probe: true })).probe).toMatchObject({ host: "cp3", failure: null });
  });

  it.each([
    "sudo: a password is required",
    "sudo-rs: interactive authentication is required",
    "sudo: I'm sorry admin. I'm afraid I can't do that",
  ])("advises a newer sudo rule after: %s", async (words) => {
    onProbe = (host) => failing(host, words);
    await expect(look({ probe: true })).rejects.toThrow(/or sudo refuses it\n.*update its rule/);
  });

  it("on hosts with older scripts is an error of the status, and a warning after a drill or a maintenance", async () => {
    onProbe = noStep;
    const message = "no test pods were run: the step `probe` is not installed on cp1, cp2, cp3";
    await expect(look({ probe: true })).rejects.toThrow(message);
    const printed: string[] = [];
    await requireSmokeTest(spec, hosts, (line) => void printed.push(line));
    expect(printed).toEqual([expect.stringContaining(`warning: ${message}`)]);
  });

  it("does not pass if no control plane can be reached", async () => {
    onProbe = (host) => new Failure("cannot connect by SSH", { host, code: "unreachable" });
    await expect(requireSmokeTest(spec, hosts, () => undefined)).rejects.toThrow(
      "no control plane can run the test pods\n  cp1: cannot connect",
    );
  });
});

describe("the workers", () => {
  const stack = (workers: number): Parameters<typeof waitForHealth>[0] => {
    const many = stackFile({ workers }, { backup: { enabled: false } });
    cluster = new ObservedCluster(many);
    const settings = { spec: { ...specOf(many), name: "prod" } } as StackSettings;
    return { settings, state: jest.fn(), history: jest.fn() };
  };
  /** Each login takes a second, and a worker answers with these facts. */
  const slowHosts = (facts: () => object): Pick<StackHosts, "run"> => ({
    async run(host, ...rest) {
      await new Promise((end) => setTimeout(end, 1000));
      return host.startsWith("w") ? JSON.stringify(facts()) : hosts.run(host, ...rest);
    },
  });
  afterEach(() => jest.useRealTimers());

  it("take at most four times as long if they are 100 and not 10", async () => {
    jest.useFakeTimers();
    const millisecondsFor = async (workers: number): Promise<number> => {
      const begin = Date.now();
      const answering = slowHosts(() => ({ disks: [] }));
      const check = waitForHealth(stack(workers), answering, 0, { waiting: true });
      const end = check.then(() => Date.now());
      await jest.advanceTimersByTimeAsync(60_000);
      expect((await check).state).toBe("healthy");
      return (await end) - begin;
    };
    // After the first look, the four other hosts are asked for their updates too, so 104 hosts take five rounds.
    expect([await millisecondsFor(10), await millisecondsFor(100)]).toEqual([2000, 6000]);
  });

  it("are waited for, until their firewall is back", async () => {
    fakeTerminal();
    const answers = [{ firewallMissing: true }, { disks: [] }];
    const recovering = slowHosts(() => answers.shift() ?? {});
    const status = await waitForHealth(stack(1), recovering, Date.now() + 60_000, {
      waiting: true,
    });
    expect([status.state, answers]).toEqual(["healthy", []]);
  }, 30_000);
});
