import { readFileSync } from "node:fs";
import path from "node:path";

import { claimProgram, programOf, teardownProgram } from "../../../components/programs/bundle";
import { assignments } from "../../../components/text/assignments";
import { HostToPrepare } from "../../support/hostToPrepare";
import { around, flannel, ownNetwork } from "../../support/nodeNetworks";
import { PreflightHost } from "../../support/preflightHost";
import { succeeded, type Sandbox } from "../../support/sandbox";

const state = "/var/lib/kubeadm-ha";
const flags = "/var/lib/kubelet/kubeadm-flags.env";
const containerd = "/etc/containerd/config.toml";
const ownSettings =
  'version = 2\n[plugins."io.containerd.grpc.v1.cri"]\n  max_concurrent_downloads = 9\n';

function digestOf(host: Sandbox): string {
  const script = path.join(__dirname, "../../../components/scripts/inspection/settings-digest.sh");
  return host.run(["bash", "-s"], `${readFileSync(script, "utf8")}settings_digest`).stdout.trim();
}

/** @returns what `kubeadm-ha adopt` writes for the host. */
function makeMember(host: Sandbox): string {
  host.write("/etc/kubernetes/kubelet.conf", "the kubelet's\n");
  host.write("/var/lib/kubelet/config.yaml", "maxPods: 77\n");
  host.write(flags, 'KUBELET_KUBEADM_ARGS=""\n');
  host.write(containerd, ownSettings);
  return digestOf(host);
}

describe("the preflight of a member of a running cluster", () => {
  let host: PreflightHost;
  let ADOPT: string;
  beforeEach(() => {
    host = new PreflightHost();
    ADOPT = makeMember(host);
    around(host, ownNetwork + flannel);
    host.listen("127.0.0.1", 6443);
  });
  afterEach(() => host.remove());

  it("accepts its Kubernetes, its ports and its pod network only with the digest", () => {
    const { code, stdout } = host.preflight({ ADOPT });
    expect([code, stdout.includes("is replaced")]).toEqual([0, false]);
    expect(host.findings()[0]).toContain("take that cluster over with `kubeadm-ha adopt`");
  });

  it("refuses settings that have changed since, and names the new digest", () => {
    host.write("/var/lib/kubelet/config.yaml", "maxPods: 78\n");
    expect(host.findings({ ADOPT })).toEqual([
      expect.stringContaining(`set adopt.hosts.cp1 to '${digestOf(host)}'`),
    ]);
  });

  it("accepts a released host, and none of another stack", () => {
    host.write(`${state}/marker`, "cluster=released-c0\nname=cp1\nrole=control-plane\n");
    expect(host.preflight({ ADOPT }).code).toBe(0);
    host.write(`${state}/marker`, "cluster=c0\nname=cp1\nrole=control-plane\n");
    expect(host.findings({ ADOPT })).toEqual([
      expect.stringContaining("belongs to another cluster"),
    ]);
  });

  it("refuses a host that this stack has released, and one whose release is not finished", () => {
    host.write(`${state}/marker`, "cluster=released-c1\nname=cp1\nrole=control-plane\n");
    expect(host.findings({ ADOPT })).toEqual([expect.stringContaining("was released")]);
    host.write(`${state}/marker`, "cluster=released-c0\nname=cp1\nrole=control-plane\n");
    host.run(["mkdir", `${state}/claim`], "");
    expect(host.findings({ ADOPT })).toEqual([expect.stringContaining("not completely released")]);
  });
});

describe("the preparation", () => {
  let host: HostToPrepare;
  beforeEach(() => (host = new HostToPrepare()));
  afterEach(() => host.remove());
  const ADDRESS = "10.0.0.21";
  const restarts = (): string[] =>
    host.calls("systemctl").filter((call) => /restart|stop/.test(call));

  it("keeps the names that a released cluster has in /etc/hosts, such as that of its endpoint", () => {
    const ADOPT = makeMember(host);
    const own = "# Your system has configured 'manage_etc_hosts' as True.\n";
    const name = "10.0.0.9 api.example.com\n";
    const files = ["/etc/hosts", "/etc/cloud/templates/hosts.debian.tmpl"];
    for (const file of files)
      host.write(file, `${own}# begin kubeadm-ha\n${name}# end kubeadm-ha\n`);
    host.write(`${state}/marker`, "cluster=released-c0\nname=cp1\nrole=control-plane\n");
    expect(host.prepare({ ADOPT, ADDRESS })).toEqual(succeeded);
    expect(host.prepare({ ADOPT, ADDRESS })).toEqual(succeeded);
    expect(files.map((file) => host.read(file))).toEqual([own + name, own + name]);
  });

  it("marks a member, keeps its configuration, and leaves all restarts to its update", () => {
    const ADOPT = makeMember(host);
    expect(host.prepare({ ADOPT, ADDRESS })).toEqual(succeeded);
    expect(host.prepare({ ADOPT, ADDRESS })).toEqual(succeeded);
    expect(host.read(`${state}/joined`)).toBe("c1\n");
    expect([host.read(containerd), restarts()]).toEqual([ownSettings, []]);
    expect(host.read(`${state}/containerd-wanted.toml`)).toContain("Written by kubeadm-ha");
    expect(host.read(flags)).toBe(
      `KUBELET_KUBEADM_ARGS="--hostname-override=w1 --node-ip=${ADDRESS}"\n`,
    );
    const archive = `${state}/before-adoption/configuration.tar`;
    expect(host.mode(archive)).toBe("600");
    expect(host.run(["tar", "-xOf", archive, flags.slice(1)], "").stdout).toBe(
      'KUBELET_KUBEADM_ARGS=""\n',
    );
  });

  it("takes over a member that another stack has released, whose destroy then does nothing", () => {
    const bash = (parameters: Record<string, string>, program: string, ...args: string[]) =>
      host.run(["bash", "-s", ...args], assignments(parameters) + program);
    const former = { HOST_NAME: "w1", ROLE: "worker", CLUSTER_ID: "c0", LOGIN_USER: "root" };
    host.extendStub("systemctl", "[[ $* != is-active*drill* ]] || exit 1");
    host.stub("sysctl", "echo 128");
    const ADOPT = makeMember(host);
    expect(host.prepare({ ADOPT, ADDRESS, CLUSTER_ID: "c0" })).toEqual(succeeded);
    for (const ACTION of ["hold", "mark", "clean-host"]) {
      const release = { ...former, ADDRESS, ACTION, APT_SOURCE: "", KUBERNETES_REPOSITORY: "" };
      expect(bash(release, programOf("hand-over"))).toEqual(succeeded);
    }
    const now = { ADOPT: digestOf(host), ADDRESS };
    expect(host.prepare({ ...now, CLUSTER_ID: "c0" }).stderr).toContain("was released");
    host.forget();
    expect(host.prepare(now)).toEqual(succeeded);
    expect(restarts()).toEqual([]);

    host.forget();
    const destroy = () => [
      bash(former, claimProgram(), "release").code,
      bash(former, teardownProgram(true)).code,
    ];
    expect([destroy(), host.has(`${state}/claim`)]).toEqual([[0, 0], true]);
    // Pulumi removes the new stack's claim for a moment when it replaces that resource.
    host.delete(`${state}/claim`);
    expect(destroy()).toEqual([0, 0]);
    expect(host.calls().filter((call) => !call.startsWith("logger "))).toEqual([]);
    expect(host.read(`${state}/marker`)).toBe("cluster=c1\nname=w1\nrole=worker\n");
    expect([host.read(`${state}/joined`), host.has("/etc/kubernetes/kubelet.conf")]).toEqual([
      "c1\n",
      true,
    ]);
  });

  it("does not restart a containerd that has no configuration file", () => {
    makeMember(host);
    host.delete(containerd);
    expect(host.prepare({ ADOPT: digestOf(host), ADDRESS })).toEqual(succeeded);
    expect([restarts(), host.has(`${state}/containerd-wanted.toml`)]).toEqual([[], true]);
  });

  it("refuses a member whose settings have changed since its preflight", () => {
    const ADOPT = makeMember(host);
    host.write(containerd, "");
    expect(host.prepare({ ADOPT, ADDRESS }).stderr).toContain("its settings have changed");
    expect(host.has(`${state}/marker`)).toBe(false);
  });

  it("takes a reinstalled machine as a new host", () => {
    expect(host.prepare({ ADOPT: "0123456789abcdef", ADDRESS })).toEqual(succeeded);
    expect([host.has(`${state}/joined`), host.has(`${state}/before-adoption`)]).toEqual([
      false,
      false,
    ]);
  });
});
