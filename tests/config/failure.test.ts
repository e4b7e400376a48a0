import {
  asFailure,
  Failure,
  failureText,
  ignoreFailure,
  joinFailures,
  objectionText,
  splitFix,
} from "../../config/common/failure";

it("a message has the host, the problem and the fix", () => {
  expect(new Failure("is full", { host: "cp1", fix: "make room" }).message).toBe(
    "cp1: is full\n  fix: make room",
  );
  expect(new Failure("is full", "make room").message).toBe("is full\n  fix: make room");
  expect(new Failure("is full").message).toBe("is full");
});

it("an objection's text begins with all its hosts", () => {
  expect(objectionText({ problem: "is full", fix: "make room", hosts: ["cp1", "w1"] })).toBe(
    "cp1, w1: is full\n  fix: make room",
  );
  expect(objectionText({ problem: "is full", hosts: [] })).toBe("is full");
});

it("a text is taken apart as it was put together", () => {
  expect(splitFix(failureText("two\nlines", "wait"))).toEqual({
    problem: "two\nlines",
    fix: "wait",
  });
  expect(splitFix("no fix: here")).toEqual({ problem: "no fix: here" });
});

it("joined failures keep their messages", () => {
  const failures = ["cp1", "cp2"].map(
    (host) => new Failure("is full", { host, fix: `clean ${host}` }),
  );
  expect(joinFailures(failures)).toMatchObject({
    message: failures.map(({ message }) => message).join("\n"),
    fix: "clean cp2",
  });
});

it("only a failure is caught", () => {
  const failure = new Failure("is full");
  expect(asFailure(failure)).toBe(failure);
  expect(ignoreFailure(failure)).toBeUndefined();
  expect(() => asFailure(new TypeError("a bug"))).toThrow(TypeError);
  expect(() => ignoreFailure(new TypeError("a bug"))).toThrow(TypeError);
});
