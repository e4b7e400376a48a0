import { journal } from "../cluster/journal";
import { eventually } from "../eventually";
import { runPulumi } from "../suite/pulumiRun";
import type { Suite } from "../suite/suite";

/** A run of `pulumi up` during which a fault was injected. */
export interface DisturbedRun {
  readonly code: number;
  /** All it printed. */
  readonly output: string;
  /** Seconds from the fault to the end of the run. */
  readonly secondsAfter: number;
}

/** A moment of a run: throws until it is reached. @param since when the run began; milliseconds since 1970. */
export type Moment = (since: number) => Promise<unknown>;

/** The moment when a step logs a line with this beginning. */
export function logged(suite: Suite, host: string, beginning: string): Moment {
  return async (since) => {
    const lines = (await journal(suite, host, since)).map(([, text]) => text);
    if (lines.some((text) => text.startsWith(beginning))) return;
    throw new Error(`${host} has not logged "${beginning}":\n${lines.join("\n")}`);
  };
}

/**
 * Starts `pulumi up`, injects a fault at a moment that must be reached within ten minutes, and waits until the run ends, with success or
 * not.
 *
 * @param flags options of `pulumi up`.
 * @throws if the run ends before that moment.
 */
export async function disturbUp(
  suite: Suite,
  moment: Moment,
  inject: () => Promise<unknown>,
  flags: readonly string[] = [],
): Promise<DisturbedRun> {
  const begin = Date.now();
  let ended = 0;
  const up = runPulumi(suite.lab, ["up", "--yes", "--skip-preview", ...flags]).finally(
    () => (ended = Date.now()),
  );
  // Checked before the injection, which may end the run while it still works.
  let early = false;
  try {
    await eventually(600, async () => ended > 0 || (await moment(begin)));
    early = ended > 0;
    if (!early) await inject();
  } catch (error) {
    await up;
    throw error;
  }
  const injected = Date.now();
  const { code, stdout, stderr } = await up;
  const output = `${stdout}${stderr}`;
  if (early) throw new Error(`pulumi up ended before the fault was injected:\n${output}`);
  return { code, output, secondsAfter: Math.max(0, ended - injected) / 1000 };
}
