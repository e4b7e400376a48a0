import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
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

describe("in a project", () => {
  const before = process.cwd();
  const git = (...args: string[]) => execFileSync("git", args, { encoding: "utf8" });
  const untracked = () => git("ls-files", "--others", "--exclude-standard").trim().split("\n");
  let note: jest.SpyInstance;
  beforeEach(() => {
    const project = path.join(path.dirname(file), "project");
    mkdirSync(path.join(project, "sub"), { recursive: true });
    process.chdir(project);
    writeFileSync("Pulumi.yaml", "name: mine\n");
    git("init", "--quiet");
    note = jest.spyOn(process.stderr, "write").mockReturnValue(true);
  });
  afterEach(() => {
    note.mockRestore();
    process.chdir(before);
  });

  it.each(["alice.conf", "sub/a [b]* ", "#!a\\\nb"])(
    "git ignores %j, and no other file",
    async (name) => {
      writeFileSync("sub/alice.conf", "");
      await run("--output", name);
      await run("--output", name);
      expect(untracked()).toEqual([".gitignore", "Pulumi.yaml", "sub/alice.conf"]);
      expect(note).toHaveBeenCalledTimes(1);
    },
  );

  it("git ignores a file that is written from a subdirectory", async () => {
    process.chdir("sub");
    await run("--output", "admin.conf");
    process.chdir("..");
    expect(untracked()).toEqual([".gitignore", "Pulumi.yaml"]);
  });

  it("a file outside of it, or in an ignored directory, adds no line", async () => {
    writeFileSync(".gitignore", "sub/\n");
    await run("--output", file);
    await run("--output", "sub/admin.conf");
    expect(readFileSync(".gitignore", "utf8")).toBe("sub/\n");
  });
});
