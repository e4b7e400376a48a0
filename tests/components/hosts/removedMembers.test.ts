import { unknownMembersRefusal } from "../../../components/lock/unknownMembers";
import type { LockHost } from "../../../components/lock/lockHosts";
import { refuseUnknownMembers } from "../../../components/lock/runLock";
import { restoreId } from "../../../components/state/restoreProgress";
import { stackState } from "../../../components/state/state";
import type { ClusterConfig } from "../../../config/clusterConfig";
import { specSchema } from "../../../config/schema/spec";
import { standardInput } from "../../support/product";
import { up, type Run } from "../../support/runs";
import { agent, hosts, stackFile } from "../../support/stackFile";

jest.mock("../../../components/engine/firstContact", () => ({
  untilItAnswers: () => Promise.resolve(),
}));

const fileWith = (workers: object[], etcdHosts = hosts("etcd", 5, 30)): object =>
  stackFile(
    {},
    {
      ...agent,
      workers,
      etcd: {
        topology: "external",
        hosts: etcdHosts,
        checksumsFile: "tests/support/etcd-SHA256SUMS",
      },
    },
  );
const workers = (count: number): object[] => hosts("w", count, 100);
/** What the two steps for the nodes may remove, and then the two for etcd. */
const removable = (run: Run): (string | undefined)[] =>
  ["check-members", "reconcile-members", "etcd-check-members", "etcd-reconcile-members"].map(
    (step) => standardInput(run.command(step)).parameters["REMOVED"],
  );

describe("the members that a run may remove", () => {
  let created: Run;
  beforeAll(async () => (created = await up({}, fileWith(workers(2)))));

  it("are those that have left the stack file, and the next run has nothing to do", async () => {
    expect(removable(created)).toEqual([undefined, undefined, undefined, undefined]);
    const smaller = fileWith(workers(1), hosts("etcd", 3, 30));
    const failed = await up(created.state, smaller, "reconcile-members");
    const repeated = await up(failed.state, smaller);
    expect(removable(repeated)).toEqual(["w2", "w2", "etcd4 etcd5", "etcd4 etcd5"]);
    expect((await up(repeated.state, smaller)).ran).toEqual([]);
    expect(removable(await up(repeated.state, fileWith(workers(2))))[0]).toBeUndefined();
  });

  it("include a node whose first join has failed", async () => {
    const failed = await up(created.state, fileWith(workers(3)), "w3-join");
    expect(removable(await up(failed.state, fileWith(workers(2))))[0]).toBe("w3");
  });

  it("include an entry with `gone: true` that the state lacks", async () => {
    const gone = { ...workers(3)[2], gone: true };
    expect(removable(await up(created.state, fileWith([...workers(2), gone])))[0]).toBe("w3");
  });
});

describe("the question before a run", () => {
  const hostWith = (...names: string[]): LockHost => ({
    name: "h",
    isControlPlane: true,
    ask: () => Promise.resolve([...names.map((name) => ["member", name, "192.0.2.1"]), [""]]),
    askSync: () => true,
  });
  const silent: LockHost = { ...hostWith(), ask: () => Promise.reject(new Error("no answer")) };
  const known = new Set(["cp1", "etcd1"]);

  it("names the unknown nodes and etcd members, also if the first host is down", async () => {
    const groups = [[silent, hostWith("cp1", "w2")], [hostWith("etcd1", "etcd4")]];
    expect(await unknownMembersRefusal(groups, known)).toContain(
      "old copy: w2 (192.0.2.1), etcd4 (192.0.2.1); nothing was changed\n  fix: ",
    );
  });

  it("is left out during a restore, but not for the section of one that has ended", async () => {
    const spec = specSchema.parse(stackFile({}, { restore: { reason: "a test" } }));
    const askAfter = (RESTORED: string) =>
      refuseUnknownMembers(
        [hostWith("w9")],
        {
          ...stackState("c", new Map([["c-verify", { stdin: `RESTORED='${RESTORED}'\n` }]])),
          hosts: [{ name: "h", role: "control-plane", isMember: true, machine: undefined }],
        },
        { spec, lostHosts: [] } as unknown as ClusterConfig,
      );
    await expect(askAfter("")).resolves.toBeUndefined();
    await expect(askAfter(restoreId(spec.restore))).rejects.toThrow("old copy: w9");
  });

  it("lets a run begin if all members are known, or if no host can tell", async () => {
    expect(await unknownMembersRefusal([[hostWith("cp1")], [silent]], known)).toBeUndefined();
  });
});
