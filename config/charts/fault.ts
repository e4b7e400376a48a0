import { Failure } from "../common/failure";

/** Why a chart cannot be used, with the fix. The message has no secret. */
export class ChartFault extends Failure {
  /** @param key the chart's setting that is at fault. Default: the whole chart. */
  constructor(
    message: string,
    readonly key?: string,
  ) {
    super(message);
  }
}
