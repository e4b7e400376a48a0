import { Sandbox } from "../support/sandbox";

let machine: Sandbox;
beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

describe("the sandbox", () => {
  it("runs programs with their exit status, input and output", () => {
    expect(machine.run(["bash", "-c", "cat; echo out; echo err >&2; exit 3"], "in\n")).toEqual({
      code: 3,
      stdout: "in\nout\n",
      stderr: "err\n",
    });
  });

  it("cannot change the real machine or reach its network", () => {
    const text = `touch /usr/bin/x; date -s @0; echo 1 >/proc/sys/vm/swappiness
      ip -4 -oneline address show`;
    const { stdout, stderr } = machine.run(["bash", "-c", text], "");
    expect(stderr.match(/Read-only file system|Operation not permitted/g)).toEqual([
      "Read-only file system",
      "Operation not permitted",
      "Read-only file system",
    ]);
    expect(stdout).toMatch(/^.*\n.* lo {4}inet 127\.0\.0\.1\/8 .*\n$/);
  });

  it("records the calls of stubs, which come first in PATH", () => {
    machine.stub("kubeadm", 'echo "stub: $1"; exit 4');
    expect(machine.run(["kubeadm", "init", "--config", "a b\nc"], "")).toMatchObject({
      code: 4,
      stdout: "stub: init\n",
    });
    expect(machine.calls()).toEqual(["kubeadm init --config a b c"]);
  });

  it("advances a script's clock when the script sleeps, and not with real time", () => {
    const { stdout } = machine.bash("sleep 30; /usr/bin/sleep 1; sleep 0.3; echo $SECONDS");
    expect(stdout).toBe("20\n");
  });

  it("gives a new id each time, also in a later step", () => {
    const ids = [1, 2].map(() => machine.bash("date +%s%N; date +%s%N").stdout);
    expect(ids).toEqual(["1\n2\n", "3\n4\n"]);
  });

  it("answers as the real jq does, also when it has been asked before", () => {
    const questions = `jq .a <<<'{"a":1}'; jq .a <<<'{"a":2}'; jq .b <<<'{"a":2}'
      jq -Rs . <<<a; printf a | jq -Rs .; jq -j . <<<'"a\\n\\n"'
      { jq -n 1; cat; } <<<unread; jq -nc '[inputs]' <<<3; jq -nc '[inputs]' <<<4
      for n in 5 6; do echo $n >/tmp/file; jq . /tmp/file; N=$n jq -n env.N; done
      jq -e . <<<false; echo $?; jq .a <<<'{"a":7} ['; echo $?`;
    const real = machine.run(["bash", "-c", `PATH=/usr/bin; ${questions}`], "");
    expect(real.stdout).toContain("unread");
    expect(machine.run(["bash", "-c", questions], "")).toEqual(real);
    expect(machine.run(["bash", "-c", questions], "")).toEqual(real);
  });
});
