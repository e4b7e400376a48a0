// `kubeadm-ha plan` against what the engine's preview would delete. The deleted resources are those that the product registers.
import { appendFileSync } from "node:fs";

import { plansOf } from "../../../cli/commands/plan/command";
import type { PreviewStep } from "../../../cli/commands/plan/preview";
import { runPulumi } from "../../../cli/shared/project/pulumi";
import { action, planFileVariable, withActions, type Action } from "../../../components/plan/plan";
import { planText } from "../../../components/plan/text";
import { Failure } from "../../../config/common/failure";
import { plan as register } from "../../support/product";
import { agent, stackFile } from "../../support/stackFile";

jest.mock("../../../cli/shared/project/pulumi", () => ({ runPulumi: jest.fn() }));

let all: PreviewStep[];
beforeAll(async () => {
  const file = stackFile({ controlPlanes: 1 }, { ...agent, profile: "hardened" });
  all = (await register(file)).resources.map(({ urn, type, parent, inputs }) => ({
    op: "delete",
    urn,
    oldState: { type, parent, inputs },
  }));
});

const only = (name: RegExp): PreviewStep[] => all.filter(({ urn }) => name.test(urn));
const written = (component: string, actions: Action[] = [], refusals: object[] = []): object => ({
  cluster: component,
  ...withActions(actions),
  warnings: [],
  refusals,
  run: { component },
});

function previewing(plans: object[], printed: object | string, fails = false): void {
  jest.mocked(runPulumi).mockImplementation(async (_args, _input, variables) => {
    for (const plan of plans)
      appendFileSync(variables![planFileVariable]!, `${JSON.stringify(plan)}\n`);
    const text = typeof printed === "string" ? printed : JSON.stringify(printed);
    if (fails) throw new Failure("pulumi preview failed", { printed: text });
    return text;
  });
}

async function lines(plans: object[], steps: PreviewStep[]): Promise<string[][]> {
  previewing(plans, { steps });
  return (await plansOf({})).map((plan) => planText(plan).split("\n  ").slice(1));
}

const wholeCluster = [
  "ERASE THE WHOLE CLUSTER with all its data: cp1, lb1, w1 and w2",
  "delete from the stack for good: the cluster's CA, the front proxy's CA, etcd's CA, the key of the service accounts and the key for Secrets",
];
const nothing = ["restart none of the cluster's services, and erase nothing"];

it.each([
  ["its only cluster", [], [wholeCluster]],
  ["one of two clusters", [written("cluster-w")], [nothing, wholeCluster]],
  ["a cluster under its former parent", [written("cluster")], [wholeCluster]],
])("a program that no longer has %s erases it", async (_name, plans, expected) => {
  expect(await lines(plans, all)).toEqual(expected);
  expect((await plansOf({})).at(-1)).toMatchObject({
    cluster: "cluster",
    needsApproval: ["erases", "interrupts"],
    actions: [{ kind: "erase", hosts: ["cp1", "lb1", "w1", "w2"] }, { kind: "delete" }],
    warnings: [{ fix: expect.stringContaining("put the component back") }],
  });
});

it("a teardown is added only if the plan does not erase its host", async () => {
  const plan = written("cluster", [action("erase", "drain and erase w1", ["w1"])]);
  const [said] = await lines([plan], only(/::cluster-w\d/));
  expect(said?.slice(0, 2)).toEqual(["erase w2 WITHOUT A DRAIN", "drain and erase w1"]);
});

it("a teardown that is replaced, or that is dropped for a lost host, erases nothing", async () => {
  const steps = only(/w1-teardown$/).flatMap((step) => [
    { ...step, op: "replace" },
    { ...step, oldState: { ...step.oldState!, retainOnDelete: true } },
  ]);
  expect(steps).toHaveLength(2);
  expect(await lines([written("cluster")], steps)).toEqual([nothing]);
});

it("a replaced key is named, but no certificate and no key of a client", async () => {
  const others = only(/(SelfSignedCert::cluster-ca|::cluster-(administrator|etcd-client))$/);
  expect(await lines([written("cluster")], others)).toEqual([nothing]);
  const replaced = only(/PrivateKey::cluster-etcd-ca$/).map((one) => ({ ...one, op: "replace" }));
  const [said] = await lines([written("cluster")], replaced);
  expect(said?.[0]).toBe("delete from the stack for good: etcd's CA");
});

it("a refused plan is returned although the preview fails", async () => {
  previewing([written("cluster", [], [{ problem: "no", fix: "yes" }])], { steps: all }, true);
  expect(await plansOf({})).toMatchObject([{ actions: [], refusals: [{ problem: "no" }] }]);
});

it("no plan is shown if the preview fails, or does not list its steps", async () => {
  const diagnostics = [
    { severity: "info", message: "This run will\n" },
    { severity: "error", message: "error: it is protected\n" },
  ];
  previewing([written("cluster")], { diagnostics }, true);
  await expect(plansOf({})).rejects.toThrow("the preview has failed:\n  error: it is protected");
  previewing([written("cluster")], "Previewing update");
  await expect(plansOf({})).rejects.toThrow("does not say what a run would delete");
  previewing([], {});
  await expect(plansOf({})).rejects.toThrow("the program creates no cluster");
});
