import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import * as pulumi from "@pulumi/pulumi";

import { loadConfig } from "../support/loadConfig";
import { projectName, setConfig, stackName } from "../support/pulumiConfig";
import { stackFile } from "../support/stackFile";

beforeAll(async () => {
  await pulumi.runtime.setMocks(
    { call: () => ({}), newResource: () => ({ id: "", state: {} }) },
    projectName,
    stackName,
  );
});

describe("an empty passphrase", () => {
  const variable = "PULUMI_CONFIG_PASSPHRASE";
  const fileVariable = `${variable}_FILE`;
  const directory = mkdtempSync(join(tmpdir(), "kubeadm-ha-passphrase-"));
  const before = process.env[variable];
  const fileBefore = process.env[fileVariable];
  const warn = jest.spyOn(pulumi.log, "warn").mockResolvedValue(undefined);
  beforeEach(() => void warn.mockClear());
  afterEach(() => {
    if (before === undefined) delete process.env[variable];
    else process.env[variable] = before;
    if (fileBefore === undefined) delete process.env[fileVariable];
    else process.env[fileVariable] = fileBefore;
  });
  afterAll(() => {
    warn.mockRestore();
    rmSync(directory, { recursive: true });
  });

  it("causes one warning", () => {
    process.env[variable] = "";
    setConfig(stackFile({}, { ssh: { user: "admin", agent: true } }));
    loadConfig();
    expect(warn).toHaveBeenCalledTimes(1);
    expect(warn.mock.calls[0]?.[0]).toContain(`${variable} is empty`);
  });

  it.each([
    ["an empty line", "\n", 1],
    ["a passphrase", "a passphrase\n", 0],
  ])("in a file with %s (%j) causes %d warnings", (_, text, times) => {
    const file = join(directory, "passphrase");
    writeFileSync(file, text);
    delete process.env[variable];
    process.env[fileVariable] = file;
    setConfig(stackFile({}, { ssh: { user: "admin", agent: true } }));
    loadConfig();
    expect(warn).toHaveBeenCalledTimes(times);
    if (times > 0) expect(warn.mock.calls[0]?.[0]).toContain(`${fileVariable} is empty`);
    // Pulumi does not read the file if this variable is set.
    process.env[variable] = "another";
    warn.mockClear();
    loadConfig();
    expect(warn).not.toHaveBeenCalled();
  });

  it.each([["set", "a passphrase"] as const, ["not used", undefined] as const])(
    "is not reported if the passphrase is %s",
    (_, value) => {
      if (value === undefined) delete process.env[variable];
      else process.env[variable] = value;
      setConfig(stackFile({}, { ssh: { user: "admin", agent: true } }));
      loadConfig();
      expect(warn).not.toHaveBeenCalled();
    },
  );
});
