import { readFileSync, statSync, writeFileSync } from "node:fs";

import { Failure } from "../../failure";
import type { Progress } from "../../output";
import { ensureStack } from "../../pulumi";
import { dropState, stateFile } from "../../state";
import type { Measurement, PartResult } from "../report";
import { costText, creation, figures, stateMeasurements } from "../scale/figures";
import type { Cost, Runs, SizeCosts, StateSizes } from "../scale/figures";
import { openGreeters } from "../scale/greeters";
import { noopEnvironment } from "../scale/noopPulumi";
import { imaginaryLab, mostControlPlanes, portsFor, writeImaginaryStack } from "../scale/stack";
import { timed } from "../timed";
import type { Shared } from "./shared";

/** One run of Pulumi on the imaginary stack. */
interface Trial {
  readonly workers: number;
  /** Default: 3. */
  readonly controlPlanes?: number;
  /** Sets `PULUMI_SKIP_CHECKPOINTS`: the state is written once, at the end. */
  readonly skip?: boolean;
  /** Default: {@link up}. */
  readonly args?: readonly string[];
}

type Measure = (what: string, trial: Trial) => Promise<Cost>;

const up = ["up", "--yes", "--skip-preview"];

/** The numbers of workers whose states are compared. */
const weighed = { fewest: 2, most: 12 } as const;

/** What Pulumi itself costs with many workers: the hosts do not exist, and the plugin runs nothing. An earlier commit only creates them. */
export async function scale(report: Progress, shared: Shared): Promise<PartResult> {
  const { workers, earlier, suite } = shared;
  const lab = { ...imaginaryLab, root: suite.lab.root };
  const noop = await noopEnvironment(lab);
  const greeters = await openGreeters(portsFor(Math.max(...workers, weighed.most) + 1));
  const measure: Measure = async (what, trial) => {
    const { workers: count, controlPlanes = 3, skip = false, args = up } = trial;
    await writeImaginaryStack({ controlPlanes, workers: count }, greeters.ports);
    const env = { ...noop, PULUMI_SKIP_CHECKPOINTS: String(skip) };
    const name = `${controlPlanes}+${count}, ${what}${skip ? " (skip)" : ""}`;
    return report.step(name, () => timed(lab, args, env), costText);
  };
  try {
    const state = await stateSizes(measure);
    if (earlier !== undefined) {
      const creations: Measurement[] = [];
      for (const count of workers) {
        dropState(lab);
        creations.push(...creation(count, await measure("create", { workers: count })));
      }
      return { measurements: [...stateMeasurements(state), ...creations] };
    }
    const sizes: SizeCosts[] = [];
    for (const count of workers) sizes.push(await ofSize(measure, count));
    return figures(sizes, state);
  } finally {
    greeters.close();
    dropState(lab);
  }
}

/** By how much the state's file grows with further hosts. That includes their lines in the resources of the whole cluster. */
async function stateSizes(measure: Measure): Promise<StateSizes> {
  const bytes = async (controlPlanes: number, workers: number): Promise<number> => {
    dropState(imaginaryLab);
    await measure("size of the state", { controlPlanes, workers, skip: true });
    return statSync(stateFile(imaginaryLab)).size;
  };
  const base = await bytes(3, weighed.fewest);
  return {
    worker: ((await bytes(3, weighed.most)) - base) / (weighed.most - weighed.fewest),
    controlPlane:
      ((await bytes(mostControlPlanes, weighed.fewest)) - base) / (mostControlPlanes - 3),
  };
}

async function ofSize(measure: Measure, workers: number): Promise<SizeCosts> {
  dropState(imaginaryLab);
  const preview = await measure("preview", { workers, args: ["preview"] });
  const create = await measure("create", { workers });
  dropState(imaginaryLab);
  const createSkipping = await createSafely(measure, workers);
  if (createSkipping.stopped) {
    throw new Failure(`${workers} workers take too long even without checkpoints; measure fewer`);
  }
  // Both settings go on from this state, because the default's creation may have been stopped.
  const created = readFileSync(stateFile(imaginaryLab));
  const later = async (skip: boolean): Promise<Omit<Runs, "create">> => {
    dropState(imaginaryLab);
    await ensureStack(imaginaryLab);
    writeFileSync(stateFile(imaginaryLab), created);
    const args = [...up, "--expect-no-changes"];
    return {
      unchanged: await measure("no change", { workers, skip, args }),
      added: await measure("add one", { workers: workers + 1, skip }),
    };
  };
  return {
    workers,
    preview,
    byDefault: { create, ...(await later(false)) },
    skipping: { create: createSkipping, ...(await later(true)) },
  };
}

/** Creates the cluster with one worker and with checkpoints, which save its keys and CAs at once, and adds the rest without. */
async function createSafely(measure: Measure, workers: number): Promise<Cost> {
  const first = await measure("create, first run", { workers: 1 });
  const second = await measure("create, second run", { workers, skip: true });
  return {
    seconds: first.seconds + second.seconds,
    memory: Math.max(first.memory, second.memory),
    stopped: first.stopped || second.stopped,
  };
}
