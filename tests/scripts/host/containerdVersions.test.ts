import { configParameters } from "../../../components/render/kubernetes/containerd";
import { DriftCheck, withBaseline } from "../../support/drift";
import { HostToPrepare } from "../../support/hostToPrepare";
import { succeeded } from "../../support/sandbox";

const file = "/etc/containerd/config.toml";
const unit = "/etc/systemd/system/containerd.service.d";

let host: HostToPrepare;
beforeEach(() => (host = new HostToPrepare()));
afterEach(() => host.remove());

const install = (version: string): void => host.write("/tmp/containerd-version", version);
const versionOfFile = (): number => Number(/^version = (\d)$/m.exec(host.read(file) ?? "")?.[1]);
const restarts = (): string[] => host.calls().filter((call) => /restart containerd/.test(call));
const settings = configParameters({ max_concurrent_downloads: 7 });

function member(): void {
  expect(host.prepare({ ...settings, ...withBaseline("prepare") })).toEqual(succeeded);
  host.write("/var/lib/kubeadm-ha/joined", "c1\n");
  host.forget();
}

/** What systemd runs before it starts containerd. */
function start(): void {
  const command = /^ExecStartPre=-(.*)$/m.exec(host.read(`${unit}/kubeadm-ha-start.conf`) ?? "");
  expect(host.run(["bash", "-c", command?.[1] ?? "false"], "")).toEqual(succeeded);
}

it.each([
  ["1.7.24~ds1", 2, 'sandbox_image = "'],
  ["2.2.1", 3, 'sandbox = "'],
  ["v2.4.3", 4, 'sandbox = "'],
])("containerd %s gets a configuration of version %d", (program, version, key) => {
  install(program);
  expect(host.prepare()).toEqual(succeeded);
  expect(versionOfFile()).toBe(version);
  expect(host.read(file)).toContain(`${key}registry.k8s.io/pause:3.10.2"`);
  expect(host.bash("sandbox_image").stdout).toBe("registry.k8s.io/pause:3.10.2\n");
});

describe("when the system's own update brings containerd 2", () => {
  it("its start converts the configuration, which is no drift, and no reason for a restart", () => {
    host.write(file, 'root = "/data/containerd"\n');
    member();
    install("2.2.1");
    start();
    expect(versionOfFile()).toBe(3);
    expect(host.read(file)).toMatch(
      /^root = "\/data\/containerd"$[^]*max_concurrent_downloads = 7/m,
    );
    expect(host.mode(file)).toBe("644");
    const drift = new DriftCheck(host, "w1", "worker").answer();
    const differing = drift.baselines.get("prepare")?.filter(({ name }) => name === file);
    expect([differing, drift.hasAddedSettings]).toEqual([[], false]);
    expect(host.prepare(settings)).toEqual(succeeded);
    expect([restarts(), host.has("/var/lib/kubeadm-ha/containerd-wanted.toml")]).toEqual([
      [],
      false,
    ]);
  });

  it("a run converts a configuration of the last release without a restart", () => {
    member();
    host.delete("/var/lib/kubeadm-ha/containerd-versions");
    install("2.1.9");
    expect(host.prepare(settings)).toEqual(succeeded);
    expect([versionOfFile(), restarts()]).toEqual([3, []]);
  });

  it("the settings in use are converted, not those that wait for the node's turn", () => {
    member();
    expect(host.prepare(configParameters({ max_concurrent_downloads: 9 }))).toEqual(succeeded);
    install("2.2.1");
    start();
    expect([versionOfFile(), host.read(file)]).toEqual([
      3,
      expect.stringContaining("downloads = 7"),
    ]);
  });

  it("a file that another program has written again in its own style is converted", () => {
    member();
    const restyled = (host.read(file) ?? "").replace(/^#.*\n/, "").replace(/^(\w)/gm, "  $1");
    host.write(file, restyled.replace(/\[ (.*) \]/, "[$1]").replaceAll('"', "'"));
    install("2.4.3");
    start();
    expect(versionOfFile()).toBe(4);
  });

  it("a file with settings that somebody has added stays as it is", () => {
    member();
    const edited = `${host.read(file)}[debug]\nlevel = "debug"\n`;
    host.write(file, edited);
    install("2.2.1");
    start();
    expect(host.read(file)).toBe(edited);
  });

  it("version 2 stays while the only drop-in with runtimes has that version", () => {
    const dropIn = "/etc/containerd/conf.d/99-nvidia.toml";
    const runtime = (version: number, plugin: string): string =>
      `version = ${version}\n[plugins."${plugin}".containerd.runtimes.nvidia]\n`;
    member();
    host.write(dropIn, runtime(2, "io.containerd.grpc.v1.cri"));
    install("2.2.1");
    start();
    expect(versionOfFile()).toBe(2);
    host.write(dropIn, runtime(3, "io.containerd.cri.v1.runtime"));
    start();
    expect(versionOfFile()).toBe(3);
  });
});

it("a new node gets its limit of open files at once, and a member not before its turn", () => {
  const limits = `${unit}/kubeadm-ha-limits.conf`;
  member();
  expect(host.read(limits)).toContain("\nLimitNOFILE=1048576\n");
  host.delete(limits);
  expect(host.prepare(settings)).toEqual(succeeded);
  expect([host.has(limits), restarts()]).toEqual([false, []]);
});

it("a Kubernetes that needs containerd 2 is refused if the package has brought containerd 1", () => {
  const needs = { KUBERNETES_VERSION: "1.38.0", LOWEST_CONTAINERD: "2.0" };
  expect(host.prepare(needs).stderr).toMatch(
    /Kubernetes 1.38.0 needs containerd 2.0 or later, and the package containerd has 1.6.20\n {2}fix: .*containerd.package: containerd.io/,
  );
  install("2.0.0");
  expect(host.prepare(needs)).toEqual(succeeded);
});
