import { configParameters } from "../../../components/render/kubernetes/containerd";
import { DriftCheck, withBaseline } from "../../support/drift";
import { HostToPrepare } from "../../support/hostToPrepare";
import { succeeded } from "../../support/sandbox";

const file = "/etc/containerd/config.toml";
const dropIn = "/etc/containerd/conf.d/gpu.toml";
const start = "/etc/systemd/system/containerd.service.d/kubeadm-ha-start.conf";
const gpu = `[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.nvidia]
  runtime_type = "io.containerd.runc.v2"
`;

let host: HostToPrepare;
beforeEach(() => {
  host = new HostToPrepare();
  // As `config dump` of containerd 1.6: a drop-in replaces the plugin's whole section.
  host.stub(
    "containerd",
    `[[ $1 != --version ]] || exec echo containerd github.com/containerd/containerd 1.6.20
    text=$(cat)
    if [[ $text != *imports* ]]; then echo "$text"
    elif grep -q broken ${dropIn}; then echo "containerd: failed to load TOML: ${dropIn}" >&2; exit 1
    else cat ${dropIn}; fi`,
  );
});
afterEach(() => host.remove());

const restarts = (): string[] => host.calls().filter((call) => /restart containerd/.test(call));
const withoutImports = (): string => (host.read(file) ?? "").replace(/^imports.*\n/m, "");

const dropInDrift = (): string[] | undefined =>
  new DriftCheck(host, "w1", "worker")
    .differences("prepare")
    ?.filter((line) => line.startsWith("drop-in "));

/** Prepares a member, and returns its configuration. */
function member(): string {
  expect(host.prepare()).toEqual(succeeded);
  host.write("/var/lib/kubeadm-ha/joined", "c1\n");
  host.forget();
  return host.read(file) ?? "";
}

it("a node from before the drop-in folder gets it without a restart", () => {
  const config = member();
  // Earlier releases ended the file with an empty line.
  host.write(file, `${withoutImports()}\n`);
  host.delete(start, "/var/lib/kubeadm-ha/containerd-keys", "/etc/containerd/conf.d");
  expect(host.prepare()).toEqual(succeeded);
  expect([host.read(file), host.list("/etc/containerd/conf.d")]).toEqual([config, []]);
  expect(config).toContain('imports = [ "/etc/containerd/conf.d/*.toml" ]');
  expect(restarts()).toEqual([]);
});

it("a drop-in stays, unless it undoes our settings: then the run stops, and drift reports it", () => {
  const config = member();
  const complete = withoutImports() + gpu;
  host.write(dropIn, complete);
  expect(host.prepare(withBaseline("prepare"))).toEqual(succeeded);
  expect([host.read(dropIn), dropInDrift()]).toEqual([complete, []]);

  host.write(dropIn, `version = 2\n${gpu}`);
  const undone = /conf\.d undoes settings of kubeadm-ha: .*runc\.options\.SystemdCgroup/;
  expect(host.prepare().stderr).toMatch(undone);
  expect(dropInDrift()).toEqual([expect.stringMatching(undone)]);

  host.write(dropIn, "broken");
  expect(host.prepare().stderr).toContain(`failed to load TOML: ${dropIn}`);
  expect([host.read(file), restarts()]).toEqual([config, []]);
});

it("a drop-in with a copy of the sandbox image stays through an upgrade that brings another image", () => {
  member();
  host.write(dropIn, withoutImports().replace("pause:3.10.2", "pause:3.9") + gpu);
  expect(host.prepare()).toEqual(succeeded);
});

it("nothing of ours keeps containerd from starting, and the guard of earlier releases is removed", () => {
  const guard = start.replace("start", "guard");
  host.write(guard, "");
  member();
  expect(host.has(guard)).toBe(false);
  expect(host.read(start)?.match(/^Exec\w+=./gm)).toEqual(["ExecStartPre=-"]);
  // The guard passes without this script, also if a preparation ends before it has removed the guard.
  expect(host.list("/.usr-local/lib/kubeadm-ha/scripts/shared")).not.toContain(
    "containerd-drop-ins.sh",
  );
});

it("what somebody has added to our file is named, without its values, and not lost", () => {
  const edited = `imports = ["/opt/*.toml"]\n${member().replace(/^(#|imports).*\n/gm, "")}${gpu}`;
  host.write(file, edited);
  const { code, stderr } = host.prepare();
  expect(code).toBe(1);
  expect(stderr).toContain(
    "would be lost: imports, plugins.io.containerd.grpc.v1.cri.containerd.runtimes.nvidia.runtime_type\n",
  );
  expect([host.read(file), restarts()]).toEqual([edited, []]);
});

it("a setting that leaves the stack file leaves the host", () => {
  host.prepare(configParameters({ enable_cdi: true }));
  expect(member()).not.toContain("enable_cdi");
});

it("the host's own root is kept, and containerd waits for its disk", () => {
  host.write(file, 'version = 2\nroot = "/data/containerd"\n[plugins.x]\nroot = "/other"\n');
  const config = member();
  expect(config.match(/^root.*/gm)).toEqual(['root = "/data/containerd"']);
  expect(host.read(start)).toContain("RequiresMountsFor=/data/containerd\n");
  expect(host.prepare()).toEqual(succeeded);
  expect([host.read(file), restarts()]).toEqual([config, []]);
});
