import { assignments } from "../../../components/text/assignments";
import * as records from "../../../components/text/records";
import { Sandbox, type Outcome } from "../../support/sandbox";

let machine: Sandbox;
beforeEach(() => (machine = new Sandbox()));
afterEach(() => machine.remove());

function withList(list: string, text: string): Outcome {
  machine.write("/tmp/list", assignments({ LIST: list }));
  return machine.bash(`source /tmp/list\n${text}`);
}

function written<R extends object>(writer: (all: readonly R[]) => string, record: NoInfer<R>) {
  return { line: writer([record]), record };
}

const host = { name: "cp1", address: "10.0.0.1" };
const role = "control-plane";

it.each([
  ["host", "cp1 10.0.0.1", written(records.hostLines, host)],
  [
    "member",
    "cp1 10.0.0.1 m/1 control-plane",
    written(records.memberLines, { ...host, identity: "m/1", role }),
  ],
  ["member", "cp1 10.0.0.1 m/1", written(records.etcdMemberLines, { ...host, identity: "m/1" })],
  [
    "joined-etcd",
    "cp1 10.0.0.1 1f normal",
    written(records.joinedEtcdLines, { ...host, id: "1f", mode: "normal" }),
  ],
  [
    "joined-node",
    "cp1 10.0.0.1 control-plane u normal",
    written(records.joinedNodeLines, { ...host, role, uid: "u", mode: "normal" }),
  ],
  [
    "node-metadata",
    "cp1 u a=b -",
    written(records.nodeMetadataLines, { name: "cp1", uid: "u", labels: "a=b", taints: "-" }),
  ],
  [
    "scheduling",
    "cp1 dedicated",
    written(records.schedulingLines, { name: "cp1", scheduling: "dedicated" }),
  ],
  ["pool", "a 2 w1 w2", written(records.poolLines, { name: "a", limit: "2", workers: "w1 w2" })],
  [
    "pod-network",
    "a b c two words",
    written(records.podNetworkLines, {
      name: "a",
      namespace: "b",
      daemon: "c",
      removal: "two words",
    }),
  ],
])("the layout %s keeps its text, and the shell finds its columns: %s", (layout, text, one) => {
  expect(one.line).toBe(`${text}\n`);
  const reads = Object.keys(one.record).map((column) => `pick ${layout} ${column} <<<"$LIST"`);
  const { stdout } = withList(one.line, reads.join("\n"));
  expect(stdout.trimEnd().split("\n")).toEqual(Object.values(one.record));
});

it.each([
  ["pick member 'role name' identity!=- role=worker", "worker w1\n"],
  ["pick member line identity=1e2", "cp1 10.0.0.1 1e2 control-plane\n"],
  ["among member address '10.0.0.10 10.0.0.3' | pick member name", "w1\n"],
  ["among member name ''", ""],
  ["except member identity $'-\\n100'", "cp1 10.0.0.1 1e2 control-plane\n"],
])("%s compares whole texts", (reader, expected) => {
  const list = "cp1 10.0.0.1 1e2 control-plane\n\nw1 10.0.0.10 100 worker\nw2 10.0.0.2 - worker\n";
  expect(withList(list, `{ ${reader}; } <<<"$LIST"`).stdout).toBe(expected);
});

it.each(["pick host role", "pick host name role=worker", "among host role worker"])(
  "%s fails, because the layout has no such column",
  (reader) => {
    const { code, stderr } = withList("", `${reader} <<<"$LIST"`);
    expect(code).toBe(2);
    expect(stderr).toContain("has no column role");
  },
);
