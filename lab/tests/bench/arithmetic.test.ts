import { bend, median, slope } from "../../bench/arithmetic";

describe("median", () => {
  it("is the middle value, in any order", () => expect(median([9, 1, 5])).toBe(5));
  it("of an even count is the mean of the two middle values", () =>
    expect(median([1, 2, 4, 100])).toBe(3));
  it("sorts numbers, not strings", () => expect(median([10, 9, 100])).toBe(10));
  it("of no values is an error", () => expect(() => median([])).toThrow("nothing"));
});

describe("growth", () => {
  it("has a slope: the cost of each additional host", () =>
    expect(slope({ count: 10, value: 5 }, { count: 110, value: 205 })).toBe(2));

  it("is 1 where it is linear, with any base cost", () =>
    expect(bend([10, 100, 1000].map((count) => ({ count, value: 7 + 3 * count })))).toBeCloseTo(1));

  it("is far above 1 where it is quadratic", () =>
    expect(bend([10, 100, 1000].map((count) => ({ count, value: count ** 2 })))).toBeGreaterThan(
      9,
    ));

  it("is undefined for two points, and where nothing grows at first", () => {
    expect(
      bend([
        { count: 1, value: 1 },
        { count: 2, value: 2 },
      ]),
    ).toBeUndefined();
    expect(bend([1, 2, 3].map((count) => ({ count, value: 4 })))).toBeUndefined();
  });
});
