// tests/validation/roster.test.ts publishes and reads the roster with a real API server.
import { createHash } from "node:crypto";

import { programOf } from "../../../components/programs/bundle";
import { assignments } from "../../../components/text/assignments";
import type { Role } from "../../../config/facts/topology";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

const state = "/var/lib/kubeadm-ha";
const units = "/etc/systemd/system";
const digest = (text: string): string =>
  createHash("sha256").update(`${text}\n`).digest("hex").slice(0, 32);

interface Roster {
  readonly revision: number;
  readonly members: readonly string[];
  readonly restore?: string;
  readonly cluster?: string;
}

let machine: Sandbox;
let role: Role;
beforeEach(() => {
  machine = new Sandbox();
  // This runs the check as systemd does.
  machine.stub(
    "systemctl",
    `[[ $* == "start kubeadm-ha-roster.service" ]] || exit 0
    setting() { sed -n "s/^$1=//p" ${units}/kubeadm-ha-roster.service; }
    eval "$(setting ExecCondition)" || exit 0
    input=$(setting StandardInput)
    $(setting ExecStart) <"\${input#file:}" >/dev/null`,
  );
  machine.stub("ip");
  machine.stub(
    "ctr",
    `[[ $4 != kill ]] || : >/.killed; [[ $4 != ls || -e /.killed ]] || echo "api 1 RUNNING"`,
  );
  machine.stub(
    "curl",
    `until [[ $1 == --output ]]; do shift; done; cp /answers/* "\${2%/*}" || exit 28`,
  );
  machine.write("/answers/.keep", "");
});
afterEach(() => machine.remove());

function watch(as: Role, SERVICES: string, IDENTITY = "m1"): void {
  role = as;
  machine.write(`${state}/marker`, `cluster=c1\nname=h1\nrole=${role}\n`);
  const parameters = { CLUSTER_ID: "c1", CA_CERTIFICATE: "ca", SERVERS: "192.0.2.9:6443" };
  expect(
    machine.step("watch-roster", { HOST_NAME: "h1", IDENTITY, SERVICES, ...parameters }, role),
  ).toEqual(succeeded);
}

function answerOf({ revision, members, restore = "none", cluster = "c1" }: Roster): string {
  const lines = [
    `revision ${revision}`,
    `restore ${restore}`,
    "server 192.0.2.11:6443",
    ...members.map((member) => `member ${digest(`${cluster} ${member}`)}`),
    `cluster ${digest(cluster)}`,
  ];
  return `apiVersion: v1\ndata:\n  roster: |\n${lines.map((line) => `    ${line}\n`).join("")}kind: ConfigMap\n`;
}

/** Runs the check while servers give these answers. @returns the cause if the host has stood down. */
function tick(...answers: readonly (Roster | string)[]): string | undefined {
  machine.delete("/answers");
  machine.write("/answers/.keep", "");
  for (const [i, answer] of answers.entries())
    machine.write(`/answers/${i}`, typeof answer === "string" ? answer : answerOf(answer));
  machine.forget();
  expect(machine.run(["systemctl", "start", "kubeadm-ha-roster.service"], "")).toEqual(succeeded);
  return machine.read(`${state}/stood-down`)?.trim();
}

const listed: Roster = { revision: 900, members: ["h1 m1", "h2 m2"] };
const removed: Roster = { revision: 1000, members: ["h2 m2"] };
const restored: Roster = { revision: 1799523000000000, members: ["h2 m2"], restore: "r1" };

describe("a load balancer", () => {
  beforeEach(() => watch("load-balancer", "keepalived haproxy"));

  it("asks with one curl, and learns the servers from the roster", () => {
    tick(listed);
    expect(machine.calls().slice(1)).toEqual([
      expect.stringContaining("https://{192.0.2.9:6443}/"),
    ]);
    tick(listed);
    expect(machine.calls().slice(1)).toEqual([
      expect.stringContaining("https://{192.0.2.11:6443}/"),
    ]);
  });

  it("stops once when it is removed, the virtual IP first", () => {
    tick(listed);
    expect(tick(removed)).toBe("removed");
    expect(machine.calls("systemctl").slice(1)).toEqual([
      "systemctl stop keepalived",
      "systemctl stop haproxy",
    ]);
    expect(tick(removed)).toBe("removed");
    expect(machine.calls("systemctl").slice(1)).toEqual([]);
  });

  it.each<[string, Roster, (Roster | string)[], string | undefined]>([
    ["nobody answers", listed, [], undefined],
    ["it has yet to be listed", { ...removed, revision: 800 }, [removed], undefined],
    ["a snapshot brings an old roster back", listed, [{ ...removed, revision: 80 }], undefined],
    ["another cluster answers", listed, [{ ...removed, cluster: "c2" }], undefined],
    ["an answer is cut off", listed, [answerOf(removed).split("    member")[0]!], undefined],
    ["the old quorum drops it", { ...restored, members: ["h1 m1"] }, [removed], undefined],
    ["only the old quorum lists it", listed, [{ ...listed, revision: 950 }, restored], "restored"],
    ["another machine has its name", listed, [{ ...removed, members: ["h1 m3"] }], "removed"],
  ])("if %s", (_, known, answers, cause) => {
    tick(known);
    expect(tick(...answers)).toBe(cause);
  });

  it("stays with a new identity, before and after the roster has it", () => {
    tick(listed);
    watch(role, "keepalived haproxy", "m3");
    expect(tick(listed)).toBeUndefined();
    expect(tick({ ...removed, members: ["h1 m3"] })).toBeUndefined();
  });

  it("is taken back by a run, whatever the rosters say until one lists it", () => {
    tick(listed);
    tick(restored);
    watch(role, "keepalived haproxy");
    expect(machine.calls()).toContain("systemctl start haproxy");
    expect(machine.calls()).not.toContain("systemctl start keepalived");
    expect(tick(listed, restored)).toBeUndefined();
    expect(tick({ ...restored, revision: restored.revision + 1 })).toBeUndefined();
  });

  it("holds back only the services that it has now", () => {
    watch(role, "nginx");
    expect(machine.list("/.usr-local/lib/systemd/system")).toEqual(["nginx.service.d"]);
    expect(machine.read(`${units}/kubeadm-ha-roster-at-boot.service`)).toContain(
      "\nBefore=nginx.service\n",
    );
  });

  it("is erased by the teardown after it has stood down", () => {
    tick(listed);
    tick(removed);
    for (const name of ["nft", "dpkg-query", "apt-get", "apt-mark"]) machine.stub(name);
    const parameters = { HOST_NAME: "h1", ROLE: role, CLUSTER_ID: "c1", LOGIN_USER: "admin" };
    expect(machine.teardown(parameters)).toEqual(succeeded);
    expect(machine.list(units)).toEqual([]);
    expect([state, "/.usr-local/lib/systemd"].filter((path) => machine.has(path))).toEqual([]);
    expect(machine.list("/run").filter((name) => name.startsWith("kubeadm-ha"))).toEqual([]);
  });
});

it("a repair finds that a host has stood down, and takes it back", () => {
  watch("load-balancer", "keepalived haproxy");
  tick(listed);
  tick(removed);
  const values = { HOST_NAME: "h1", ROLE: role, ADDRESS: "192.0.2.10", MEMBERS: "" };
  const run = (step: "diagnose" | "repair", more: object): Outcome =>
    machine.run(["bash", "-s"], assignments({ ...values, ...more }) + programOf(step));
  machine.stub("findmnt");
  machine.extendStub("systemctl", "[[ $1 != is-active ]] || exit 3");
  expect(run("diagnose", { NOW: "0" }).stdout).toContain(
    "haproxy\tstopped\thaproxy is stopped, because this host has stood down",
  );
  expect(run("repair", { REMEDIES: "" })).toEqual(succeeded);
  expect(machine.calls()).toContain("systemctl start haproxy");
  expect(tick(removed)).toBeUndefined();
});

it("a control plane node ends its pods, and comes back without its old etcd", () => {
  const manifests = "/etc/kubernetes/manifests";
  for (const name of ["etcd", "kube-apiserver", "kube-scheduler"])
    machine.write(`${manifests}/${name}.yaml`, name);
  machine.write("/var/lib/etcd/member/snap/db", "data");
  watch("control-plane", "keepalived haproxy kubelet");
  tick(listed);
  expect(tick(restored)).toBe("restored");
  expect(machine.calls().filter((call) => / (stop|kill) /.test(call))).toEqual([
    "systemctl stop keepalived",
    "systemctl stop haproxy",
    "systemctl stop kubelet",
    "ctr -n k8s.io tasks kill --signal SIGTERM api",
  ]);
  machine.extendStub("systemctl", `[[ $* != "start kubelet" ]] || ls ${manifests} >/started`);
  watch(role, "keepalived haproxy kubelet");
  expect(machine.read("/started")).toBe("kube-scheduler.yaml\n");
  expect(machine.read("/var/lib/etcd/member/snap/db")).toBe("data");
});

it("an etcd host that has missed a restore comes back with its data aside", () => {
  machine.write("/var/lib/etcd/member/snap/db", "data");
  watch("etcd", "etcd");
  tick(listed);
  machine.write("/answers/0", answerOf(restored));
  watch(role, "etcd");
  expect(machine.calls()).toContain("systemctl stop etcd");
  expect(machine.calls()).not.toContain("systemctl start etcd");
  const [time] = machine.list(`${state}/replaced-etcd-data`);
  expect(machine.read(`${state}/replaced-etcd-data/${time}/snap/db`)).toBe("data");
  expect(tick(restored)).toBeUndefined();
});
