import { Sandbox } from "../../support/sandbox";

let machine: Sandbox;
beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

describe("run_step", () => {
  const step = (text: string): string => `HOST_NAME=cp1\nmain() {\n${text}\n}\nrun_step test`;

  it("runs main and writes its log", () => {
    expect(machine.bash(step("echo out; note working"))).toEqual({
      code: 0,
      stdout: "out\n",
      stderr: "",
    });
    expect(machine.read("/var/log/kubeadm-ha/test.log")).toMatch(
      /^\d\d:\d\d:\d\d begin\n\d\d:\d\d:\d\d working\n\d\d:\d\d:\d\d end\n$/,
    );
    expect(machine.mode("/var/log/kubeadm-ha")).toBe("700");
  });

  it("closes main's standard input, which may contain the rest of the program", () => {
    const { stdout } = machine.bash(step("cat; echo done"));
    expect(stdout).toBe("done\n");
  });

  it("reports an unexpected failure with the host, the step, the command and the logs, and no secret", () => {
    const { code, stdout, stderr } = machine.bash(
      step("look() { ls /nothing $1 >/dev/null 2>&1; }\nTOKEN=secret\nlook $TOKEN\necho on"),
    );
    expect({ code, stdout }).toEqual({ code: 1, stdout: "" });
    expect(stderr).toMatch(
      /^cp1: test: failed in look: ls \/nothing \$1 >[^\n]* \(look main run_step[^)]*\)\n {2}fix: see \/var\/log\/kubeadm-ha\/test\.log and journalctl[^\n]*\n$/,
    );
    expect(stderr).not.toContain("secret");
  });

  it("does not run main without a required parameter", () => {
    const { code, stdout, stderr } = machine.bash(`: "\${HOST_NAME:?}"\n${step("echo on")}`);
    expect([code === 0, stdout]).toEqual([false, ""]);
    expect(stderr).toContain("HOST_NAME");
  });

  it("runs one step at a time", () => {
    const slow = "echo begin $1 >>/tmp/order; /usr/bin/sleep 0.3; echo end $1 >>/tmp/order";
    const both = `run() { ( main() { ${slow.replaceAll("$1", '"$STEP"')}; }; run_step "$1" ); }
      run a & run b & wait`;
    expect(machine.bash(both)).toMatchObject({ code: 0 });
    const order = (machine.read("/tmp/order") ?? "").trim().split("\n");
    expect(order.map((line) => line.split(" ")[0])).toEqual(["begin", "end", "begin", "end"]);
  });

  it("ends with a message when it is terminated", () => {
    expect(machine.bash(step("kill -TERM $$; /usr/bin/sleep 1"))).toEqual({
      code: 1,
      stdout: "",
      stderr:
        "cp1: test: stopped: it reached its time limit, or somebody ended it\n  fix: see /var/log/kubeadm-ha/test.log and journalctl -t kubeadm-ha on the host, then try again\n",
    });
  });

  it("ends a step that still runs after its connection was lost, if the new step asks for that", () => {
    const text = `
      mkdir -p /run/kubeadm-ha
      setsid bash -c 'exec 9>>/run/kubeadm-ha/lock; flock 9; echo $$ >/run/kubeadm-ha/lock; touch /tmp/held; exec /usr/bin/sleep 50' 9>&- &
      until [[ -e /tmp/held ]]; do /usr/bin/sleep 0.02; done
      take_over_lock
      ${step("echo mine")}`;
    expect(machine.bash(text)).toMatchObject({ code: 0, stdout: "mine\n" });
    // In the journal: the log still belongs to the old step.
    expect(machine.read("/stubs/calls")).toContain("ending the step of process");
  });

  it("does not write to the log of the same step while that one still runs", () => {
    const both = `HOST_NAME=cp1
      main() { note "of $NUMBER"; touch "/tmp/at-$NUMBER"; until [[ -e /tmp/go-$NUMBER ]]; do /usr/bin/sleep 0.02; done; }
      (NUMBER=1 run_step test) & until [[ -e /tmp/at-1 ]]; do /usr/bin/sleep 0.02; done
      touch /tmp/go-2
      (NUMBER=2 run_step test) & /usr/bin/sleep 0.5
      cat /var/log/kubeadm-ha/test.log
      touch /tmp/go-1; wait`;
    expect(machine.bash(both).stdout).toMatch(/ of 1\n$/);
    expect(machine.read("/var/log/kubeadm-ha/test.log")).toMatch(/ begin\n.* of 2\n.* end\n$/);
  });
});

describe("die", () => {
  it("ends the step with the host, the step, the reason and a fix", () => {
    expect(machine.bash('HOST_NAME=w1 STEP=join; die "no luck" "try again"; echo on')).toEqual({
      code: 1,
      stdout: "",
      stderr: "w1: join: no luck\n  fix: try again\n",
    });
  });

  it("writes a long reason to the journal in full: a program's error is in its last line", () => {
    machine.stub("logger", '/usr/bin/logger --socket-errors=off --stderr "$@" 2>>/tmp/journal');
    machine.bash(`STEP=join; die "${`${"x".repeat(400)}\n`.repeat(14)}the error"`);
    expect(machine.read("/tmp/journal")).toMatch(/ join: failed: [x\n]+the error\n$/);
  });

  it("refers to the logs if there is no fix", () => {
    expect(machine.bash('HOST_NAME=w1 STEP=join; die "no luck"').stderr).toBe(
      "w1: join: no luck\n  fix: see /var/log/kubeadm-ha/join.log and journalctl -t kubeadm-ha on the host, then try again\n",
    );
  });
});

describe("a full file system", () => {
  const fail = 'HOST_NAME=w1 STEP=join; die "no luck" "try again"';
  /** Lets df report these file systems: mount point, free KiB, inodes, free inodes. */
  const disks = (...lines: readonly string[]): void =>
    machine.stub("df", `printf '%s\\n' 'Mounted Avail Inodes IFree' ${lines.join(" ")}`);

  it("is reported before any other fix", () => {
    disks("'/ 80000 900 90'", "'/var 0 900 90'", "'/var 0 900 90'", "'/run 900 0 0'");
    expect(machine.bash(fail).stderr).toBe(
      `w1: join: no luck
  no space left on device: /var (0 KiB free), /run (900 KiB free)
  fix: make room there, then try again. If that was not the reason: try again
`,
    );
  });

  it("may have no free inodes; a file system that does not count inodes is not full", () => {
    disks("'/ 80000 0 0'", "'/var/lib/etcd 80000 900 0'");
    expect(machine.bash(fail).stderr).toContain(
      "\n  no space left on device: /var/lib/etcd (no inodes free)\n",
    );
  });

  it("is not reported if there is room, or if df fails", () => {
    const usual = "w1: join: no luck\n  fix: try again\n";
    disks("'/ 80000 900 90'");
    expect(machine.bash(fail).stderr).toBe(usual);
    machine.stub("df", "echo 'df: no such thing' >&2; exit 1");
    expect(machine.bash(fail).stderr).toBe(usual);
  });

  it("may be any that the steps and their programs write to", () => {
    disks();
    machine.bash(fail);
    expect(machine.calls("df")).toEqual([
      "df -k --output=target,avail,itotal,iavail / /boot /run /tmp /var /var/log /var/log/kubeadm-ha" +
        " /var/lib/kubeadm-ha /var/lib/kubelet /var/lib/containerd /var/lib/etcd",
    ]);
  });

  it("is reported even if some of these folders do not exist", () => {
    disks("'/var 0 900 90'; echo 'df: /var/lib/etcd: No such file or directory' >&2; exit 1; true");
    expect(machine.bash(fail).stderr).toContain("\n  no space left on device: /var (0 KiB free)\n");
  });
});

it("owner prints the marker's values, and nothing without a marker", () => {
  expect(machine.bash("owner")).toMatchObject({ code: 0, stdout: "" });
  machine.write("/var/lib/kubeadm-ha/marker", "cluster=c1\nname=w1\nrole=worker\n");
  expect(machine.bash("owner").stdout).toBe("c1 w1 worker\n");
});

it("tcp_open checks whether something listens", () => {
  machine.listen("127.0.0.1", 6443);
  const text = "for p in 6443 6444; do tcp_open 127.0.0.1 $p && echo open || echo closed; done";
  expect(machine.bash(text).stdout).toBe("open\nclosed\n");
});

describe("as_number", () => {
  it("prints a whole number of its argument or its input, and nothing for nothing", () => {
    const calls = `as_number 12; echo; as_number -3; echo; echo '  40' | as_number; echo; as_number '' <<<5; : | as_number`;
    expect(machine.bash(calls)).toEqual({ code: 0, stdout: "12\n-3\n40\n", stderr: "" });
  });

  it.each(["BASH_VERSINFO[$(>/ran)0]", "1\n2", "1+1", "1.5", "-"])(
    "refuses %j, which then makes no comparison true",
    (text) => {
      machine.write("/text", text);
      const { stdout, stderr } = machine.bash(`HOST_NAME=cp1 STEP=test
        x=$(as_number </text) || echo refused
        if ((x + 1 > 0)) || (($(as_number "$(</text)") + 1 <= 1)); then echo true; fi`);
      expect(stdout).toBe("refused\n");
      expect(stderr).toContain(
        `cp1: test: expected a whole number, but got: ${text.replace("\n", " ")}\n`,
      );
      expect(machine.read("/ran")).toBeUndefined();
    },
  );
});
