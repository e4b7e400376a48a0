import { inspect } from "node:util";

import * as pulumi from "@pulumi/pulumi";
import { load } from "js-yaml";

import { loadConfig } from "../../support/loadConfig";
import { projectName, setConfig, stackName } from "../../support/pulumiConfig";
import { sshKey } from "../../support/sshKey";
import { tenLines, tenMistakes } from "../../support/tenMistakes";

/** The stack file's keys as Pulumi passes them to the program. */
function keys(): Record<string, unknown> {
  const { config } = load(tenMistakes) as { config: Record<string, unknown> };
  const entries = Object.entries(config).map(([key, value]) => [
    key.replace(`${projectName}:`, ""),
    value,
  ]);
  return Object.fromEntries(entries) as Record<string, unknown>;
}

function failure(): unknown {
  try {
    loadConfig();
  } catch (error) {
    return error;
  }
  throw new Error("the stack file was accepted");
}

beforeAll(() =>
  pulumi.runtime.setMocks(
    {
      call: ({ inputs }) => inputs as Record<string, unknown>,
      newResource: () => {
        throw new Error("no resource may be registered");
      },
    },
    projectName,
    stackName,
  ),
);

describe("a stack file with ten mistakes", () => {
  it("causes ten messages, each with its path", () => {
    setConfig(keys());
    const error = failure();
    // Of a RunError Pulumi prints only the message; for other errors it prints a stack trace too.
    if (!pulumi.RunError.isInstance(error)) throw new Error(inspect(error));
    expect(error.message.split("\n")).toEqual([
      `Pulumi.${stackName}.yaml has 10 problems; nothing was changed:`,
      ...tenLines.map((line) => `  ${line}`),
    ]);
  });

  it("causes nine messages if the SSH key is a secret of the stack", () => {
    setConfig(keys(), { sshPrivateKey: sshKey });
    const lines = (failure() as Error).message.split("\n").slice(1);
    expect(lines).toEqual(
      tenLines.filter((line) => !line.startsWith("ssh.")).map((line) => `  ${line}`),
    );
  });
});

describe("a file that is missing on this machine", () => {
  const known = { ...keys(), network: {}, workers: [] };
  const linesOf = (more: object): string[] => {
    setConfig({ ...known, ...more });
    return (failure() as Error).message
      .split("\n")
      .slice(1)
      .map((line) => line.trim());
  };
  const hosts = ["31", "32", "33"].map((last) => ({
    name: `etcd${last}`,
    address: `192.168.1.${last}`,
    ssh: { hostKey: "ssh-ed25519 AAAA" },
  }));

  it("is not reported for an invalid entry", () => {
    const controlPlanes = [{ name: "cp1", address: "192.168.1.11" }];
    const found = linesOf({ controlPlanes }).filter((line) => line.startsWith("controlPlanes"));
    expect(found).toEqual([expect.stringMatching(/^controlPlanes\[0\]\.address: .* already used/)]);
  });

  it("is not reported for an etcd version that cannot be used", () => {
    const checksums = (version: string): string[] =>
      linesOf({
        kubernetes: { version: "1.37.2" },
        etcd: { topology: "external", hosts, version },
      }).filter((line) => line.startsWith("etcd."));
    expect(checksums("3.5.1")).toEqual([
      expect.stringMatching(/^etcd\.version: 3\.5\.1 is too old/),
    ]);
    expect(checksums("3.7.99")).toEqual([
      expect.stringMatching(
        /^etcd\.checksumsFile: is missing; download etcd's own file with `curl -fLo etcd-SHA256SUMS https:.*\/v3\.7\.99\/SHA256SUMS`/,
      ),
    ]);
  });
});
