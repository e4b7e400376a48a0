import { stepCall } from "../../../components/programs/stepCommand";
import { Sandbox, succeeded, type Outcome } from "../../support/sandbox";

const holdFile = "/run/kubeadm-ha/held-etcd-member";
const member = { MEMBER_NAME: "etcd1", MEMBER_ADDRESS: "192.168.1.3" };
let machine: Sandbox;

beforeEach(() => {
  machine = new Sandbox();
  machine.proc("uptime", "1000.52 3000.10\n");
  machine.write("/.usr-local/lib/kubeadm-ha/guard-etcd", "");
  machine.stub("systemctl");
  guardTakesOut(`[[ ! -e ${holdFile} ]] || echo 'comment "etcd1 held"'`);
  connections([2, 2]);
});
afterEach(() => machine.remove());

/** @param elements bash that prints the guard's set. */
function guardTakesOut(elements: string): void {
  machine.stub("nft", elements);
}

/** Lets `ss` show the API server's connections to the member and to another one, in turn. The last pair is repeated. */
function connections(...pairs: readonly (readonly [number, number])[]): void {
  const line = (address: string, program: string): string =>
    `0 0 192.168.1.21:40000 ${address}:2379 users:(("${program}",pid=7,fd=9))\n`;
  for (const [i, [own, other]] of pairs.entries()) {
    const lines = [
      line("192.168.1.3", "kube-apiserver").repeat(own),
      line("192.168.1.32", "kube-apiserver").repeat(other),
      line("192.168.1.3", "curl"),
    ];
    machine.write(`/ss/${i}`, lines.join(""));
  }
  machine.stub("ss", 'set -- /ss/*; cat "$1"; (($# == 1)) || rm "$1"');
}

/** Runs the step as the command does, on a host without our scripts. */
function run(ACTION: "hold" | "release", CONNECTIONS?: string): Outcome {
  const values = { ...member, ACTION, CONNECTIONS };
  const { input } = stepCall({ name: "cp1", user: "root" }, "hold-etcd-member", values);
  return machine.run(["bash", "-s"], input);
}

function warned(text: string): Outcome {
  return {
    ...succeeded,
    stdout: expect.stringMatching(new RegExp(`^warning cp1: .*${text}`, "m")),
  };
}

describe("a hold", () => {
  it("has a deadline, and counts only the API server's connections to the member", () => {
    expect(run("hold")).toEqual({ ...succeeded, stdout: "connections 2\n" });
    expect(machine.read(holdFile)).toBe("etcd1 1900\n");
  });

  it("is also written while the API server is down, because it may start", () => {
    connections([0, 0]);
    expect(run("hold")).toEqual({ ...succeeded, stdout: "connections 0\n" });
    expect(machine.has(holdFile)).toBe(true);
  });

  it("warns if the guard does not take this member out", () => {
    guardTakesOut(`echo 'comment "etcd10 silent"'`);
    expect(run("hold")).toEqual(warned("has not taken it out within 15 s"));
  });

  it("is not written without a running guard, as on a host of version 1.1.0", () => {
    machine.stub("systemctl", "exit 4");
    expect(run("hold")).toEqual(warned("the etcd guard does not run"));
    expect(machine.has(holdFile)).toBe(false);
  });

  it("does not take away the only member that the API server uses", () => {
    connections([2, 0]);
    expect(run("hold")).toEqual(warned("connected to no other member"));
    expect(machine.has(holdFile)).toBe(false);
  });
});

describe("a release", () => {
  beforeEach(() => machine.write(holdFile, "etcd1 1900\n"));

  it("removes the hold, can run again, and does not wait without connections", () => {
    expect(run("release")).toEqual(succeeded);
    expect(machine.has(holdFile)).toBe(false);
    expect(run("release", "0")).toEqual(succeeded);
    expect(machine.calls("ss")).toEqual([]);
  });

  it("waits until all of the API server's clients have returned", () => {
    connections([0, 4], [1, 4], [3, 4]);
    expect(run("release", "3")).toEqual(succeeded);
    expect(machine.calls("ss")).toHaveLength(3);
  });

  it.each([0, 2])("expects only %i connections if the other members have no more", (count) => {
    connections([count, count]);
    expect(run("release", "3")).toEqual(succeeded);
  });

  it("warns if the API server does not return", () => {
    connections([0, 3]);
    expect(run("release", "3")).toEqual(warned("has not returned to etcd1 within 180 s"));
  });

  it("does not count idle connections while the member is still out", () => {
    guardTakesOut(`echo 'comment "etcd1 silent"'`);
    expect(run("release", "2")).toEqual(warned("has not returned to etcd1"));
  });
});
