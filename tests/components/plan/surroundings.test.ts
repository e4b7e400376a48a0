// What a cluster's plan says of the rest of its stack: another parent of its component, and providers of @pulumi/kubernetes.
import * as pulumi from "@pulumi/pulumi";

import type { KeyState } from "../../../components/state/keyState";
import type { Plan } from "../../../components/plan/plan";
import { clusterType } from "../../../components/state/urns";
import { readState } from "../../../components/engine/readState";
import { announcePlan } from "../../../components/resources/run/announce";
import { keyChangeIn } from "../../../components/resources/pki/keyRecord";
import { after, firstKeys } from "../../support/keyStates";
import { loadConfig } from "../../support/loadConfig";
import { planWritten, stateAfter, type State } from "../../support/plans";
import { projectName, setConfig, stackName } from "../../support/pulumiConfig";
import { registrations } from "../../support/registrations";
import { agent, hosts, stackFile } from "../../support/stackFile";

const file = stackFile({ controlPlanes: 1, workers: 1 }, agent);
const formerUrn = `urn:pulumi:test::project::${clusterType}::cluster`;

let created: State;
beforeAll(async () => {
  created = { ...(await stateAfter(file)), id: {} };
});

interface Program {
  readonly options?: () => pulumi.ComponentResourceOptions;
  readonly stack?: any;
  readonly keys?: KeyState;
  /** Further resources in the state, by URN. */
  readonly more?: Record<string, object>;
}

/** The plan of a program, against the state of a component `cluster` without a parent. */
function planOf({ options, stack = file, keys = firstKeys, more }: Program): Promise<Plan> {
  setConfig(stack);
  const name = "cluster";
  const own = {
    ...created,
    pki: { keys: JSON.stringify(keys) },
    "keys-changed": { create: "run", stdin: `KEYS_STAGE='${keys.stage}'\n` },
  };
  const outputsInState = {
    ...Object.fromEntries(Object.entries(own).map(([step, one]) => [`cluster-${step}`, one])),
    ...more,
  };
  const program = async (): Promise<void> => {
    const component = new pulumi.ComponentResource(clusterType, name, {}, options?.());
    const [state, config] = [await readState(name, component), loadConfig()];
    await announcePlan(name, state, config, false, keyChangeIn(state, config, false)).catch(
      (error: unknown) => expect(String(error)).toContain("is refused"),
    );
  };
  const run = { project: projectName, stack: stackName, preview: true, outputsInState };
  return planWritten(() =>
    registrations(program, () => ({}), { ...run, inState: Object.keys(outputsInState) }),
  );
}

describe("a component", () => {
  const parent = (options?: pulumi.ComponentResourceOptions): pulumi.Resource =>
    new pulumi.ComponentResource("my:index:Platform", "platform", {}, options);

  it.each<[string, Program]>([
    ["another parent", { options: () => ({ parent: parent() }) }],
    [
      "another parent and a wrong alias",
      { options: () => ({ parent: parent(), aliases: [{ name: "old" }] }) },
    ],
    [
      "another parent, which a refused run has left in the state",
      {
        options: () => ({ parent: parent() }),
        more: { [formerUrn.replace("::kubeadm", "::my:index:Platform$kubeadm")]: {} },
      },
    ],
  ])("with %s is refused", async (_what, program) => {
    expect((await planOf(program)).refusals).toEqual([
      {
        problem: expect.stringContaining("has another parent"),
        fix: expect.stringContaining("aliases: [{ parent: pulumi.rootStackResource }]"),
      },
    ]);
  });

  it.each<[string, Program]>([
    ["its former URN", {}],
    ["its former URN as an alias", { options: () => ({ parent: parent(), aliases: [formerUrn] }) }],
    [
      "an alias without a parent",
      { options: () => ({ parent: parent(), aliases: [{ parent: pulumi.rootStackResource }] }) },
    ],
    [
      "a parent that has an alias",
      { options: () => ({ parent: parent({ aliases: [{ type: "my:index:Former" }] }) }) },
    ],
  ])("with %s is accepted", async (_what, program) => {
    expect((await planOf(program)).refusals).toEqual([]);
  });
});

describe("a provider of @pulumi/kubernetes", () => {
  const kubeconfig = "clusters:\n  - cluster:\n      server: https://192.168.1.11:6443\n";
  const provider = (outputs: object): Program["more"] => ({
    "urn:pulumi:test::project::pulumi:providers:kubernetes::apps": outputs,
  });
  const inPhase = (phase: string, only?: string[]): object => ({
    ...file,
    keys: { replace: { phase, only } },
  });
  const moved = {
    ...file,
    loadBalancer: { kind: "haproxy", hosts: hosts("lb", 2, 10).slice(1) },
    formerLoadBalancer: { ...file.loadBalancer, endpoint: "192.168.1.11" },
  };
  const refusals = async (program: Program): Promise<string[]> => {
    const plan = await planOf({ more: provider({ kubeconfig }), ...program });
    return plan.refusals.map(({ problem }) => problem);
  };

  it.each<[string, Program, string]>([
    ["a new endpoint", { stack: moved }, "endpoint"],
    ["the phase trust", { stack: inPhase("trust") }, "CAs"],
    ["the phase switch", { stack: inPhase("switch"), keys: after(["trust"]) }, "CAs"],
    ["the phase drop", { stack: inPhase("drop"), keys: after(["trust", "switch"]) }, "CAs"],
  ])("makes the plan refuse %s", async (_what, program, part) => {
    expect(await refusals(program)).toEqual([
      expect.stringMatching(new RegExp(`kubeconfig's ${part}, .* provider apps$`)),
    ]);
  });

  it.each<[string, Program]>([
    ["an identifier", { stack: moved, more: provider({ kubeconfig, clusterIdentifier: "a" }) }],
    ["another cluster", { stack: moved, more: provider({ kubeconfig: "server: https://other" }) }],
    ["no kubeconfig", { stack: moved, more: provider({}) }],
    ["a revocation", { stack: { ...file, keys: { credentials: 2 } } }],
    ["a new key for service accounts", { stack: inPhase("trust", ["sa"]) }],
  ])("is no obstacle with %s", async (_what, program) => {
    expect(await refusals(program)).toEqual([]);
  });
});
