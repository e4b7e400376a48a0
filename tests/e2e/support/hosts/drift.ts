import type { Drift } from "../../../../cli/drift/findDrift";
import { attempt, type Result } from "../../../../lab/process";
import { productCommand } from "../../../../lab/pulumi";
import type { Suite } from "../suite/suite";

/** Runs `kubeadm-ha drift`, and accepts any exit status. */
export async function drift({ lab }: Suite, args: readonly string[] = []): Promise<Result> {
  const command = await productCommand(lab, "drift", args);
  return attempt(command.program, command.args, { ...command.options, timeout: 600 });
}

/** Its exit status, and what it prints with `--json`. */
export async function driftOf(suite: Suite): Promise<Drift & { readonly code: number }> {
  const { code, stdout, stderr } = await drift(suite, ["--json"]);
  if (stdout === "") throw new Error(`kubeadm-ha drift ended with ${code}: ${stderr}`);
  return { code, ...(JSON.parse(stdout) as Drift) };
}

/** Expects that it checks exactly these hosts and the objects, and finds nothing. */
export async function expectNoDrift(suite: Suite, names: readonly string[]): Promise<void> {
  const { hosts, objects, ...result } = await driftOf(suite);
  expect(hosts.filter(({ state }) => state !== "clean")).toEqual([]);
  expect(hosts.map(({ name }) => name).sort()).toEqual([...names].sort());
  expect(objects).toMatchObject({ state: "clean", differences: [] });
  expect(result).toEqual({ code: 0, state: "clean", repair: null });
}

/** Gives a printed repair to a shell, as it is, and confirms Pulumi's question. @throws with its output if it fails. */
export async function runRepair({ lab }: Suite, commandLine: string): Promise<void> {
  const { options } = await productCommand(lab, "drift", []);
  const env = { ...options.env, PULUMI_SKIP_CONFIRMATIONS: "true" };
  const shell = ["-n", "10", "sh", "-c", commandLine];
  const { code, stdout, stderr } = await attempt("nice", shell, { ...options, env, timeout: 900 });
  if (code !== 0) throw new Error(`${commandLine} ended with ${code}:\n${stdout}${stderr}`);
}
