import { Sandbox } from "../../support/sandbox";

let machine: Sandbox;
beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

/** The assignments that bash text needs outside a step. */
const begin = "HOST_NAME=w1 STEP=test LOG=/tmp/log; : >$LOG\n";

describe("wait_until", () => {
  it("retries until the command succeeds", () => {
    const text = `${begin}third() { echo x >>/tmp/tries; [[ $(wc -l </tmp/tries) -ge 3 ]]; }
      wait_until 60 something third && echo yes`;
    expect(machine.bash(text)).toMatchObject({ code: 0, stdout: "yes\n" });
    expect(machine.read("/tmp/tries")).toBe("x\nx\nx\n");
  });

  it("fails after its time limit", () => {
    expect(
      machine.bash(`${begin}wait_until 60 something false || echo "no after $SECONDS"`).stdout,
    ).toBe("no after 60\n");
  });
});
