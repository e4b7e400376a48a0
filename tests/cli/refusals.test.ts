// The command lines that are refused before any host is contacted.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { createProgram } from "../../cli/program";
import { StackHosts } from "../../cli/shared/hosts/stackHosts";
import { readStack } from "../../cli/shared/project/stack";
import { separateLostHosts } from "../../config/facts/lostHosts";
import { specOf } from "../support/spec";
import { stackFile } from "../support/stackFile";
import { fakeTerminal } from "../support/terminal";

jest.mock("../../cli/shared/project/stack");
jest.mock("../../cli/shared/hosts/stackHosts", () => ({
  ...jest.requireActual("../../cli/shared/hosts/stackHosts"),
  StackHosts: jest.fn(),
}));

const directory = mkdtempSync(join(tmpdir(), "kubeadm-ha-"));
afterAll(() => rmSync(directory, { recursive: true }));
afterEach(() => jest.restoreAllMocks());

/** Returns the message with which a command ends. A command that reaches for the hosts ends with a message that no test expects. */
async function refusalOf(line: string, settings: object = {}): Promise<string> {
  const spec = { ...specOf(stackFile()), name: "prod", ...settings };
  const stack = { settings: separateLostHosts(spec), monitoringAccess: async () => undefined };
  jest.mocked(readStack).mockResolvedValue(stack as any);
  jest.mocked(StackHosts).mockImplementation(() => {
    throw new Error("the command has gone on to the hosts");
  });
  const standardError = fakeTerminal();
  const words = line.split(" ");
  const program = createProgram(words.slice(0, 1));
  return program.parseAsync(words, { from: "user" }).then(
    () => "the command has succeeded",
    ({ message }) => standardError() + message,
  );
}

it.each([
  ["ssh cp1 --stack prod reboot", "--stack is no command\n  fix: put options before the host"],
  ["out-of-service lb1 --yes", "lb1 is no node of Kubernetes"],
  ["backup --json", "--json only prints the list of backups"],
  ["backup rehearse --json", "--json only prints the list of backups"],
  ["etcd defragment --json --yes", "--json is only for members"],
  ["status --json --metrics", "use either --json or --metrics"],
])("kubeadm-ha %s", async (line, refusal) => {
  expect(await refusalOf(line)).toContain(refusal);
});

it.each(["backup", "backup rehearse", "etcd defragment --yes"])(
  "kubeadm-ha %s leaves the user's own etcd alone",
  async (line) => {
    const etcd = { topology: "existing", endpoints: ["https://etcd.example.com:2379"] };
    expect(await refusalOf(line, { etcd })).toContain("you manage this cluster's etcd");
  },
);

it("kubeadm-ha support overwrites no file", async () => {
  const file = join(directory, "fault.tar.gz");
  writeFileSync(file, "mine");
  expect(await refusalOf(`support --output ${file}`)).toContain(`${file} exists`);
  expect(readFileSync(file, "utf8")).toBe("mine");
});

it.each([
  [undefined, "the stack file has no `monitoring`"],
  [{ scrapers: ["192.168.1.50"] }, "the last `pulumi up` ran without `monitoring`"],
])(
  "kubeadm-ha monitoring keeps its earlier files if it cannot write new ones (monitoring: %j)",
  async (monitoring, refusal) => {
    const key = join(directory, "client.key");
    writeFileSync(key, "earlier");
    expect(await refusalOf(`monitoring --out ${directory}`, { monitoring })).toContain(refusal);
    expect(readFileSync(key, "utf8")).toBe("earlier");
  },
);
