import { etcdctl, etcdPki } from "../support/cluster/etcd";
import { stepTimes } from "../support/cluster/journal";
import { nodes } from "../support/cluster/nodes";
import { refusedUp } from "../support/messages/refusal";
import { failureOf } from "../support/messages/stepFailure";
import { etcdHosts, external, healthy } from "../support/suite/external";
import { changedSteps } from "../support/suite/pulumiRun";
import type { Edit } from "../support/suite/stackFile";

/** etcd's error for writes while it is out of space. */
const full = "etcdserver: mvcc: database space exceeded";

/** The keys that fill etcd: among those of Kubernetes, but where no API server watches. */
const filling = "/registry/e2e-filling/";

const label = "example.com/written";

/** @param labels those of the worker, which a run must write to etcd. */
const withQuota =
  (mib: number, labels?: object): Edit =>
  ({ config }) => {
    config["kubeadm-ha:etcd"]["quotaMib"] = mib;
    if (labels !== undefined) Object.assign(config["kubeadm-ha:workers"][0] ?? {}, { labels });
  };

const member = (args: string): Promise<string> => etcdctl(external, "etcd1", args);

/** Writes values of a megabyte until etcd has no space for the next one. */
async function fill(): Promise<void> {
  const put = `/usr/local/bin/etcdctl --endpoints=https://127.0.0.1:2379 --cacert=${etcdPki}/ca.crt --cert=${etcdPki}/client.crt --key=${etcdPki}/client.key put`;
  const script = `head -c 786000 /dev/urandom | base64 -w0 > /run/filling
    for i in {1..400}; do timeout 60 ${put} ${filling}$i < /run/filling > /run/filled 2>&1 || break; done
    cat /run/filled; rm /run/filling /run/filled`;
  expect((await external.onHost("etcd1", script, { timeout: 600 })).stdout).toContain(full);
}

async function expectWritable(): Promise<void> {
  await external.kubectl("create configmap with-room");
  await external.kubectl("delete configmap with-room");
}

const expectRefused = (): Promise<void> =>
  expect(external.kubectl("create configmap refused")).rejects.toThrow(full);

beforeAll(async () => {
  await external.ensureCluster();
  await healthy();
});

describe("an etcd without space", () => {
  it("gets its quota from the stack file, and the members restart one after the other", async () => {
    const begin = Date.now();
    // The smallest quota that the stack file accepts.
    external.writeStackFile(withQuota(256));
    const run = await external.pulumiUp();
    expect(changedSteps(run)).toEqual(etcdHosts.map((name) => `updated ${name}-join`));
    const times = await Promise.all(
      etcdHosts.map((name) => stepTimes(external, name, "join-etcd", begin)),
    );
    const inTurn = times.sort((a, b) => a.begin - b.begin);
    for (const [i, { begin: next }] of inTurn.entries()) {
      expect(inTurn[i - 1]?.end ?? 0).toBeLessThanOrEqual(next);
    }
    await healthy();
  });

  it("raises an alarm and rejects writes, but not reads and deletions", async () => {
    await external.kubectl("create configmap before-the-alarm");
    await fill();
    expect(await member("alarm list")).toContain("alarm:NOSPACE");
    await expectRefused();
    expect(await external.kubectl("get configmaps -o name")).toContain("before-the-alarm");
    await external.kubectl("delete configmap before-the-alarm");
  });

  it("makes a run that has to write fail, with a message that names the runbook", async () => {
    external.writeStackFile(withQuota(256, { [label]: "yes" }));
    const output = await refusedUp(external, "a label, and no space in etcd");
    expect(output).toContain(full);
    const { step, fix } = failureOf(output, "cp1");
    expect(step).toBe("reconcile-members");
    expect(fix).toMatch(
      /alarm NOSPACE\): follow "No space left" in kubeadm-ha\/docs\/operate\/etcd\.md/,
    );
  });

  it("gets a higher quota during the alarm, and works again when that is disarmed", async () => {
    external.writeStackFile(withQuota(1024));
    // The run repeats the step that has failed, after the members have got their quota.
    expect(await external.failingUp()).toContain("No space left");
    await expectRefused();
    await member("alarm disarm");
    await expectWritable();
  });

  it("has its space back after a deletion, a compaction and a defragmentation, and the next run writes", async () => {
    await member(`del --prefix ${filling}`);
    const field = async (name: string): Promise<number> =>
      Number(
        new RegExp(`^"${name}" : (\\d+)`, "m").exec(await member("endpoint status -w fields"))?.[1],
      );
    await member(`compact --physical --command-timeout=30s ${await field("Revision")}`);
    await member("defrag --cluster --command-timeout=30s");
    expect(await field("DBSize")).toBeLessThan(128 * 1024 * 1024);
    external.writeStackFile(withQuota(1024, { [label]: "yes" }));
    await external.pulumiUp();
    expect((await nodes(external)).get("w1")?.labels[label]).toBe("yes");
    await healthy();
  });
});
