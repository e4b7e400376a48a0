import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import type { TurnPreview, TurnQuestion } from "../../../cli/shared/turns/preview";
import { programOf } from "../../../components/programs/bundle";
import { assignments } from "../../../components/text/assignments";
import { Failure } from "../../failure";
import { duration, type Progress } from "../../output";
import { capture } from "../../process";
import { generatedLists, nodeNames, size } from "../judgement/lists";
import { writeStandIn } from "../judgement/standIn";
import { watchMemory } from "../memory";
import { medianOf, type Measurement, type PartResult } from "../report";
import type { Shared } from "./shared";

/** A program that is measured. */
interface Trial {
  readonly what: string;
  readonly program: string;
  /** Whether its output shows that it has judged all that it should. */
  readonly isComplete: (printed: string) => boolean;
}

/** The product's own scripts judge generated lists, without hosts. */
export async function judgement(report: Progress, shared: Shared): Promise<PartResult> {
  // The scripts are always this checkout's.
  if (shared.earlier !== undefined) return { measurements: [] };
  const folder = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-bench-"));
  try {
    const lists = generatedLists();
    writeStandIn(folder, lists);
    const measurements: Measurement[] = [];
    for (const trial of trials()) {
      measurements.push(...(await measure(report, trial, folder, shared.trials)));
    }
    const kilobytes = JSON.stringify(lists["Pod"]).length / size.pods / 1000;
    const details = `${size.pods} pods of ${kilobytes.toFixed(1)} KB on ${size.nodes} nodes\n`;
    return { measurements, details };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function trials(): Trial[] {
  const question: TurnQuestion = {
    turns: nodeNames.map((name) => ({ nodes: [name], kind: "drain" })),
  };
  const parameters = assignments({ HOST_NAME: "cp1", QUESTION: JSON.stringify(question) });
  const preview = `LC_ALL=C\n${parameters}${programOf("preview-turns")}`;
  // `begin-turn` would take a lock and write a log on this machine, so its judgement runs in the frame of the preview.
  const ofOneNode = `main() { survey nodes pods volumes owners budgets; judge_turn "$(describe_turn drain w0)"; }\n`;
  return [
    {
      what: `the preview of ${size.nodes} drains`,
      program: preview,
      isComplete: (printed) => {
        const { turns } = JSON.parse(printed) as TurnPreview;
        const pods = turns.flatMap(({ applications }) => applications.flatMap((one) => one.pods));
        return pods.length === size.pods;
      },
    },
    {
      what: "the judgement of one drain",
      program: preview.replace(/run_step \S+\n$/, (call) => ofOneNode + call),
      isComplete: (printed) => {
        const { state, record } = JSON.parse(printed) as {
          state: string;
          record: { ready: object };
        };
        return state === "clear" && Object.keys(record.ready).length > 0;
      },
    },
  ];
}

/** Memory is watched in a run of its own, because that takes time from the program. */
async function measure(
  report: Progress,
  { what, program, isComplete }: Trial,
  folder: string,
  count: number,
): Promise<Measurement[]> {
  const env = { PATH: `${folder}:${process.env["PATH"] ?? ""}` };
  const once = async (): Promise<number> => {
    const begin = performance.now();
    const printed = await capture("bash", ["-s"], { input: program, env });
    const seconds = (performance.now() - begin) / 1000;
    if (isComplete(printed)) return seconds;
    throw new Failure(`${what} has an unexpected result: ${printed.slice(0, 500)}`);
  };
  const seconds: number[] = [];
  for (let i = 1; i <= count; i++)
    seconds.push(await report.step(`${what}, run ${i}`, once, duration));
  const endWatch = watchMemory(20);
  await once().finally(endWatch);
  const from = "the highest sum of all its processes";
  return [
    { ...medianOf(what, seconds), goal: 5 },
    { what: `${what}: memory`, value: endWatch() / 1e6, unit: "MB", from, goal: 500 },
  ];
}
