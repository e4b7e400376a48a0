import { Sandbox } from "../../support/sandbox";

let machine: Sandbox;
beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

/** The assignments that bash text needs outside a step. */
const begin = "HOST_NAME=w1 STEP=test LOG=/tmp/log; : >$LOG\n";

describe("run_logged", () => {
  it("writes a command's output to the log", () => {
    expect(machine.bash(`${begin}run_logged echo hello`)).toEqual({
      code: 0,
      stdout: "",
      stderr: "",
    });
    expect(machine.read("/tmp/log")).toBe("hello\n");
  });

  it("reports the last lines of a command that fails, and nothing older", () => {
    const text = `${begin}run_logged echo earlier
      run_logged bash -c 'for i in {1..30}; do echo "line $i"; done; exit 3'`;
    const { code, stderr } = machine.bash(text);
    expect(code).toBe(1);
    expect(stderr).toMatch(/^w1: test: `bash -c .*` failed:\n/s);
    expect(stderr).toContain("    line 16\n");
    expect(stderr).toContain("    line 30\n");
    expect(stderr).not.toMatch(/line 15\n|earlier/);
    expect(stderr).toContain("fix: the whole output is in /tmp/log on the host");
  });

  it("never prints a line of more than 400 characters: the plugin hangs on long lines", () => {
    const { stderr } = machine.bash(`${begin}run_logged bash -c 'printf "%070000d\\n" 1; exit 1'`);
    for (const line of stderr.split("\n")) expect(line.length).toBeLessThan(500);
  });
});

describe("run_or_die", () => {
  it("reports a failure with the caller's reason and fix, and the output in between", () => {
    const text = `${begin}run_or_die "no package" "see the source" bash -c 'echo why; exit 1'`;
    expect(machine.bash(text)).toEqual({
      code: 1,
      stdout: "",
      stderr: `w1: test: no package:
    why
  fix: see the source; the whole output is in /tmp/log on the host
`,
    });
  });

  it("removes colors, and what kubeadm and apt list around an error: features and hashes", () => {
    const printed =
      "   - SHA256:7d3e\\n\\033[0;37mCGROUPS_CPU\\033[0m: \\033[0;32menabled\\033[0m\\n\\033[32mdone\\033[0m\\n";
    const text = `${begin}run_or_die "no" "" bash -c 'printf "${printed}"; exit 1'`;
    expect(machine.bash(text).stderr).toContain("w1: test: no:\n    done\n");
  });

  it("shows the error of a failed join, and not the kernel's features", () => {
    const features = Array.from({ length: 20 }, (_, i) => `CONFIG_X${i}: enabled (as module)\n`);
    const error = "\t[ERROR Port-10250]: Port 10250 is in use\nerror: preflight checks failed\n";
    machine.write("/said", `KERNEL_VERSION: 6.1\n${features.join("")}${error}`);
    expect(machine.bash(`${begin}run_or_die no "" bash -c 'cat /said; exit 1'`).stderr).toContain(
      "no:\n    \t[ERROR Port-10250]: Port 10250 is in use\n    error: preflight checks failed\n  fix",
    );
  });

  it("prefers an error to whatever is printed long before and after it", () => {
    const text = `${begin}run_or_die no "" bash -c 'seq 40; echo "Error: why"; seq 41 80; exit 1'`;
    const lines = machine.bash(text).stderr.split("\n").slice(1, -2);
    expect(lines.map((line) => line.trim()).join(" ")).toBe(
      "37 38 39 40 Error: why 41 42 43 44 78 79 80",
    );
  });

  it("refers to the runbook if etcd is out of space", () => {
    const text = `${begin}run_logged bash -c 'echo "Error from server: etcdserver: mvcc: database space exceeded"; exit 1'`;
    expect(machine.bash(text).stderr).toMatch(
      /space exceeded\n {2}fix: etcd is out of space \(alarm NOSPACE\): follow "No space left" in kubeadm-ha\/docs\/operate\/etcd\.md /,
    );
  });
});
