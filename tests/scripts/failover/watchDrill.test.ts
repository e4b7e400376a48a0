// The clients of this step need real pods, so the scenario failover/operations has its other actions.
import { addressOf, RunningNode } from "../../support/runningNode";
import type { Outcome } from "../../support/sandbox";

let host: RunningNode;
beforeEach(() => (host = new RunningNode("cp1", addressOf("cp1"))));
afterEach(() => host.remove());

const list = (): Outcome => host.step("watch-drill", { HOST_NAME: "cp1", ACTION: "list" });

it("lists the applications whose Ready pods are all on one node", () => {
  const { applications } = host.cluster;
  applications.add("crowded", ["w1", "w1"], { kind: "StatefulSet" });
  applications.add("spread", ["w1", "cp2"]);
  applications.add("half", ["w1", "cp2", "cp3"]);
  applications.setPod("half-0", "w1", "broken");
  applications.setPod("half-1", "cp2", "ending");
  applications.add("agent", ["w1"], { kind: "DaemonSet" });
  applications.add("report", ["w1"], { kind: "Job" });
  const { stdout, ...rest } = list();
  expect(rest).toEqual({ code: 0, stderr: "" });
  expect(stdout.trim().split("\n").sort()).toEqual([
    "cp1 shop/Deployment.apps/db 1",
    "cp3 shop/Deployment.apps/half 1",
    "w1 shop/StatefulSet.apps/crowded 2",
  ]);
});

it("does not take a missing answer for an empty list", () => {
  host.cluster.isDown("Error from server (Forbidden): no");
  expect(list()).toMatchObject({
    code: 1,
    stdout: "",
    stderr: expect.stringContaining("does not list the pods"),
  });
});
