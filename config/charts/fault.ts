import { Failure } from "../common/failure";

/** The error that says why a Helm chart cannot be used, and how to fix that. Its message contains no secret. */
export class ChartFault extends Failure {
  /** @param key the chart's setting that is at fault. Default: the whole chart. */
  constructor(
    message: string,
    readonly key?: string,
  ) {
    super(message);
  }
}
