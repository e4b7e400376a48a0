import { readdirSync } from "node:fs";
import path from "node:path";

import { describe, expect, test } from "@jest/globals";

import { hostEntry, moved, type Origin } from "../e2e/support/suite/stackFile";
import { chosenScenarios, patternsOf, scenarios } from "../runner/scenarios";

const folder = path.join(__dirname, "..", "e2e");
const names = (wanted: { names?: string[]; part?: "ci" | "all" }): string[] =>
  chosenScenarios({ names: [], part: "core", ...wanted }).map(({ scenario }) => scenario);

describe("the list of scenarios", () => {
  test("has every scenario once", () => {
    const files = readdirSync(folder, { recursive: true, encoding: "utf8" })
      .filter((file) => file.endsWith(".e2e.ts"))
      .map((file) => file.replace(/\.e2e\.ts$/, ""));
    expect(scenarios.map(({ scenario }) => scenario).sort()).toEqual(files.sort());
  });

  test("keeps the scenarios of a stack together", () => {
    const folders = scenarios.map(({ scenario }) => path.dirname(scenario));
    const changes = folders.filter((name, i) => name !== folders[i - 1]);
    expect(changes).toEqual([...new Set(folders)]);
  });

  test("without names selects the core; CI's scenarios, which include the core; or all", () => {
    expect(names({ part: "all" })).toHaveLength(scenarios.length);
    const [core, ci] = [names({}), names({ part: "ci" })];
    expect(core).toContain("external/create");
    expect(core).not.toContain("external/faults");
    expect(ci).toEqual(expect.arrayContaining([...core]));
    expect(ci).not.toContain("matrix/combinations");
  });

  test("describes those that are in no part", () => {
    for (const { part, about } of scenarios) expect(part === undefined).toBe(about !== undefined);
  });

  test("selects a scenario by its name, with or without its folder, and all of a folder", () => {
    expect(names({ names: ["noChange"] })).toEqual(["stacked/noChange"]);
    expect(names({ names: ["external/create"] })).toEqual(["external/create"]);
    expect(names({ names: ["create"] })).toHaveLength(3);
    expect(names({ names: ["matrix"] })).toEqual([
      "matrix/combinations",
      "matrix/existingLoadBalancer",
    ]);
    expect(() => names({ names: ["nothing"] })).toThrow("there is no scenario nothing");
  });

  test("gives patterns that match one file each", () => {
    const [pattern = ""] = patternsOf(
      chosenScenarios({ names: ["stacked/requirements"], part: "core" }),
    );
    expect("/a/tests/e2e/stacked/requirements.e2e.ts").toMatch(new RegExp(pattern));
    expect("/a/tests/e2e/stacked/requirements2.e2e.ts").not.toMatch(new RegExp(pattern));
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
