import type { HostFacts } from "../../../cli/shared/health/facts";
import { waitForHealth } from "../../../cli/shared/health/waitForHealth";
import type { StackHosts } from "../../../cli/shared/hosts/stackHosts";
import type { StepParameters } from "../../../components/steps/steps";
import { Failure } from "../../../config/common/failure";
import type { StackSettings } from "../../../config/settings/stackSettings";
import { ObservedCluster } from "../../support/observedCluster";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

const file = stackFile({}, { backup: { enabled: false } });
const spec = { ...specOf(file), name: "prod" };
const planes = ["cp1", "cp2", "cp3"];
const healthy = (): ObservedCluster => new ObservedCluster(file);
const slowPlanes = (...readings: (keyof HostFacts)[]): ObservedCluster =>
  planes.reduce((cluster, name) => cluster.slow(name, ...readings), healthy());
const silent = (name: string) =>
  new Failure("cannot connect by SSH: no answer", { host: name, code: "silent" });
const busy = (name: string) => new Failure("no answer", { host: name, code: "slow" });

beforeEach(() => jest.spyOn(globalThis, "fetch").mockRejectedValue(new TypeError("fetch failed")));
afterEach(() => jest.restoreAllMocks());

type Look = readonly [ObservedCluster, Readonly<Record<string, Failure>>?];
async function look(first: Look, second: Look = first) {
  const askedAgain: string[] = [];
  const run = (name: string, _: string, { READ_SECONDS }: StepParameters["observe"]) => {
    if (READ_SECONDS !== undefined) askedAgain.push(name);
    const [cluster, failures] = READ_SECONDS === undefined ? first : second;
    const facts = { ...cluster.factsOf(name), certificatesExpire: Date.now() / 1000 + 3e7 };
    const failure = failures?.[name];
    return failure ? Promise.reject(failure) : Promise.resolve(JSON.stringify(facts));
  };
  const stack = {
    settings: { spec } as StackSettings,
    history: () => Promise.resolve("[]"),
    state: jest.fn(),
  };
  const { state, problems } = await waitForHealth(stack, { run } as unknown as StackHosts, 0);
  return { state, problems: problems.map(({ name, text }) => `${name}: ${text}`), askedAgain };
}

const unread: [string, Look, string][] = [
  ["an etcd member", [healthy().slow("cp2", "etcd")], "the etcd member on cp2 has not answered"],
  ["an API server", [healthy().slow("cp2", "apiServerReady")], "the API server on cp2 has not"],
  ["a load balancer", [healthy().slow("lb1", "loadBalancer")], "haproxy on lb1 has not"],
  ["the system pods", [slowPlanes("pods")], "could not be read: system pods"],
  ["the API", [slowPlanes("nodes")], "the Kubernetes API at https://192.168.1.11:6443 has not"],
  ["a host", [healthy(), { cp2: busy("cp2") }], "the host cp2 has not answered"],
];

it.each(unread)("%s is slow once: the cluster is healthy", async (_, first) => {
  expect(await look(first, [healthy()])).toMatchObject({ state: "healthy" });
});

it.each(unread)("%s is slow twice: that is the only problem", async (_, first, text) => {
  expect(await look(first)).toMatchObject({
    state: "degraded",
    problems: [expect.stringContaining(`StatusIncomplete: ${text}`)],
  });
});

it.each<[string, Look]>([
  ["all readings", [slowPlanes("nodes", "etcd", "apiServerReady", "leases")]],
  ["all control planes", [healthy(), Object.fromEntries(planes.map((one) => [one, busy(one)]))]],
])("nothing is down if %s are slow", async (_, first) => {
  const { state, problems } = await look(first);
  expect([state, problems.filter((one) => !one.startsWith("StatusIncomplete"))]).toEqual([
    "degraded",
    [],
  ]);
});

it.each<[string, Look, Look]>([
  ["a login", [healthy(), { cp2: silent("cp2") }], [healthy()]],
  ["a kubelet", [healthy().change("cp1", { kubelets: { w1: 0 } })], [healthy()]],
  ["a ping", [healthy().change("cp1", { podsReached: { w1: false } })], [healthy()]],
  ["another part each time", [healthy().slow("cp1", "etcd")], [healthy().slow("cp2", "etcd")]],
])("there is no alarm if %s is slow", async (_, first, second) => {
  expect((await look(first, second)).problems).toEqual([]);
});

it.each<[string, Look, string, string[]]>([
  ["a healthy cluster", [healthy()], "healthy", []],
  [
    "a control plane that is off",
    [
      healthy().read(({ kubelets }) => ({ kubelets: { ...kubelets, cp2: 0 } })),
      { cp2: silent("cp2") },
    ],
    "degraded",
    ["HostUnreachable"],
  ],
  [
    "a member that refuses connections, whose API server hangs",
    [healthy().slow("cp2", "apiServerReady").change("cp2", { etcd: undefined })],
    "degraded",
    ["EtcdMemberDown"],
  ],
  [
    "a lost majority, where all that is left hangs",
    [slowPlanes("nodes", "apiServerReady", "etcd"), { cp2: silent("cp2"), cp3: silent("cp3") }],
    "unavailable",
    ["ApiUnavailable", "HostUnreachable", "HostUnreachable", "EtcdNoMajority"],
  ],
])("one look is enough for %s", async (_, first, expected, names) => {
  const { state, problems, askedAgain } = await look(first);
  expect([state, problems.map((one) => one.split(":")[0]), askedAgain]).toEqual([
    expected,
    names,
    [],
  ]);
});

it.each<[string, boolean, string]>([
  ["is back a moment later: the cluster is healthy", false, "healthy"],
  ["stays out: the cluster is degraded", true, "degraded"],
])("a server that works and %s", async (_, staysOut, state) => {
  const out = healthy().change("lb1", {
    takenOut: [{ guard: "api", server: "cp2", reason: "unreachable" }],
  });
  const begin = Date.now();
  expect(await look([out], [staysOut ? out : healthy()])).toMatchObject({
    state,
    askedAgain: ["lb1"],
  });
  expect(Date.now() - begin).toBeGreaterThan(2000);
});

it("the first look's answer of the API does not count if etcd has lost quorum since", async () => {
  const withoutTwo = (cluster: ObservedCluster) =>
    cluster.change("cp2", { etcd: undefined }).change("cp3", { etcd: undefined });
  const etcd = { ...healthy().factsOf("cp1").etcd!, role: "leaderless" as const };
  const second = withoutTwo(slowPlanes("nodes", "pods", "apiServerReady")).change("cp1", { etcd });
  const { state, problems } = await look([withoutTwo(slowPlanes("pods"))], [second]);
  expect([state, problems.map((one) => one.split(":")[0])]).toEqual([
    "unavailable",
    ["ApiUnavailable", "EtcdNoMajority"],
  ]);
});

it("hosts with the scripts of the last release are not taken for healthy", () => {
  const cluster = healthy().read(() => ({ unplacedPods: undefined, podsReached: undefined }));
  expect(cluster.problems()).toEqual([
    expect.stringMatching(/waiting pods, the pod network\n {2}fix: .*run `pulumi up`$/),
  ]);
});
