import * as pulumi from "@pulumi/pulumi";

import { isMocked } from "./isMocked";

const framesKept = 3;

/**
 * Shortens the stack traces of this process to three frames, and leaves out the frames of npm packages. There are three reasons:
 *
 * - Pulumi's SDK captures some fifty stack traces for each resource. With all their frames, a thousand hosts take twice as long.
 * - For one of these traces the SDK lifts `stackTraceLimit`, and writes all but five frames into the state: a kilobyte for each resource.
 * - Pulumi gives each error that ends the program to `util.inspect`, which needs a minute and gigabytes for a frame of a package such as
 *   `@pulumi/pulumi` (https://github.com/nodejs/node/issues/64011).
 */
export function shortenStackTraces(): void {
  Error.stackTraceLimit = framesKept;
  // Node.js's own formatter, or one that a library has installed, still writes the text. It only gets fewer frames.
  const format = Error.prepareStackTrace?.bind(Error);
  if (format === undefined) return;
  const isOutsidePackages = (frame: NodeJS.CallSite): boolean =>
    !/[/\\]node_modules[/\\]/.test(frame.getFileName() ?? "");
  Error.prepareStackTrace = (error, frames): unknown =>
    format(error, frames.filter(isOutsidePackages).slice(0, framesKept));
}

/** Shortens the stack traces if Pulumi has started this process. A test, or an inline program of the Automation API, keeps its traces. */
export function shortenStackTracesOfProgram(): void {
  // The SDK of an inline program has no engine of its own.
  if (!isMocked() && pulumi.runtime.hasEngine()) shortenStackTraces();
}
