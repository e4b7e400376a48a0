import { Sandbox } from "../../support/sandbox";

let machine: Sandbox;
beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

/** The assignments that bash text needs outside a step. */
const begin = "HOST_NAME=w1 STEP=test LOG=/tmp/log; : >$LOG\n";

describe("write_file", () => {
  const write = (text: string, path = "/tmp/new/file"): string =>
    `${begin}write_file ${path} 0600 <<<'${text}' && echo changed || echo same`;

  it("creates a file with its mode, and the folders above it", () => {
    expect(machine.bash(write("text")).stdout).toBe("changed\n");
    expect([machine.read("/tmp/new/file"), machine.mode("/tmp/new/file")]).toEqual([
      "text\n",
      "600",
    ]);
    expect(machine.list("/tmp/new")).toEqual(["file"]);
  });

  it("only corrects the mode of a file that already has the text", () => {
    machine.write("/tmp/new/file", "text\n", 0o644);
    expect(machine.bash(write("text")).stdout).toBe("same\n");
    expect(machine.mode("/tmp/new/file")).toBe("600");
    expect(machine.bash(write("other")).stdout).toBe("changed\n");
    expect(machine.list("/tmp/new")).toEqual(["file"]);
  });

  it("ends the step if it cannot write", () => {
    const { code, stderr } = machine.bash(write("text", "/usr/share/nothing"));
    expect(code).toBe(1);
    expect(stderr).toContain("w1: test: cannot write /usr/share/nothing\n");
  });

  it.each(["chmod", "sync", "mv"])(
    "leaves no temporary file, which may contain a secret, when %s fails",
    (name) => {
      machine.stub(name, "exit 1");
      const { code, stderr } = machine.bash(write("text"));
      expect(code).toBe(1);
      expect(stderr).toContain("w1: test: cannot write /tmp/new/file\n");
      expect(machine.list("/tmp/new")).toEqual([]);
    },
  );

  it("writes the new text to the disk and runs the given command before it replaces the old text", () => {
    machine.write("/tmp/new/file", "text\n");
    machine.stub("sync", "exec /usr/bin/sync $*");
    const replace = (text: string): unknown =>
      machine.bash(
        `${begin}write_file /tmp/new/file 0600 cp /tmp/new/file /tmp/old <<<"${text}" || true`,
      );
    replace("text");
    expect([machine.calls("sync"), machine.has("/tmp/old")]).toEqual([[], false]);
    replace("other");
    expect(machine.calls("sync")).toEqual([expect.stringMatching(/^sync -d \/tmp\/new\/file\./)]);
    expect([machine.read("/tmp/old"), machine.read("/tmp/new/file")]).toEqual([
      "text\n",
      "other\n",
    ]);
  });
});

it("write_if_changed writes a value with exactly one line break at its end", () => {
  machine.bash("write_if_changed /tmp/one 0644 $'a\\nb\\n'; write_if_changed /tmp/two 0644 'a'");
  expect([machine.read("/tmp/one"), machine.read("/tmp/two")]).toEqual(["a\nb\n", "a\n"]);
});
