import { execFileSync } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { warningsIn } from "../../../components/programs/warnings";
import { localStorageObjects } from "../../../config/addons/localStorage";
import { HostToPrepare } from "../../support/hostToPrepare";
import { PreflightHost } from "../../support/preflightHost";
import { succeeded } from "../../support/sandbox";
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
