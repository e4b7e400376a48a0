import { factsIn, type HostFacts } from "../../../cli/shared/health/facts";
import { Sandbox } from "../../support/sandbox";

let machine: Sandbox;
beforeEach(() => {
  machine = new Sandbox();
  machine.stub("systemctl");
});
afterEach(() => machine.remove());

function read(call: string): HostFacts {
  const { code, stdout, stderr } = machine.bash(call);
  expect([code, stderr]).toEqual([0, ""]);
  return factsIn(stdout);
}

/** Lets journalctl print lines, each with its age in seconds. The reading's clock is fixed, so that the ages are exact. */
function readJournal(call: string, ...lines: readonly (readonly [number, string])[]): HostFacts {
  const now = 1_800_000_000;
  machine.write("/journal", lines.map(([age, text]) => `${now - age}.123456 ${text}\n`).join(""));
  machine.stub("journalctl", "cat /journal");
  return read(`unset EPOCHSECONDS; EPOCHSECONDS=${now}; ${call}`);
}

describe("the verdict on a load balancer's link", () => {
  const file = "/run/kubeadm-ha-link/verdict";

  it.each([
    ["lossy xxxxx 1234               \n", { link: "lossy" }],
    ["recovering\n", { link: "recovering" }],
    ["good", { link: "good" }],
    ['lossy","x":"\n', {}],
    ["\nlossy\n", {}],
    ["", {}],
  ])("%j is read as %j", (text, facts) => {
    machine.write(file, text);
    expect(read("read_link")).toEqual(facts);
  });

  it("does not count if keepalived has stopped", () => {
    machine.write(file, "lossy\n");
    machine.stub("systemctl", "exit 3");
    expect(read("read_link")).toEqual({});
  });

  it.each([
    ["good", 0],
    ["recovering", 1],
    ["lossy", 1],
  ])("%s, keepalived_in_fault exits with %i in the state FAULT", (verdict, code) => {
    machine.write(file, `${verdict} oooox 1234\n`);
    machine.stub("journalctl", "echo '(kubernetes) Entering FAULT STATE'");
    expect(machine.bash("keepalived_in_fault").code).toBe(code);
  });

  it("is not read from a pipe, which would never answer", () => {
    expect(read(`mkdir /run/kubeadm-ha-link; mkfifo ${file}; read_link`)).toEqual({});
  });
});

it("reads the faults in the guards' journals, and no other text", () => {
  expect(
    readJournal(
      "read_take_outs",
      [900, "systemd[1]: Started kubeadm-ha-guard-api.service - kubeadm-ha: keeps connections."],
      [800, "guard-api[71]: cp3 is taken out: unreachable"],
      [780, "guard-api[71]: cp3 is back"],
      [700, "guard-etcd[72]: etcd1 is taken out: held"],
      [600, 'guard-api[71]: cp3"} is taken out: silent'],
      [500, "guard-nodes[73]: w1.example.org does not answer: closing the connections to it"],
    ).takeOuts,
  ).toEqual([
    { server: "cp3", age: 800 },
    { server: "w1.example.org", age: 500 },
  ]);
});

it("reads when steps have changed the host, without those that only read or back up", () => {
  for (const step of ["update-node", "backup"])
    machine.write(`/var/log/kubeadm-ha/${step}.log`, "");
  expect(
    readJournal(
      "read_changes",
      [3590, "kubeadm-ha[5]: update-node: end"],
      [900, "kubeadm-ha[6]: update-node: begin"],
      [890, "kubeadm-ha[7]: observe: begin"],
      [880, "kubeadm-ha[8]: update-node: restarting the kubelet"],
      [840, "kubeadm-ha[9]: update-node: end"],
      [60, "kubeadm-ha[10]: backup: begin"],
    ).changes,
  ).toEqual([
    { began: 3590, ended: 3590 },
    { began: 900, ended: 840 },
  ]);
});

it("reads nothing if the journal cannot be read", () => {
  machine.stub("journalctl", "exit 1");
  expect(read("read_take_outs; read_changes; read_link")).toEqual({});
});
