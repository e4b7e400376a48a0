import { picture } from "../../../cli/commands/status/picture";
import { nextStepOf } from "../../../cli/shared/health/nextStep";
import { observationsOf, statusOf, type Status } from "../../../cli/shared/health/status";
import { waitForHealth } from "../../../cli/shared/health/waitForHealth";
import type { StackHosts } from "../../../cli/shared/hosts/stackHosts";
import { stackStepFailure } from "../../../cli/shared/hosts/stepFailure";
import { Failure } from "../../../config/common/failure";
import type { SpecInput } from "../../../config/schema/spec";
import type { StackSettings } from "../../../config/settings/stackSettings";
import { ObservedCluster } from "../../support/observedCluster";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

let file: SpecInput;
let cluster: ObservedCluster;
/** What the step `diagnose` prints on each host. Default: nothing. */
let answers: Record<string, string | Failure>;
/** The parameters of that step, by the hosts that were asked, in their order. */
let asked: Map<string, object>;

function use(shape: Parameters<typeof stackFile>[0]): void {
  file = stackFile(shape, { backup: { enabled: false } });
  cluster = new ObservedCluster(file);
}
beforeEach(() => {
  use({});
  answers = {};
  jest.spyOn(globalThis, "fetch").mockRejectedValue(new TypeError("fetch failed"));
});
afterEach(() => jest.restoreAllMocks());

/** @param failures how the step `observe` fails on hosts. */
function look(options = {}, failures: Record<string, Failure> = {}): Promise<Status> {
  asked = new Map();
  const hosts: Pick<StackHosts, "run"> = {
    async run(host, step, values) {
      if (step === "diagnose") asked.set(host, values);
      const facts = JSON.stringify({ ...cluster.factsOf(host), certificatesExpire: Date.now() });
      const answer = step === "diagnose" ? (answers[host] ?? "") : (failures[host] ?? facts);
      if (answer instanceof Failure) throw answer;
      return answer;
    },
  };
  const settings = { spec: { ...specOf(file), name: "prod" } } as StackSettings;
  const stack = { settings, state: jest.fn(), history: jest.fn() };
  return waitForHealth(stack, hosts, 0, { causes: options });
}
const textOf = (status: Status): string => picture(status, new Date(), (_, text) => text);
const away = new Failure("cannot connect by SSH: timed out", { code: "unreachable" });

describe("the hosts that are asked", () => {
  it("are none in a healthy cluster, whose JSON has no causes", async () => {
    const status = await look();
    expect(status.state).toBe("healthy");
    expect(status).not.toHaveProperty("causes");
    expect(asked.size).toBe(0);
  });

  it.each<[string, () => unknown, string[]]>([
    ["a Node that is not Ready", () => cluster.notReady("w2"), ["w2"]],
    [
      "a Node with pressure",
      () => cluster.changeNode("w1", { pressure: ["DiskPressure"] }),
      ["w1"],
    ],
    ["an API server", () => cluster.change("cp2", { apiServerReady: false }), ["cp2"]],
    ["an etcd member", () => cluster.change("cp3", { etcd: undefined }), ["cp3"]],
    ["a load balancer", () => cluster.changeLoadBalancer("lb1", { answers: false }), ["lb1"]],
    [
      "a kubelet that the API servers do not reach",
      () => cluster.read(({ kubelets }) => ({ kubelets: { ...kubelets, w1: 503 } })),
      ["w1"],
    ],
    [
      "a scheduler that loops",
      () =>
        cluster.changePods(
          "kube-scheduler",
          { ready: false, waitsFor: "CrashLoopBackOff", restarts: 9 },
          "cp2",
        ),
      ["cp2"],
    ],
    [
      "a lease that no scheduler renews",
      () => cluster.read(() => ({ leases: [{ name: "kube-scheduler", age: 600, seconds: 15 }] })),
      ["cp1", "cp2", "cp3"],
    ],
    [
      "the member with the alarm CORRUPT",
      () =>
        cluster
          .changeEtcd("cp1", { errors: ["memberID:42 alarm:CORRUPT "] })
          .changeEtcd("cp2", { id: "42" }),
      ["cp2"],
    ],
  ])("are those of %s", async (_, damage, hosts) => {
    damage();
    await look();
    expect([...asked.keys()]).toEqual(hosts);
  });

  it("include a host whose readings have failed, but no host that has not answered", async () => {
    await look({}, { cp2: new Failure("no space left on device"), cp3: away });
    expect([...asked.keys()]).toEqual(["cp2"]);
  });

  it("include no host in maintenance", async () => {
    cluster.notReady("w1", "w2");
    file = { ...file, workers: file.workers?.map((w, i) => ({ ...w, maintenance: i === 0 })) };
    await look();
    expect([...asked.keys()]).toEqual(["w2"]);
  });

  it("come in the order of their repair, and only etcd's members learn of the others", async () => {
    use({ etcd: 3 });
    cluster.notReady("w1", "cp2").change("etcd3", { etcd: undefined });
    cluster.changeLoadBalancer("lb1", { answers: false });
    await look();
    expect([...asked]).toMatchObject([
      ["lb1", { ROLE: "load-balancer", MEMBERS: "" }],
      ["etcd3", { ROLE: "etcd", MEMBERS: expect.stringContaining("etcd1 192.168.1.31\n") }],
      ["cp2", { ROLE: "control-plane", MEMBERS: "" }],
      ["w1", { ROLE: "worker", ADDRESS: "192.168.1.101" }],
    ]);
  });

  it("include only eight workers without --all-workers", async () => {
    use({ workers: 10 });
    cluster.notReady("cp3", ...(file.workers ?? []).map(({ name }) => name));
    await look();
    expect(asked.size).toBe(9);
    await look({ allWorkers: true });
    expect(asked.size).toBe(11);
  });
});

it("shows the deepest cause of each host, and ends with the first command", async () => {
  cluster.notReady("cp2", "w1", "w2");
  answers = {
    cp2: "etcd\tdamaged\tthe data are damaged\tpanic: page 168\netcd\tno-quorum\tno quorum\t\n",
    w1: "disk\tdisk-full\t/var is full\t\nempty-dir\tu1\tshop/web\n",
    w2: away,
  };
  const status = await look({ stack: "live" });
  expect(
    textOf(status)
      .replace(/^[^]*\nCauses:\n/, "")
      .replaceAll(/(fix: \w+).*/g, "$1"),
  ).toBe(`\
  cp2: the data are damaged
    panic: page 168
  w1: /var is full
    fix: make
  w2: cannot connect by SSH: timed out
    fix: start

To repair cp2, run this, and then \`status\` again:
  kubeadm-ha repair cp2 --stack live
`);
  expect(status.causes?.[0]).toEqual({
    host: "cp2",
    part: "etcd",
    code: "damaged",
    text: "the data are damaged",
    error: "panic: page 168",
    fix: null,
    command: "kubeadm-ha repair cp2 --stack live",
  });
});

it.each<[string, string | Failure]>([
  ["unreachable", away],
  ["not-examined", new Failure("diagnose ended with 255", { code: "slow" })],
  ["not-examined", new Failure("sudo: a password is required", { code: "sudo-refused" })],
  ["cut-off", "network\tcut-off\tthe kubelet does not reach the API\t\n"],
  ["busy", "host\tbusy\ta step is changing this host\t\n"],
])("advises no repair for the cause %s", async (code, answer) => {
  cluster.notReady("w1");
  answers = { w1: answer };
  const status = await look();
  expect(status.causes).toMatchObject([{ code, fix: expect.any(String), command: null }]);
  expect(textOf(status)).not.toContain("kubeadm-ha repair");
});

it("says that a member is cut off, and not that quorum is lost, while other members serve", async () => {
  cluster.change("cp3", { etcd: undefined });
  answers = { cp3: "etcd\tno-quorum\tno quorum\t\n" };
  expect((await look()).causes).toMatchObject([{ host: "cp3", code: "cut-off", command: null }]);
});

describe("a server that only half works", () => {
  const crashed = "kube-scheduler\tdown\tkube-scheduler does not run\t\n";
  const notReady = "kubelet\tdown\tthe Node is not Ready\t\n";
  const crashSchedulers = (): ObservedCluster =>
    cluster.changePods("kube-scheduler", { ready: false, waitsFor: "CrashLoopBackOff" });
  const advice = async (): Promise<string[]> =>
    ((await look()).causes ?? []).map(({ host, code }) => `${host} ${code}`);

  it.each<[string, () => unknown, string, string]>([
    ["isolated", () => cluster.changeEtcd("etcd3", { role: "leaderless" }), "no-quorum", "cut-off"],
    ["frozen", () => cluster.slow("etcd3", "etcd"), "down", "down"],
  ])("is the only cause if it is an external member that is %s", async (_, damage, says, code) => {
    use({ etcd: 3 });
    damage();
    crashSchedulers().notReady("w1");
    cluster.change("cp2", { apiServerReady: false });
    cluster.change("cp3", { apiServerReady: false, readyApartFromEtcd: true });
    answers = {
      etcd3: `etcd\t${says}\tetcd does not serve\t\n`,
      cp1: crashed,
      cp2: "kube-apiserver\tlacks-etcd\tkube-apiserver does not reach etcd\t\n",
      cp3: "kube-apiserver\tdown\tkube-apiserver is not ready\t\n",
      w1: notReady,
    };
    expect(await advice()).toEqual([`etcd3 ${code}`]);
  });

  it("hides no fault that it cannot have caused", async () => {
    use({ etcd: 3 });
    cluster.slow("etcd3", "etcd").change("cp2", { apiServerReady: false }).notReady("w1", "w2");
    cluster.read(({ kubelets }) => ({ kubelets: { ...kubelets, w1: 503 } }));
    answers = {
      etcd3: "etcd\tdown\tetcd does not serve\t\n",
      cp2: "kube-apiserver\tdown\tkube-apiserver does not run\t\n",
      w1: "kubelet\tdown\tkubelet does not stay up\t\n",
      w2: "disk\tdisk-full\t/var is full\t\n",
    };
    expect(await advice()).toEqual(["etcd3 down", "cp2 down", "w1 down", "w2 disk-full"]);
  });

  it("is no member that has stopped, which the API servers leave by themselves", async () => {
    use({ etcd: 3 });
    crashSchedulers().change("etcd3", { etcd: undefined });
    answers = { etcd3: "etcd\tstopped\tetcd is stopped\t\n", cp1: crashed };
    expect(await advice()).toEqual(["etcd3 stopped", "cp1 down"]);
  });

  it("explains the kubelets, but not the other hosts' schedulers, if it is a frozen API server", async () => {
    crashSchedulers().slow("cp2", "apiServerReady").notReady("w1", "w2");
    answers = {
      cp1: crashed,
      cp2: "kube-apiserver\tdown\tkube-apiserver is not ready\t\n",
      w1: notReady,
      w2: "network\tcut-off\tthe kubelet does not reach the API\t\n",
    };
    expect(await advice()).toEqual(["cp1 down", "cp2 down"]);
  });

  describe("in an existing etcd", () => {
    const endpoints = ["https://a.example.com:2379", "https://192.168.1.23:2379"];
    const sees = (host: string, ...serving: boolean[]): ObservedCluster =>
      cluster.change(host, {
        existingMembers: endpoints.map((url, i) => ({ url, serves: serving[i] === true })),
      });
    beforeEach(() => {
      file = stackFile({}, { etcd: { topology: "existing", endpoints } });
      cluster = new ObservedCluster(file);
    });

    it.each([
      ["a.example.com", [false, true], endpoints[0]],
      ["cp3", [true, false], endpoints[1]],
    ])("is named on %s, with the advice to stop it", async (host, serving, url) => {
      sees("cp1", ...serving);
      crashSchedulers();
      answers = { cp1: crashed, cp2: crashed, cp3: crashed };
      const status = await look();
      expect(status.problems[0]).toMatchObject({
        name: "EtcdMemberDown",
        text: `the member of your etcd at ${url} accepts connections, but answers no read`,
      });
      expect(status.causes).toMatchObject([
        { host, code: "existing-member", fix: expect.stringContaining("stop that member") },
      ]);
      expect(textOf(status)).not.toContain("kubeadm-ha repair");
    });

    it("is not named without quorum, or if it serves another control plane node", () => {
      expect(sees("cp1", false, false).problems()).toEqual([]);
      sees("cp1", false, true);
      expect(sees("cp2", true, true).problems()).toEqual([]);
    });
  });
});

it("names a lost voter, and advises its repair instead of that of the members that lack it", async () => {
  const lostVoters = [specOf(file).controlPlanes[2]!.address];
  cluster.change("cp1", { lostVoters });
  cluster.change("cp2", { lostVoters, apiServerReady: false });
  answers = { cp2: "etcd\tdown\tetcd is not ready\t\n" };
  const status = await look();
  expect(status.problems).toContainEqual(
    expect.objectContaining({
      name: "EtcdVoterLost",
      text: "etcd has lost the voter on cp3: the list of voters is wrong on cp1, cp2",
    }),
  );
  expect(status.causes).toMatchObject([
    { host: "cp3", code: "lost-voter", command: expect.stringContaining("kubeadm-ha repair cp3") },
  ]);
});

it("quotes an error without secrets and control characters, and shortens it", async () => {
  cluster.notReady("w1");
  const error = `\x1b[2J\r\u202e https://me:hunter2@registry token=abcdef.0123456789abcdef ${"x ".repeat(400)}`;
  answers = { w1: `kubelet\tdown\tnot Ready: password=hunter2\x07\t${error}\n` };
  const [cause] = (await look()).causes ?? [];
  expect(cause?.text).toBe("not Ready: password=[redacted]");
  expect(cause?.error).toMatch(
    /^\\x1b\[2J\\x0d\\u202e https:\/\/\[redacted\]@registry token=\[redacted\] x /,
  );
  expect(cause?.error).toHaveLength(400);
});

it("reports a scheduler without a pod in the API only if its host says that it is down", async () => {
  cluster.changePods("kube-scheduler", undefined, "cp2");
  expect((await look()).state).toBe("healthy");
  answers = { cp2: "kube-scheduler\tdown\tkube-scheduler has no manifest\t\n" };
  const status = await look();
  expect(status.problems).toMatchObject([
    { name: "ControllerDown", text: "kube-scheduler does not run on cp2" },
  ]);
  expect(textOf(status)).toMatch(/To repair cp2, run:\n {2}kubeadm-ha repair cp2\n$/);
});

it("a Ready node whose network pod cannot start is asked, and names its damaged snapshotter", async () => {
  cluster.changePods("kube-flannel-ds", { ready: false, waitsFor: "CreateContainerError" }, "w1");
  answers = { w1: "containerd\tdamaged\tcontainerd's data are damaged\tinvalid database\n" };
  const status = await look();
  expect(status.problems).toMatchObject([{ name: "NodeNetworkDown", hosts: ["w1"] }]);
  expect(Object.keys(status.problems[0])).toEqual(["name", "hosts", "text", "fix", "runbook"]);
  expect(textOf(status)).toContain(
    "Causes:\n  w1: containerd's data are damaged\n    invalid database\n\nTo repair w1, run:\n  kubeadm-ha repair w1\n",
  );
});

describe("the next step", () => {
  const noQuorum = "etcd\tno-quorum\tno quorum\t\n";
  const next = async (failures: Record<string, Failure> = {}) => (await look({}, failures)).next;
  const sshFailure = (stderr: string) =>
    stackStepFailure("cp2", "observe", { code: 255, stdout: "", stderr } as any);
  const takenOut = (server: string, ...ages: number[]) =>
    cluster.change("cp1", { takeOuts: ages.map((age) => ({ server, age })) });
  function loseQuorum(): void {
    cluster.withoutApi();
    for (const name of ["cp1", "cp2", "cp3"]) {
      cluster.change(name, { apiServerReady: false }).changeEtcd(name, { role: "leaderless" });
      answers[name] = noQuorum;
    }
  }

  it("is missing in a healthy cluster", async () => {
    expect(await look()).not.toHaveProperty("next");
  });

  it("is to start the lost members, or else a restore, and never a repair", async () => {
    loseQuorum();
    const text = textOf(await look({ stack: "live" }, { cp2: away, cp3: away }));
    expect(text).toMatch(/\nStart cp2 or cp3 if you can.*\n {2}kubeadm-ha restore --stack live\n$/);
    expect(text).not.toContain("kubeadm-ha repair");
  });

  it.each([
    ["stopped", "kubeadm-ha repair cp2"],
    ["damaged", "kubeadm-ha restore"],
  ])("without quorum, and with a member that is %s, is %s", async (code, command) => {
    loseQuorum();
    cluster.change("cp2", { etcd: undefined });
    answers["cp2"] = `etcd\t${code}\tetcd does not run\t\n${noQuorum}`;
    expect(await next({ cp3: away })).toMatchObject({ command });
  });

  it("is no restore while enough members run", async () => {
    loseQuorum();
    expect((await next({ cp3: away }))?.advice).toContain("check the routes and firewalls");
  });

  it("is a restore if no control plane node answers beside an external etcd", async () => {
    use({ etcd: 3 });
    const silent = Object.fromEntries(file.controlPlanes.map(({ name }) => [name, away]));
    expect(await next(silent)).toMatchObject({ command: "kubeadm-ha restore" });
  });

  it("is no restore if the hosts only refuse our key", async () => {
    const refused = sshFailure("Permission denied (publickey).");
    expect(await next({ cp1: refused, cp2: refused, cp3: refused })).toBeUndefined();
  });

  it.each([away, sshFailure("Host key verification failed.")])(
    "is to replace a lost member before a lost worker (%#)",
    async (failure) => {
      cluster.notReady("w1");
      answers = { w1: away };
      expect(await next()).toMatchObject({ command: "kubeadm-ha replace w1" });
      expect(await next({ cp2: failure })).toEqual({
        advice: expect.stringMatching(/^Start cp2.*--with LOGIN/),
        command: "kubeadm-ha replace cp2",
      });
    },
  );

  it("is a repair before a replacement", async () => {
    cluster.notReady("w1");
    answers = { w1: "disk\tdisk-full\t/var is full\t\n" };
    expect(await next({ cp2: away })).toEqual({
      advice: "After the fix for w1, run:",
      command: "kubeadm-ha repair w1",
    });
  });

  it("is to mend a member that comes and goes, whether it is there or not", async () => {
    const mend = /^cp3 comes and goes.* do not restore.*\nThen start cp2/;
    takenOut("cp3", 300);
    expect((await next({ cp2: away }))?.advice).toMatch(/^Start cp2/);
    takenOut("cp3", 60, 300);
    expect((await next({ cp2: away }))?.advice).toMatch(mend);
    const earlier = [400, 500, 600].map((age) => ({ server: "cp2", age }));
    cluster.change("lb1", { takeOuts: earlier });
    loseQuorum();
    expect(textOf(await look({}, { cp2: away, cp3: away }))).toContain("\nThen start cp2");
  });

  it("names both members if they have lost each other", async () => {
    takenOut("cp3", 60, 300);
    cluster.change("cp3", { takeOuts: [60, 300].map((age) => ({ server: "cp1", age })) });
    expect((await next({ cp2: away }))?.advice).toMatch(/^cp1 or cp3 comes and goes/);
  });

  it("is to mend a lossy link that etcd needs", async () => {
    cluster.change("cp3", { link: "lossy" });
    expect((await next({ cp2: away }))?.advice).toMatch(/^cp3 comes and goes/);
  });

  it("is to replace a host with `gone: true`", () => {
    const input = {
      spec: { ...specOf(file), name: "prod" },
      answers: new Map(["lb1", "cp1", "cp2", "cp3"].map((name) => [name, cluster.factsOf(name)])),
      goneHosts: [{ name: "cp4", role: "control-plane", state: "off", hasVirtualIp: false }],
      newerPatch: undefined,
      now: new Date(),
    } as const;
    expect(nextStepOf(statusOf(input), observationsOf(input), {})?.command).toBe(
      "kubeadm-ha replace cp4",
    );
  });
});
