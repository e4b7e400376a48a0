import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { createCommand } from "../../../cli/commands/kubeconfig/command";

const mockKubeconfig = "clusters: [{ name: a, cluster: {} }]\nusers: [{ name: b, user: {} }]\n";
jest.mock("../../../cli/shared/project/stack", () => ({
  readStack: async () => ({ kubeconfig: async () => mockKubeconfig }),
}));

let file: string;
let write: jest.SpyInstance;
beforeEach(() => {
  file = path.join(mkdtempSync(path.join(tmpdir(), "kubeconfig-")), "admin.conf");
  write = jest.spyOn(process.stdout, "write").mockReturnValue(true);
});
afterEach(() => {
  write.mockRestore();
  rmSync(path.dirname(file), { recursive: true });
});

const run = (...args: string[]) => createCommand().parseAsync(args, { from: "user" });

it("prints only the kubeconfig", async () => {
  await run();
  expect(write.mock.calls).toEqual([[mockKubeconfig]]);
});

it.each([undefined, "", mockKubeconfig])("writes a private file in place of %j", async (former) => {
  if (former !== undefined) writeFileSync(file, former, { mode: 0o644 });
  await run("--output", file);
  expect([readFileSync(file, "utf8"), statSync(file).mode & 0o777]).toEqual([
    mockKubeconfig,
    0o600,
  ]);
});

it("replaces neither another file nor a folder", async () => {
  writeFileSync(file, "mine");
  await expect(run("--output", file)).rejects.toThrow("exists; nothing was changed");
  await expect(run("--output", path.dirname(file))).rejects.toThrow("is not a regular file");
  expect(readFileSync(file, "utf8")).toBe("mine");
});
