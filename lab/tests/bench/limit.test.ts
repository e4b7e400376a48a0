import { stepsOf } from "../../bench/limit";

describe("the manual installation that Pulumi is compared with", () => {
  it("reports the duration of its steps", () =>
    expect(stepsOf("node/cp1 created\nTIME init 11873 ms\nTIME joins 9001 ms\n")).toEqual([
      { name: "init", seconds: 11.873 },
      { name: "joins", seconds: 9.001 },
    ]));
});
