// Runs `kubeadm-ha replace` and `kubeadm-ha restore` as a user would.
import { spawn } from "node:child_process";
import { once } from "node:events";

import { clusterStatus, productCommand } from "../../../../lab/pulumi";
import { eventually } from "../eventually";
import { say } from "../life/stages";
import type { Suite } from "../suite/suite";
import { killPulumi } from "./interruption";

/**
 * @param killAt kills the command and Pulumi with `kill -9` when the output matches.
 * @returns the output.
 * @throws if the command fails, or ends before it is killed.
 */
export async function recover(
  { lab }: Suite,
  [command = "", ...words]: readonly string[],
  killAt?: RegExp,
): Promise<string> {
  const { program, args, options } = await productCommand(lab, command, words);
  const env = { ...process.env, ...options.env };
  const child = spawn(program, args, { cwd: options.cwd, env, stdio: ["ignore", "pipe", "pipe"] });
  const began = Date.now();
  let [output, isKilled] = ["", false];
  const collect = (text: string): void => {
    output += text;
    if (isKilled || killAt?.test(output) !== true || child.pid === undefined) return;
    isKilled = true;
    killPulumi(child.pid);
  };
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding("utf8").on("data", collect);
  const [code] = (await once(child, "close")) as [number | null];
  if (killAt ? !isKilled : code !== 0) throw new Error(`${command} ended with ${code}:\n${output}`);
  const seconds = Math.round((Date.now() - began) / 1000);
  say(`${command} ${words.join(" ")}: ${isKilled ? "killed" : "ended"} after ${seconds} s`);
  return output;
}

/** Waits until the last line of `status` is this command. */
export function expectAdvice({ lab }: Suite, command: string): Promise<void> {
  return eventually(120, async () => {
    const { stdout } = await clusterStatus(lab, []);
    expect(stdout.trimEnd().split("\n").at(-1)).toContain(`kubeadm-ha ${command} --stack`);
  });
}

/** The host key that a machine's console shows. */
export function hostKeyOf(suite: Suite, host: string): Promise<string> {
  return suite.outputOf(host, "cat /etc/ssh/ssh_host_ed25519_key.pub");
}
