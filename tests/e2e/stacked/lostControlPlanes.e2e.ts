import { mkdtempSync, readFileSync } from "node:fs";
import path from "node:path";

import { ensureSystemPackages } from "../../../lab/build/systemPackages";
import { lines } from "../../../lab/output";
import { run } from "../../../lab/process";
import { pulumi } from "../../../lab/pulumi";
import { dropState } from "../../../lab/state";
import { nodes } from "../support/cluster/nodes";
import { eventually } from "../support/eventually";
import { wipe } from "../support/faults/machines";
import { expectAdvice, recover } from "../support/faults/recovery";
import { createSnapshot, restoring, runBackup, snapshotOn } from "../support/restore/backup";
import { objectStore, storeFolder, type ObjectStore } from "../support/restore/objectStore";
import {
  deploy,
  expectAvailable,
  forgetWritten,
  write,
  written,
} from "../support/restore/workload";
import { watchHost, type ProcessWatch } from "../support/secrets/processWatch";
import { stackedCluster } from "../support/suite/stackedCluster";
import { importState } from "../support/suite/stateCopy";
import { suite } from "../support/suite/suites";

const stacked = suite("stacked");
const controlPlanes = ["cp1", "cp2", "cp3"];
let store: ObjectStore;

let processes: ProcessWatch;

/** Fails if a command had the repository's password or the store's key in its arguments. */
async function expectNoSecretIn(watch: ProcessWatch): Promise<void> {
  const { commands } = await watch.stop();
  expect(commands).toMatch(/^restic /m);
  expect(commands).not.toMatch(/test-password|test-secret/);
}

/** Fetches the state with the manual's commands, from an archive of the store, whose buckets are plain folders. @returns its file. */
async function stateInRepository(archive: string): Promise<string> {
  await ensureSystemPackages(lines(), ["restic"]);
  const cwd = mkdtempSync(path.join(stacked.lab.directory, "store-"));
  const script = `base64 -d | tar -xz
    export RESTIC_REPOSITORY=$PWD/etcd RESTIC_PASSWORD=test-password RESTIC_CACHE_DIR=$PWD/cache
    NAME=$(restic snapshots --tag stack | grep -oE '[0-9]{8}T[0-9]{6}Z-e2e' | sort | tail -n 1)
    restic dump latest /$NAME-state.json --path /$NAME-state.json > state.json`;
  await run("bash", ["-eo", "pipefail", "-c", script], { cwd, input: archive });
  const file = path.join(cwd, "state.json");
  expect(readFileSync(file, "utf8")).not.toMatch(/PRIVATE KEY|test-password/);
  return file;
}

beforeAll(async () => {
  await stacked.ensureAnyCluster();
  await forgetWritten(stacked);
  store = await objectStore(stacked, "w1");
  await store.writeStackFile();
  processes = watchHost(stacked, "cp2");
  await stacked.pulumiUp();
});

describe("a backup repository in an object store", () => {
  it("has a password that only root on the etcd members can read; Pulumi's state has it encrypted", async () => {
    await expectNoSecretIn(processes);
    const search =
      "grep -rl test-password /etc /home /root /run /tmp /usr/local /var 2>/dev/null; journalctl | grep -c test-password";
    for (const name of ["lb", ...controlPlanes, "w1"]) {
      const found = await stacked.onHost(name, search);
      const file = "/var/lib/kubeadm-ha/backup.env\n";
      expect([name, found.stdout]).toEqual([
        name,
        `${controlPlanes.includes(name) ? file : ""}0\n`,
      ]);
    }
    expect(await stacked.outputOf("cp1", "stat -c '%a %U' /var/lib/kubeadm-ha/backup.env")).toBe(
      "600 root",
    );
    const { stdout } = await pulumi(stacked.lab, ["stack", "export"]);
    expect(stdout).toContain("schedule-backups");
    expect(stdout).not.toContain("test-password");
  });

  it("brings the objects and a Secret back after the loss of all machines and the state, although `backup` has never run", async () => {
    await write(stacked, "survivor");
    await stacked.kubectl("create secret generic survivor --from-literal=password=still-here");
    await snapshotOn(stacked, "cp3");
    const archive = await stacked.outputOf("w1", `tar -cz --xattrs -C ${storeFolder} . | base64`);
    await Promise.all(["lb", ...controlPlanes, "w1"].map((name) => wipe(stacked, name)));
    dropState(stacked.lab);
    // The store stands for one outside of the cluster, so it gets its data back.
    const unpack = `mkdir -p ${storeFolder} && base64 -d | tar -xz --xattrs -C ${storeFolder}`;
    await stacked.outputOf("w1", unpack, archive);
    store = await objectStore(stacked, "w1");

    await importState(stacked, await stateInRepository(archive));
    await store.writeStackFile(restoring({ reason: "everything lost" }));
    await stacked.pulumiUp();
    expect(await written(stacked)).toEqual(["survivor"]);
    const get = "get secret survivor -o 'go-template={{ .data.password | base64decode }}'";
    expect(await stacked.kubectl(get)).toBe("still-here");
    await stacked.kubectl("delete secret/survivor configmap/survivor");
    await stackedCluster(stacked).healthy();
  });

  it("has a copy of each member's snapshot, of Pulumi's state and of the stack file", async () => {
    await runBackup(stacked);
    // The first backups of the other members may still be running.
    const listed = await eventually(60, async () => {
      const list = await runBackup(stacked, "list");
      for (const name of controlPlanes) {
        expect(list).toMatch(
          new RegExp(`^\\d{8}T\\d{6}Z-${name}-r\\d+\\.db .* ${name}, repository$`, "m"),
        );
      }
      return list;
    });
    expect(listed).toMatch(/^\d{8}T\d{6}Z-e2e-state\.json .* repository$/m);
    expect(listed).toMatch(/^\d{8}T\d{6}Z-e2e-stack-file\.yaml .* repository$/m);
    // restic alone is enough to get them.
    const name = /^\S+-e2e-state\.json/m.exec(listed)?.[0] ?? "";
    const restic = `set -a; . /var/lib/kubeadm-ha/backup.env; restic --no-cache dump latest /${name} --path /${name}`;
    const { deployment } = JSON.parse(await stacked.outputOf("cp2", restic)) as {
      deployment: { resources: unknown[] };
    };
    expect(deployment.resources.length).toBeGreaterThan(40);
  });

  it("that does not answer is reported", async () => {
    await store.stop();
    await expect(runBackup(stacked)).rejects.toThrow(
      /the backup repository \S+ (does not answer|cannot be used)/,
    );
    await store.start();
    await runBackup(stacked);
  });
});

describe("a cluster whose control planes are all lost", () => {
  it("is restored from the repository on new machines; the worker and its pods stay", async () => {
    await deploy(stacked, "old");
    await write(stacked, "before");
    await createSnapshot(stacked);
    await write(stacked, "after");
    const before = await nodes(stacked);
    await Promise.all(controlPlanes.map((name) => wipe(stacked, name)));

    await expectAdvice(stacked, "restore");
    const watch = watchHost(stacked, "cp1");
    await recover(stacked, ["restore", "latest", "--yes"]);
    await expectNoSecretIn(watch);
    expect(await written(stacked)).toEqual(["before"]);
    expect(await stacked.stackOutput("health")).toMatchObject({ nodes: 4, etcdMembers: 3 });
    const after = await nodes(stacked);
    expect(after.get("w1")?.uid).toBe(before.get("w1")?.uid);
    await expectAvailable(stacked, "old");
    await deploy(stacked, "new");
    await stackedCluster(stacked).healthy();
  });
});
