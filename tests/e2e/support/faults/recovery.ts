// Runs `kubeadm-ha replace` and `kubeadm-ha restore` as a user would.
import { spawn } from "node:child_process";
import { once } from "node:events";

import { clusterStatus, productCommand } from "../../../../lab/pulumi";
import { eventually } from "../eventually";
import { say } from "../life/stages";
import { read, save, type Edit } from "../suite/stackFile";
import type { Suite } from "../suite/suite";
import { startWriter } from "../writes/writer";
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

/** The fingerprint that a machine's console shows. */
export function hostKeyOf(suite: Suite, host: string): Promise<string> {
  return suite.outputOf(host, "ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub | cut -d ' ' -f 2");
}

/** Runs some work with an edited stack file, in which the lab finds a machine. */
export async function withLabFile(
  suite: Suite,
  edit: Edit,
  work: () => Promise<unknown>,
): Promise<void> {
  const kept = read(suite.lab.stackFile);
  suite.editStackFile(edit);
  await work().finally(() => save(suite.lab.stackFile, kept));
}

/** Creates a machine that the stack file does not have. @param last the last part of its address. */
export async function spareMachine(
  suite: Suite,
  name: string,
  last: number,
): Promise<{ login: string; hostKey: string }> {
  const entry = suite.hostEntry(name, last);
  await withLabFile(
    suite,
    ({ config }) => void config["kubeadm-ha:workers"].push(entry),
    () => suite.addHosts(),
  );
  return { login: `127.0.0.1:${entry.ssh.port}`, hostKey: await hostKeyOf(suite, name) };
}

/** Runs some work while a client on w1 writes, and expects that each acknowledged write is still there. */
export async function withoutLostWrites(suite: Suite, work: () => Promise<unknown>): Promise<void> {
  const writer = await startWriter(suite, { on: "w1", interval: 500 });
  await work();
  await writer.steady(Date.now());
  const { lost, acknowledged, attempted, gap } = await writer.stop();
  say(`${acknowledged} of ${attempted} writes acknowledged; the longest gap: ${gap.toFixed(1)} s`);
  expect(lost).toEqual([]);
}
