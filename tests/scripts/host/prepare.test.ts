import { execFileSync } from "node:child_process";
import { zstdCompressSync } from "node:zlib";

import { imagesConfiguration } from "../../../components/render/kubernetes/kubeadm";
import { HostToPrepare } from "../../support/hostToPrepare";
import { succeeded } from "../../support/sandbox";

let host: HostToPrepare;
beforeEach(() => (host = new HostToPrepare()));
afterEach(() => host.remove());

describe("a node", () => {
  it("gets its marker, packages, kernel settings and images", () => {
    expect(host.prepare()).toEqual(succeeded);
    expect(host.read("/var/lib/kubeadm-ha/marker")).toBe("cluster=c1\nname=w1\nrole=worker\n");
    expect(host.has("/var/lib/kubeadm-ha/claim")).toBe(true);
    expect(host.read("/etc/modules-load.d/kubeadm-ha.conf")).toBe("overlay\nbr_netfilter\n");
    expect(host.read("/etc/sysctl.d/99-zz-kubeadm-ha.conf")).toBe(
      `net.bridge.bridge-nf-call-iptables=1
net.bridge.bridge-nf-call-ip6tables=1
net.ipv4.ip_forward=1
vm.overcommit_memory=1
vm.panic_on_oom=0
kernel.panic=10
kernel.panic_on_oops=1
kernel.keys.root_maxkeys=1000000
kernel.keys.root_maxbytes=25000000
`,
    );
    expect(host.calls("apt-mark").at(-1)).toBe("apt-mark hold kubelet kubeadm kubectl");
    expect(host.read("/tmp/images")?.trim().split("\n")).toEqual([
      "registry.k8s.io/kube-proxy:v1.37.2",
      "registry.k8s.io/coredns/coredns:v1.14.6",
      "registry.k8s.io/pause:3.10.2",
      "ghcr.io/flannel:v1",
    ]);
  });

  it("has its inotify limits raised and never lowered, also when the kubelet starts", () => {
    host.stub("sysctl", "case $* in -n*instances) echo 128 ;; -n*watches) echo 1048576 ;; esac");
    const raised = (): string[] => host.calls("sysctl").filter((call) => / -w fs/.test(call));
    expect(host.prepare()).toEqual(succeeded);
    expect(raised()).toEqual(["sysctl -w fs.inotify.max_user_instances=8192"]);
    expect(host.read("/etc/sysctl.d/99-zz-kubeadm-ha.conf")).not.toContain("inotify");
    host.forget();
    const unit = host.read("/etc/systemd/system/kubelet.service.d/kubeadm-ha.conf") ?? "";
    host.run(["bash", "-c", /^ExecStartPre=-(.*)$/m.exec(unit)?.[1] ?? ""], "");
    expect(raised()).toEqual(["sysctl -w fs.inotify.max_user_instances=8192"]);
  });

  it("only needs the network's kernel settings to be writable", () => {
    host.stub("sysctl", '[[ "$*" == "-w net."* ]]');
    expect(host.prepare()).toEqual(succeeded);
    host.stub("sysctl", "exit 1");
    expect(host.prepare().stderr).toContain("`sysctl -w net.bridge.");
  });

  it("with stacked etcd closes a data disk to other users, and waits for it behind a link", () => {
    host.run(["bash", "-c", "mkdir -pm 755 /data/etcd && ln -s /data/etcd /var/lib/etcd"], "");
    expect(host.prepare({ ROLE: "control-plane", HAS_ETCD: "yes" })).toEqual(succeeded);
    expect(host.mode("/data/etcd")).toBe("700");
    expect(host.read("/etc/systemd/system/kubelet.service.d/kubeadm-ha.conf")).toContain(
      "RequiresMountsFor=/data/etcd /var/lib/kubelet\n",
    );
  });

  it.each([
    ["worker", false],
    ["control-plane", true],
  ] as const)("as a %s restores flushed rules; refuses a dead endpoint: %s", (ROLE, refuses) => {
    expect(host.prepare({ ROLE })).toEqual(succeeded);
    expect(host.calls()).toContain("systemctl enable --now kubeadm-ha-restore-rules.timer");
    const unit = host.read("/etc/systemd/system/kubelet.service.d/kubeadm-ha.conf") ?? "";
    expect(/^ExecStartPre=.*refuse_dead_endpoint'\nExecStartPost=/m.test(unit)).toBe(refuses);
  });

  it("is not changed by a second run", () => {
    host.prepare();
    host.forget();
    const files = ["/var/lib/kubeadm-ha", "/etc"];
    const state = (): string =>
      host.run(["find", ...files, "-type", "f", "-printf", "%p %i %T+\\n"], "").stdout;
    const before = state();
    expect(host.prepare()).toEqual(succeeded);
    expect(state()).toBe(before);
    expect(host.calls("apt-get")).toEqual([]);
    const changing = host
      .calls()
      .filter((call) => /restart|images pull|modprobe|swapoff| mask |unhold/.test(call));
    expect(changing).toEqual([]);
  });

  it("does not restart containerd or install packages after a change of another setting", () => {
    host.prepare();
    host.forget();
    expect(host.prepare({ HOSTS_ENTRIES: "10.0.0.1 a\n" })).toEqual(succeeded);
    expect(host.calls("apt-get")).toEqual([]);
    expect(host.calls().filter((call) => call.includes("restart"))).toEqual([]);
  });
});

describe("a load balancer that is no longer to be on the control planes", () => {
  const check = "/.usr-local/lib/kubeadm-ha/check-load-balancer";
  beforeEach(() => host.write(check, ""));

  const controlPlane = { HOST_NAME: "cp1", ROLE: "control-plane" } as const;

  it("is removed, unless a release has left it to the user", () => {
    const dropIn = "/etc/systemd/system/keepalived.service.d/kubeadm-ha.conf";
    host.write(dropIn, "");
    host.write("/etc/systemd/system/haproxy.service.d/kubeadm-ha.conf", "");
    expect(host.prepare(controlPlane)).toEqual(succeeded);
    host.write("/var/lib/kubeadm-ha/load-balancer", "haproxy\n");
    expect(host.prepare({ ...controlPlane, HAS_LOAD_BALANCER: "yes" })).toEqual(succeeded);
    expect([host.has(check), host.has(dropIn)]).toEqual([true, true]);
    expect(host.prepare(controlPlane)).toEqual(succeeded);
    expect([host.has(check), host.has(dropIn)]).toEqual([false, false]);
    expect(host.calls("systemctl")).toContain("systemctl disable --now keepalived");
  });
});

describe("etcdctl", () => {
  const program = "/.usr-local/lib/kubeadm-ha/etcdctl";
  const stacked = {
    HOST_NAME: "cp1",
    ROLE: "control-plane",
    KUBEADM_IMAGES: "etcd|kube-apiserver|pause",
    HAS_ETCD: "yes",
  } as const;

  it("is installed on a control plane from kubeadm's etcd image", () => {
    expect(host.prepare(stacked)).toEqual(succeeded);
    expect(host.read(program)).toBe("etcdctl of registry.k8s.io/etcd:3.7.0-0\n");
    expect(host.mode(program)).toBe("755");
    // The commands that mount an image fail in containerd 2.2.1.
    expect(host.calls("ctr").filter((call) => call.includes("mount"))).toEqual([]);
    expect(host.has("/var/lib/kubeadm-ha/etcd-image")).toBe(false);
  });

  it("is updated with the image", () => {
    host.prepare(stacked);
    const KUBEADM_CONFIG = imagesConfiguration("1.37.2", { imageRepository: "example.org/k8s" });
    expect(host.prepare({ ...stacked, KUBEADM_CONFIG })).toEqual(succeeded);
    expect(host.read(program)).toBe("etcdctl of example.org/k8s/etcd:3.7.0-0\n");
  });

  it("is installed after an interruption that left the files of another image", () => {
    const image = "/var/lib/kubeadm-ha/etcd-image/usr/local/bin/etcdctl";
    host.write(image, "of an old image");
    expect(host.prepare(stacked)).toEqual(succeeded);
    expect(host.read(program)).toContain("etcd:3.7.0-0");
    expect(host.has(image)).toBe(false);
  });

  it("is pulled again if containerd has discarded the image's layers", () => {
    host.write("/tmp/images", "registry.k8s.io/etcd:3.7.0-0\n");
    host.extendStub(
      "ctr",
      `[[ $* != *"get sha256:c"* ]] || grep -q 'pull.*etcd' /stubs/calls || exit 1`,
    );
    expect(host.prepare(stacked)).toEqual(succeeded);
    expect(host.read(program)).toContain("etcd:3.7.0-0");
  });

  it("is read from a layer in zstd, on a host without that program", () => {
    const layer = zstdCompressSync(
      execFileSync("tar", [
        "-c",
        "-C",
        "/",
        "--transform=s|.*|usr/local/bin/etcdctl|",
        "usr/bin/true",
      ]),
    );
    host.write("/tmp/layer.base64", layer.toString("base64"));
    host.stub("zstd", "exit 127");
    host.extendStub(
      "ctr",
      `case $* in
        *"get sha256:bb") exec echo '{"layers":[{"digest":"sha256:c2"},{"digest":"sha256:c3","mediaType":"tar+zstd"}]}' ;;
        *"get sha256:c3") exec base64 -d /tmp/layer.base64 ;;
      esac`,
    );
    host.write("/etc/apt/apt.conf.d/empty", "");
    expect(host.prepare(stacked)).toEqual(succeeded);
    expect(host.run(["cmp", "/usr/bin/true", "/usr/local/lib/kubeadm-ha/etcdctl"], "").code).toBe(
      0,
    );
  });

  it("is not taken from a damaged layer", () => {
    host.extendStub(
      "ctr",
      `[[ $* != *"get sha256:c2" ]] || { tar -cz /usr/bin/bash | head -c 9000; exit 0; }`,
    );
    expect(host.prepare(stacked).stderr).toContain("etcd's programs cannot be read from the image");
    expect(host.has(program)).toBe(false);
  });

  it("is reported if the image does not have it", () => {
    const images = host.read("/stubs/ctr") ?? "";
    host.write("/stubs/ctr", images.replace("etcd etcdctl etcdutl", "etcd etcdutl"), 0o755);
    const { code, stderr } = host.prepare(stacked);
    expect(code).toBe(1);
    expect(stderr).toMatch(/cp1: prepare-node: .*etcdctl.* failed/);
  });

  describe("of an image without etcdutl", () => {
    const etcdutl = program.replace("etcdctl", "etcdutl");
    const restores = "#!/usr/bin/bash\necho --bump-revision\n";
    const onlySaves = "#!/usr/bin/bash\necho save\n";
    const prepareWith = (etcdctl: string): void => {
      host.write("/tmp/given-layer", "");
      for (const name of ["etcd", "etcdctl"])
        host.write(`/tmp/layer/usr/local/bin/${name}`, etcdctl);
      expect(host.prepare(stacked)).toEqual(succeeded);
    };

    it("is also etcdutl if it can restore, as in etcd 3.5", () => {
      prepareWith(restores);
      expect(host.read(etcdutl)).toBe(restores);
    });

    it("is not etcdutl if it cannot, as in etcd 3.6, although an earlier release made it that", () => {
      host.write(etcdutl, onlySaves, 0o755);
      prepareWith(onlySaves);
      expect(host.has(etcdutl)).toBe(false);
    });

    it("does not replace the etcdutl that the user has copied to the host", () => {
      host.write(etcdutl, restores, 0o755);
      prepareWith(onlySaves);
      expect(host.read(etcdutl)).toBe(restores);
    });
  });

  it("is not installed where no etcd runs: on workers, and beside an external etcd", () => {
    expect(host.prepare()).toEqual(succeeded);
    expect(host.has(program)).toBe(false);
  });
});

describe("a kernel module", () => {
  it("is loaded if it is not", () => {
    host.proc("filesystems", "nodev\tproc\n");
    host.stub("modprobe", "[[ $1 != overlay ]] || mkdir -p /sys/module/overlay");
    expect(host.prepare()).toEqual(succeeded);
    expect(host.calls("modprobe")).toEqual(["modprobe overlay"]);
  });

  it("that does not exist ends the step", () => {
    host.run(["rm", "-r", "/sys/module/br_netfilter"], "");
    host.stub("modprobe", "exit 1");
    const { code, stderr } = host.prepare();
    // The sandbox cannot hide what is built into the real machine's kernel, which its /proc shows.
    const builtIn =
      host.run(["test", "-e", "/proc/sys/net/bridge/bridge-nf-call-iptables"], "").code === 0;
    expect(code).toBe(builtIn ? 0 : 1);
    expect(stderr.includes("the kernel has no br_netfilter")).toBe(!builtIn);
  });
});

describe("swap", () => {
  const fstab = "/dev/sda1 / ext4 defaults 0 1\n/dev/sda2 none swap sw 0 0\n";

  it("is turned off, and stays off after a reboot, with or without /etc/fstab", () => {
    host.write("/etc/fstab", fstab);
    host.proc("swaps", "Filename Type Size Used Priority\n/dev/sda2 partition 1 0 -2\n");
    expect(host.prepare()).toEqual(succeeded);
    expect(host.calls("swapoff")).toEqual(["swapoff -a"]);
    expect(host.calls("systemctl")).toContain("systemctl mask swap.target");
    expect(host.has("/var/lib/kubeadm-ha/swap-masked")).toBe(true);
    // Without its line systemd would search for swap partitions.
    expect(host.read("/etc/fstab")).toBe(fstab);
  });

  it("that was masked before stays masked after the teardown", () => {
    host.write("/tmp/masked", "");
    expect(host.prepare()).toEqual(succeeded);
    expect(host.calls("systemctl")).not.toContain("systemctl mask swap.target");
    expect(host.has("/var/lib/kubeadm-ha/swap-masked")).toBe(false);
    expect(host.calls("swapoff")).toEqual([]);
  });
});

describe("/etc/hosts", () => {
  const entries = (text: string): string | undefined => {
    host.prepare({ HOSTS_ENTRIES: text });
    return host.read("/etc/hosts");
  };
  const block = (text: string): string => `# begin kubeadm-ha\n${text}\n# end kubeadm-ha\n`;
  const template = "/etc/cloud/templates/hosts.debian.tmpl";

  it("gets one block with the stack file's entries", () => {
    const own = "127.0.0.1 localhost\n";
    expect(entries("192.168.1.21 cp1\n")).toBe(own + block("192.168.1.21 cp1"));
    expect(entries("192.168.1.22 cp2\n")).toBe(own + block("192.168.1.22 cp2"));
    expect(entries("")).toBe(own);
  });

  it("gets the block in cloud-init's template, too, if cloud-init writes it at each boot", () => {
    const own = "# Your system has configured 'manage_etc_hosts' as True.\n127.0.0.1 localhost\n";
    host.write("/etc/hosts", own);
    host.write(template, `## template:jinja\n${own}`);
    expect(entries("192.168.1.21 cp1\n")).toBe(own + block("192.168.1.21 cp1"));
    expect(host.read(template)).toBe(`## template:jinja\n${own}${block("192.168.1.21 cp1")}`);
    expect(entries("")).toBe(own);
    expect(host.read(template)).toBe(`## template:jinja\n${own}`);
  });

  it("leaves the template alone if cloud-init does not write it", () => {
    host.write(template, "127.0.0.1 localhost\n");
    entries("192.168.1.21 cp1\n");
    expect(host.read(template)).toBe("127.0.0.1 localhost\n");
  });
});

describe("cloud-init", () => {
  it("ends before anything is changed: it may install packages, too", () => {
    host.write("/run/cloud-init/enabled", "");
    host.stub("cloud-init", "[[ ! -e /var/lib/kubeadm-ha/marker ]] || touch /tmp/late; exit 2");
    expect(host.prepare()).toEqual(succeeded);
    expect(host.calls("cloud-init")).toEqual(["cloud-init status --wait"]);
    expect(host.has("/tmp/late")).toBe(false);
  });

  it("is not waited for if it does not run at this boot", () => {
    host.stub("cloud-init", "exec /usr/bin/sleep 50");
    expect(host.prepare()).toEqual(succeeded);
    expect(host.calls("cloud-init")).toEqual([]);
  });
});
