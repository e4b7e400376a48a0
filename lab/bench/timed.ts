import { Failure } from "../failure";
import type { Lab } from "../lab";
import { ensureStack, pulumi } from "../pulumi";
import { diagnostics } from "../pulumiOutput";
import { watchMemory } from "./memory";
import { limitMinutes, type Cost } from "./scale/figures";

/**
 * Runs Pulumi without prompts, and measures its time and its memory. A run is stopped after {@link limitMinutes}.
 *
 * @throws Failure with Pulumi's diagnostics if it fails.
 */
export async function timed(
  lab: Lab,
  args: readonly string[],
  env: Record<string, string>,
): Promise<Cost> {
  await ensureStack(lab);
  const timeout = limitMinutes * 60;
  const began = performance.now();
  const seconds = (): number => (performance.now() - began) / 1000;
  const peak = watchMemory();
  try {
    const all = [...args, "--non-interactive", "--color", "never"];
    const { code, stdout, stderr, tail } = await pulumi(lab, all, { env, timeout });
    if (code !== 0)
      throw new Failure(
        `pulumi ${args.join(" ")} failed:\n${diagnostics(stdout + stderr) || tail}`,
      );
    return { seconds: seconds(), memory: peak(), stopped: false };
  } catch (error) {
    const memory = peak();
    if (seconds() < timeout) throw error;
    return { seconds: timeout, memory, stopped: true };
  }
}
