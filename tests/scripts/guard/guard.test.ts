// The decisions of a guard, round by round. tests/validation/guard.test.ts has the real curl, nft and ss.
import { etcdGuard } from "../../../components/render/etcd/guard";
import { apiGuard } from "../../../components/render/loadBalancer/guard";
import { managedLoadBalancerOf } from "../../../config/facts/topology";
import { Sandbox } from "../../support/sandbox";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

const spec = specOf(stackFile({ etcd: 3, controlPlanes: 2, kind: "nginx" }));
const ofEtcd = etcdGuard(spec, spec.etcd as any, spec.controlPlanes[0]);
const ofNginx = apiGuard(spec, managedLoadBalancerOf(spec)!);

const threeMachines = stackFile({ controlPlanes: 3 });
Object.assign(threeMachines.loadBalancer, { hosts: [], onControlPlanes: true, port: 8443 });
Object.assign(threeMachines.loadBalancer, { virtualIp: "192.168.1.9" });
const stacked = specOf(threeMachines);
const withMembers = apiGuard(stacked, managedLoadBalancerOf(stacked)!);

/** What curl reports: its exit code, the HTTP status, the number of connections, and the seconds. */
const answers = {
  "+": "0 200 1 0.021000",
  "~": "0 200 1 0.804000",
  "5": "0 503 1 0.021000",
  s: "28 000 1 1.001000",
  u: "28 000 0 1.001000",
  r: "7 000 0 0.000300",
  t: "60 000 1 0.012000",
};

let machine: Sandbox;
beforeEach(() => {
  machine = new Sandbox();
  machine.stub("ss");
  machine.stub("id", "echo 33");
  machine.stub("nft", "cat >/rules");
  // It only answers the requests that the guard has made.
  machine.stub(
    "curl",
    `while read -r name rest; do [[ $* != *"--write-out $name "* ]] || echo "$name $rest"; done </answers`,
  );
});
afterEach(() => machine.remove());

/**
 * Plays rounds, and returns what the rules keep out after each.
 *
 * @param rounds a character of `answers` for each server. For the guard of etcd, those of its own API server and of the endpoint may follow,
 *   and for the guard of stacked API servers those of their members.
 */
function outAfter(program: string, rounds: string): string[] {
  const names =
    program === ofEtcd
      ? ["etcd1", "etcd2", "etcd3", "cp1", "_2"]
      : ["cp1", "cp2", "cp3", "cp1_member", "cp2_member", "cp3_member"];
  const plays = rounds.split(" ").map((round) => {
    const lines = [...round].map((answer, i) => `${names[i]} ${answers[answer]}`);
    return `echo '${lines.join("\n")}' >/answers; play_round >>/log; echo $(grep -soP 'comment "\\K[^"]+' /rules | sort)`;
  });
  const text = program.replace(/main\n$/, "");
  const { stdout, stderr } = machine.run(["bash"], `${text}${plays.join("\n")}\n`);
  expect(stderr).toBe("");
  return stdout.split("\n").slice(0, -1);
}

it("healthy servers cause no call of nft", () => {
  expect(outAfter(ofEtcd, "+++ +++")).toEqual(["", ""]);
  expect(machine.calls("nft")).toEqual([]);
});

it.each([
  ["5", "unhealthy"],
  ["s", "silent"],
  ["u", "unreachable"],
  ["r", "unreachable"],
])(
  "a member with the answer %s is out at its second failure, and back at its second success",
  (answer, reason) => {
    const out = `etcd3 ${reason}`;
    expect(outAfter(ofEtcd, `++${answer} ++${answer} +++ +++`)).toEqual(["", out, out, ""]);
    expect(machine.read("/log")).toBe(`etcd3 is taken out: ${reason}\netcd3 is back\n`);
  },
);

it("single failures take nothing out, and a single success brings nothing back", () => {
  expect(outAfter(ofEtcd, "++s +++ ++s +++")).toEqual(["", "", "", ""]);
  expect(outAfter(ofEtcd, "++s ++s +++ ++s +++").at(-1)).toBe("etcd3 silent");
});

it("failures during an election do not count against a member that follows the others a round later", () => {
  expect(outAfter(ofEtcd, "sss 555 +55 +++")).toEqual(["", "", "", ""]);
});

it("all members are back at once when none is healthy", () => {
  expect(outAfter(ofEtcd, "++u ++u 5uu")).toEqual(["", "etcd3 unreachable", ""]);
});

it("the log has one fault of a dead member, and each absence of a member that etcd needs", () => {
  outAfter(ofEtcd, "++u ++u 5uu 5uu ++u ++u 5uu");
  const faults = machine.read("/log").match(/^\S+(?= (is taken out|does not answer): )/gm);
  expect(faults).toEqual(["etcd3", "etcd2", "etcd2"]);
});

it("an error of TLS takes nothing out", () => {
  expect(outAfter(ofEtcd, "++t ++t ++t")).toEqual(["", "", ""]);
});

it("the only healthy API server is back at its first success", () => {
  expect(outAfter(ofNginx, "+r +r +r r+")).toEqual(["", "", "cp2 unreachable", ""]);
});

it("only the guard of etcd closes a port of its own host", () => {
  outAfter(ofNginx, "s+ s+ s+");
  expect(machine.read("/rules")).toContain("meta skuid 33 reject with tcp reset");
  expect(machine.read("/rules")).not.toContain("input");
});

it("in an overload, a server is only out at its sixth failure", () => {
  expect(outAfter(ofNginx, "~s ~s ~s ~s ~s ~s")).toEqual(["", "", "", "", "", "cp2 silent"]);
});

describe("on control plane nodes with stacked etcd", () => {
  it.each(["s", "5", "r"])(
    "a member's second answer %s takes its ready API server out",
    (answer) => {
      const rounds = `+++++${answer} +++++${answer} ++++++ ++++++`;
      expect(outAfter(withMembers, rounds)).toEqual(["", "cp3 unhealthy", "cp3 unhealthy", ""]);
    },
  );

  it("a frozen leader is out in the round after the election, and no follower is", () => {
    expect(outAfter(withMembers, "+++sss +s+~~s ++5++s")).toEqual(["", "", "cp3 unhealthy"]);
  });

  it.each([
    ["no member has a leader", "+++555"],
    ["the guard reaches no member", "+++uuu"],
    ["the guard's keys do not fit", "++++tt"],
  ])("nothing is out while %s", (_why, round) => {
    expect(outAfter(withMembers, Array(4).fill(round).join(" "))).toEqual(["", "", "", ""]);
  });
});

describe("the guard's own API server", () => {
  it("is out while it has no etcd and another API server is ready", () => {
    expect(outAfter(ofEtcd, "uuus+ uuus+ uuus+ uu+r+")).toEqual(["", "", "cp1 no-etcd", ""]);
  });

  it.each([
    ["etcd has no quorum", "5uu55"],
    ["the endpoint does not answer", "uuu5u"],
    ["it is ready, and only the guard cannot reach etcd", "uuu++"],
  ])("stays in while %s", (_why, round) => {
    expect(outAfter(ofEtcd, Array(4).fill(round).join(" "))).toEqual(["", "", "", ""]);
  });
});

describe("a hold", () => {
  const hold = (text: string) => machine.write("/run/kubeadm-ha/held-etcd-member", `${text}\n`);

  it("takes a member out at once, but not the only healthy member", () => {
    hold("etcd2 9999999999");
    expect(outAfter(ofEtcd, "+++ s+s")).toEqual(["etcd2 held", ""]);
  });

  it.each(["etcd2 1", "etcd2", "cp2 9999999999", "etcd2 x[$(id>/run/ran)]", ""])(
    "does nothing with the line %j",
    (line) => {
      hold(line);
      expect(outAfter(ofEtcd, "+++")).toEqual([""]);
      expect(machine.has("/run/ran")).toBe(false);
    },
  );
});
