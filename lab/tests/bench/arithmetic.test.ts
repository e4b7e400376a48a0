import { median } from "../../bench/arithmetic";

describe("median", () => {
  it("is the middle value, in any order", () => expect(median([9, 1, 5])).toBe(5));
  it("of an even count is the mean of the two middle values", () =>
    expect(median([1, 2, 4, 100])).toBe(3));
  it("sorts numbers, not strings", () => expect(median([10, 9, 100])).toBe(10));
  it("of no values is an error", () => expect(() => median([])).toThrow("nothing"));
});
