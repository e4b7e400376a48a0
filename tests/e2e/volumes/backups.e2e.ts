// docs/operate/volume-backups.md on a hardened cluster with the firewall. The load balancer's host has the bucket.
import { createHash } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";

import { parse } from "yaml";

import { veleroPrograms } from "../../../lab/build/recipes/velero";
import { containerName } from "../../../lab/hosts/containers";
import { podman } from "../../../lab/hosts/podman";
import { clusterStatus } from "../../../lab/pulumi";
import { postgresqlFolder, Session } from "../support/applications/psql";
import { eventually } from "../support/eventually";
import { powerOff, powerOn } from "../support/faults/machines";
import { say, Stages } from "../support/life/stages";
import { LocalReader } from "../support/manual/localReader";
import { volumeBackups } from "../support/manual/volumeBackups";
import { objectStore, storeFolder, storeKeys } from "../support/restore/objectStore";
import { small } from "../support/suite/smallCluster";
import {
  directoriesOn,
  nodeOf,
  openPostgres,
  postgresExample,
  withVolumes,
} from "../support/volumes/cluster";

const reader = new LocalReader(small);
const passed = path.join(small.lab.directory, "passed-backups.json");
// With kept hosts, a second run goes on after the stages that have passed.
if (process.env["KUBEADM_HA_KEEP"] !== "1") rmSync(passed, { force: true });
const stages = new Stages(passed, async () => {
  const questions = [
    "get pods,pvc,pv -A -o wide",
    "-n velero get backups,restores,podvolumebackups,podvolumerestores",
    "-n velero logs -l name=node-agent --tail 500 | grep -v level=info | tail",
    "-n velero logs -l deploy=velero --tail 500 | grep -v level=info | tail",
  ];
  return (await Promise.all(questions.map((one) => small.kubectl(one).catch(String)))).join("\n\n");
});

const psql = (query: string, namespace = "shop"): Promise<string> =>
  small.kubectl(`-n ${namespace} exec postgres-0 -c postgres -- psql app -Atc '${query}'`);

/** Real machines have shared mounts, which the agent needs. systemd leaves them out in a container. */
const shareMounts = (...nodes: string[]): Promise<unknown> =>
  Promise.all(nodes.map((node) => small.outputOf(node, "mount --make-rshared /")));

/** Follows the page's installation on the cluster of the stack file, which it creates if it is missing. */
async function installVelero(): Promise<void> {
  const page = volumeBackups.install();
  await reader.run(page.folder, page.crds, page.chart);
  const [crds, velero] = parse(page.settings).config.addons;
  crds.file = path.join(reader.project, crds.file);
  velero.chart.file = path.join(reader.project, velero.chart.file);
  const digest = createHash("sha256").update(readFileSync(velero.chart.file)).digest("hex");
  velero.chart.digest = `sha256:${digest}`;
  velero.chart.values.url = `http://${small.addressOf("lb")}:7070`;
  small.writeStackFile((stack) => {
    withVolumes(stack);
    stack.config["kubeadm-ha:addons"] = [crds, velero];
  });
  await reader.run(
    `echo ${storeKeys.AWS_ACCESS_KEY_ID} | ${page.keyId}`,
    `echo ${storeKeys.AWS_SECRET_ACCESS_KEY} | ${page.key}`,
    `echo test-password | ${page.password}`,
  );
  await shareMounts("w1", "w2");
  await small.pulumiUp();
  await reader.logIn();
}

async function newMachines(): Promise<void> {
  small.writeStackFile(withVolumes);
  await small.freshHosts();
  await objectStore(small, "lb");
  await small.outputOf("lb", `mkdir -p ${storeFolder}/volumes`);
}

/** @returns the shell's line that names the newest backup with the files. */
async function chooseBackup(): Promise<string> {
  const listed = await reader.run(volumeBackups.choose().list);
  return `backup=${listed.trim().split("\n").at(-1)?.split(" ")[0]}`;
}

/** Expects every row that was acknowledged before the backup began. */
async function expectSavedRows(namespace: string): Promise<void> {
  const saved = stages.resultOf("the backup") as number;
  const found = await psql(`select count(*) from orders where number <= ${saved}`, namespace);
  say(`${namespace} has ${found} of the ${saved} rows from before the backup`);
  expect(Number(found)).toBe(saved);
}

beforeAll(async () => {
  await reader.install(veleroPrograms);
  if (stages.has("Velero is installed")) await reader.logIn();
});

afterAll(() => (process.env["KUBEADM_HA_KEEP"] === "1" ? undefined : small.removeHosts()));

stages.add("Velero is installed", async () => {
  await stages.once("the machines", newMachines);
  await installVelero();
});

stages.add("PostgreSQL is backed up while a client writes", async () => {
  const page = volumeBackups.postgres();
  await stages.once("the database", async () => {
    writeFileSync(path.join(reader.project, "postgres.yaml"), postgresExample());
    const apply = page.apply.replace(/\S+$/, "postgres.yaml");
    await reader.run(page.namespace, page.secret, page.label, apply, page.ready);
  });
  await stages.once("the backup", async () => {
    await psql("drop table if exists orders; create table orders (number int)");
    const database = await openPostgres();
    // A new node port refuses connections for a moment.
    const address = small.addressOf("cp1");
    await eventually(30, () => small.outputOf("lb", `: </dev/tcp/${address}/${database.port}`));
    const session = new Session(await postgresqlFolder(), database, address);
    let rows = 0;
    const insert = (): Promise<unknown> => session.run(`insert into orders values (${++rows})`, 60);
    while (rows < 1000) await insert();
    const backup = { isOver: false };
    const backingUp = reader.run(page.backup).finally(() => (backup.isOver = true));
    while (!backup.isOver) await insert();
    session.close();
    expect(await backingUp).toContain("status: Completed");
    return 1000;
  });
});

stages.add("no worker has a token that leads to cluster-admin", async () => {
  const agent = "--as system:serviceaccount:velero:node-agent";
  const may = (what: string): Promise<string> =>
    small.kubectl(`auth can-i ${agent} ${what} || true`);
  expect(await may("list secrets -n shop")).toBe("no");
  expect(await may("create restores.velero.io -n velero")).toBe("no");
  const overrides = `'{"spec":{"nodeName":"cp1","serviceAccountName":"velero"}}'`;
  await expect(
    small.kubectl(`${agent} -n velero run other --image=any --overrides=${overrides}`),
  ).rejects.toThrow("only start pods on its own node");
  const frequency = `-p '{"spec":{"maintenanceFrequency":"1s"}}'`;
  await reader.run(
    `kubectl -n velero patch $(kubectl -n velero get backuprepositories -o name) --type merge ${frequency}`,
  );
  await eventually(360, () =>
    small.kubectl("-n velero wait jobs --all --for=condition=Complete --timeout=0"),
  );
  const columns = "-o custom-columns=:.spec.nodeName,:.spec.serviceAccountName --no-headers";
  expect(await small.kubectl(`-n velero get pods ${columns}`)).not.toMatch(/^w\d +velero$/m);
});

stages.add("a trial has the rows, and leaves the original alone", async () => {
  const page = volumeBackups.trial();
  const original = async (): Promise<string[]> => [
    await small.kubectl("-n shop get pods,pvc -o jsonpath='{..uid} {..volumeName} {..phase}'"),
    await psql("select count(*), pg_postmaster_start_time() from orders"),
  ];
  const before = await original();
  await reader.run(await chooseBackup(), page.restore, page.ready, page.query);
  await expectSavedRows("shop-trial");
  await psql("delete from orders", "shop-trial");
  await reader.run(page.remove);
  expect(await original()).toEqual(before);
});

stages.add("the database is back after its node's death, and the node keeps its data", async () => {
  const page = volumeBackups.deadNode();
  const dead = await nodeOf("postgres");
  const onDead = (command: string): string => command.replace("w1", dead);
  const good = await chooseBackup();
  await powerOff(small, dead);
  await eventually(180, async () =>
    expect((await clusterStatus(small.lab)).stdout).toMatch(
      /VolumesUnavailable[^]*shop\/data-postgres-0[^]*volume-backups\.md/,
    ),
  );
  await reader.run(`${onDead(page.declare)} --yes`);
  await eventually(120, async () => expect(await nodeOf("postgres")).toBe(""));

  // The page's list leaves out a backup that has skipped the volume. The alerts' metrics count that backup's warning.
  say(await reader.run(volumeBackups.postgres().backup));
  expect(await chooseBackup()).toBe(good);
  const server = await small.kubectl("-n velero get pods -l deploy=velero -o jsonpath={..podIP}");
  const metrics = await small.outputOf("cp1", `curl -s http://${server}:8085/metrics`);
  say(metrics.match(/^velero_backup_(warning|last)\w+\{schedule="daily".*/gm)?.join("\n") ?? "");
  expect(metrics).toMatch(/^velero_backup_last_successful_timestamp\{schedule="daily"\} /m);
  expect(metrics).toMatch(/^velero_backup_(warning_total.*"daily"\} 1|last_status.*"daily"\} 0)$/m);

  await reader.run(good, page.retain, page.remove, page.restore, page.ready, page.query);
  await expectSavedRows("shop");
  await powerOn(small, dead);
  await shareMounts(dead);
  await reader.run(onDead(page.end), "npx kubeadm-ha status --wait 3m", "sleep 60");
  expect(await directoriesOn(dead)).toEqual([
    "pvc_shop_data-postgres-0",
    "pvc_shop_dump-postgres-0",
  ]);
});

stages.add("the database is back after the loss of all machines", async () => {
  const page = volumeBackups.allLost();
  await stages.once("the new cluster", async () => {
    const bucket = path.join(reader.project, "bucket.tar");
    const store = `${containerName(small.lab.stack, "lb")}:/root/bucket.tar`;
    const tar = `tar --xattrs -C ${storeFolder} -f /root/bucket.tar`;
    await small.outputOf("lb", `${tar} -c volumes`);
    await podman(["cp", store, bucket]);
    await newMachines();
    await podman(["cp", bucket, store]);
    await small.outputOf("lb", `${tar} -x`);
    await installVelero();
  });
  const backup = await eventually(180, chooseBackup);
  await reader.run(backup, page.restore, page.ready, page.query);
  await expectSavedRows("shop");
});
