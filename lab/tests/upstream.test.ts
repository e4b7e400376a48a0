import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { jest } from "@jest/globals";

import { openLab, type Lab } from "../lab";
import { lines } from "../output";
import {
  chosenInternet,
  egressAllowed,
  mentionUpstream,
  prepareUpstream,
  setUpstream,
  upstreamOf,
} from "../upstream";

let lab: Lab;
beforeEach(() => {
  const directory = mkdtempSync(path.join(tmpdir(), "kha-upstream-"));
  lab = { ...openLab("e2e"), directory };
});
afterEach(() => {
  rmSync(lab.directory, { recursive: true });
  jest.restoreAllMocks();
});

describe("up --upstream", () => {
  test("is recorded with its internet; only the real one gives hosts internet access", () => {
    const seen = (["real", "copy", undefined] as const).map((internet) => {
      setUpstream(lab, internet);
      return [upstreamOf(lab), egressAllowed(lab)];
    });
    expect(seen).toEqual([
      ["real", true],
      ["copy", false],
      [undefined, false],
    ]);
  });

  test("uses the real internet, except in tests", () => {
    expect(chosenInternet()).toBe("real");
    process.env["KUBEADM_HA_UPSTREAM"] = "copy";
    expect(chosenInternet()).toBe("copy");
    delete process.env["KUBEADM_HA_UPSTREAM"];
  });

  test("explains how to install Pulumi if it is missing", async () => {
    const searchPath = process.env["PATH"];
    process.env["PATH"] = lab.directory;
    try {
      await expect(prepareUpstream()).rejects.toThrow(/install it \(curl .*get\.pulumi\.com/);
    } finally {
      process.env["PATH"] = searchPath;
    }
  });
});

describe("up without --upstream", () => {
  const said: string[] = [];
  const report = lines((text) => said.push(text));
  beforeEach(() => (said.length = 0));

  test("suggests --upstream if the packages can be reached", async () => {
    const asked = jest.spyOn(globalThis, "fetch").mockResolvedValue(new Response());
    await mentionUpstream(report);
    expect(asked.mock.calls[0]?.[0]).toBe("https://pkgs.k8s.io/");
    expect(said).toEqual([expect.stringMatching(/npm run lab -- up --upstream/)]);
  });

  test("suggests nothing if they cannot be reached within two seconds", async () => {
    const never = (_: unknown, init?: RequestInit): Promise<Response> =>
      new Promise((_resolve, reject) => {
        init?.signal?.addEventListener("abort", () => reject(new Error("aborted")));
      });
    jest.spyOn(globalThis, "fetch").mockImplementation(never);
    const began = performance.now();
    await mentionUpstream(report);
    expect(performance.now() - began).toBeLessThan(4000);
    expect(said).toEqual([]);
  });
});
