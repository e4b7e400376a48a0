import { picture } from "../../../cli/commands/status/picture";
import type { HostFacts } from "../../../cli/shared/health/facts";
import { withGoneLogins } from "../../../cli/shared/health/goneHosts";
import type { Status } from "../../../cli/shared/health/status";
import { waitForHealth, type HealthChecks } from "../../../cli/shared/health/waitForHealth";
import type { StackHosts } from "../../../cli/shared/hosts/stackHosts";
import { Failure, type FailureCode } from "../../../config/common/failure";
import { separateLostHosts } from "../../../config/facts/lostHosts";
import type { StackSettings } from "../../../config/settings/stackSettings";
import { ObservedCluster, podOf } from "../../support/observedCluster";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

let cluster: ObservedCluster;
let settings: StackSettings;
/** What the hosts with `gone: true` answer, one answer after the other. Without one, a host is silent until its time limit. */
let goneAnswers: Record<string, (HostFacts | FailureCode)[]>;

/** Uses a cluster with two load balancers, two workers, and these changes to the entries of its hosts. */
function use(controlPlanes: number, changes: Readonly<Record<string, object>> = {}): void {
  const shape = { balancers: 2, virtualIp: true, controlPlanes };
  const whole = specOf(stackFile(shape, { backup: { enabled: false } }));
  const changed = <H extends { name: string }>(hosts: readonly H[]): H[] =>
    hosts.map((host) => ({ ...host, ...changes[host.name] }));
  const { loadBalancer } = whole;
  const spec = {
    ...whole,
    name: "prod",
    loadBalancer:
      "hosts" in loadBalancer
        ? { ...loadBalancer, hosts: changed(loadBalancer.hosts) }
        : loadBalancer,
    controlPlanes: changed(whole.controlPlanes),
    workers: changed(whole.workers),
  };
  settings = { ...separateLostHosts(spec), logins: new Map(), bastion: undefined };
  cluster = new ObservedCluster(settings);
}
const gone = { gone: true };

beforeEach(() => {
  goneAnswers = {};
  jest.spyOn(globalThis, "fetch").mockRejectedValue(new TypeError("fetch failed"));
});
afterEach(() => jest.restoreAllMocks());

const run: StackHosts["run"] = async (host, _step, _values, timeLimit) => {
  if (settings.lostHosts.every((entry) => entry.host.name !== host))
    return JSON.stringify({ ...cluster.factsOf(host), certificatesExpire: Date.now() });
  const answer = goneAnswers[host]?.shift() ?? "silent";
  if (answer === "silent") await new Promise((end) => timeLimit?.addEventListener("abort", end));
  if (typeof answer === "string") throw new Failure("no answer", { host, code: answer });
  return JSON.stringify(answer);
};
const look = (checks: HealthChecks = { redundancy: true }, deadline = 0): Promise<Status> =>
  waitForHealth({ settings, state: jest.fn(), history: jest.fn() }, { run }, deadline, checks);
const namesOf = ({ problems }: Status): string[] => problems.map(({ name }) => name);
const textOf = (status: Status): string => picture(status, new Date(), (_, text) => text);
const runs = (virtualIp: boolean, more: HostFacts = {}): HostFacts => ({
  loadBalancer: { answers: virtualIp, keepalived: virtualIp, virtualIp, down: [] },
  ...more,
});

describe("redundancy", () => {
  it.each([3, 5])("is lost if two of %d control plane nodes are gone", async (count) => {
    use(count, { cp1: gone, cp2: gone });
    const status = await look();
    expect(status).not.toHaveProperty("singlePoints");
    expect([status.state, status.problems.map(({ name, text }) => `${name}: ${text}`)]).toEqual([
      "degraded",
      [
        "RedundancyLost: the cluster runs without cp1, cp2 (`gone: true`)\n" +
          "  fix: run `kubeadm-ha replace HOST` for each",
      ],
    ]);
  });

  it.each([
    ["lb2", gone, ["RedundancyLost"]],
    ["cp3", { maintenance: true }, ["RedundancyLost"]],
    ["w1", gone, []],
    ["w1", { maintenance: true }, []],
  ])("with %s and %j, the problems are %j", async (name, change, problems) => {
    use(3, { [name]: change });
    expect(namesOf(await look())).toEqual(problems);
  });

  it("is not what a drill waits for", async () => {
    use(5, { cp1: gone });
    expect((await look({})).state).toBe("healthy");
  });

  it("is not waited for, and neither is a dead machine for long", async () => {
    use(3, { cp1: gone });
    const begin = Date.now();
    expect(namesOf(await look({ redundancy: true }, begin + 600_000))).toEqual(["RedundancyLost"]);
    expect(Date.now() - begin).toBeLessThan(3000);
  });

  it("that the stack file does not ask for is named, and is no problem", async () => {
    use(1);
    const status = await look();
    expect([status.state, status.singlePoints]).toEqual(["healthy", ["cp1"]]);
    expect(textOf(status)).toContain("no spare        the API fails without cp1\n");
  });
});

describe("a host with gone: true", () => {
  beforeEach(() => use(3, { lb2: gone }));

  it("that answers is named, also as a second holder of the virtual IP", async () => {
    goneAnswers = { lb2: [runs(true)] };
    const { problems } = await look();
    expect(problems).toMatchObject([
      {
        name: "GoneHostRuns",
        text: expect.stringMatching(
          /^lb2 has `gone: true`, but runs, and has the virtual IP; /,
        ) as string,
        fix: "switch lb2 off now, and erase it before it starts in this network again",
      },
      { name: "RedundancyLost" },
      {
        name: "VirtualIpDuplicate",
        text: "several load balancers have the virtual IP: lb1, lb2\n  fix: switch lb2 off",
      },
    ]);
  });

  it.each<[(HostFacts | FailureCode)[], string]>([
    [["not-installed"], "off"],
    [["login-failed"], "off"],
    [["unreachable"], "off"],
    [["older-scripts"], "runs"],
    [["slow", "slow"], "runs"],
    [[runs(false)], "runs"],
    [[runs(true, { stoodDown: "restored" })], "runs"],
    [["slow", runs(false, { stoodDown: "removed" })], "stood-down"],
  ])("that answers %j has the state %s", async (answers, state) => {
    goneAnswers = { lb2: [...answers] };
    expect((await look()).goneHosts).toMatchObject([{ name: "lb2", state }]);
  });

  it("that has stood down does no harm", async () => {
    goneAnswers = { lb2: [runs(false, { stoodDown: "restored" })] };
    const status = await look();
    expect(namesOf(status)).toEqual(["RedundancyLost"]);
    expect(textOf(status)).toContain(
      "lb2 runs, but has stood down, and does no harm; switch it off",
    );
  });

  it("is not asked if another entry has its address", async () => {
    use(3, { w1: gone, w2: { address: specOf(stackFile()).workers[0]?.address } });
    goneAnswers = { w1: [runs(false)] };
    expect(namesOf(await look())).toEqual([]);
  });

  it("gets a login if the state has none", () => {
    expect(withGoneLogins(settings).logins.get("lb2")).toMatchObject({
      host: "192.168.1.12",
      port: 22,
    });
  });
});

it("names a host of the stack file that has stood down", async () => {
  use(3);
  cluster.change("cp2", { stoodDown: "restored" });
  expect((await look()).problems).toMatchObject([
    {
      name: "HostStoodDown",
      hosts: ["cp2"],
      text:
        "cp2: it has stood down, and serves nobody, because the cluster was restored without it\n" +
        "  fix: run `pulumi up` or `kubeadm-ha repair cp2`, which takes it back",
    },
  ]);
});

describe("a Node that the stack file does not have", () => {
  beforeEach(() => use(3, { w2: gone }));
  const register = (name: string, ready: boolean, apps: readonly string[] = []): unknown =>
    cluster.read(({ nodes = [], pods = [] }) => ({
      nodes: [...nodes, { name, version: "v1.37.2", ready }],
      pods: [...pods, ...apps.map((app) => podOf(app, name))],
    }));

  it.each([
    ["w2", true, [], "has given up"],
    ["old", false, [], "does not have"],
    ["old", true, ["kube-apiserver"], "does not have"],
  ])("is a problem: %s, Ready %s, with the pods %j", async (name, ready, apps, words) => {
    register(name, ready, apps);
    expect((await look()).problems).toMatchObject([
      {
        name: "NodeUnknown",
        text:
          `the cluster has the Node ${name}, which the stack file ${words}\n` +
          `  fix: if you have just changed the stack file, run \`pulumi up\`; otherwise switch that machine off, and run \`kubectl delete node ${name}\``,
      },
    ]);
  });

  it("is only named if it is a working worker, which the user may have joined", async () => {
    register("gpu", true);
    const status = await look();
    expect(status.state).toBe("healthy");
    expect(textOf(status)).toContain("other workers   gpu: not in the stack file\n");
  });
});
