// Turns a step that has failed on a host into a Failure. This is the only place that reads the messages of ssh, sudo and bash.
import { ownOutput } from "../../../components/programs/ownOutput";
import { Failure, splitFix } from "../../../config/common/failure";
import type { SshResult } from "./sshClient";

/** How sudo and sudo-rs, which Ubuntu 26.04 has, refuse a command. */
const sudoRefusal =
  /a password is required|is not allowed to execute|interactive authentication is required|I'm afraid I can't do that/;

/** How ssh reports that a server has refused the login. The parenthesis lists the server's methods, as in `Permission denied (publickey)`. */
const loginRefusal = /Permission denied \(|Too many authentication failures/;

/**
 * Explains why a step has failed on a host of a stack. Unlike {@link stepFailure}, it also recognizes a failed connection and scripts
 * that are not installed.
 *
 * @param timedOut whether the caller's time limit has passed.
 */
export function stackStepFailure(
  host: string,
  step: string,
  result: SshResult,
  timedOut = false,
): Failure {
  const reason = reasonIn(step, result);
  // 255 is ssh's own exit code, and is also set when the caller's time limit ends ssh.
  if (result.code === 255) {
    // Every step begins by printing a line, so any output shows that the login has worked.
    const hasAcceptedLogin = result.stdout !== "";
    if (timedOut && hasAcceptedLogin) return new Failure(reason, { host, code: "slow" });
    if (reason.includes("Host key verification failed")) return changedHostKey(host, reason);
    const problem = `cannot connect by SSH: ${reason}`;
    if (loginRefusal.test(reason)) return new Failure(problem, { host, code: "login-failed" });
    return new Failure(problem, { host, code: timedOut ? "silent" : "unreachable" });
  }
  const fix = "run `pulumi up`";
  // A step is started by the command `timeout`, which exits with 127 if it does not find our program.
  if (result.code === 127)
    return new Failure("kubeadm-ha is not installed there", { host, fix, code: "not-installed" });
  const lacksOnlyThisScript = reason.includes(`/steps/${step}.sh: No such file`);
  if (lacksOnlyThisScript)
    return new Failure("has the scripts of an older kubeadm-ha", {
      host,
      fix,
      code: "older-scripts",
    });
  return stepFailure(host, step, result);
}

/** Makes a Failure of what a step or sudo has printed. The messages of steps begin with `host: step: `. */
export function stepFailure(host: string, step: string, result: SshResult): Failure {
  const reason = reasonIn(step, result);
  const prefix = `${host}: `;
  const { problem, fix } = splitFix(
    reason.startsWith(prefix) ? reason.slice(prefix.length) : reason,
  );
  // A step's own message may quote sudo, so a refusal only counts if the step has said nothing.
  const isSudoRefusal = !reason.includes(`${prefix}${step}: `) && sudoRefusal.test(reason);
  // If another program has printed something before the step's message, the prefix was not removed above. The Failure then gets no `host`,
  // so that its message does not name the host twice.
  const problemNamesHost = reason.indexOf(prefix) > 0;
  return new Failure(problem, {
    host: problemNamesHost ? undefined : host,
    fix,
    code: isSudoRefusal ? "sudo-refused" : undefined,
    printed: ownOutput(result.stdout),
  });
}

/**
 * Rewords ssh's warning about a changed host key, which begins with a frame of `@` and names a temporary file. The changed key may be the
 * jump host's, so the message names the server as ssh does.
 */
function changedHostKey(host: string, reason: string): Failure {
  const [, server = "the host"] = /Host key for ([!-~]+) has changed/.exec(reason) ?? [];
  const [fingerprint] = /SHA256:[\w+/]+/.exec(reason) ?? [];
  const shown = fingerprint === undefined ? "" : ` (${fingerprint})`;
  return new Failure(
    `cannot connect by SSH: ${server} shows another host key${shown} than the one that the stack knows`,
    {
      host,
      code: "login-failed",
      fix:
        "compare that fingerprint with `ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub` on the machine's console. If they are the same, " +
        "set `ssh.hostKey` in the stack file to the new key (kubeadm-ha/docs/configure/ssh.md#a-host-key-has-changed)",
    },
  );
}

function reasonIn(step: string, { code, stderr }: SshResult): string {
  return stderr.trim() || `${step} ended with ${code}`;
}
