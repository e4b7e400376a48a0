import { readdirSync } from "node:fs";
import path from "node:path";

import { describe, expect, test } from "@jest/globals";

import { extras } from "../../lab/build/extras";
import { hostEntry, moved, type Origin } from "../e2e/support/suite/stackFile";
import { extrasOf, fitting, slowness, versionsOf, type Budget } from "../runner/budget";
import type { Candidate } from "../runner/choice";
import { chosenGroups, scenarios, shardList, type Group, type Wanted } from "../runner/scenarios";

const folder = path.join(__dirname, "..", "e2e");
const chosen = (wanted: Partial<Wanted>): readonly Group[] =>
  chosenGroups({ names: [], part: "core", ...wanted });
const groupsOf = (wanted: Partial<Wanted>): string[] => chosen(wanted).map(({ name }) => name);
const names = (wanted: Partial<Wanted>): string[] =>
  chosen(wanted).flatMap((group) => group.scenarios.map(({ scenario }) => scenario));

describe("the list of scenarios", () => {
  test("has every scenario once", () => {
    const files = readdirSync(folder, { recursive: true, encoding: "utf8" })
      .filter((file) => file.endsWith(".e2e.ts"))
      .map((file) => file.replace(/\.e2e\.ts$/, ""));
    expect(scenarios.map(({ scenario }) => scenario).sort()).toEqual(files.sort());
  });

  test("names only optional builds that exist, and outside the shards only the system like Ubuntu", () => {
    expect(Object.keys(extras)).toEqual(expect.arrayContaining([...extrasOf(scenarios)]));
    const always = chosen({ part: "ci" }).filter(({ part }) => part !== undefined);
    expect(extrasOf(always.flatMap((group) => group.scenarios))).toEqual(["ubuntu-like"]);
  });

  test("without names selects the journey, or all", () => {
    expect(names({})).toEqual(["journey/stacked"]);
    expect(names({ part: "all" })).toHaveLength(scenarios.length);
  });

  test("gives CI the journeys, the guards, and a shard that is named", () => {
    const fixed = ["journey", "guards", "externalJourney", "installed"];
    expect(groupsOf({ part: "ci" })).toEqual(fixed);
    expect(groupsOf({ part: "ci", shard: "restore" })).toEqual([...fixed, "restore"]);
  });

  test("selects a shard by the name or the number that the list shows", () => {
    const number = /^ ?(\d+) {2}restore \(\d+ min\): /m.exec(shardList())?.[1] ?? "";
    expect(groupsOf({ shard: number })).toEqual(["restore"]);
    expect(groupsOf({ shard: "restore" })).toEqual(["restore"]);
    expect(() => groupsOf({ shard: "0" })).toThrow("there is no shard 0");
  });

  test("selects a scenario by its name, with or without its folder, and all of a folder", () => {
    expect(names({ names: ["lastRelease"] })).toEqual(["upgrade/lastRelease"]);
    expect(names({ names: ["faults/restore"] })).toEqual(["faults/restore"]);
    expect(names({ names: ["journey"] })).toEqual([
      "journey/stacked",
      "journey/external",
      "journey/installed",
    ]);
    expect(() => names({ names: ["nothing"] })).toThrow("there is no scenario nothing");
  });
});

describe("the choice of what fits into the time", () => {
  const groups: Group[] = [
    {
      name: "a",
      about: "",
      scenarios: [
        { scenario: "a1", minutes: 8 },
        { scenario: "a2", minutes: 20 },
        { scenario: "a3", minutes: 1 },
      ],
    },
    { name: "b", about: "", scenarios: [{ scenario: "b1", minutes: 4, kubernetes: ["1.36.7"] }] },
  ];
  const [a, b] = groups as [Group, Group];
  const of = (...some: Group[]): Candidate[] =>
    some.flatMap((group) => group.scenarios.map((one) => ({ ...one, group, reason: "" })));
  const within = (minutesLeft: number, more: Partial<Budget> = {}, all = of(a, b)): string[] =>
    fitting(all, { minutesLeft, slowness: 1, buildMinutes: () => 0, ...more }).map(
      ({ scenario }) => scenario,
    );

  test("is everything if there is enough, and keeps a margin", () => {
    expect(within(42)).toEqual(["a1", "a2", "a3", "b1"]);
    expect(within(36)).not.toContain("a2");
    expect(within(8)).toEqual([]);
  });

  test("goes on after a scenario that is too long", () => {
    expect(within(20)).toEqual(["a1", "a3", "b1"]);
  });

  test("counts the cluster that a scenario must create without the first one of its group", () => {
    const a2 = of(a).slice(1, 2);
    expect([30, 33].map((minutes) => within(minutes, {}, a2))).toEqual([[], ["a2"]]);
  });

  test("runs the most important group first, and each group in its own order", () => {
    expect(within(99, {}, of(a, b).reverse())).toEqual(["b1", "a1", "a2", "a3"]);
  });

  test("never leaves out a group with `always`, and counts it first", () => {
    const all = of(a, { ...b, always: true });
    expect([0, 11, 18].map((minutes) => within(minutes, {}, all))).toEqual([
      ["b1"],
      ["b1"],
      ["a1", "b1"],
    ]);
    expect(chosen({ part: "ci" }).filter(({ always }) => always)).toMatchObject([
      { name: "installed" },
    ]);
  });

  test("counts a slow machine, and the builds that are missing", () => {
    expect(within(42, { slowness: 2 })).toEqual(["a1", "a3", "b1"]);
    const buildMinutes: Budget["buildMinutes"] = (some) => (versionsOf(some).length - 1) * 7;
    expect(within(42, { buildMinutes })).toEqual(["a1", "a2", "a3"]);
  });

  test("takes the machine's speed from the layers before, and never counts on a fast one", () => {
    const after = (seconds: number): number =>
      slowness(
        new Map([
          ["units", seconds],
          ["scripts", seconds],
          ["go", 9999],
        ]),
      );
    expect(after(1)).toBe(1);
    expect(after(4000)).toBeCloseTo(2 * after(2000));
    expect(slowness(new Map())).toBe(1);
    expect(slowness(new Map([["units", 600]]))).toBe(2);
  });
});

describe("the scenarios' copy of a stack file", () => {
  const origin: Origin = {
    stack: "e2e-x",
    from: "x",
    network: ["198.18.2", "198.18.12"],
    ports: ["24", "34"],
  };

  test("has other addresses, ports and keys, and the lab's mirror", () => {
    const text = [
      "config:",
      "  a: { address: 198.18.2.11, ssh: { host: 127.0.0.1, port: 2411 } }",
      "  b: { privateKeyFile: .lab/x/id_ed25519, port: 24, url: http://198.18.255.2/apt, other: 198.18.21.3 }",
    ].join("\n");
    expect(moved(text, origin).config).toEqual({
      "kubeadm-ha:a": { address: "198.18.12.11", ssh: { host: "127.0.0.1", port: 3411 } },
      "kubeadm-ha:b": {
        privateKeyFile: ".lab/e2e-x/id_ed25519",
        port: 24,
        url: "http://198.18.255.2/apt",
        other: "198.18.21.3",
      },
    });
  });

  test("accepts further hosts", () => {
    expect(hostEntry(origin, "lb3", 9)).toEqual({
      name: "lb3",
      address: "198.18.12.9",
      ssh: { host: "127.0.0.1", port: 3409 },
    });
  });
});
