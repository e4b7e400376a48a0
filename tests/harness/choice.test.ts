import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { afterAll, beforeAll, describe, expect, test } from "@jest/globals";

import { checkout } from "../../lab/lab";
import { fitting } from "../runner/budget";
import { changeOf, git } from "../runner/changes";
import { candidatesOf, candidatesOfCi, inTurn, type Candidate } from "../runner/choice";
import { concernedBy, concerns, matches } from "../runner/concerns";
import { usualMinutesInCi } from "../runner/scenarioLayer";
import { fileOf, isNamed, scenarios, shards } from "../runner/scenarios";

const budget = { minutesLeft: usualMinutesInCi, slowness: 1, buildMinutes: () => 0 };
const choice = (files: readonly string[], turn = 0): readonly Candidate[] =>
  fitting(candidatesOfCi({ files, turn }), budget);

describe("tests/e2e/concerns.json", () => {
  const parts = Object.values(concerns).flat();
  let files: string[] = [];
  beforeAll(async () => {
    files =
      (await git(["ls-files", "--cached", "--others", "--exclude-standard"]))?.split("\n") ?? [];
  });

  test("names only scenarios that exist, and every folder of them", () => {
    const names = Object.keys(concerns);
    expect(names.filter((name) => !scenarios.some((one) => isNamed(one, name)))).toEqual([]);
    const folders = new Set(scenarios.map(({ scenario }) => path.dirname(scenario)));
    expect([...folders].filter((folder) => !names.includes(folder))).toEqual([]);
  });

  test("has only texts that match a file", () => {
    expect(parts.filter((part) => !files.some((file) => matches(file, part)))).toEqual([]);
  });

  test("has a scenario for every folder of the source", () => {
    const source = files.filter((file) => /^(cli|components|config|library)\//.test(file));
    const known = [...concernedBy(source).values()].flatMap((concern) => concern.files);
    const folders = new Set(source.map((file) => path.dirname(file)));
    const unknown = [...folders].filter((one) => !known.some((file) => file.startsWith(`${one}/`)));
    expect(unknown).toEqual([]);
  });
});

describe("CI's choice", () => {
  const past = JSON.parse(readFileSync(path.join(__dirname, "pastCommits.json"), "utf8")) as {
    title: string;
    subject: string;
    files: string[];
  }[];

  test.each(past)("has $subject for the commit $title", ({ subject, files }) => {
    const first = choice(files).filter(({ group }) => group.part === undefined);
    expect(first.filter((one) => isNamed(one, subject))).not.toEqual([]);
  });

  test("begins with the fixed groups", () => {
    const groups = new Set(choice(["config/charts/helm.ts"]).map(({ group }) => group.name));
    expect([...groups].slice(0, 4)).toEqual(["journey", "guards", "externalJourney", "installed"]);
  });

  test("follows a scenario's own file, and the files that it imports", () => {
    for (const one of scenarios)
      expect([...concernedBy([fileOf(one)]).keys()]).toContain(one.scenario);
    const helper = "tests/e2e/support/operator/dice.ts";
    expect(concernedBy([helper]).get("operator/seeded")?.files).toEqual([helper]);
  });

  test("leaves the time to the turn if a file concerns everything, or nothing", () => {
    const files = [
      "tests/e2e/support/suite/suite.ts",
      "docs/charts.md",
      "tests/cli/charts.test.ts",
    ];
    expect(concernedBy(files).size).toBe(0);
  });

  test("puts a narrow subject before a wide one", () => {
    const files = ["components/resources/hosts/host.ts", "config/charts/helm.ts"];
    const first = candidatesOfCi({ files, turn: 0 }).find(({ group }) => group.part === undefined);
    expect(first?.reason).toBe("changed: config/charts/helm.ts");
  });

  test("gives a turn to every scenario that can fit, also at the end of a long group", () => {
    const others = candidatesOf(shards, inTurn);
    const run = others.flatMap((_, turn) => choice([], turn).map(({ scenario }) => scenario));
    const missed = others.filter(({ scenario }) => !run.includes(scenario));
    expect(missed.filter(({ minutes }) => minutes <= 20)).toEqual([]);
  });
});

describe("the change that CI tests", () => {
  const folder = mkdtempSync(path.join(tmpdir(), "changes-"));
  const at = (name: string): string => path.join(folder, name);
  const run = (cwd: string, args: string[], env = {}): void =>
    void execFileSync("git", ["-c", "user.name=a", "-c", "user.email=a@example.com", ...args], {
      cwd,
      env: { ...process.env, ...env },
      stdio: "pipe",
    });
  const commit = (cwd: string, file: string, hour: number): void => {
    writeFileSync(path.join(cwd, file), file);
    run(cwd, ["add", file]);
    run(cwd, ["commit", "-m", file], { GIT_COMMITTER_DATE: `2020-01-01T${hour}:00:00Z` });
  };
  beforeAll(() => {
    run(folder, ["init", "--initial-branch=main", "origin"]);
    for (const [file, hour] of Object.entries({ a: 10, b: 11, c: 19, d: 20 }))
      commit(at("origin"), file, hour);
    run(folder, ["clone", "origin", "clean"]);
    run(folder, ["clone", "origin", "ahead"]);
    commit(at("ahead"), "e", 21);
    run(folder, ["clone", "--depth=1", `file://${at("origin")}`, "shallow"]);
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  test.each([
    ["a range", "clean", { since: "HEAD~3", until: "HEAD~" }, ["b", "c"]],
    ["a branch that is ahead of origin", "ahead", {}, ["e"]],
    ["a clean clone", "clean", {}, ["c", "d"]],
    ["a repository without a remote", "origin", {}, ["c", "d"]],
    ["a shallow clone", "shallow", {}, []],
  ])("in %s", async (_, clone, range, files) => {
    const change = await changeOf(range, at(clone));
    expect(change.files).toEqual(files);
    expect(change.turn).toBeGreaterThan(0);
  });

  test("is refused for an unknown commit", async () => {
    await expect(changeOf({ since: "nothing" }, checkout)).rejects.toThrow("has no commit nothing");
  });
});
