import { withProgress } from "../../cli/shared/terminal/progress";

let written: string;
beforeEach(() => {
  written = "";
  jest.useFakeTimers();
  jest.spyOn(process.stderr, "write").mockImplementation((text) => Boolean((written += text)));
});
afterEach(() => {
  jest.useRealTimers();
  jest.restoreAllMocks();
});

const after = (time: number) => new Promise((resolve) => setTimeout(resolve, time, "result"));

it.each([
  [900, ""],
  [31_000, "cp1: working …\ncp1: working … (15 s)\ncp1: working … (30 s)\n"],
])("reports work of %d ms only while it goes on", async (time, lines) => {
  const work = withProgress("cp1: working", after(time));
  await jest.advanceTimersByTimeAsync(60_000);
  expect([await work, written]).toEqual(["result", lines]);
});

it("says no more after a failure", async () => {
  await expect(withProgress("working", Promise.reject(new Error("no")))).rejects.toThrow("no");
  expect(jest.getTimerCount()).toBe(0);
});
