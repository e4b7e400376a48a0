// `kubeadm-ha volumes` under clients that write, on a hardened cluster with the firewall.
import path from "node:path";

import { attempt, type Result } from "../../../lab/process";
import { clusterStatus, productCommand } from "../../../lab/pulumi";
import { whileCommitting } from "../support/applications/committer";
import type { Database } from "../support/applications/psql";
import { eventually } from "../support/eventually";
import { runCommand } from "../support/faults/deadMachine";
import { isolate, reconnect } from "../support/faults/machines";
import { say } from "../support/life/stages";
import { createSnapshot, restoring } from "../support/restore/backup";
import { small } from "../support/suite/smallCluster";
import type { Edit } from "../support/suite/stackFile";
import {
  directoriesOn,
  nodeOf,
  openPostgres,
  postgresExample,
  volumesDirectory,
  withVolumes,
} from "../support/volumes/cluster";
import { ledgerManifest, whileAppending } from "../support/volumes/ledger";

let database: Database;
const claim = "shop/data-postgres-0";
const other = (node: string): string => (node === "w1" ? "w2" : "w1");
const volumes = (...words: string[]): Promise<Result> =>
  runCommand(small, ["volumes", ...words, ...(words[0] === "list" ? [] : ["--yes"])]);
const problems = async (): Promise<string> => (await clusterStatus(small.lab)).stdout;

async function succeed(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await volumes(...words);
  if (code !== 0) throw new Error(`volumes ${words.join(" ")} has failed:\n${stdout}${stderr}`);
  return stdout;
}

/** @returns all that the command has printed. */
async function fail(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await volumes(...words);
  say(`${stdout}${stderr}`);
  expect(code).toBe(1);
  return stdout + stderr;
}

/** Does something while clients write to both applications. */
function underClients(what: string, work: () => Promise<unknown>): Promise<unknown> {
  return whileCommitting(database, `${what}: PostgreSQL`, () =>
    whileAppending(small.addressOf("cp1"), what, work),
  );
}

async function killMoveAfter(action: string, moved: string, to: string): Promise<void> {
  const words = ["move", moved, "--to", to, "--yes"];
  const { program, args, options } = await productCommand(small.lab, "volumes", words);
  const killer = path.join(__dirname, "../support/volumes/killAfter.cjs");
  const env = { ...options.env, KILL_AFTER: action };
  const { code, stdout } = await attempt(program, ["--require", killer, ...args], {
    ...options,
    env,
  });
  expect({ isKilled: code > 1, isDone: stdout.includes("now on") }).toEqual({
    isKilled: true,
    isDone: false,
  });
}

/** Spares the next command the 45 seconds after which a killed command's lock expires. */
const freeLock = (): Promise<string> => small.kubectl("-n kube-system delete lease kubeadm-ha");

const writeStackFile = (edit: Edit): void =>
  small.writeStackFile((stack) => {
    withVolumes(stack);
    edit(stack);
  });

beforeAll(async () => {
  await small.ensureCluster(withVolumes);
  const secret = "create secret generic postgres --from-literal=password=test";
  if ((await small.kubectl("get namespace shop --ignore-not-found")) === "") {
    await small.kubectl("create namespace shop");
    await small.kubectl(`-n shop ${secret}`);
  }
  await small.kubectl("apply -f -", { input: `${postgresExample()}---${ledgerManifest}` });
  await small.kubectl("-n shop rollout status statefulset/postgres --timeout=110s");
  database = await openPostgres();
});

// No other scenario expects volumes, or the hardened profile.
afterAll(() => (process.env["KUBEADM_HA_KEEP"] === "1" ? undefined : small.removeHosts()));

it("a move carries links, holes, pipes, owners and attributes, and leaves nothing behind", async () => {
  const from = await nodeOf("ledger");
  const enter = `cd ${volumesDirectory}/pvc-*_ledger`;
  await small.outputOf(
    from,
    `${enter} && rm -rf odd && mkdir -m 2750 odd && cd odd && head -c 30M /dev/urandom >large && ln large hard && ln -s /etc/passwd out &&
     truncate -s 200M holes && mkfifo pipe && touch -d 2001-02-03T04:05:06.789 $'line\\nbreak' && chown -Rh 70000:70001 . && chmod 4755 large`,
  );
  const describe = `${enter} && find odd -printf '%p %y %m %U:%G %n %T@ %l\\n' | sort && du -k odd/holes`;
  const before = await small.outputOf(from, describe);
  await underClients("a move", async () =>
    say(await succeed("move", "shop/ledger", "--to", other(from))),
  );
  expect(await small.outputOf(other(from), describe)).toBe(before);
  expect(await directoriesOn(from)).not.toContainEqual(expect.stringMatching(/^\.|ledger/));
});

const steps = [
  "record",
  "put-aside",
  "stop",
  "receive",
  "digest-copy",
  "approve",
  "hand-over",
  "bind",
];

it.each([...steps, "activate", "restart", "await", "drop-source"])(
  "a move that is killed after %s is finished by the same command",
  async (action) => {
    // The applications take turns. PostgreSQL has two volumes.
    const [app, moved] =
      steps.indexOf(action) % 2 ? ["postgres", claim] : ["ledger", "shop/ledger"];
    const to = other(await nodeOf(app));
    await underClients(`killed after ${action}`, async () => {
      await killMoveAfter(action, moved, to);
      if (action === "stop") expect(await problems()).toContain(`volumes move ${moved} --to ${to}`);
      else await freeLock();
      if (action === "bind") expect(await fail("cancel", moved)).toContain("cannot be called off");
      await succeed("move", moved, "--to", to);
    });
    expect(await nodeOf(app)).toBe(to);
    const left = [...(await directoriesOn("w1")), ...(await directoriesOn("w2"))].sort();
    expect(left).toEqual([
      "pvc_shop_data-postgres-0",
      "pvc_shop_dump-postgres-0",
      "pvc_shop_ledger",
    ]);
  },
);

it.each(["stop", "hand-over"])(
  "a move that is killed after %s can be called off",
  async (action) => {
    const from = await nodeOf("postgres");
    await underClients(`called off after ${action}`, async () => {
      await killMoveAfter(action, claim, other(from));
      await freeLock();
      expect(await succeed("cancel", claim)).toContain("called off");
    });
    expect(await nodeOf("postgres")).toBe(from);
    expect(await directoriesOn(other(from))).not.toContainEqual(expect.stringMatching(/^\./));
  },
);

it("a target that becomes unreachable in the middle calls the move off", async () => {
  await succeed("move", "shop/ledger", "--to", await nodeOf("postgres"));
  const from = await nodeOf("postgres");
  const to = other(from);
  // SSH reaches the lab's hosts past their network.
  const ssh = (verb: string): Promise<string> =>
    small.outputOf(to, `systemctl ${verb} ssh; pkill -KILL -x sshd || true`);
  await underClients("an unreachable target", async () => {
    let cut: Promise<unknown> = Promise.resolve();
    const onLine = (line: string): void => {
      if (line.includes("stopping the pods")) cut = Promise.all([isolate(small, to), ssh("stop")]);
    };
    const moving = runCommand(small, ["volumes", "move", claim, "--to", to, "--yes"], { onLine });
    const { code, stderr } = await moving.finally(async () => {
      await cut;
      await Promise.all([reconnect(small, to), ssh("start")]);
    });
    say(stderr);
    expect(code).toBe(1);
    expect(stderr).toMatch(new RegExp(`${to}: cannot connect by SSH[^]*called off`));
  });
  expect(await nodeOf("postgres")).toBe(from);
  await small.kubectl(`wait node/${to} --for=condition=Ready --timeout=100s`);
});

describe("a disk of its own", () => {
  let node: string;
  const fill = (mib: number): Promise<string> =>
    small.outputOf(node, `fallocate -l ${mib}M ${volumesDirectory}/.filler`);

  beforeAll(async () => {
    node = other(await nodeOf("postgres"));
    await small.outputOf(
      node,
      `mkdir -p ${volumesDirectory} && echo 'volumes ${volumesDirectory} tmpfs size=400m,mode=0750,nofail 0 0' >>/etc/fstab &&
       systemctl daemon-reload && mount ${volumesDirectory} && systemctl restart kubelet`,
    );
  });
  afterAll(() =>
    small.outputOf(
      node,
      `umount ${volumesDirectory}; sed -i '/^volumes /d' /etc/fstab; systemctl daemon-reload; rm -f ${volumesDirectory}/.not-mounted`,
    ),
  );

  it("is refused as a target if it is too small, and calls the move off if it fills", async () => {
    await fill(390);
    expect(await fail("move", claim, "--to", node)).toContain(`${node} has room for 10 MiB`);
    await small.outputOf(node, `rm ${volumesDirectory}/.filler`);
    await underClients("a full disk", async () => {
      let filled: Promise<unknown> = Promise.resolve();
      const onLine = (line: string): void => {
        if (line.includes("stopping the pods")) filled = fill(390);
      };
      const words = ["volumes", "move", claim, "--to", node, "--yes"];
      const { code, stderr } = await runCommand(small, words, { onLine });
      await filled;
      say(stderr);
      expect(code).toBe(1);
      expect(stderr).toMatch(/no space left on device[^]*called off/i);
    });
    expect(await directoriesOn(node)).toEqual([".filler"]);
    await small.outputOf(node, `rm ${volumesDirectory}/.filler`);
  });

  it("has its largest claims named by status when it fills", async () => {
    await succeed("move", "shop/ledger", "--to", node);
    await fill(350);
    expect(await problems()).toMatch(
      /DiskSpaceLow[^]*its largest claims are shop\/ledger \(30 MiB\)/,
    );
    await small.outputOf(node, `rm ${volumesDirectory}/.filler`);
    await succeed("move", "shop/ledger", "--to", other(node));
  });

  it("lets no volume onto the root disk while it is not mounted", async () => {
    await small.outputOf(node, `umount ${volumesDirectory}`);
    expect(await problems()).toContain("VolumeDiskMissing");
    expect(await fail("move", claim, "--to", node)).toContain("has not mounted the disk");
    const annotations = { "volume.kubernetes.io/selected-node": node };
    const wanted = {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: "new", namespace: "shop", annotations },
      spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
    };
    await small.kubectl("create -f -", { input: JSON.stringify(wanted) });
    const helper =
      "-n kube-system logs $(kubectl --kubeconfig /etc/kubernetes/admin.conf -n kube-system get pods -o name | grep helper-pod)";
    await eventually(60, async () =>
      expect(await small.kubectl(helper)).toContain("is not mounted"),
    );
    expect(await directoriesOn(node)).toEqual([".not-mounted"]);
    await small.kubectl("-n shop delete pvc new");
  });
});

it("after a restore of etcd from before a move, one command binds the claim again", async () => {
  const from = await nodeOf("ledger");
  const snapshot = await createSnapshot(small);
  await underClients("a move and a restore", async () => {
    await succeed("move", "shop/ledger", "--to", other(from));
    writeStackFile(restoring({ from: snapshot, reason: snapshot, evenIfHealthy: true }));
    await small.pulumiUp();
    await eventually(120, async () =>
      expect(await small.kubectl("-n shop describe pods -l app=ledger")).toMatch(
        /FailedMount.*does not exist/,
      ),
    );
    const command = `volumes move shop/ledger --to ${other(from)}`;
    expect(await fail("list")).toMatch(new RegExp(`restore of etcd\\n.*${command}`));
    expect(await succeed(...command.split(" ").slice(1))).toContain("has the data already");
  });
  await succeed("list");
});

it("a node with volumes is emptied and removed", async () => {
  for (const moved of [claim, "shop/ledger"]) await succeed("move", moved, "--to", "w2");
  const withoutW2: Edit = ({ config }) => void config["kubeadm-ha:workers"].pop();
  await underClients("emptying and removing a node", async () => {
    writeStackFile(withoutW2);
    expect(await small.failingUp()).toContain("`kubeadm-ha volumes empty w2`");
    writeStackFile(() => undefined);
    await small.pulumiUp();
    const { moves } = JSON.parse(await succeed("empty", "w2", "--dry-run", "--json"));
    expect(moves).toMatchObject([
      { claims: [claim, "shop/dump-postgres-0"], to: "w1" },
      { claims: ["shop/ledger"], to: "w1" },
    ]);
    say(await succeed("empty", "w2"));
    writeStackFile(withoutW2);
    await small.pulumiUp();
  });
  expect(await directoriesOn("w2")).toEqual([]);
  // The provisioner deletes the directory at its new place.
  await small.kubectl("-n shop delete deployment,pvc ledger");
  await eventually(60, async () => expect(await directoriesOn("w1")).toHaveLength(2));
});
