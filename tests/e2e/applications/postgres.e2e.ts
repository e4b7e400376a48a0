// PostgreSQL with synchronous replication takes commits on the README's three machines, through every kind of planned change.
//
// After a run with KUBEADM_HA_KEEP=1, one test runs again on the same cluster with:
//
//   KUBEADM_HA_KEEP=1 lab/with-node.sh npx jest --config jest.e2e.config.mjs applications/postgres -t 'kubelet setting'
//
// Only the upgrade needs new hosts for that, which a run without the variable creates.
import { existsSync, readFileSync } from "node:fs";
import path from "node:path";

import { load } from "js-yaml";

import { listHosts } from "../../../lab/hosts/containers";
import { run } from "../../../lab/process";
import { productCommand, pulumi } from "../../../lab/pulumi";
import { cloudNativePgAddon, localPathAddon } from "../support/applications/addons";
import { whileCommitting } from "../support/applications/committer";
import { ensurePostgres, expectPostgresWhole, switchOver } from "../support/applications/postgres";
import type { Database } from "../support/applications/psql";
import { keyReplacement } from "../support/cluster/credentials";
import { nodes } from "../support/cluster/nodes";
import { whileHostsReboot } from "../support/faults/maintenance";
import { bootsOf } from "../support/faults/reboots";
import { kubernetes, read, save, type Edit } from "../support/suite/stackFile";
import { machines, three, threeMachines } from "../support/suite/threeMachines";
import { kubernetesVersion } from "../support/upgrade";

const [first, target] = ["1.33.4", "1.34.3"];
const keepsHosts = process.env["KUBEADM_HA_KEEP"] === "1";
const { stackFile } = three.lab;
let database: Database;

jest.setTimeout(3600 * 1000);

/** Edits the stack file as it is, so that no test depends on which others have run. */
function edit(change: Edit): void {
  const stack = read(stackFile);
  change(stack);
  save(stackFile, stack);
}

/** With the time, so that a pause can be traced to what the run did then. */
function onLine(line: string): void {
  process.stdout.write(`${new Date().toISOString().slice(11, 19)} ${line}\n`);
}

/** Runs `pulumi up`, with more time than other scenarios need, and prints its lines as they come. @throws if it fails. */
async function up(): Promise<void> {
  const args = ["up", "--yes", "--skip-preview", "--non-interactive", "--color", "never"];
  const { code, stdout, stderr } = await pulumi(three.lab, args, { onLine, timeout: 3000 });
  if (code !== 0) throw new Error(`pulumi up ended with ${code}:\n${stdout}${stderr}`);
}

/** The same for a command of kubeadm-ha. */
async function kubeadmHa(name: string, ...args: string[]): Promise<void> {
  const { program, args: all, options } = await productCommand(three.lab, name, args);
  await run(program, all, { ...options, onLine, timeout: 3000 });
}

/** The time until PostgreSQL is whole again belongs to the change. */
function measured(what: string, work: () => Promise<unknown>): Promise<unknown> {
  return whileCommitting(database, what, async () => {
    await work();
    await expectPostgresWhole(three);
  });
}

async function hasKeptCluster(): Promise<boolean> {
  if (!keepsHosts || !existsSync(stackFile)) return false;
  const hasHosts = (await listHosts()).some(({ stack }) => stack === three.lab.stack);
  return hasHosts && readFileSync(stackFile, "utf8").includes("name: cloudnative-pg");
}

beforeAll(async () => {
  if (await hasKeptCluster()) {
    await three.addHosts();
  } else {
    const addons = [await localPathAddon(), await cloudNativePgAddon()];
    three.writeStackFile((stack) => {
      threeMachines(stack);
      kubernetesVersion(first)(stack);
      stack.config["kubeadm-ha:addons"] = addons;
    });
    three.writeMachines();
    await three.freshHosts();
  }
  // Kept hosts get today's scripts.
  await up();
  database = await ensurePostgres(three, machines);
  // The manual's command comes only now, because it needs the operator.
  const page = readFileSync(path.join(__dirname, "../../../docs/operate/applications.md"), "utf8");
  const [, example = ""] = /```yaml\n([^`]*name: postgres[^`]*)```/.exec(page) ?? [];
  const { afterNode } = (load(example) as any).config.kubernetes.rollout;
  const before = readFileSync(stackFile, "utf8");
  edit(kubernetes({ rollout: { afterNode } }));
  if (readFileSync(stackFile, "utf8") !== before) await up();
});

// The next scenarios expect another version of Kubernetes, and no add-ons.
afterAll(async () => {
  if (!keepsHosts) await three.removeHosts();
});

describe("PostgreSQL loses no acknowledged commit", () => {
  it("in a switchover by hand", async () => {
    await measured("a switchover by hand", () => switchOver(three));
  });

  it("when a kubelet setting changes", async () => {
    const maxPodsOf = async (node: string): Promise<number> =>
      JSON.parse(await three.kubectl(`get --raw /api/v1/nodes/${node}/proxy/configz`)).kubeletconfig
        .maxPods;
    const maxPods = (await maxPodsOf("cp1")) + 1;
    edit(kubernetes({ kubelet: { maxPods } }));
    await measured("a kubelet setting", up);
    expect(await Promise.all(machines.map(maxPodsOf))).toEqual(machines.map(() => maxPods));
  });

  it("in a maintenance that reboots every machine", async () => {
    const before = await bootsOf(three, machines);
    await measured("a maintenance with reboots", () =>
      whileHostsReboot(three, () => kubeadmHa("maintenance", "--reboot", "always", "--yes")),
    );
    const after = await bootsOf(three, machines);
    expect(machines.filter((_, i) => after[i] !== before[i])).toEqual(machines);
  });

  it("in a minor upgrade", async () => {
    const versions = async () => [...(await nodes(three)).values()].map(({ version }) => version);
    expect(await versions()).toContain(`v${first}`);
    await measured("a minor upgrade", () => kubeadmHa("upgrade", target, "--yes"));
    expect(await versions()).toEqual(machines.map(() => `v${target}`));
  });

  it("in a replacement of all keys", async () => {
    const inPhase = (phase: string): Promise<unknown> => {
      edit(({ config }) => void (config["kubeadm-ha:keys"] = { replace: { phase } }));
      return measured(`the keys' phase ${phase}`, up);
    };
    const ca = () => three.outputOf("cp1", "cat /etc/kubernetes/pki/ca.crt");
    const formerCa = await ca();
    // On kept hosts, a replacement that has failed goes on in its phase.
    const begun = (read(stackFile).config["kubeadm-ha:keys"] as any)?.replace.phase ?? "trust";
    if (begun === "trust") {
      await inPhase("trust");
      await measured("restart-pods", () => kubeadmHa("restart-pods", "--yes"));
      expect((await keyReplacement(three)).pods).toEqual([]);
    }
    if (begun !== "drop") await inPhase("switch");
    await inPhase("drop");
    expect(begun === "drop" || (await ca()) !== formerCa).toBe(true);
    edit(({ config }) => void delete config["kubeadm-ha:keys"]);
    await up();
    // The operator and the instances must still reach the API for this.
    await measured("a switchover with the new keys", () => switchOver(three));
  });
});
