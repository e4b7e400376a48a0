import { argument, RunningControlPlane } from "../../support/runningControlPlane";
import { addressOf } from "../../support/runningNode";
import { succeeded } from "../../support/sandbox";

const state = "/var/lib/kubeadm-ha";
const archive = `${state}/before-adoption/configuration.tar`;

describe("the first update", () => {
  let host: RunningControlPlane;
  beforeEach(() => {
    host = new RunningControlPlane();
    host.write(archive, "");
    for (const name of ["ca", "front-proxy-ca", "etcd/ca"]) {
      for (const ending of ["crt", "key"])
        host.write(`${state}/pki/${name}.${ending}`, `our ${name}.${ending}\n`);
    }
    for (const ending of ["key", "pub"]) host.write(`${state}/pki/sa.${ending}`, "");
  });
  afterEach(() => host.remove());

  it("does not take a member with another peer URL for one that was removed", () => {
    const members = host.read("/etcd/members") ?? "";
    host.write(
      "/etcd/members",
      members.replace(`https://${addressOf("cp1")}:2380`, `https://${addressOf("cp1")}:23800`),
    );
    expect(host.update().stderr).toContain("fix: run `etcdctl member update");
    expect([host.etcd.changes(), host.has("/var/lib/etcd/member")]).toEqual([[], true]);
  });

  it("adds a CA's key that the host lacks, and leaves one that it has", () => {
    host.write("/etc/kubernetes/pki/front-proxy-ca.key", "its own\n");
    expect(host.update()).toEqual(succeeded);
    const keys = ["ca", "front-proxy-ca"].map((name) =>
      host.read(`/etc/kubernetes/pki/${name}.key`),
    );
    expect(keys).toEqual(["our ca.key\n", "its own\n"]);
  });

  it("leaves etcd's CA readable for an etcd of the user on the same host", () => {
    const record = `main() { for file in "$PKI"/{,etcd/}ca.crt; do add_to_baseline file "$file"; done; }`;
    expect(host.bash(`HOST_NAME=cp1 BASELINE=certificates; ${record}; run_step test`).code).toBe(0);
    host.write(`${state}/existing-etcd`, "");
    expect(host.update()).toEqual(succeeded);
    const modes = ["ca.crt", "etcd/ca.crt"].map((name) => host.mode(`/etc/kubernetes/pki/${name}`));
    expect(modes).toEqual(["600", "644"]);
  });

  it("proves the control plane with our sandbox image, which the user's configuration need not name", () => {
    host.write("/etc/containerd/config.toml", "version = 3\n");
    host.write(`${state}/containerd-wanted.toml`, 'sandbox_image = "registry/pause:wanted"\n');
    host.extendStub(
      "kubectl",
      'if [[ ${!#} == - ]]; then text=$(cat); echo "$text" >>/tmp/sent; exec <<<"$text"; fi',
    );
    expect(host.update(argument("scheduler", "v", "4"))).toEqual(succeeded);
    expect(host.read("/tmp/sent")).toMatch(/DaemonSet[^]*?"image": ?"registry\/pause:wanted"/);
    expect(host.read("/tmp/sent")).not.toMatch(/"image": ?""/);
  });
});
