import { plan, standardInput, type Plan } from "../../support/product";
import { agent, hosts, stackFile } from "../../support/stackFile";

/** Three control planes, two workers, three etcd hosts; optionally the first of each kind is permanently lost. */
function stack(isFirstLost: boolean): Promise<Plan> {
  const first = <T extends object>(entries: readonly T[]): T[] =>
    entries.map((entry, i) => (isFirstLost && i === 0 ? { ...entry, gone: true } : entry));
  return plan(
    stackFile(
      {},
      {
        ...agent,
        controlPlanes: first(hosts("cp", 3, 20)),
        workers: first(hosts("w", 2, 100)),
        etcd: {
          topology: "external",
          hosts: first(hosts("etcd", 3, 30)),
          checksumsFile: "tests/support/etcd-SHA256SUMS",
        },
      },
    ),
  );
}

let before: Plan;
let after: Plan;
beforeAll(async () => {
  before = await stack(false);
  after = await stack(true);
});
const lost = ["cp1", "w1", "etcd1"];

describe("a permanently lost host", () => {
  it.each(lost)(
    "%s has only its teardown and claim, which leave the state without being run",
    (name) => {
      const own = [...after.commands.keys()].filter((command) => command.startsWith(`${name}-`));
      const kept = [`${name}-teardown`, `${name}-claim`];
      expect(own.sort()).toEqual([...kept].sort());
      for (const command of kept) {
        const { urn, inputs, options } = after.command(command);
        expect(urn).toBe(before.command(command).urn);
        expect(before.command(command).options.retainOnDelete).toBe(false);
        // Nothing contacts it, whatever else has changed, for example the SSH key.
        expect(options).toMatchObject({ retainOnDelete: true, ignoreChanges: ["*"] });
        expect(inputs).not.toHaveProperty("create");
      }
    },
  );

  it("runs no steps for the whole cluster: the first remaining host does", () => {
    const host = (name: string): unknown =>
      standardInput(after.command(name)).parameters["HOST_NAME"];
    for (const step of ["check-members", "addons", "reconcile-members", "verify"])
      expect([step, host(step)]).toEqual([step, "cp2"]);
    for (const step of ["etcd-check-members", "etcd-reconcile-members"])
      expect([step, host(step)]).toEqual([step, "etcd2"]);
  });

  it("is no member, backend or endpoint any more", () => {
    for (const name of [
      "check-members",
      "reconcile-members",
      "etcd-reconcile-members",
      "etcd-check-members",
      "lb1-configure",
    ]) {
      const { parameters } = standardInput(after.command(name));
      const { LOST_HOSTS = "" } = parameters;
      const others = { ...parameters, LOST_HOSTS: undefined, REMOVED: undefined };
      expect([name, /\b(cp1|w1|etcd1)\b/.exec(JSON.stringify(others))]).toEqual([name, null]);
      // The volumes of a lost node do not hold its removal up.
      expect(LOST_HOSTS.split(" ").includes("w1")).toBe(name === "reconcile-members");
    }
    expect(after.outputs.etcdEndpoints).toEqual([
      "https://192.168.1.32:2379",
      "https://192.168.1.33:2379",
    ]);
  });

  it("does not have to be ready before other hosts are changed", () => {
    const ready = after.get("random:index/randomId:RandomId", "hosts-ready");
    expect(ready.dependencies.filter((urn) => /\b(cp1|w1|etcd1)-/.test(urn))).toEqual([]);
  });
});
