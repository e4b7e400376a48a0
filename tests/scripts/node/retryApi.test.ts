import { Sandbox } from "../../support/sandbox";

let machine: Sandbox;
beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

const begin = "LOG=/tmp/log STEP=test\n";
/** A command that fails with an error the first times, and then prints its input. */
const request = (error: string, times: number): string =>
  `request() { echo >>/tmp/tries; (($(wc -l </tmp/tries) > ${times})) || { echo '${error}' >&2; return 7; }; cat; }\n`;
const tries = (): number => machine.read("/tmp/tries")?.length ?? 0;

describe("retry_api", () => {
  it.each([
    'Error from server (Forbidden): nodes "w1" is forbidden: RBAC: clusterrole "y" not found',
    "error: You must be logged in to the server (Unauthorized)",
    "error: You must be logged in to the server (the server has asked for the client to provide credentials)",
    "Error from server (ServiceUnavailable): the server is currently unable to handle the request",
    "The connection to the server 10.0.0.1:6443 was refused - did you specify the right host or port?",
    "Unable to connect to the server: unexpected EOF",
    "Unable to connect to the server: net/http: TLS handshake timeout",
  ])("retries with the same input after: %s", (error) => {
    const text = `${begin}${request(error, 1)}retry_api request - <<<'a text'`;
    expect(machine.bash(text)).toEqual({ code: 0, stdout: "a text\n", stderr: "" });
    expect(tries()).toBe(2);
    expect(machine.read("/tmp/log")).toMatch(/ waited 1\d s for an API server\n$/);
  });

  it.each([
    'Error from server (NotFound): nodes "w1" not found',
    "Error from server (Forbidden): the caller has called this final",
  ])("fails at once if a retry would not help: %s", (error) => {
    const text = `${begin}${request(error, 1)}with_final_errors final retry_api request || echo "no $?"`;
    expect(machine.bash(text)).toEqual({ code: 0, stdout: "no 1\n", stderr: `${error}\n` });
    expect(tries()).toBe(1);
  });

  it("fails after 20 s", () => {
    const error = "Error from server (Forbidden): no";
    const text = `${begin}${request(error, 99)}retry_api request || echo no`;
    expect(machine.bash(text)).toEqual({ code: 0, stdout: "no\n", stderr: `${error}\n` });
    // A pause counts as ten seconds here: at 0, 10 and 20 s.
    expect(tries()).toBe(3);
  });

  it("passes on the warnings of a request that succeeds", () => {
    const text = `${begin}request() { echo a warning >&2; echo an answer; }; retry_api request`;
    expect(machine.bash(text)).toEqual({ code: 0, stdout: "an answer\n", stderr: "a warning\n" });
  });
});
