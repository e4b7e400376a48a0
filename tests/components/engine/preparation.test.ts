import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";

import type { SpecInput } from "../../../config/schema/spec";
import { plan, standardInput, type Plan } from "../../support/product";
import { agent, hostKey, stackFile } from "../../support/stackFile";

const file = (more: Partial<SpecInput> = {}) =>
  stackFile({ controlPlanes: 1, workers: 1 }, { ...agent, ...more });
const withWorker = (changes: object) => file({ workers: [{ ...file().workers![0], ...changes }] });
const uploadOf = (product: Plan, host: string) =>
  product.get("command:remote:CopyToRemote", `${host}-upload`);
const uploads = (product: Plan) =>
  product.resources
    .filter(({ type }) => type === "command:remote:CopyToRemote")
    .map(({ name }) => name)
    .sort();
const bringsItsProgram = (product: Plan, host: string) =>
  /\nrun_step prepare-node\n$/.test(standardInput(product.command(`${host}-prepare`)).program);

describe("a host with SFTP", () => {
  let product: Plan;
  beforeAll(async () => (product = await plan(file())));

  it("gets its program as a file, whose digest the preparation is told", () => {
    const { inputs } = uploadOf(product, "w1");
    const text = readFileSync((inputs["source"] as { path: string }).path, "utf8");
    expect(text).toMatch(/\nrun_step prepare-node\n$/);
    expect(standardInput(product.command("w1-prepare")).parameters).toMatchObject({
      PROGRAM_FILE: inputs["remotePath"],
      PROGRAM_DIGEST: createHash("sha256").update(text).digest("hex"),
      PROGRAM_UPLOAD: "cluster-w1-upload",
    });
    expect(bringsItsProgram(product, "w1")).toBe(false);
  });

  it("gets it after its claim and before its preparation, with the hooks of a connection", () => {
    const upload = uploadOf(product, "w1");
    expect(upload.dependencies).toContain(product.command("w1-claim").urn);
    expect(product.command("w1-prepare").dependencies).toContain(upload.urn);
    expect(upload.secretInputs).toEqual(["connection"]);
    expect(upload.options).toMatchObject({
      beforeCreate: ["kubeadm-ha-contact-cluster"],
      onError: ["kubeadm-ha-connection-cluster"],
    });
  });

  it("is checked again whenever its program changes", () => {
    const digest = (step: string) =>
      standardInput(product.command(step)).parameters["PROGRAM_DIGEST"];
    expect(digest("w1-preflight")).toBe(digest("w1-prepare"));
  });

  it.each([
    { generation: 2 },
    { address: "192.168.1.150" },
    { ssh: { hostKey: hostKey("other") } },
  ])("gets it again as another machine: %j", async (changes) => {
    const path = (one: Plan) => uploadOf(one, "w1").inputs["remotePath"];
    const other = path(await plan(withWorker(changes)));
    expect(other).toMatch(/^\.kubeadm-ha-.{8}\.sh$/);
    expect(other).not.toBe(path(product));
  });
});

it.each([
  ["has no SFTP", "hostname w1"],
  ["has a login shell that prints something, which breaks SFTP", "Welcome\nsftp yes\nhostname w1"],
])("a host that %s gets its program on standard input", async (_, printed) => {
  const product = await plan(file(), { preflights: { w1: printed } });
  expect(uploads(product)).toEqual(["cp1-upload", "lb1-upload"]);
  expect(bringsItsProgram(product, "w1")).toBe(true);
});

it("with ssh.sftp: false nothing is uploaded", async () => {
  const product = await plan(file({ ssh: { ...agent.ssh, sftp: false } }));
  expect(uploads(product)).toEqual([]);
  expect(bringsItsProgram(product, "cp1")).toBe(true);
});

it("a preview, in which no preflight runs, shows the uploads", async () => {
  const product = await plan(file(), { preview: true });
  expect(uploads(product)).toEqual(["cp1-upload", "lb1-upload", "w1-upload"]);
});

describe("a host in maintenance", () => {
  // Without an engine Pulumi prints the program's warning about such a host.
  beforeAll(() => void jest.spyOn(console, "warn").mockImplementation(() => undefined));

  it("keeps the upload that it has", async () => {
    const product = await plan(withWorker({ maintenance: true }), { inState: ["w1-upload"] });
    expect(uploadOf(product, "w1").options).toMatchObject({
      ignoreChanges: ["*"],
      beforeCreate: ["kubeadm-ha-keep-maintenance-cluster"],
    });
  });

  it("gets no new one", async () => {
    expect(uploads(await plan(withWorker({ maintenance: true })))).not.toContain("w1-upload");
  });
});
