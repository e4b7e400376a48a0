import { DamagedHost } from "../../support/damagedHost";

let host: DamagedHost;
const finding = "kubelet | binary | the binary /usr/bin/kubelet is missing or corrupt";

beforeEach(() => {
  host = new DamagedHost("worker");
  host.delete("/stubs/kubelet");
  host.stub("kubelet", "echo Kubernetes v1.37.2");
  host.stub("dpkg", "echo '??5??????   /usr/bin/kubelet'");
  host.stub(
    "dpkg-query",
    `case $* in
      --search*/usr/bin/kubelet) echo 'kubelet: /usr/bin/kubelet' ;;
      *Version*kubelet) echo 1.37.2-1.1 ;;
    esac`,
  );
});
afterEach(() => host.remove());

it("leaves a patched binary alone while it works", () => {
  expect(host.diagnose()).toEqual([]);
});

it.each(["exit 0", "echo SIGSEGV; exit 2"])("names a binary that only does `%s`", (body) => {
  host.stub("kubelet", body);
  expect(host.diagnose()).toEqual([finding]);
});

it("blames the binary of a crashing service only if it differs from its package", () => {
  host.service("kubelet", "fails");
  expect(host.diagnose()).toEqual([finding]);
  host.stub("dpkg", "echo '??5?????? c /etc/default/kubelet'");
  expect(host.diagnose()).toEqual([expect.stringMatching(/^kubelet \| down /)]);
});

it("asks the stack's mirror for the installed version, and moves nothing if no source has it", () => {
  host.stub("kubelet");
  host.stub("apt-get");
  const APT_SOURCE = "deb http://mirror/apt ./\n";
  const { code, stdout, stderr } = host.repair("binaries", { APT_SOURCE });
  expect(stderr).toContain("no package source has kubelet 1.37.2-1.1");
  expect({ code, stdout }).toEqual({ code: 1, stdout: "" });
  expect(host.calls("apt-get").at(-1)).toMatch(/--download-only --reinstall kubelet=1.37.2-1.1$/);
  expect(host.read("/var/lib/kubeadm-ha/sources.list.d/kubeadm-ha.list")).toBe(APT_SOURCE);
});
