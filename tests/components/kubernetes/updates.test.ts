import type { SpecInput } from "../../../config/schema/spec";
import { plan, standardInput, type Plan } from "../../support/product";
import { agent, stackFile, type Shape } from "../../support/stackFile";

const version = "1.37.2";
const cluster = (shape: Partial<Shape>, kubernetes: Partial<SpecInput["kubernetes"]> = {}) =>
  plan(stackFile(shape, { ...agent, kubernetes: { version, ...kubernetes } }));

/** The Commands that another stack file runs again. */
const changedCommands = (before: Plan, after: Plan): string[] =>
  [...after.commands.keys()]
    .filter((name) => after.command(name).options.ignoreChanges.length === 0)
    .filter((name) => before.command(name).inputs["stdin"] !== after.command(name).inputs["stdin"]);

describe("updates", () => {
  let product: Plan;
  beforeAll(async () => {
    product = await cluster({ controlPlanes: 3, workers: 5 }, { rollout: { workersAtOnce: 2 } });
  });

  it("begin with one control plane after the other, when the wanted members are checked", () => {
    // What is missing on one of them is known before the first is changed.
    const prepared = ["cp1-certificates", "cp2-certificates", "cp3-certificates"];
    expect(product.edges("cp1-update")).toEqual(["check-members", ...prepared]);
    expect(product.edges("cp2-update")).toEqual([...prepared, "cp1-update"].sort());
    expect(product.edges("cp3-update")).toEqual([...prepared, "cp2-update"].sort());
  });

  it("go on with what runs in the cluster", () => {
    expect(product.edges("addons")).toEqual(["cp1-join"]);
  });

  it("end with the workers, as many at once as the stack file says", () => {
    const before = (name: string): string[] =>
      product.edges(`${name}-update`).filter((edge) => edge !== `${name}-join`);
    expect(["w1", "w2", "w3", "w4", "w5"].map(before)).toEqual([
      ["addons"],
      ["addons"],
      ["addons", "w1-update"],
      ["addons", "w2-update"],
      ["addons", "w3-update"],
    ]);
  });
});

it("in a cluster that exists, one node is prepared before the others", async () => {
  const file = stackFile({ controlPlanes: 3, workers: 1 }, agent);
  expect((await plan(file)).edges("w1-prepare")).toEqual(["w1-claim"]);
  const product = await plan(file, { inState: ["cp1-prepare"] });
  expect(product.edges("cp1-prepare")).toEqual(["cp1-claim"]);
  expect(product.waitsFor("cp1-firewall")).toContain("cp1-prepare");
  expect(product.edges("cp2-prepare")).toEqual(["cp1-firewall", "cp2-claim"]);
  expect(product.edges("w1-prepare")).toEqual(["cp1-firewall", "w1-claim"]);
  expect(product.edges("lb1-prepare")).toEqual(["lb1-claim"]);
});

it("workers are updated one after the other by default", async () => {
  const product = await cluster({ controlPlanes: 1, workers: 3 });
  expect(product.edges("w2-update")).toEqual(["addons", "w1-update", "w2-join"]);
  expect(product.edges("w3-update")).toEqual(["addons", "w2-update", "w3-join"]);
});

describe("a change in the stack file", () => {
  const shape = { controlPlanes: 2, workers: 1, etcd: 3 };
  let before: Plan;
  beforeAll(async () => {
    before = await cluster(shape);
  });
  /** The Commands that a change of `kubernetes` runs again. */
  const changed = async (kubernetes: Partial<SpecInput["kubernetes"]>): Promise<string[]> =>
    changedCommands(before, await cluster(shape, kubernetes));
  // `verify-kubelets` has the parameters of the update, and ends at once if the API server verifies kubelets already.
  const ofCluster = [
    "addons",
    "cp1-update",
    "cp1-verify-kubelets",
    "cp2-update",
    "cp2-verify-kubelets",
    "verify",
  ];

  it("of a component's settings updates the control planes", async () => {
    const cluster = { scheduler: { extraArgs: [{ name: "v", value: "4" }] } };
    expect((await changed({ cluster })).sort()).toEqual(ofCluster);
  });

  it("of the kubelet's settings updates all nodes", async () => {
    expect((await changed({ kubelet: { maxPods: 200 } })).sort()).toEqual(
      [...ofCluster, "w1-update"].sort(),
    );
  });

  it("of containerd's settings prepares all nodes, updates them in turn, and verifies them", async () => {
    const containerd = { settings: { max_concurrent_downloads: 5 } };
    const after = await plan(stackFile(shape, { ...agent, kubernetes: { version }, containerd }));
    expect(changedCommands(before, after).sort()).toEqual([
      ...["cp1-prepare", "cp1-update", "cp2-prepare", "cp2-update"],
      ...["verify", "w1-prepare", "w1-update"],
    ]);
  });

  it("of the version prepares and updates all nodes, and lets etcd's hosts create a snapshot", async () => {
    expect((await changed({ version: "1.37.3" })).sort()).toEqual(
      [
        ...[...ofCluster, "check-members", "etcd-check-members", "w1-update"],
        // Both plans are those of a new cluster, whose workers have yet to join.
        "join-credentials",
        ...["cp1", "cp2", "w1"].flatMap((name) => [`${name}-preflight`, `${name}-prepare`]),
      ].sort(),
    );
  });
});

it("a new generation of a host runs all its steps again", async () => {
  const file = stackFile({ controlPlanes: 1, workers: 2 }, agent);
  const before = await plan(file);
  const workers = file.workers?.map((one) => (one.name === "w1" ? { ...one, generation: 2 } : one));
  const after = await plan({ ...file, workers });
  const ofHost = [...before.commands.keys()].filter((name) => name.startsWith("w1-"));
  expect(ofHost.length).toBeGreaterThan(5);
  expect(changedCommands(before, after).sort()).toEqual(["check-members", ...ofHost].sort());
});

describe("kubeadm's certificates", () => {
  it("are renewed when a certificate that nobody uses is due, which a preview shows", async () => {
    const certificates = { validityHours: 1000, earlyRenewalHours: 100 };
    const product = await cluster({ controlPlanes: 1, workers: 0 }, { certificates });
    const clock = product.get("tls:index/selfSignedCert:SelfSignedCert", "kubeadm-certificates");
    expect(clock.inputs).toMatchObject({ validityPeriodHours: 1000, earlyRenewalHours: 100 });
    expect(clock.options.ignoreChanges).toEqual([]);
    // It is valid until 2027-12-17T07:00:00Z (product.ts), and replaced 100 hours before.
    expect(standardInput(product.command("cp1-update")).parameters["CERTIFICATES_UNTIL"]).toBe(
      "2027-12-13T03:00:00.123Z",
    );
  });
});
