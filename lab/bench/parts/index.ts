import type { Progress } from "../../output";
import type { PartResult } from "../report";
import { bundle } from "./bundle";
import { charts } from "./charts";
import { create } from "./create";
import { failover } from "./failover";
import { gaps } from "./gaps";
import { guards } from "./guards";
import { ingress } from "./ingress";
import { judgement } from "./judgement";
import { manyCharts } from "./manyCharts";
import { scale } from "./scale";
import { setting } from "./setting";
import type { Shared } from "./shared";
import { unchanged } from "./unchanged";
import { volumes } from "./volumes";
import { worker } from "./worker";

/** A part of the benchmark. */
export interface Part {
  readonly title: string;
  run(report: Progress, shared: Shared): Promise<PartResult>;
}

/** All parts, in their order: what comes later uses the cluster that the first has left. */
export const parts = {
  create: { title: "Creating three control planes and two workers", run: create },
  unchanged: { title: "Nothing has changed", run: unchanged },
  worker: { title: "A worker is added", run: worker },
  scale: { title: "Many workers", run: scale },
  gaps: { title: "Gaps in the API while something fails", run: gaps },
  setting: { title: "A kubelet setting", run: setting },
  charts: { title: "Nine charts", run: charts },
  manyCharts: { title: "Ninety charts", run: manyCharts },
  bundle: { title: "An offline bundle", run: bundle },
  judgement: { title: "Judging the applications of a large cluster", run: judgement },
  failover: { title: "What applications notice when a machine dies", run: failover },
  ingress: { title: "Requests through the ingress", run: ingress },
  volumes: { title: "Moving a volume", run: volumes },
  guards: { title: "The guards on an idle host", run: guards },
} as const satisfies Record<string, Part>;

/** A part's word on the command line. */
export type PartName = keyof typeof parts;
