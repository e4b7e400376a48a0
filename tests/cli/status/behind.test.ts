import { picture } from "../../../cli/commands/status/picture";
import { statusOf } from "../../../cli/shared/health/status";
import { ObservedCluster } from "../../support/observedCluster";
import { specOf } from "../../support/spec";
import { withPools } from "../../support/stackFile";

function look(versions: Record<string, string>) {
  const pools = [{ name: "db", kubeletVersion: "1.36.7" }];
  const file = {
    ...withPools(pools, [{}, { pool: "db" }, { pool: "db" }]),
    backup: { enabled: false },
  };
  const cluster = new ObservedCluster(file);
  const factsOf = (name: string) => {
    const { nodes, ...facts } = cluster.factsOf(name);
    const seen = nodes?.map((node) => ({ ...node, version: versions[node.name] ?? "v1.37.2" }));
    const certificatesExpire = Date.now() / 1000 + 365 * 86_400;
    return { ...facts, certificatesExpire, ...(seen && { nodes: seen }) };
  };
  const status = statusOf({
    spec: { ...specOf(file), name: "prod" },
    answers: new Map(["lb1", "cp1"].map((name) => [name, factsOf(name)])),
    newerPatch: undefined,
    now: new Date(),
  });
  return { status, text: picture(status, new Date(), (_, text) => text) };
}

it("a pool that is held back is shown, and is no problem", () => {
  const { status, text } = look({ w2: "v1.36.7", w3: "v1.36.7" });
  expect([status.state, status.problems]).toEqual(["healthy", []]);
  expect(status.behind).toEqual([{ pool: "db", kubeletVersion: "1.36.7", hosts: ["w2", "w3"] }]);
  expect(text).toContain("\n  behind          w2, w3: 1.36.7, held by the pool db\n");
});

it("a worker that an upgrade has not reached does not count as held", () => {
  expect(look({ w1: "v1.36.7", w2: "v1.35.1", w3: "v1.36.7" }).text).toContain(
    [
      "  behind          w1: 1.36.7, not upgraded yet",
      "                  w2: 1.35.1, not upgraded yet",
      "                  w3: 1.36.7, held by the pool db",
    ].join("\n"),
  );
});

it("nothing is behind if the Nodes report the same version, or none", () => {
  const { status, text } = look({ w1: "" });
  expect(status).not.toHaveProperty("behind");
  expect(text).not.toContain("behind");
});
