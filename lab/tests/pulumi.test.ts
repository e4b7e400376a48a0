import { readFileSync } from "node:fs";

import yaml from "js-yaml";
import { describe, expect, test } from "@jest/globals";

import { committedStackFile } from "../lab";
import { configuration, encryptionSalt, withConfigFile } from "../pulumi";
import { diagnostics, finishedLine, finishedResource, resourceCounts } from "../pulumiOutput";

const stackFile = (name: string): string => readFileSync(committedStackFile(name), "utf8");
const dev = stackFile("dev");

describe("the configuration for Pulumi", () => {
  const load = (text: string): Record<string, unknown> =>
    yaml.load(text) as Record<string, unknown>;

  test("has the lab's salt, also if the stack file has none", () => {
    const bare = dev.replace(/^encryptionsalt:.*\n/m, "");
    expect(load(configuration(bare, false))).toEqual(load(dev));
    expect(load(dev).encryptionsalt).toBe(encryptionSalt);
  });

  test("keeps the salt of the stack file", () => {
    expect(load(configuration("encryptionsalt: v1:a:b\nconfig: {}\n", false))).toEqual({
      encryptionsalt: "v1:a:b",
      config: {},
    });
  });

  test("has no mirror for --upstream, but all other settings", () => {
    const external = stackFile("external");
    const { config } = load(configuration(external, true)) as { config: Record<string, unknown> };
    const { config: before } = load(external) as { config: Record<string, unknown> };
    expect(Object.keys(before)).toContain("mirror");
    expect(Object.keys(config)).toEqual(Object.keys(before).filter((key) => key !== "mirror"));
  });
});

describe("--config-file", () => {
  test.each([
    [
      ["preview", "--diff"],
      ["preview", "--config-file", "f", "--diff"],
    ],
    [["up"], ["up", "--config-file", "f"]],
    [
      ["stack", "output"],
      ["stack", "output"],
    ],
    [
      ["up", "--config-file", "g"],
      ["up", "--config-file", "g"],
    ],
    [
      ["up", "--config-file=g"],
      ["up", "--config-file=g"],
    ],
    [[], []],
  ])("%j becomes %j", (args, wanted) => expect(withConfigFile(args, "f")).toEqual(wanted));
});

/** The shortened output of a real run. */
const output = `Updating (x):

@ updating....
 +  pulumi:pulumi:Stack kubeadm-ha-x creating (0s)
 +  command:remote:Command cp2-join creating (0s)
 +  command:remote:Command cp2-join created (27s)
 +  tls:index:PrivateKey ca created (0.00s)
 ~  command:remote:Command x-check-members updating (0s) [diff: ~stdin]
 ~  command:remote:Command x-check-members updated (1s) [diff: ~stdin]
 -  command:remote:Command w3-teardown deleted (6s)
 +  pulumi:pulumi:Stack kubeadm-ha-x created (223s)
Diagnostics:
  command:remote:Command (cp1-prepare):
    error: Process exited with status 1

Outputs:
    endpoint: "https://198.18.9.10:6443"

Resources:
    + 2 created
    ~ 1 updated
    - 1 deleted
    4 changes. 52 unchanged

Duration: 3m43s
`;

describe("Pulumi's output", () => {
  test("contains the finished resources and their durations", () => {
    const found = output.split("\n").map(finishedResource);
    expect(found.filter((one) => one !== undefined)).toEqual([
      { name: "cp2-join", operation: "created", seconds: 27 },
      { name: "ca", operation: "created", seconds: 0 },
      { name: "x-check-members", operation: "updated", seconds: 1 },
      { name: "w3-teardown", operation: "deleted", seconds: 6 },
    ]);
  });

  test("is summarized in lines for resources that took some time", () => {
    const lines = output.split("\n").map((line) => finishedLine(line));
    expect(lines.filter((line) => line !== undefined)).toEqual([
      "cp2-join created (27 s)",
      "x-check-members updated (1.0 s)",
      "w3-teardown deleted (6.0 s)",
    ]);
  });

  test("contains the diagnostics", () => {
    expect(diagnostics(output)).toBe(
      "  command:remote:Command (cp1-prepare):\n    error: Process exited with status 1",
    );
    expect(diagnostics("Updating (x):\n")).toBe("");
  });

  test("contains the number of changes", () => {
    expect(resourceCounts(output)).toBe("2 created, 1 updated, 1 deleted");
    expect(resourceCounts("Resources:\n    66 unchanged\n\nDuration: 2s\n")).toBe("66 unchanged");
    expect(resourceCounts("")).toBe("");
  });
});
