import { execFileSync, spawnSync } from "node:child_process";
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { factsIn } from "../../../cli/shared/health/facts";
import { scriptsPath } from "../../../components/programs/bundle";
import { warningsIn } from "../../../components/programs/warnings";
import { localStorageObjects } from "../../../config/addons/localStorage";
import { HostToPrepare } from "../../support/hostToPrepare";
import { PreflightHost } from "../../support/preflightHost";
import { Sandbox, succeeded } from "../../support/sandbox";
import { specOf } from "../../support/spec";
import { stackFile } from "../../support/stackFile";

const VOLUMES_DIRECTORY = "/var/lib/local-storage";

describe("the preparation of a node", () => {
  let host: HostToPrepare;
  beforeEach(() => {
    host = new HostToPrepare();
    host.write(`${VOLUMES_DIRECTORY}/pvc-1_shop_data/file`, "kept");
  });
  afterEach(() => host.remove());

  it("closes the directory with the volumes that exist", () => {
    expect(host.prepare({ VOLUMES_DIRECTORY })).toEqual(succeeded);
    expect(host.mode(VOLUMES_DIRECTORY)).toBe("750");
  });

  it("lets the kubelet's service look for the volumes' disk at each start", () => {
    host.prepare({ VOLUMES_DIRECTORY });
    const { stdout } = host.run(["grep", "-rh", "mark_below_disk", "/etc/systemd/system"], "");
    expect(stdout).toMatch(/^ExecStartPre=-.* mark_below_disk \/var\/lib\/local-storage'\n$/);
  });

  it("leaves a directory with other contents open", () => {
    host.write(`${VOLUMES_DIRECTORY}/website/index.html`, "");
    expect(host.prepare({ VOLUMES_DIRECTORY })).toEqual(succeeded);
    expect(host.mode(VOLUMES_DIRECTORY)).toBe("755");
  });
});

it("the preflight warns of a directory that stays open", () => {
  const host = new PreflightHost();
  const warnings = () => warningsIn(host.preflight({ VOLUMES_DIRECTORY }).stdout);
  try {
    host.write(`${VOLUMES_DIRECTORY}/pvc-1_shop_data/file`, "kept");
    expect(warnings()).toEqual([]);
    host.write(`${VOLUMES_DIRECTORY}/website/index.html`, "");
    expect(warnings()).toEqual([expect.stringContaining("stays open")]);
  } finally {
    host.remove();
  }
});

it.each([
  ["lost+found", "750"],
  ["website", "755"],
])("beside %s, the helper pod leaves the directory with the mode %s", (other, mode) => {
  const directory = mkdtempSync(join(tmpdir(), "kubeadm-ha-volumes-"));
  chmodSync(directory, 0o755);
  mkdirSync(join(directory, other));
  const objects: any[] = localStorageObjects(specOf(stackFile()), directory);
  const VOL_DIR = join(directory, "pvc-1_shop_data");
  const { setup } = objects.find(({ kind }) => kind === "ConfigMap").data;
  execFileSync("sh", ["-c", setup], { env: { ...process.env, VOL_DIR } });
  const modes = [directory, VOL_DIR].map((file) => (statSync(file).mode & 0o777).toString(8));
  rmSync(directory, { recursive: true });
  expect(modes).toEqual([mode, "777"]);
});

it("the helper pod neither creates nor deletes a volume while the disk is missing", () => {
  const directory = mkdtempSync(join(tmpdir(), "kubeadm-ha-volumes-"));
  const objects: any[] = localStorageObjects(specOf(stackFile()), directory);
  const { setup, teardown } = objects.find(({ kind }) => kind === "ConfigMap").data;
  const run = (script: string, name: string): unknown[] => {
    const env = { ...process.env, VOL_DIR: join(directory, name) };
    const { status, stderr } = spawnSync("sh", ["-c", script], { env, encoding: "utf8" });
    return [status, stderr, readdirSync(directory).sort()];
  };
  try {
    run(setup, "pvc-1");
    writeFileSync(join(directory, ".not-mounted"), "/srv is not mounted");
    const refused = [1, "/srv is not mounted", [".not-mounted", "pvc-1"]];
    expect([run(setup, "pvc-2"), run(teardown, "pvc-1")]).toEqual([refused, refused]);
    rmSync(join(directory, ".not-mounted"));
    expect(run(teardown, "pvc-1")).toEqual([0, "", []]);
  } finally {
    rmSync(directory, { recursive: true });
  }
});

describe("on a node", () => {
  let host: Sandbox;
  beforeEach(() => {
    host = new Sandbox();
    host.mountRoot();
    host.installScripts("worker");
    host.write("/srv/volumes/pvc-1_shop_data/file", "");
  });
  afterEach(() => host.remove());

  it.each([
    ["a disk above it", "/srv", "mount -t tmpfs none /srv", false, true],
    ["a disk at it", "/srv/volumes", "mount -t tmpfs none /srv/volumes", false, true],
    [
      "a link to a disk",
      "/data",
      "mkdir /data; mount -t tmpfs none /data; rm -r /srv; ln -s data /srv",
      false,
      true,
    ],
    ["a disk that is missing now", "/srv", ":", true, true],
    ["no disk of its own", "/", ":", false, false],
    [
      "the kubelet's disk",
      "/srv",
      "mount -t tmpfs none /srv; ln -s /srv/kubelet /var/lib/kubelet",
      false,
      false,
    ],
    ["a mount on itself", "/srv", "mount --bind /srv /srv", false, false],
  ])(
    "a directory with %s is only marked if its disk can be missing",
    (_, disk, mounts, now, later) => {
      host.stub("systemd-escape", 'echo "$3"');
      host.stub("systemctl", `if [[ $4 == ${disk} ]]; then echo loaded; else echo not-found; fi`);
      // As the kubelet's service does, this loads one file.
      const script = `${mounts}; source ${scriptsPath}/shared/local-volumes.sh; mark_below_disk /srv/volumes
      lacks_volume_disk /srv/volumes && echo true || echo false`;
      expect(host.run(["bash", "-ec", script], "")).toEqual({ ...succeeded, stdout: `${now}\n` });
      // The mounts have ended with that program.
      expect(host.has("/srv/volumes/.not-mounted")).toBe(later);
    },
  );

  function observe(PARTS: string, role: "worker" | "load-balancer" = "worker") {
    const unused = { BACKEND: "", VIRTUAL_IP: "", NODE_NAMES: "", NETWORK_PODS: "" };
    const own = { HOST_NAME: "w1", ADDRESS: "192.168.1.31", VOLUMES_DIRECTORY: "/srv/volumes" };
    host.stub("systemctl", "exit 3");
    host.write("/var/lib/kubeadm-ha/marker", `cluster=c1\nname=w1\nrole=${role}\n`);
    const { code, stdout, stderr } = host.step("observe", { ...own, ...unused, PARTS }, role);
    expect([code, stderr]).toEqual([0, ""]);
    return factsIn(stdout);
  }

  it("status lists the volumes' directories", () => {
    host.write("/srv/volumes/other/file", "");
    expect(observe("waiting").volumeDirectories).toEqual(["pvc-1_shop_data"]);
    host.delete("/srv/volumes");
    expect(observe("waiting").volumeDirectories).toEqual([]);
  });

  it("status reads the volumes' file system, and whether their disk is missing", () => {
    host.stub(
      "df",
      `if [[ $1 == --output=target ]]; then printf 'Mounted on\\n/srv\\n'
      elif [[ $* == *' /srv/volumes' ]]; then printf 'Used Avail Inodes IFree Mounted on\\n90 10 5 4 /srv\\n'; fi`,
    );
    const facts = observe("waiting");
    expect(facts).toMatchObject({ volumeMount: "/srv", disks: [{ mount: "/srv", freeKib: 10 }] });
    expect(facts).not.toHaveProperty("volumeDiskMissing");
    host.write("/srv/volumes/.not-mounted", "");
    expect(observe("waiting").volumeDiskMissing).toBe(true);
    expect(observe("waiting", "load-balancer")).not.toHaveProperty("volumeMount");
  });

  it("status reads the five largest claims, unless the count is cut short", () => {
    for (const i of [3, 6, 2, 5, 4])
      host.write(`/srv/volumes/pvc-${i}_shop_c${i}/file`, "x".repeat(i * 65_536));
    host.write("/srv/volumes/pvc-7_shop_no claim/file", "x".repeat(2 ** 20));
    expect(observe("volumes")).toEqual({
      largestVolumes: [6, 5, 4, 3, 2].map((i) => ({
        claim: `shop/c${i}`,
        kib: expect.closeTo(i * 64, -1.5),
      })),
    });
    host.stub("du", "printf '4\\t/srv/volumes/pvc-1_shop_data\\n'; exit 124");
    expect(observe("volumes")).toEqual({});
  });
});
