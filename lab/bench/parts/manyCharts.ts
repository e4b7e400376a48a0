import { Failure } from "../../failure";
import type { Progress } from "../../output";
import { dropState } from "../../state";
import type { ChartAddon } from "../charts/archives";
import { once, ratio, restFigures, type RestFigures } from "../charts/figures";
import { ChartRuns } from "../charts/runs";
import type { PartResult } from "../report";
import { openGreeters } from "../scale/greeters";
import { noopEnvironment, noopSsh } from "../scale/noopPulumi";
import { imaginaryLab, portsFor, writeImaginaryStack } from "../scale/stack";
import type { Shared } from "./shared";

const sets = 10;
const previews = 3;
const size = { controlPlanes: 1, workers: 1 } as const;

/** How the cost grows from nine charts to ninety: the hosts do not exist, and the plugin runs nothing. */
export async function manyCharts(report: Progress, shared: Shared): Promise<PartResult> {
  // Earlier commits need gigabytes for nine charts already.
  if (shared.earlier !== undefined) return { measurements: [] };
  const noop = { ...(await noopEnvironment(imaginaryLab)), ...(await noopSsh(imaginaryLab)) };
  const greeters = await openGreeters(portsFor(size.workers));
  const runs = new ChartRuns(report, imaginaryLab, noop);
  const write = async (addons: readonly ChartAddon[]): Promise<void> => {
    dropState(imaginaryLab);
    await writeImaginaryStack(size, greeters.ports, { addons });
    if (addons.length > 0) await runs.setSecret();
  };
  const atRest = async (when: string): Promise<RestFigures> =>
    restFigures(`${when} and no hosts`, await runs.atRest(when, previews));
  const measure = async (addons: readonly ChartAddon[]): Promise<RestFigures> => {
    await write(addons);
    await runs.up(`${addons.length} charts: create`);
    return atRest(`with ${addons.length} charts`);
  };
  try {
    const addons = await runs.generate(sets);
    const none = await measure([]);
    const nine = await measure(addons.slice(0, addons.length / sets));
    const fewer = [none, nine].flatMap(({ state, preview, memory }) => [state, preview, memory]);

    await write(addons);
    const began = performance.now();
    const created = await runs.up("90 charts: create").catch(refusalIn);
    if (typeof created === "string") {
      const value = (performance.now() - began) / 1000;
      const refused = { what: "90 charts refused", value, unit: "s" };
      return { measurements: [...fewer, refused], details: `${created}\n` };
    }
    const ninety = await atRest("with 90 charts");
    const growth = (["state", "preview", "memory"] as const).flatMap((key) => [
      ninety[key],
      ratio(`${key}, 90 / 9 charts`, ninety[key], nine[key], sets),
    ]);
    return { measurements: [...fewer, ...growth, once("the first run with 90 charts", created)] };
  } finally {
    runs.remove();
    greeters.close();
    dropState(imaginaryLab);
  }
}

/** The message with which the product has refused the stack file. @throws any other error, such as that of a crash. */
function refusalIn(error: unknown): string {
  if (error instanceof Failure && error.message.includes("nothing was changed"))
    return error.message;
  throw error;
}
