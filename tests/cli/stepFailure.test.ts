import { obstacleOf } from "../../cli/commands/adopt/findings";
import { stackStepFailure } from "../../cli/shared/hosts/stepFailure";

const failing = (code: number, stderr: string) =>
  stackStepFailure("cp1", "probe", { code, stdout: "", stderr });

it.each([
  [255, "Connection refused", "unreachable"],
  [255, "ssh: connect to host 10.0.0.5 port 22: Permission denied", "unreachable"],
  [255, "ops@10.0.0.5: Permission denied (publickey).", "login-failed"],
  [
    255,
    "Received disconnect from 10.0.0.5 port 22:2: Too many authentication failures",
    "login-failed",
  ],
  [127, "timeout: failed to run command", "not-installed"],
  [1, "load.sh: line 5: /x/steps/probe.sh: No such file or directory", "older-scripts"],
  [1, "sudo: a password is required", "sudo-refused"],
  [1, "cp1: probe: a pod says that a password is required", undefined],
])("the status %s with `%s` has the code %s", (status, stderr, code) => {
  expect(failing(status, stderr).code).toBe(code);
});

it("a step's message is read into its parts, which adopt takes as they are", () => {
  const failure = failing(1, "cp1: probe: no DNS\n  fix: look at CoreDNS\n");
  expect(failure).toMatchObject({ host: "cp1", problem: "probe: no DNS", fix: "look at CoreDNS" });
  expect(obstacleOf(failure)).toMatchObject({
    problem: "cp1: probe: no DNS",
    fix: "look at CoreDNS",
  });
});

it("a message keeps what another program has printed before the step", () => {
  const said = "sudo: unable to resolve host\ncp1: probe: no DNS\n  fix: look at CoreDNS";
  expect(failing(1, said).message).toBe(said);
});

it("a changed host key is a sentence with the server, its fingerprint and the fix", () => {
  const warning = `@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@
@    WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!     @
@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@@
The fingerprint for the ED25519 key sent by the remote host is
SHA256:4Xb+q/Z0.
Host key for [10.0.0.5]:2222 has changed and you have requested strict checking.
Host key verification failed.`;
  expect(failing(255, warning)).toMatchObject({
    code: "login-failed",
    isUnreachable: true,
    problem:
      "cannot connect by SSH: [10.0.0.5]:2222 shows another host key (SHA256:4Xb+q/Z0) than the one that the stack knows",
    fix: expect.stringContaining("`ssh.hostKey`") as string,
  });
});
