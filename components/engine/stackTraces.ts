/** The SDK's own five frames while a resource is created, and the line that creates it. */
const framesToCaller = 6;

/**
 * Shortens the stack traces of this process: three frames at most, and none of npm packages.
 *
 * - Pulumi's SDK takes some fifty of them for each resource: with all their frames, a thousand hosts take twice as long.
 * - The state keeps a whole trace for each resource, 4 KB for a host. The line that creates the resource is enough.
 * - Pulumi gives each error that ends the program to `util.inspect`, which needs a minute and gigabytes for a frame of a package such as
 *   `@pulumi/pulumi` (https://github.com/nodejs/node/issues/64011).
 */
export function shortenStackTraces(): void {
  Error.stackTraceLimit = framesKept;
  const format = Error.prepareStackTrace?.bind(Error);
  if (format === undefined) return;
  const isOwn = (frame: NodeJS.CallSite): boolean =>
    !/[/\\]node_modules[/\\]/.test(frame.getFileName() ?? "");
  Error.prepareStackTrace = (error, frames): unknown =>
    format(
      error,
      Error.stackTraceLimit > 3 ? frames.slice(0, framesToCaller) : frames.filter(isOwn),
    );
}
