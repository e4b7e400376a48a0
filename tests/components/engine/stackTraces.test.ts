import { shortenStackTraces } from "../../../components/engine/stackTraces";

const frame = (file: string): NodeJS.CallSite => ({ getFileName: () => file }) as NodeJS.CallSite;

it("stack traces have no frames of npm packages, at which util.inspect hangs", () => {
  Error.prepareStackTrace = (_, frames) => frames.map((one) => one.getFileName());
  shortenStackTraces();
  const frames = ["/a/node_modules/@pulumi/resource.ts", "/a/index.ts"].map(frame);
  expect(Error.prepareStackTrace(new Error("x"), frames)).toEqual(["/a/index.ts"]);
  expect(Error.stackTraceLimit).toBe(3);
  // Pulumi's SDK lifts the limit for the stack trace that it puts into the state.
  expect(Error.prepareStackTrace(new Error("x"), Array(9).fill(frame("/a/b.ts")))).toHaveLength(3);
});
