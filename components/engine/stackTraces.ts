/**
 * Shortens the stack traces of this process: three frames at most, and none of npm packages.
 *
 * - Pulumi's SDK takes some fifty of them for each resource: with all their frames, a thousand hosts take twice as long.
 * - Pulumi gives each error that ends the program to `util.inspect`, which needs a minute and gigabytes for a frame of a package such as
 *   `@pulumi/pulumi` (https://github.com/nodejs/node/issues/64011).
 */
export function shortenStackTraces(): void {
  Error.stackTraceLimit = 3;
  const format = Error.prepareStackTrace?.bind(Error);
  if (format === undefined) return;
  const isOwn = (frame: NodeJS.CallSite): boolean =>
    !/[/\\]node_modules[/\\]/.test(frame.getFileName() ?? "");
  // The SDK raises the limit where it looks for the line that creates a resource, and expects its own frames there.
  Error.prepareStackTrace = (error, frames): unknown =>
    format(error, Error.stackTraceLimit > 3 ? frames : frames.filter(isOwn));
}
