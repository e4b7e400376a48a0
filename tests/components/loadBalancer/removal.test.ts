import { edited, stateAfter } from "../../support/plans";
import { plan, standardInput } from "../../support/product";
import { agent, hosts, stackFile } from "../../support/stackFile";

const file = stackFile({ balancers: 3, virtualIp: true, workers: 0 }, agent);
const [lb4, lb5] = hosts("lb", 5, 10).slice(3);
const leaving = (run: Awaited<ReturnType<typeof plan>>): string[] =>
  [...run.commands.keys()].filter((name) => name.endsWith("-leave-load-balancer"));

it("removed hosts give the virtual IP up in turn, before any other one forgets them", async () => {
  const state = await stateAfter(file);
  const run = await plan(
    edited(file, (one) => one.loadBalancer.hosts.splice(0, 2, lb4)),
    { state },
  );
  const step = run.command("lb1-leave-load-balancer");
  expect(step.inputs["connection"]).toEqual(state["lb1-configure"].connection);
  expect(standardInput(step).parameters).toMatchObject({ VIRTUAL_IP: "192.168.1.9", PORT: "6443" });
  expect(run.edges("lb2-leave-load-balancer")).toContain("lb1-leave-load-balancer");
  expect(run.edges("lb3-configure")).toContain("lb2-leave-load-balancer");
  expect(run.edges("lb4-configure")).toContain("lb3-configure");
});

it("a control plane node that is a load balancer does so, too", async () => {
  const loadBalancer = {
    kind: "haproxy",
    onControlPlanes: true,
    port: 8443,
    virtualIp: "192.168.1.9",
  } as const;
  const shared = stackFile({ workers: 0 }, { ...agent, loadBalancer });
  const replaced = edited(shared, (one) => one.controlPlanes.splice(0, 1, hosts("cp", 4, 20)[3]));
  const run = await plan(replaced, { state: await stateAfter(shared) });
  expect(run.edges("cp2-configure")).toContain("cp1-leave-load-balancer");
});

it("a host that returns after a failed removal is configured when the others know it again", async () => {
  const state = await stateAfter(file);
  const removal = await stateAfter(
    edited(file, (one) => one.loadBalancer.hosts.shift()),
    { state },
  );
  const run = await plan(file, { state: { ...state, ...removal } });
  expect(run.edges("lb1-configure")).toContain("lb3-configure");
});

it.each([
  ["is lost", (entries: any[]) => (entries[0].gone = true)],
  ["has left its address to another entry", (entries: any[]) => (entries[0].name = "lb4")],
  ["has no peer that stays", (entries: any[]) => entries.splice(0, 3, lb4, lb5)],
])("a host is left alone if it %s", async (_, edit) => {
  const wanted = edited(file, (one) => edit(one.loadBalancer.hosts));
  expect(leaving(await plan(wanted, { state: await stateAfter(file) }))).toEqual([]);
});

it("nothing is given up without a virtual IP", async () => {
  const byName = stackFile({ balancers: 3, workers: 0 }, agent);
  const wanted = edited(byName, (one) => one.loadBalancer.hosts.pop());
  expect(leaving(await plan(wanted, { state: await stateAfter(byName) }))).toEqual([]);
});
