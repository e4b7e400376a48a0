import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { configParameters } from "../../components/render/kubernetes/containerd";
import { containerdPackage } from "../../lab/build/recipes/containerdPackages";
import { buildFirst } from "../support/builtPrograms";
import { HostToPrepare } from "../support/hostToPrepare";
import { succeeded } from "../support/sandbox";

const folderOf = buildFirst([containerdPackage]);
const unpacked = mkdtempSync(join(tmpdir(), "kubeadm-ha-containerd-"));
beforeAll(() => {
  const folder = folderOf(containerdPackage);
  const deb = readdirSync(folder).find((name) => name.endsWith(".deb")) ?? "";
  execFileSync("dpkg-deb", ["--extract", join(folder, deb), unpacked]);
});
afterAll(() => rmSync(unpacked, { recursive: true }));

let host: HostToPrepare;
beforeEach(() => {
  host = new HostToPrepare();
  host.mount(join(unpacked, "usr/bin"), "/opt/real");
  host.stub("containerd", 'exec /opt/real/containerd "$@"');
});
afterEach(() => host.remove());

const dropIn = "/etc/containerd/conf.d/99-nvidia.toml";

/** All settings, as the real containerd reads them. */
function dump(file = "/etc/containerd/config.toml"): string {
  const { code, stdout, stderr } = host.run(
    ["/opt/real/containerd", "-c", file, "config", "dump"],
    "",
  );
  expect([code, stderr]).toEqual([0, ""]);
  return stdout;
}

/** A setting from each part of the CRI's section. */
const settings = configParameters({
  restrict_oom_score_adj: true,
  max_concurrent_downloads: 7,
  image_pull_progress_timeout: "9m0s",
  stream_idle_timeout: "1h0m0s",
  cni: { bin_dir: "/opt/other", max_conf_num: 2 },
  registry: { headers: { "User-Agent": ["ours"] } },
  containerd: {
    snapshotter: "native",
    discard_unpacked_layers: true,
    default_runtime_name: "kata",
    runtimes: { kata: { runtime_type: "io.containerd.kata.v2", sandbox_mode: "shim" } },
  },
});

const runtime = (plugin: string): string =>
  `[plugins.'${plugin}'.containerd.runtimes.nvidia]\nruntime_type = 'io.containerd.runc.v2'\n`;

it("containerd 2 reads our version 3 as the same settings that it makes of our version 2", () => {
  host.write("/tmp/2.toml", settings.CONTAINERD_CONFIG);
  host.write("/tmp/3.toml", settings.CONTAINERD_2_CONFIG);
  expect(dump("/tmp/3.toml")).toBe(dump("/tmp/2.toml"));
  expect(dump("/tmp/3.toml")).toContain("max_concurrent_downloads = 7");
});

it.each([
  ["a copy of the whole configuration", () => dump() + runtime("io.containerd.cri.v1.runtime")],
  ["version 3", () => `version = 3\n${runtime("io.containerd.cri.v1.runtime")}`],
  ["version 2", () => `version = 2\n${runtime("io.containerd.grpc.v1.cri")}`],
])("a drop-in with %s adds its runtime to our settings", (_, text) => {
  expect(host.prepare(settings)).toEqual(succeeded);
  host.write(dropIn, text());
  expect(host.prepare(settings)).toEqual(succeeded);
  for (const part of ["runtimes.nvidia]", "SystemdCgroup = true", "max_concurrent_downloads = 7"]) {
    expect(dump()).toContain(part);
  }
});

it("a drop-in may add to a list, and one that undoes a setting is refused with the setting's name", () => {
  const table = "version = 3\n[plugins.'io.containerd.cri.v1.runtime'.cni]\n";
  host.write(dropIn, `${table}bin_dirs = ['/opt/other', '/opt/more']\n`);
  expect(host.prepare(settings)).toEqual(succeeded);
  host.write(dropIn, `${table}max_conf_num = 1\n`);
  expect(host.prepare(settings).stderr).toContain(
    "undoes settings of kubeadm-ha: plugins.io.containerd.cri.v1.runtime.cni.max_conf_num\n",
  );
});
