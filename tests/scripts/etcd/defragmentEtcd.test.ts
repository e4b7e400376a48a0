import { stepCall } from "../../../components/programs/stepCommand";
import type { Values } from "../../../components/steps/steps";
import { FakeEtcd } from "../../support/fakeEtcd";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

// tests/validation/etcdCommands.test.ts has what a real etcd can be made to do.
const parameters = { HOST_NAME: "etcd1", MEMBERS: "etcd1 192.168.1.31\netcd2 192.168.1.32\n" };
let machine: Sandbox;

beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

/** Runs the step as the command does, on a host without our scripts. */
function run(values: Omit<Values<"defragment-etcd">, "MEMBERS">): Outcome {
  const host = { name: "etcd1", user: "root" };
  const { input } = stepCall(host, "defragment-etcd", { ...parameters, ...values });
  return machine.run(["bash", "-s"], input);
}

const defragmented = (): string[] =>
  machine.calls("etcdctl").filter((call) => call.endsWith("defrag"));

function healthyEtcd(): FakeEtcd {
  const etcd = new FakeEtcd(machine);
  etcd.add("etcd1", "192.168.1.31");
  etcd.add("etcd2", "192.168.1.32");
  machine.extendStub("etcdctl", '[[ $* != *" defrag" && $* != *" compact "* ]] || exit 0');
  return etcd;
}

function expectRefused(message: string): void {
  const stderr = expect.stringContaining(message);
  for (const ACTION of ["begin", "member"] as const)
    expect(run({ ACTION, MEMBER_ID: "id-etcd1" })).toEqual({ code: 1, stdout: "", stderr });
  expect(machine.calls("etcdctl").filter((call) => /defrag|compact|disarm/.test(call))).toEqual([]);
}

it("changes nothing during another alarm, which disarming would hide", () => {
  healthyEtcd();
  machine.write("/etcd/alarms", "memberID:1 alarm:NOSPACE\nmemberID:2 alarm:CORRUPT\n");
  expectRefused("etcd reports memberID:2 alarm:CORRUPT");
});

it("changes nothing while a member is joining", () => {
  healthyEtcd().add("etcd3", "192.168.1.33", { learner: true });
  expectRefused("these are not: 192.168.1.33");
});

it("changes nothing without a majority", () => {
  healthyEtcd().stop("192.168.1.32");
  expectRefused("etcd has no quorum");
});

it("begins by compacting a full etcd, and by listing the members with the leader last", () => {
  healthyEtcd();
  // Only ids that are numbers can be found as the leader.
  machine.write("/etcd/members", machine.read("/etcd/members")!.replaceAll("id-etcd", ""));
  machine.write("/etcd/leader", "1\n");
  machine.write("/etcd/alarms", "memberID:1 alarm:NOSPACE\n");
  expect(run({ ACTION: "begin" })).toEqual({
    ...succeeded,
    stdout:
      "compacted the history up to revision 7\nmember 2 192.168.1.32 etcd2\nmember 1 192.168.1.31 etcd1\n",
  });
  expect(defragmented()).toEqual([]);
});

it("defragments only the member whose turn it is", () => {
  healthyEtcd();
  expect(run({ ACTION: "member", MEMBER_ID: "id-etcd2" })).toEqual({
    ...succeeded,
    stdout: "etcd2: 1 MiB before, 1 MiB now\n",
  });
  expect(defragmented()).toEqual([expect.stringContaining("https://192.168.1.32:2379")]);
});

it("names a member that fails, and one that has left", () => {
  healthyEtcd();
  machine.extendStub("etcdctl", '[[ ${!#} != defrag ]] || { echo "no space left" >&2; exit 1; }');
  expect(run({ ACTION: "member", MEMBER_ID: "id-etcd1" }).stderr).toContain(
    "etcd1 was not defragmented: no space left",
  );
  expect(run({ ACTION: "member", MEMBER_ID: "7" }).stderr).toContain("no longer has the member 7");
});

it("ends by disarming the alarm NOSPACE, if there is one", () => {
  healthyEtcd();
  expect(run({ ACTION: "end" })).toEqual(succeeded);
  machine.write("/etcd/alarms", "memberID:1 alarm:NOSPACE\n");
  machine.stub("curl", "echo etcd_server_quota_backend_bytes 2e+09");
  expect(run({ ACTION: "end" }).stdout).toMatch(/^disarmed the alarm NOSPACE/);
  expect(machine.has("/etcd/alarms")).toBe(false);
});

describe("the API server of a stacked member", () => {
  /** @param codes what /readyz answers, in turn. The last one is repeated. */
  function runWith(...codes: readonly number[]): Outcome {
    healthyEtcd();
    machine.write("/codes", `${codes.join("\n")}\n`);
    machine.stub("curl", "head -n 1 /codes; sed -i '1{$!d}' /codes");
    return run({ ACTION: "member", MEMBER_ID: "id-etcd2", STACKED: "yes" });
  }
  const result = { ...succeeded, stdout: "etcd2: 1 MiB before, 1 MiB now\n" };

  it("is awaited until it is ready again", () => {
    expect(runWith(200, 500, 500, 200)).toEqual(result);
    const asked = expect.stringContaining("https://192.168.1.32:6443/readyz");
    expect(machine.calls("curl")).toEqual([asked, asked, asked, asked]);
  });

  it("is not awaited if it was not ready before", () => {
    expect(runWith(500)).toEqual(result);
    expect(machine.calls("curl")).toHaveLength(1);
  });

  it("only causes a warning if it does not return", () => {
    const stdout = expect.stringMatching(/^warning .*the API server of etcd2 is not ready again/m);
    expect(runWith(200, 500)).toEqual({ ...succeeded, stdout });
  });
});

it("the steps say that no run has come this far", () => {
  const message = "etcd is not set up on this host yet";
  expect(run({ ACTION: "begin" }).stderr).toContain(message);
  expect(machine.step("list-etcd-members", parameters).stderr).toContain(message);
});
