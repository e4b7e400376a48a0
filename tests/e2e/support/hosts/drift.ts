import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import type { Drift } from "../../../../cli/commands/drift/findDrift";
import { attempt, type Result } from "../../../../lab/process";
import { productCommand } from "../../../../lab/pulumi";
import { findPrograms } from "../../../../lab/searchPath";
import type { Suite } from "../suite/suite";

/** The machine on which the command runs. */
interface Machine {
  /** Whether it has no Helm on the PATH, and an empty cache. Default: false. */
  readonly isBare?: boolean;
}

/** Runs `kubeadm-ha drift`, and accepts any exit status. */
export async function drift(
  { lab }: Suite,
  args: readonly string[] = [],
  { isBare = false }: Machine = {},
): Promise<Result> {
  const { program, args: all, options } = await productCommand(lab, "drift", args);
  if (!isBare) return attempt(program, all, { ...options, timeout: 600 });
  const folders = (options.env?.["PATH"] ?? process.env["PATH"] ?? "").split(path.delimiter);
  const PATH = folders.filter((one) => findPrograms("helm", one).length === 0).join(path.delimiter);
  const cache = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-cache-"));
  const env = { ...options.env, PATH, XDG_CACHE_HOME: cache, KUBEADM_HA_CHART_CACHE: undefined };
  return attempt(program, all, { ...options, env, timeout: 600 }).finally(() =>
    rmSync(cache, { recursive: true }),
  );
}

/** Its exit status, and what it prints with `--json`. */
export async function driftOf(
  suite: Suite,
  machine?: Machine,
): Promise<Drift & { readonly code: number }> {
  const { code, stdout, stderr } = await drift(suite, ["--json"], machine);
  if (stdout === "") throw new Error(`kubeadm-ha drift ended with ${code}: ${stderr}`);
  return { code, ...(JSON.parse(stdout) as Drift) };
}

/** Expects that it checks exactly these hosts and the objects, and finds nothing. */
export async function expectNoDrift(suite: Suite, names: readonly string[]): Promise<void> {
  expectCleanResult(await driftOf(suite), names);
}

/** Expects that a result of {@link driftOf} has exactly these hosts and the objects, and no difference. */
export function expectCleanResult(
  { hosts, objects, ...result }: Awaited<ReturnType<typeof driftOf>>,
  names: readonly string[],
): void {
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
