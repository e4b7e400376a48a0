import { utimesSync } from "node:fs";
import { join } from "node:path";

import { logParameters, type LogOptions } from "../../../cli/commands/logs/command";
import { hostParameters } from "../../../cli/commands/support/collect";
import { namedHost } from "../../../cli/shared/hosts/namedHost";
import { sectionsIn } from "../../../cli/shared/hosts/sections";
import { programOf } from "../../../components/programs/bundle";
import type { InspectionStep } from "../../../components/steps/steps";
import { assignments } from "../../../components/text/assignments";
import { Sandbox } from "../../support/sandbox";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

const spec = { ...specOf(stackFile()), name: "prod" };
const cp1 = namedHost({ spec, lostHosts: [] }, "cp1");
const etcdLogs = "/var/log/pods/kube-system_etcd-cp1_0a/etcd";
let machine: Sandbox;

// No scripts are installed on this machine.
beforeEach(() => {
  machine = new Sandbox();
  machine.stub("journalctl", 'echo "journal $*"');
});
afterEach(() => machine.remove());

const program = (step: InspectionStep, parameters: object) =>
  assignments({ HOST_NAME: "cp1", ...parameters }) + programOf(step);
const run = (step: InspectionStep, parameters: object) =>
  machine.run(["bash", "-s"], program(step, parameters));
const logs = (name: string, options: LogOptions = {}) =>
  run("show-logs", logParameters(cp1, spec, name, options));

/** Writes a container's log whose lines are some minutes old. */
function containerLog(name: string, ...minutes: number[]): void {
  const times = minutes.map((count) => new Date(Date.now() - count * 60_000));
  const lines = times.map((time, i) => `${time.toISOString()} stderr F ${minutes[i]} min\n`);
  machine.write(`${etcdLogs}/${name}`, lines.join(""));
  utimesSync(join(machine.root, etcdLogs, name), times.at(-1)!, times.at(-1)!);
}

const messages = (text: string) =>
  text
    .trimEnd()
    .split("\n")
    .map((line) => line.replace(/^\S+Z /, ""));

describe("show-logs", () => {
  it("reads a container's log across its restarts and rotations", () => {
    containerLog("9.log", 300, 200);
    containerLog("10.log.20270102-030405", 100, 20);
    containerLog("10.log", 10);
    expect(messages(logs("etcd", { lines: "4" }).stdout)).toEqual([
      "200 min",
      "100 min",
      "20 min",
      "10 min",
    ]);
    expect(messages(logs("etcd", { since: "1h" }).stdout)).toEqual(["20 min", "10 min"]);
  });

  it("asks the journal", () => {
    expect(logs("kubelet", { since: "1m" })).toEqual({
      code: 0,
      stdout: expect.stringMatching(/--unit=kubelet --lines=all --since=-60s\n$/),
      stderr: "",
    });
  });

  it("says that a step has not run yet", () => {
    expect(logs("join")).toEqual({
      code: 1,
      stdout: "",
      stderr: "cp1: there is no such log yet (/var/log/kubeadm-ha/join.log)\n",
    });
  });

  /** Follows a log, and closes the connection after some shell. */
  function follow(name: string, meanwhile: string) {
    machine.write(
      "/program",
      program("show-logs", logParameters(cp1, spec, name, { follow: true })),
    );
    const script = `shown() { until grep -qs "$1" /tmp/out; do /usr/bin/sleep 0.1; done; }
      { cat /program; ${meanwhile}; } | bash -s | cat >/tmp/out; cat /tmp/out`;
    return machine.run(["bash", "-c", script], "");
  }

  it("follows a container into its next start, and leaves no reader behind", () => {
    containerLog("0.log", 1);
    const { stdout } = follow(
      "etcd",
      `until grep -qs more /tmp/out; do echo more >>${etcdLogs}/0.log; /usr/bin/sleep 0.2; done
      echo restarted >${etcdLogs}/1.log; shown restarted`,
    );
    expect([...new Set(messages(stdout))]).toEqual(["1 min", "more", "restarted"]);
  });

  it("ends journalctl with the connection", () => {
    machine.stub("journalctl", 'echo "journal $*"; exec /usr/bin/sleep 600');
    expect(follow("kubelet", "shown journal").stdout).toContain(
      "--unit=kubelet --lines=200 --follow",
    );
  });
});

describe("describe-host", () => {
  // These would describe the real machine.
  beforeEach(() => ["ps", "dpkg-query", "ss", "lsblk", "df"].forEach((name) => machine.stub(name)));

  it("describes a host that no run has prepared", () => {
    const { code, stdout } = run("describe-host", hostParameters(cp1, spec));
    const files = sectionsIn(stdout);
    expect(code).toBe(0);
    expect(files.get("system.txt")).toContain("ID=debian");
    expect(files.get("logs/steps.log")).toContain("--identifier=kubeadm-ha");
    expect(files.get("etcd.txt")).toContain("etcdctl: command not found");
  });

  it("has logs and settings, and opens no file with a secret", () => {
    const state = [
      "pki/ca.key",
      "admin.conf",
      "join.conf",
      "backup.env",
      "files/a.yaml",
      "proxy.env",
    ];
    const kubernetes = ["pki/sa.key", "admin.conf", "files/a.yaml", "manifests/own.yaml"];
    for (const file of [
      ...state.map((name) => `/var/lib/kubeadm-ha/${name}`),
      ...kubernetes.map((name) => `/etc/kubernetes/${name}`),
      ...[
        "/etc/cni/net.d/calico-kubeconfig",
        "/etc/environment",
        "/var/log/pods/shop_etcd-0_1/etcd/0.log",
      ],
    ])
      machine.write(file, "hunter2\n");
    machine.write("/etc/kubernetes/manifests/etcd.yaml", "kind: Pod\n");
    machine.write("/var/log/kubeadm-ha/init.log", "one\u001eforged\ntwo\n");
    containerLog("0.log", 1);
    const { stdout } = run("describe-host", hostParameters(cp1, spec));
    expect(stdout).not.toContain("hunter2");
    expect(Object.fromEntries(sectionsIn(stdout))).toMatchObject({
      "files/etc/kubernetes/manifests/etcd.yaml": "kind: Pod\n",
      "logs/steps/init.log": "oneforged\ntwo\n",
      "logs/etcd.log": expect.stringContaining("Z 1 min\n"),
    });
  });
});

it("a section says that a command took too long, or that the host's time is over", () => {
  const sections = programOf("describe-cluster").replace(/^main; exit$/m, "");
  const script = `HOST_NAME=a ADDRESS=b\n${sections}\nsection one 'exit 124'; SECONDS=90; section two 'echo late'`;
  expect([...sectionsIn(machine.run(["bash", "-s"], script).stdout)]).toEqual([
    ["one", "(ended after 15 s)\n"],
    ["two", "(left out: the time for this host was over)\n"],
  ]);
});

it("describe-cluster fails where the API server does not answer, so that another host is asked", () => {
  machine.stub("kubectl", "echo 'connection refused' >&2; exit 1");
  expect(run("describe-cluster", { HOST_NAME: "cp1", ADDRESS: "192.168.1.21" })).toEqual({
    code: 1,
    stdout: "",
    stderr: "cp1: its API server does not answer: connection refused\n",
  });
});
