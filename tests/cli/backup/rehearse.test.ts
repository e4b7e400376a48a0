import { createCommand } from "../../../cli/commands/backup/command";
import { StackHosts } from "../../../cli/shared/hosts/stackHosts";
import { readStack } from "../../../cli/shared/project/stack";
import { print } from "../../../cli/shared/terminal/print";
import { Failure } from "../../../config/common/failure";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

jest.mock("../../../cli/shared/project/stack");
jest.mock("../../../cli/shared/hosts/stackHosts");
jest.mock("../../../cli/shared/terminal/print");

const older = "20270101T000000Z-cp1-r7.db";
const newer = "20270102T000000Z-cp3-r9.db";
let lists: Record<string, string>;
let tried: string[];

beforeEach(() => {
  lists = { cp1: `cp1 ${older} 1\n`, cp2: "", cp3: `cp3 ${newer} 1\n` };
  tried = [];
  jest.mocked(readStack).mockResolvedValue({ settings: { spec: specOf(stackFile()) } } as any);
  const run = async (host: string, step: string, { FROM }: { FROM?: string }) => {
    if (step === "list-backups") return lists[host] ?? Promise.reject(new Failure("no connection"));
    tried.push(`${host} ${FROM}`);
    return `revision ${FROM === older ? 7 : 9}\n     12 configmaps\n      5 minions\n`;
  };
  jest.mocked(StackHosts).mockImplementation(() => ({ run }) as any);
});

const backup = (...words: string[]) => createCommand().parseAsync(words, { from: "user" });

it("names the newest snapshot, and counts objects by their names in the API", async () => {
  await backup("rehearse");
  expect(tried).toEqual(["cp3 latest"]);
  expect(print).toHaveBeenLastCalledWith(
    "the newest backup can be restored (tried on cp3, revision 9)",
    `objects in ${newer}:`,
    "     12 configmaps",
    "      5 nodes",
  );
});

it("tries a named snapshot on its host, also while another host is away", async () => {
  delete lists["cp2"];
  await backup("rehearse", older);
  expect(tried).toEqual([`cp1 ${older}`]);
  expect(jest.mocked(print).mock.lastCall?.slice(0, 2)).toEqual([
    "the backup can be restored (tried on cp1, revision 7)",
    `objects in ${older}:`,
  ]);
  await expect(backup("rehearse")).rejects.toThrow("no connection");
});

it("tries a snapshot that only the repository has", async () => {
  lists = { cp1: `repository ${older} 1\n`, cp2: "", cp3: "" };
  await backup("rehearse", older);
  expect(tried).toEqual([`cp1 ${older}`]);
});

it.each([
  ["rehearse", "no host lists the snapshot x.db"],
  ["create", "only rehearse takes a snapshot"],
])("refuses %s x.db", async (action, message) => {
  await expect(backup(action, "x.db")).rejects.toThrow(message);
  expect(tried).toEqual([]);
});
