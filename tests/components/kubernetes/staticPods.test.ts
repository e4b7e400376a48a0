import { downloadsOf } from "../../../cli/shared/downloads/downloads";
import { readPodLines } from "../../../components/render/kubernetes/staticPods";
import { beginRun, edited, stateAfter, type State } from "../../support/plans";
import { plan, standardInput } from "../../support/product";
import { specOf } from "../../support/spec";
import { agent, hosts, stackFile } from "../../support/stackFile";
import {
  keepalived,
  manifestOf,
  settingsFile,
  virtualIp,
  withPods,
} from "../../support/staticPods";

const file = withPods([keepalived()]);
const cp4 = hosts("cp", 4, 20)[3];
const replaced = edited(file, (one) => one.controlPlanes.splice(0, 1, cp4));
const image = "docker.io/library/keepalived:1";

let state: State;
beforeAll(async () => (state = await stateAfter(file)));
const actionsFor = async (wanted: object) =>
  (await beginRun(state, wanted)).plan.actions.map(({ text }) => text);

it("gives the control planes their pods in turn, before the cluster needs its endpoint", async () => {
  const run = await plan(file);
  expect(run.edges("cp2-static-pods")).toContain("cp1-static-pods");
  for (const step of ["init", "check-members"])
    expect(run.edges(step)).toContain("cp3-static-pods");
  const of = (name: string) => standardInput(run.command(name)).parameters;
  expect(of("cp1-prepare")["IMAGES"]).toContain(image);
  expect(of("w1-prepare")["IMAGES"]).not.toContain(image);
  expect(of("cp1-preflight")["POD_FILES"]).toBe(
    `/etc/kubernetes/manifests/keepalived.yaml ${settingsFile}`,
  );
  expect(downloadsOf(specOf(file)).images).toContainEqual({ source: image, mirror: null });
});

it("starts the pods before any node tries the new endpoint that they serve", async () => {
  const single: any = stackFile({ workers: 1 }, agent);
  const formerLoadBalancer = { ...single.loadBalancer, endpoint: "192.168.1.11" };
  const run = await plan({ ...file, formerLoadBalancer }, { state: await stateAfter(single) });
  for (const node of ["cp1", "w1"])
    expect(run.edges(`${node}-reach-endpoint`)).toContain("end-static-pods-cp3");
  expect(run.edges("check-members")).toContain("publish-endpoint");
});

it("puts secrets only into the secret input of that step, for a file that only root reads", async () => {
  const secrets = { secretFiles: JSON.stringify({ vrrp: "s3cret" }) };
  const run = await plan(withPods([keepalived("pass {{secret.vrrp}}")]), { secrets });
  const step = run.command("cp1-static-pods");
  expect(step.secretInputs).toContain("stdin");
  const line = readPodLines(standardInput(step).parameters["PODS"]).find(
    ({ value }) => value === settingsFile,
  );
  expect(line?.details).toBe(`0600 secret ${btoa("pass s3cret")}`);
});

it("has no step without pods, but keeps the step that must remove the last one", async () => {
  const without = edited(file, (one) => delete one.staticPods);
  expect((await plan(without)).commands.has("cp1-static-pods")).toBe(false);
  const step = (await plan(without, { state })).command("cp1-static-pods");
  expect(standardInput(step).parameters["PODS"]).toBe("");
  expect(await actionsFor(without)).toEqual([
    "remove the static pod keepalived from cp1, cp2 and cp3, one at a time; the virtual IP moves",
  ]);
});

describe("a removed control plane", () => {
  it("gives its address up before the others forget it, with the login that it had", async () => {
    const run = await plan(replaced, { state });
    expect(run.command("cp1-leave").inputs["connection"]).toEqual(
      state["cp1-static-pods"].connection,
    );
    expect(run.edges("cp4-static-pods")).toContain("cp1-leave");
    expect(run.edges("check-members")).toContain("cp1-leave");
    expect(await actionsFor(replaced)).toEqual([
      "drain and erase cp1",
      `restart the static pod keepalived on cp2 and cp3, one at a time: ${settingsFile}; the virtual IP moves`,
      "add the control plane cp4",
      `let cp1 give up the virtual IP ${virtualIp} before the removal`,
      "change the firewall of cp2, cp3 and w1: admit 192.168.1.24, and stop admitting 192.168.1.21",
    ]);
  });

  it.each([
    ["is lost", (one: any) => one.controlPlanes.push(cp4) && (one.controlPlanes[0].gone = true)],
    ["has left its address to another entry", (one: any) => (one.controlPlanes[0].name = "cp4")],
  ])("is not contacted if it %s", async (_, edit) => {
    expect((await plan(edited(file, edit), { state })).commands.has("cp1-leave")).toBe(false);
  });
});

it("the plan is empty without an edit, and names a new pod", async () => {
  expect(await actionsFor(file)).toEqual([]);
  const more = withPods([keepalived(), { name: "agent", manifest: manifestOf("agent") }]);
  expect(await actionsFor(more)).toEqual([
    "start the static pod agent on cp1, cp2 and cp3, one at a time",
  ]);
});
