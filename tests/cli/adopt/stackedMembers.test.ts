import { describeStackedMembers } from "../../../cli/commands/adopt/stackedMembers";
import { Failure } from "../../../config/common/failure";

const member = (n: number, more = {}) => ({
  ID: `1366803315117190170${n}`,
  name: `cp${n}`,
  peerURLs: [`https://10.0.0.${n}:2380`],
  ...more,
});

async function found(inspect: () => Promise<string>, configuration = {}) {
  const controlPlanes = [1, 2].map((n) => ({ name: `cp${n}`, address: `10.0.0.${n}`, inspect }));
  const { findings } = await describeStackedMembers({ configuration, controlPlanes } as any);
  return findings.map(({ kind, hosts, problem, fix }) => `${kind} ${hosts}: ${problem}; ${fix}`);
}
const withMembers = (...members: object[]) => found(async () => JSON.stringify({ members }));

it("accepts the control planes, in any order", async () => {
  expect(await withMembers(member(2), member(1))).toEqual([]);
});

it.each([
  [
    [member(2, { peerURLs: ["http://localhost:2380"] })],
    [
      /^obstacle cp2: .*localhost.* member update bdae9bbc11dd3906 --peer-urls=https:\/\/10.0.0.2:2380$/,
    ],
  ],
  [[member(2), member(3)], [/^obstacle : etcd's member cp3 .* member remove bdae9bbc11dd3907$/]],
  [[member(2), member(3, { name: "cp2" })], [/^obstacle : .* member remove bdae9bbc11dd3907$/]],
  [[member(2, { isLearner: true })], [/^obstacle cp2: .* member promote bdae9bbc11dd3906$/]],
  [[member(2, { name: "default" })], [/^obstacle cp2: its etcd member is default.*--name=cp2/]],
  [[member(2, { name: undefined })], [/^obstacle cp2: .*never started/]],
  [[member(3)], [/^obstacle cp2: etcd has no member/, /if it runs on one, .* update .* remove /]],
])("refuses %j", async (others, texts) => {
  expect(await withMembers(member(1), ...others)).toEqual(
    texts.map((text) => expect.stringMatching(text)),
  );
});

it("only notes that etcd cannot be asked, and does not ask an external one", async () => {
  const fails = () => Promise.reject(new Failure("cp1: curl: command not found"));
  expect(await found(fails)).toEqual([expect.stringMatching(/^note : not checked: .*curl/)]);
  expect(await found(async () => "<html>")).toEqual([expect.stringMatching(/^note : not checked/)]);
  expect(await found(fails, { etcd: { external: {} } })).toEqual([]);
});
