import { mkdtempSync, rmSync } from "node:fs";
import os from "node:os";
import { join } from "node:path";

import { load } from "js-yaml";

import { validate } from "../../config/checks/validate";
import { weakenedControls } from "../../config/presets/weakenedControls";
import type { SpecInput } from "../../config/schema/spec";
import { furnishHome, productionKeys, withDownloadsAtHome } from "../support/examplesHome";
import { plan, standardInput, valueOf, type Plan } from "../support/product";
import { committedStackFiles, inputOf } from "../support/stackFiles";

const files = committedStackFiles("examples");
/** A home with all files that the examples name, and with the keys of all their hosts. */
const home = mkdtempSync(join(os.tmpdir(), "kubeadm-ha-examples-"));

beforeAll(() => {
  jest.spyOn(os, "homedir").mockReturnValue(home);
  furnishHome(home);
});
afterAll(() => {
  jest.restoreAllMocks();
  rmSync(home, { recursive: true });
});

/** The secret that the examples' backup repositories need. */
const secrets = { backupCredentials: "RESTIC_PASSWORD=password\nSFTP_PRIVATE_KEY=key\n" };
/** An example's resources as `pulumi up` registers them: unlike in a preview, all standard inputs are known. */
const up = (name: string): Promise<Plan> =>
  plan(inputOf(join("examples", `Pulumi.${name}.yaml`)), { secrets });
/** The SSH connection of a Command. */
const connection = (product: Plan, command: string): unknown =>
  product.command(command).inputs["connection"];

it.each(files)("%s is valid, and a preview shows the joins of its nodes", async (path) => {
  const input = (load(withDownloadsAtHome(path)) as { config: SpecInput }).config;
  expect(validate(input)).toMatchObject({ ok: true });
  const { commands, outputs } = await plan(input, { preview: true, secrets });
  const names = [...input.controlPlanes, ...(input.workers ?? [])].map(({ name }) => name);
  expect(
    (await valueOf(outputs.inventory)).hosts.flatMap(({ name, role }) =>
      role === "control-plane" || role === "worker" ? [name] : [],
    ),
  ).toEqual(names);
  for (const name of names) expect([...commands.keys()]).toContain(`${name}-join`);
});

it.each(files.filter((path) => !path.includes("kubeadm-guide")))(
  "%s has the settings for production",
  (path) => expect(Object.keys(inputOf(path))).toEqual(expect.arrayContaining([...productionKeys])),
);

it("oidc's login weakens no control of the hardened profile", () => {
  const result = validate({ ...inputOf("examples/Pulumi.oidc.yaml"), monitoring: undefined });
  expect(result.ok && weakenedControls(result.spec, {})).toEqual([]);
});

it("three-vms connects through a jump host, and uses the platform's load balancer", async () => {
  const product = await up("three-vms");
  expect(product.outputs.endpoint).toBe("https://api.example.com:6443");
  expect(connection(product, "vm2-join")).toMatchObject({
    host: "10.0.1.12",
    user: "debian",
    proxy: { host: "jump.example.com", user: "jumper" },
  });
});

it("three-machines has load balancers, control planes and workloads on the same hosts, and a virtual IP", async () => {
  const product = await up("three-machines");
  expect(product.outputs.endpoint).toBe("https://192.168.1.9:8443");
  for (const name of ["node1", "node2", "node3"]) {
    const { PACKAGES = "", SERVICES } = standardInput(
      product.command(`${name}-prepare`),
    ).parameters;
    expect(PACKAGES.split(" ")).toEqual(expect.arrayContaining(["haproxy", "conntrack"]));
    expect(SERVICES).toBe("haproxy keepalived prometheus-node-exporter");
    expect(product.waitsFor(`${name}-firewall`)).toContain(`${name}-prepare`);
    expect(product.waitsFor(`${name}-configure`)).toContain(`${name}-firewall`);
  }
  expect(standardInput(product.command("reconcile-members")).parameters["CONTROL_PLANES"]).toBe(
    "node1 schedulable\nnode2 schedulable\nnode3 schedulable\n",
  );
});

it("bare-metal uses one network for SSH and another one for the cluster", async () => {
  const product = await up("bare-metal");
  expect(product.outputs.endpoint).toBe("https://172.20.0.9:6443");
  expect(product.outputs.etcdEndpoints).toEqual(
    [31, 32, 33].map((last) => `https://172.20.0.${last}:2379`),
  );
  expect(connection(product, "cp2-join")).toMatchObject({ host: "10.9.0.12" });
  expect(standardInput(product.command("cp2-join")).parameters["KUBEADM_CONFIG"]).toContain(
    "172.20.0.12",
  );
});

it("air-gapped gets everything from its mirror", async () => {
  const product = await up("air-gapped");
  expect(product.outputs.endpoint).toBe("https://api.vault.example:6443");
  expect(standardInput(product.command("etcd1-prepare")).parameters["ETCD_SOURCE"]).toMatch(
    /^http:\/\/10\.50\.0\.5\/files/,
  );
  const texts = JSON.stringify([...product.commands.values()].map(({ inputs }) => inputs["stdin"]));
  expect(texts).not.toMatch(/pkgs\.k8s\.io|github\.com\/etcd-io\/etcd\/releases/);
});
