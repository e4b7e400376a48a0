import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { openLab, type Lab } from "../lab";
import {
  chosenInternet,
  egressAllowed,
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
