import { downloadsOf } from "../../../cli/shared/downloads/downloads";
import { hostDownloadsOf } from "../../../cli/shared/gaps/needs";
import { readAssignments } from "../../../components/text/assignments";
import { hostEntriesOf } from "../../../config/facts/topology";
import { beginRun, edited, stateAfter, type State } from "../../support/plans";
import { specOf } from "../../support/spec";
import { agent, stackFile } from "../../support/stackFile";

const plain = stackFile(
  { controlPlanes: 1 },
  { ...agent, mirror: { images: "https://m.example" } },
);
const withNeeds = edited(plain, (file) => {
  file.nodes = { sysctls: { "vm.swappiness": 10 } };
  const sysctls = { "vm.swappiness": 1 };
  file.pools = [
    { name: "storage", packages: ["open-iscsi"], kernelModules: ["iscsi_tcp"], sysctls },
  ];
  file.workers[1].pool = "storage";
});
let before: State;
let after: State;
beforeAll(async () => {
  before = await stateAfter(plain);
  after = await stateAfter(withNeeds, { state: before });
});

it("runs only the nodes' preparations again", async () => {
  const withEmptyPool = { ...plain, workers: withNeeds.workers, pools: [{ name: "storage" }] };
  const without = await stateAfter(withEmptyPool, { state: before });
  const changed = Object.keys(after).filter((step) => without[step]?.stdin !== after[step].stdin);
  expect(changed.sort()).toEqual(["cp1-prepare", "w1-prepare", "w2-prepare"]);
});

it("plans the change without a turn or an approval, and knows who downloads", async () => {
  const { plan, rollout, downloads } = await beginRun(before, withNeeds);
  expect(plan.actions.map(({ text }) => text)).toEqual([
    "change cp1 and w1 without a restart: set the sysctl vm.swappiness default → 10",
    "change w2 without a restart: install the package open-iscsi; load the kernel module iscsi_tcp; set the sysctl vm.swappiness default → 1",
  ]);
  expect(plan.needsApproval).toEqual([]);
  expect(rollout.turns).toEqual([]);
  expect(downloads?.prepared).toEqual(["w2"]);
  expect((await beginRun(after, withNeeds)).plan.actions).toEqual([]);
});

it("says what stays of removed entries", async () => {
  const { plan } = await beginRun(after, plain);
  expect(plan.actions.at(-1)?.text).toMatch(
    /open-iscsi \(not uninstalled\).*iscsi_tcp \(kept until the next boot\).*vm.swappiness \(kept/,
  );
});

it("adds a pool's lists to those of all nodes, and the module of conntrack's sysctls", async () => {
  const sysctls = { "net.netfilter.nf_conntrack_acct": 1 };
  const nodes = { packages: ["open-iscsi", "nfs-common"], sysctls };
  const state = await stateAfter({ ...withNeeds, nodes });
  expect(readAssignments(state["w2-prepare"].stdin)).toMatchObject({
    NODE_PACKAGES: "nfs-common open-iscsi",
    NODE_MODULES: "iscsi_tcp nf_conntrack",
    NODE_SYSCTLS: "net.netfilter.nf_conntrack_acct=1\nvm.swappiness=1",
  });
});

it("lists the package for a mirror, and asks only the pool's workers for it", () => {
  const spec = specOf(withNeeds);
  expect(downloadsOf(spec).packages).toContainEqual({ name: "open-iscsi", version: null });
  const asked = hostEntriesOf(spec).filter((entry) =>
    hostDownloadsOf(entry, spec, undefined).packages.includes("open-iscsi"),
  );
  expect(asked.map(({ host }) => host.name)).toEqual(["w2"]);
});
