// Version 1.0.0 upgrades a young etcd to 3.6 without a first checkpoint, so its members can lose a voter (docs/develop/design.md#lost-voters).
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { checkout } from "../../../lab/lab";
import { tenthRelease } from "../../support/lastRelease";
import { nodes } from "../support/cluster/nodes";
import { stackedMembers } from "../support/cluster/stackedEtcd";
import { repair, statusOf } from "../support/faults/repair";
import { say } from "../support/life/stages";
import { unpackForLab } from "../support/suite/earlierCommit";
import { runPulumi, succeed } from "../support/suite/pulumiRun";
import { kubernetes } from "../support/suite/stackFile";
import { suite } from "../support/suite/suites";
import { kubernetesVersion } from "../support/upgrade";

const cluster = suite("special");
const former = "1.33.4";
const next = "1.34.3";
const hosts = ["cp1", "cp2", "cp3"];
const up = ["up", "--yes", "--skip-preview"];
const release = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-release-"));

function writeStackFile(version: string, settings: Record<string, unknown> = {}): void {
  cluster.writeStackFile((stack) => {
    stack.config["kubeadm-ha:workers"] = [];
    kubernetesVersion(version)(stack);
    kubernetes(settings)(stack);
  });
}

/** How the two lists of voters differ in a member's newest checkpoint. The hosts do not have today's scripts yet. */
function checkpointOn(host: string): Promise<string> {
  const program = readFileSync(
    path.join(checkout, "components/scripts/etcd/checkpoint.jq"),
    "utf8",
  );
  const script = `program=$(cat); file=$(ls /var/lib/etcd/member/snap/*.snap 2>/dev/null | tail -n 1)
    [[ -n $file ]] || { echo none; exit; }
    echo "\${file##*/}" $(od -An -v -tu1 "$file" | jq -rs "$program differences")`;
  return cluster.outputOf(host, script, program);
}

/** The number of voters that raft itself has last logged on a host. `member list` does not show a lost voter. */
async function raftVotersOn(host: string): Promise<number> {
  const log = await cluster.outputOf(
    host,
    `grep -ahE 'newRaft|switched to configuration' "$(ls -t /var/log/pods/kube-system_etcd-*/etcd/*.log | head -n 1)"`,
  );
  const lists = [...log.matchAll(/(?:peers: \[|voters=\()([^\])]*)/g)];
  return (lists.at(-1)?.[1] ?? "").split(/[, ]/).filter(Boolean).length;
}

jest.setTimeout(30 * 60_000);

afterAll(async () => {
  rmSync(release, { recursive: true, force: true });
  if (process.env["KUBEADM_HA_KEEP"] !== "1") await cluster.removeHosts();
});

it(`version 1.0.0 creates ${former}, and upgrades it at once`, async () => {
  writeStackFile(former);
  await Promise.all([unpackForLab(tenthRelease, release), cluster.freshHosts()]);
  await succeed({ ...cluster.lab, root: release }, up);
  writeStackFile(next);
  await succeed({ ...cluster.lab, root: release }, up);

  // Whether the fault is there depends on the size of etcd's log at the joins.
  for (const host of hosts) {
    const checkpoint = await checkpointOn(host);
    const verdict = checkpoint.includes(" lost ") ? "HAS THE FAULT" : "has no wrong checkpoint";
    say(
      `${host} ${verdict}: checkpoint ${checkpoint}; raft counts ${await raftVotersOn(host)} voters`,
    );
  }
  const tag = await cluster.outputOf("cp1", "grep ' image: ' /etc/kubernetes/manifests/etcd.yaml");
  expect(tag).toContain("/etcd:3.6.");
});

it("today's code rolls it back, or stops before etcd restarts with a command that cures it", async () => {
  writeStackFile(former, { rollback: { from: next } });
  const repaired: string[] = [];
  for (;;) {
    const before = await Promise.all(hosts.map((host) => cluster.outputOf(host, "pidof etcd")));
    const { code, stdout, stderr } = await runPulumi(cluster.lab, up);
    if (code === 0) break;
    const output = stdout + stderr;
    const host = /has lost the voter[^]*?run `kubeadm-ha repair (cp\d)`/.exec(output)?.[1];
    if (host === undefined || repaired.includes(host)) throw new Error(output);
    const after = await Promise.all(hosts.map((name) => cluster.outputOf(name, "pidof etcd")));
    expect(after).toEqual(before);

    // In the middle of a run, a repair may end by leaving the node's update to `pulumi up`.
    const result = await repair(cluster, [host, "--yes"]);
    say(result.output);
    expect(result.actions).toContainEqual(expect.objectContaining({ name: "etcd", done: true }));
    repaired.push(host);
  }
  say(`the rollback needed the repair of: ${repaired.join(", ") || "no host"}`);
});

it("the cluster is healthy, and each member counts three voters", async () => {
  expect((await statusOf(cluster, "--wait", "2m")).problems).toEqual([]);
  const versions = [...(await nodes(cluster)).values()].map(({ version }) => version);
  expect(versions).toEqual(hosts.map(() => `v${former}`));
  const members = await stackedMembers(cluster, "cp1");
  expect(members.map(({ learner }) => learner)).toEqual([false, false, false]);
  for (const host of hosts) {
    expect({ host, voters: await raftVotersOn(host) }).toEqual({ host, voters: 3 });
  }
});
