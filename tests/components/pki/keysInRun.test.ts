// What the program registers, and what its plan says, for the section `keys`.
import type { KeyState } from "../../../components/state/keyState";
import { after, firstKeys } from "../../support/keyStates";
import { beginRun, edited, stateAfter, type State } from "../../support/plans";
import { plan, standardInput, type Plan } from "../../support/product";
import { agent, stackFile } from "../../support/stackFile";

const file = stackFile({}, { ...agent, profile: "hardened" });
const withKeys = (keys: object) => ({ ...file, keys });
const inPhase = (phase: string, only?: string[]) => withKeys({ replace: { phase, only } });

let created: State;
beforeAll(async () => (created = await stateAfter(file)));

const having = (keys: KeyState): State => ({
  ...created,
  id: {},
  pki: { keys: JSON.stringify(keys) },
  "keys-changed": { create: "run", stdin: `KEYS_STAGE='${keys.stage}'\n` },
});
const parameters = (run: Plan, name: string) => standardInput(run.command(name)).parameters;
const count = (text = "") => text.match(/-----BEGIN/g)?.length;

it("a cluster with its first keys has no step for them", async () => {
  const { commands } = await plan(file, { state: having(firstKeys) });
  expect([...commands.keys()].filter((name) => name.includes("keys"))).toEqual([]);
});

it("in the phase trust the hosts get both keys and sign with the old ones, and people get the new CA", async () => {
  const run = await plan(inPhase("trust"), { state: having(firstKeys) });
  const [was, is] = [created["cp1-certificates"].stdin, parameters(run, "cp1-certificates")];
  for (const key of ["CA_KEY", "ETCD_CA_KEY", "FRONT_PROXY_CA_KEY", "SERVICE_ACCOUNT_KEY"]) {
    expect(was).toContain(`${key}='${is[key]}'`);
  }
  const bundles = ["CA_CERTIFICATE", "ETCD_CA_CERTIFICATE", "SERVICE_ACCOUNT_PUBLIC_KEY"];
  expect(bundles.map((name) => count(is[name]))).toEqual([2, 2, 2]);
  expect(is["FILES"]).toMatch(/name: kubeadm-ha\\n.*name: kubeadm-ha-2/);
  expect(count(parameters(run, "lb1-configure")["CA_CERTIFICATE"])).toBe(2);
  const issued = run.get("tls:index/locallySignedCert:LocallySignedCert", "kubeconfig-1-2");
  expect(issued.inputs["caCertPem"]).toBe(is["NEXT_CA_CERTIFICATE"]);
  expect(parameters(run, "cp1-update")["KUBEADM_CONFIG"]).toContain("signer.crt");
});

it("in the phase switch the kubelets follow all control planes, and renew their pods' tokens", async () => {
  const run = await plan(inPhase("switch"), { state: having(after(["trust"])) });
  expect(run.edges("publish-keys")).toEqual(["cp3-encrypt"]);
  expect(run.edges("w1-join")).toContain("publish-keys");
  expect(run.edges("cp1-kubelet-keys")).toContain("reconcile-members");
  expect(run.edges("verify")).toContain("cp3-verify-kubelets");
  for (const step of ["w1-update", "cp2-kubelet-keys"]) {
    expect(parameters(run, step)).toMatchObject({ KEYS_STAGE: "2", NEW_TOKENS: "yes" });
  }
  expect(parameters(run, "cp1-certificates")["FILES"]).toMatch(/kubeadm-ha-2.*name: kubeadm-ha\\n/);
});

it("the way back from the phase switch restarts the pods that have tokens of the new key", async () => {
  const switched = having(after(["trust", "switch"], { only: ["sa"] }));
  const run = await plan(inPhase("trust", ["sa"]), { state: switched });
  expect(parameters(run, "keys-changed")["PODS_DEPEND_ON"]).toBe("sa");
});

it("the phase drop deletes the old keys from the state, but not the one for Secrets", async () => {
  const run = await plan(inPhase("drop"), { state: having(after(["trust", "switch"])) });
  const names = run.resources.map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(["ca-2", "encryption-key", "encryption-key-2"]));
  expect(names.filter((name) => /^(ca|etcd-ca|service-account|administrator)$/.test(name))).toEqual(
    [],
  );
  expect(parameters(run, "cp1-update")["KUBEADM_CONFIG"]).not.toContain("signer.crt");
});

it("a revocation runs no update", async () => {
  const run = await plan(withKeys({ credentials: 2 }), { state: having(firstKeys) });
  const before = await plan(file, { state: having(firstKeys) });
  const changed = [...run.commands].filter(
    ([name, { inputs }]) => inputs["stdin"] !== before.command(name).inputs["stdin"],
  );
  expect(new Set(changed.map(([name]) => name.replace(/^(cp|w)\d-/, "")))).toEqual(
    new Set(["check-members"]),
  );
});

describe("the plan", () => {
  const planned = async (keys: KeyState, stack: object) =>
    (await beginRun(having(keys), stack)).plan;

  it("needs an approval for erasing only when keys are dropped", async () => {
    const trusting = await planned(firstKeys, inPhase("trust"));
    const dropping = await planned(after(["trust", "switch"]), inPhase("drop"));
    expect(trusting.needsApproval).toEqual(["interrupts"]);
    expect(dropping.needsApproval).toEqual(["erases", "interrupts"]);
  });

  it("names the nodes that have missed a change", async () => {
    const keys = after(["trust"], { only: ["sa"] });
    const next = inPhase("trust", ["sa"]);
    const followed = { ...having(keys), ...(await stateAfter(next, { state: having(keys) })) };
    expect((await beginRun(followed, next)).plan.actions).toEqual([]);
    const { plan } = await beginRun({ ...followed, "w2-update": created["w2-update"] }, next);
    expect(plan.actions.map(({ text }) => text)).toEqual([
      "let w2 follow a change of keys, and restart what reads them",
    ]);
  });

  it("says what restarts", async () => {
    const [action] = (await planned(firstKeys, inPhase("trust", ["etcd/ca"]))).actions;
    expect(action?.text).toBe(
      "let all hosts trust both the old and the new keys (etcd's CA); the control plane restarts on cp1, cp2 and cp3, one at a time; so do etcd's members",
    );
  });

  it("says that an earlier release's kubeconfig cannot be revoked", async () => {
    const earlier = { ...firstKeys, sharesKubeconfig: true };
    const { actions } = await planned(earlier, withKeys({ credentials: 2 }));
    expect(actions.map(({ text }) => text)).toEqual([expect.stringContaining("STAYS VALID")]);
  });

  it.each([
    ["must reach all hosts", "switch", (one: any) => (one.workers[0].maintenance = true)],
    ["cannot be upgraded", "trust", (one: any) => (one.kubernetes.version = "1.37.9")],
    ["cannot both restore", "switch", (one: any) => (one.restore = { reason: "lost" })],
  ])("refuses: %s", async (message, phase, edit) => {
    const { refusals } = await planned(after(["trust"]), edited(inPhase(phase), edit));
    expect(refusals.map(({ problem }) => problem)).toEqual([expect.stringContaining(message)]);
  });

  it("allows a restore and a maintenance between two phases", async () => {
    const stack = edited(inPhase("trust"), (one) => {
      one.restore = { reason: "lost" };
      one.workers[0].maintenance = true;
    });
    expect((await planned(after(["trust"]), stack)).refusals).toEqual([]);
  });

  it("refuses a replacement in a stack without a cluster", async () => {
    const { error } = await beginRun({}, inPhase("trust"));
    expect(error?.message).toContain("keys.replace is for a running cluster");
  });
});
