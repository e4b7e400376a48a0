import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { collect } from "../../../cli/commands/support/collect";
import { sectionsIn } from "../../../cli/shared/hosts/sections";
import { backupSettings } from "../../../components/render/etcd/backup";
import { assignments } from "../../../components/text/assignments";
import { Failure } from "../../../config/common/failure";
import { hostEntriesOf } from "../../../config/facts/topology";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

jest.mock("../../../cli/shared/project/pulumi", () => ({ runPulumi: async () => "v3.270.0\n" }));
jest.mock("../../../cli/shared/terminal/progress", () => ({
  withProgress: (_: string, work: unknown) => work,
}));
jest.mock("../../../cli/shared/health/waitForHealth", () => ({
  waitForHealth: async () => ({ state: "degraded" }),
}));

const valid = specOf(stackFile({}, { backup: { repository: "/mnt/backups" } }));
const files = { "webhook.conf": "public-but-private" };
const spec = { ...valid, name: "prod", kubernetes: { ...valid.kubernetes, files } };
const [password, word] = ["it's open sesame", "c2VjcmV0MQ"];
const stdin = assignments({
  BACKUP_SETTINGS: backupSettings(spec.backup, { RESTIC_PASSWORD: password }),
  FILES: JSON.stringify({ ...files, "keys.yaml": `keys:\n- name: first\n  value: ${word}\n` }),
});
const resources = [{ name: "cluster-cp1-certificates", type: "Command", inputs: { stdin } }];
const run = {
  kind: "update",
  result: "failed",
  config: { a: "of the run" },
  message: "of the run",
};

const folder = mkdtempSync(path.join(tmpdir(), "support-"));
afterAll(() => {
  process.emit("exit", 0);
  rmSync(folder, { recursive: true });
});

async function inspect(host: string, step: string): Promise<string> {
  if (host === "cp1")
    throw new Failure("cannot connect by SSH: no answer", { host: "cp1", code: "unreachable" });
  if (step === "describe-cluster") return `\u001enodes.txt\nasked on ${host}\n`;
  return `from .bashrc\n\u001elogs/steps.log\n${host} tried ${password} and ${word} at /mnt/backups\n`;
}

async function unpacked(state: () => Promise<unknown>) {
  const stack = {
    settings: { spec, lostHosts: [] },
    state,
    history: async () => JSON.stringify([run]),
  };
  const { archive, missing } = await collect(
    stack as any,
    { run: inspect } as any,
    hostEntriesOf(spec),
    "s",
  );
  const into = mkdtempSync(path.join(folder, "one"));
  const file = `${into}.tar.gz`;
  archive.save(file);
  execFileSync("tar", ["-xzf", file, "-C", into, "--strip-components=1"]);
  const names = readdirSync(into, { recursive: true, encoding: "utf8" }).filter((one) =>
    one.includes("."),
  );
  const texts = Object.fromEntries(
    names.map((one) => [one, readFileSync(path.join(into, one), "utf8")]),
  );
  return { texts, missing, mode: statSync(file).mode & 0o777 };
}

it("names a host that does not answer, and has all the rest without the user's secrets", async () => {
  const { texts, missing, mode } = await unpacked(async () => ({ resources }));
  expect(mode).toBe(0o600);
  expect(missing).toEqual(["hosts/cp1: cp1: cannot connect by SSH: no answer"]);
  expect(texts).toMatchObject({
    "missing.txt": `${missing[0]}\n`,
    "cluster/nodes.txt": "asked on cp2\n",
    "hosts/cp2/logs/steps.log": "cp2 tried [redacted] and [redacted] at /mnt/backups\n",
    "pulumi/resources.txt": expect.stringContaining("cluster-cp1-certificates"),
    "pulumi/runs.txt": expect.stringMatching(/update +failed/),
    "settings.yaml": expect.stringContaining("webhook.conf: 18 characters"),
    "status.json": expect.stringContaining("degraded"),
    "versions.txt": expect.stringContaining("Pulumi v3.270.0"),
  });
  expect(Object.values(texts).join("")).not.toMatch(/sesame|c2Vj|public-but|of the run/);
});

it("works before Pulumi's state has a cluster", async () => {
  const { texts } = await unpacked(() => Promise.reject(new Failure("the stack has no cluster")));
  expect(texts["missing.txt"]).toContain("Pulumi's state: the stack has no cluster");
  expect(texts["hosts/cp2/logs/steps.log"]).toContain("cp2 tried");
});

it("a host cannot name a file outside of its folder", () => {
  const printed = ["../a", "/etc/a", "a/../../b", "files/etc/a.conf"].map(
    (name) => `\u001e${name}\nx\n`,
  );
  expect([...sectionsIn(`${printed.join("")}\u001eempty\n`)]).toEqual([
    ["files/etc/a.conf", "x\n"],
  ]);
});
