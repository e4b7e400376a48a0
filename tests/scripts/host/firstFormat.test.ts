import { idAfterFirstFormat } from "../../../cli/commands/adopt/own/firstFormat";
import { containerdConfig } from "../../../components/render/kubernetes/containerd";
import { HostToPrepare } from "../../support/hostToPrepare";
import { PreflightHost } from "../../support/preflightHost";
import { succeeded, type Sandbox } from "../../support/sandbox";

const formerId = "0123456789abcdef";
const CLUSTER_ID = idAfterFirstFormat(formerId);
const state = "/var/lib/kubeadm-ha";
const library = "/.usr-local/lib/kubeadm-ha";

/** What the stack file says of a host after `kubeadm-ha adopt`. */
function adopted(host: Sandbox): { CLUSTER_ID: string; ADOPT: string } {
  const ADOPT = host.bash("settings_digest").stdout.trim();
  host.delete(`${library}/scripts`);
  return { CLUSTER_ID, ADOPT };
}

describe("the preflight of a host of format 1", () => {
  let host: PreflightHost;
  beforeEach(() => {
    host = new PreflightHost();
    host.write("/etc/kubernetes/kubelet.conf", "");
  });
  afterEach(() => host.remove());

  it("accepts it for the stack that has adopted its cluster", () => {
    host.mark(formerId, "cp1", "control-plane");
    expect(host.preflight(adopted(host))).toMatchObject({ code: 0, stderr: "" });
  });

  it.each([
    ["another cluster", "fedcba9876543210", "cp1", "control-plane"],
    ["another name", formerId, "cp2", "control-plane"],
    ["another role", formerId, "cp1", "worker"],
  ])("refuses one with %s", (_, id, name, role) => {
    host.mark(id, name, role);
    expect(host.findings(adopted(host))).toEqual([
      expect.stringContaining(`id ${id}, host ${name}`),
    ]);
  });

  it("refuses one whose settings have changed since", () => {
    host.mark(formerId, "cp1", "control-plane");
    const parameters = adopted(host);
    host.write("/etc/default/kubelet", "KUBELET_EXTRA_ARGS=--v=4\n");
    expect(host.findings(parameters)).toEqual([expect.stringContaining("has other settings")]);
  });
});

describe("the preparation of a host of format 1", () => {
  let host: HostToPrepare;
  const former = [
    ...["run", "lib.sh", "teardown.sh"].map((name) => `${library}/${name}`),
    ...["apt-updated", "generation", "founded"].map((name) => `${state}/${name}`),
    "/etc/apt/sources.list.d/kubeadm-ha.list",
  ];
  const left = (): string[] => former.filter((path) => host.has(path));
  const mark = (name: string, role: string): void =>
    host.write(`${state}/marker`, `cluster=${formerId}\nname=${name}\nrole=${role}\n`);

  beforeEach(() => {
    host = new HostToPrepare();
    for (const path of former) host.write(path, "of format 1\n");
    host.write(`${state}/packages`, "socat\n");
  });
  afterEach(() => host.remove());

  describe("of a worker", () => {
    const toml = containerdConfig({}).replace(/^imports.*\n/m, "");
    const prepare = (parameters = adopted(host)) =>
      host.prepare({ ...parameters, ADDRESS: "192.168.1.21" });

    beforeEach(() => {
      mark("w1", "worker");
      host.write(`${state}/joined`, `${formerId}\n`);
      host.write("/etc/kubernetes/kubelet.conf", "");
      host.write("/var/lib/kubelet/kubeadm-flags.env", 'KUBELET_KUBEADM_ARGS=""\n');
      host.write("/etc/containerd/config.toml", toml);
      host.write("/etc/sysctl.d/90-kubeadm-ha.conf", "net.ipv4.ip_forward = 1\n");
      host.write("/etc/fstab", "/dev/a / ext4 rw 0 1\n#kubeadm-ha# /dev/b none swap sw 0 0\n");
    });

    const expectConverted = (): void => {
      expect(host.read(`${state}/marker`)).toBe(`cluster=${CLUSTER_ID}\nname=w1\nrole=worker\n`);
      expect(host.read(`${state}/joined`)).toBe(`${CLUSTER_ID}\n`);
      expect(left()).toEqual([]);
      expect(host.list("/etc/sysctl.d")).toEqual(["99-zz-kubeadm-ha.conf"]);
      expect(host.read("/etc/fstab")).toBe("/dev/a / ext4 rw 0 1\n/dev/b none swap sw 0 0\n");
      expect(host.has(`${state}/swap-masked`)).toBe(true);
      expect(host.read(`${state}/packages`)).toMatch(/^socat\n/);
    };

    it("leaves a member of today's format, and does not restart its kubelet", () => {
      expect(prepare()).toEqual(succeeded);
      expectConverted();
      expect(host.calls("systemctl").filter((call) => /(start|stop) kubelet/.test(call))).toEqual(
        [],
      );
    });

    it("keeps swap out of /etc/fstab until it is masked, and continues after an interruption there", () => {
      const parameters = adopted(host);
      host.extendStub("systemctl", '[[ $* != "mask swap.target" || -e /tmp/again ]] || exit 1');
      expect(prepare(parameters).code).toBe(1);
      expect(host.read("/etc/fstab")).toContain("#kubeadm-ha# /dev/b");
      host.write("/tmp/again", "");
      expect(prepare(parameters)).toEqual(succeeded);
      expectConverted();
    });

    it("refuses to drop a setting that was added to containerd's configuration", () => {
      const edited = `${toml}\n[debug]\nlevel = "debug"\n`;
      host.write("/etc/containerd/config.toml", edited);
      expect(prepare()).toMatchObject({
        code: 1,
        stderr: expect.stringContaining("would be lost: debug.level"),
      });
      expect(host.read("/etc/containerd/config.toml")).toBe(edited);
    });
  });

  it("keeps a load balancer's check as long as keepalived's configuration names it", () => {
    const check = `${library}/check-balancer`;
    mark("lb1", "load-balancer");
    host.write(check, "");
    host.write(
      "/etc/keepalived/keepalived.conf",
      'script "/usr/local/lib/kubeadm-ha/check-balancer"',
    );
    expect(host.prepareLoadBalancer(adopted(host))).toEqual(succeeded);
    expect(left()).toEqual([]);
    expect(host.bash("remove_former_check")).toEqual(succeeded);
    expect(host.has(check)).toBe(true);
    host.write("/etc/keepalived/keepalived.conf", "");
    expect(host.bash("remove_former_check")).toEqual(succeeded);
    expect(host.has(check)).toBe(false);
  });
});
