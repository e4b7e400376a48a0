import { configParameters, registryMirror } from "../../../components/render/kubernetes/containerd";
import { imagesConfiguration } from "../../../components/render/kubernetes/kubeadm";
import { HostToPrepare } from "../../support/hostToPrepare";
import { succeeded } from "../../support/sandbox";

let host: HostToPrepare;
beforeEach(() => (host = new HostToPrepare()));
afterEach(() => host.remove());

const file = "/etc/containerd/config.toml";
const restarts = (): number =>
  host.calls("systemctl").filter((call) => call === "systemctl restart containerd").length;

describe("containerd", () => {
  it("is configured with kubeadm's sandbox image and the mirror", () => {
    host.prepare();
    const config = host.read(file) ?? "";
    expect(config).toContain('sandbox_image = "registry.k8s.io/pause:3.10.2"');
    expect(config).not.toContain("@SANDBOX_IMAGE@");
    expect(host.read("/etc/containerd/certs.d/_default/hosts.toml")).toBe(
      registryMirror("http://10.0.0.9:5000"),
    );
    expect(restarts()).toBe(1);
  });

  it("is restarted if an interrupted run has only written its configuration", () => {
    const systemctl = host.read("/stubs/systemctl") ?? "";
    host.extendStub("systemctl", '[[ "$*" != "enable containerd" ]] || kill -KILL $PPID');
    expect(host.prepare().code).not.toBe(0);
    expect([host.has(file), restarts()]).toEqual([true, 0]);
    host.write("/stubs/systemctl", systemctl, 0o755);
    expect(host.prepare()).toEqual(succeeded);
    expect(host.prepare()).toEqual(succeeded);
    expect(restarts()).toBe(1);
  });

  it("of a member keeps its settings until the node's turn, unless they return before", () => {
    const wanted = "/var/lib/kubeadm-ha/containerd-wanted.toml";
    host.prepare();
    host.write("/var/lib/kubeadm-ha/joined", "c1\n");
    host.forget();
    const before = host.read(file);
    expect(host.prepare(configParameters({ stream_idle_timeout: "1h" }))).toEqual(succeeded);
    expect(host.read(wanted)).toContain('stream_idle_timeout = "1h"');
    expect(host.prepare()).toEqual(succeeded);
    expect([host.read(file), host.has(wanted), restarts()]).toEqual([before, false, 0]);
  });

  it("has its former configuration kept for the teardown", () => {
    host.write(file, "# the user's own\n");
    host.prepare();
    host.prepare();
    expect(host.read(`${file}.before-kubeadm-ha`)).toBe("# the user's own\n");
  });
});

describe("an error in containerd.settings", () => {
  const wrong = configParameters({ stream_idle_timeout: "four" });
  const error = 'invalid plugin config: invalid stream idle timeout: time: invalid duration "four"';
  beforeEach(() => {
    host.stub(
      "journalctl",
      `echo 'level=info msg="loading plugin"'
      echo 'level=warning msg="failed to load plugin io.containerd.grpc.v1.cri" error="${error}"'`,
    );
    // containerd then runs without the plugin that the kubelet uses.
    host.stub(
      "systemctl",
      `case $* in
        "restart containerd") if grep -q four ${file}; then echo error; else echo ok; fi >/tmp/cri ;;
        "is-enabled swap.target") echo masked ;;
      esac`,
    );
  });

  it("is reported with containerd's message, and the former configuration is restored", () => {
    expect(host.prepare()).toEqual(succeeded);
    const before = host.read(file);
    const { code, stderr } = host.prepare(wrong);
    expect(code).toBe(1);
    expect(stderr).toMatch(/^w1: prepare-node: containerd rejects its new configuration: /);
    expect(stderr).toContain(error);
    expect(stderr).toContain("\n  fix: correct containerd.settings in the stack file");
    expect(host.read(file)).toBe(before);
    expect(host.read("/tmp/cri")).toBe("ok\n");
    host.forget();
    expect(host.prepare()).toEqual(succeeded);
    expect(restarts()).toBe(0);
  });

  it("does not become the former configuration after an interruption", () => {
    host.prepare();
    const before = host.read(file);
    const ctr = host.read("/stubs/ctr") ?? "";
    host.stub("ctr", "kill -KILL $PPID");
    expect(host.prepare(wrong).code).not.toBe(0);
    expect(host.read(file)).toContain("four");
    host.write("/stubs/ctr", ctr, 0o755);
    expect(host.prepare(wrong).code).toBe(1);
    expect(host.read(file)).toBe(before);
  });
});

describe("an image", () => {
  it("that cannot be pulled is reported with containerd's message and the registry to check", () => {
    host.extendStub(
      "ctr",
      `[[ $* != *"images pull"*coredns* ]] || { echo "ctr: unexpected commit digest"; exit 1; }`,
    );
    const { code, stderr } = host.prepare();
    expect(code).toBe(1);
    expect(stderr).toMatch(
      /^w1: prepare-node: the image registry\.k8s\.io\/coredns\/coredns:v1\.14\.6 cannot be pulled:\n( {4}ctr: unexpected commit digest\n){3} {2}fix: check that the mirror \(mirror\.images\) answers and has the whole image, then run `pulumi up` again; /,
    );
    expect(host.prepare({ REGISTRY_MIRROR: "" }).stderr).toContain(
      "check that its registry answers",
    );
  });

  it("leaves containerd alone if it is the sandbox image of a member, which needs it for each new pod", () => {
    host.prepare();
    host.write("/var/lib/kubeadm-ha/joined", "c1\n");
    host.extendStub("ctr", `[[ $* != *"images pull"*example.com*pause* ]] || exit 1`);
    const before = host.read(file);
    const images = imagesConfiguration("1.37.2", { imageRepository: "registry.example.com" });
    const { code, stderr } = host.prepare({ KUBEADM_CONFIG: images });
    expect(code).toBe(1);
    expect(stderr).toContain("the image registry.example.com/pause:3.10.2 cannot be pulled");
    expect(host.read(file)).toBe(before);
  });

  it("is pulled when a member's containerd, which somebody has stopped, runs again", () => {
    host.prepare();
    host.write("/var/lib/kubeadm-ha/joined", "c1\n");
    host.write("/tmp/stopped", "");
    host.extendStub(
      "systemctl",
      `case $* in
        "is-active -q containerd") [[ ! -e /tmp/stopped ]] || exit 3 ;;
        "restart containerd") rm -f /tmp/stopped ;;
      esac`,
    );
    host.extendStub("ctr", "[[ ! -e /tmp/stopped ]] || exit 1");
    expect(host.prepare()).toEqual(succeeded);
    expect(host.has("/tmp/stopped")).toBe(false);
  });

  it.each([
    ["1.6.20~ds1", ""],
    ["v2.2.1", "--local --skip-metadata "],
  ])("is pulled by ctr %s itself, and only for the node's platform", (version, options) => {
    host.write("/tmp/containerd-version", version);
    expect(host.prepare()).toEqual(succeeded);
    expect(host.calls("ctr")).toContain(
      `ctr -n k8s.io images pull ${options}--hosts-dir /etc/containerd/certs.d ghcr.io/flannel:v1`,
    );
  });

  it("is pulled again if the registry fails once", () => {
    host.extendStub(
      "ctr",
      `[[ $* != *"images pull"* || -e /tmp/failed ]] || { touch /tmp/failed; exit 1; }`,
    );
    expect(host.prepare()).toEqual(succeeded);
  });

  it("of kubeadm comes from the registry of its ClusterConfiguration, also the sandbox image", () => {
    const fragment = { imageRepository: "registry.example.com/k8s" };
    const KUBEADM_CONFIG = imagesConfiguration("1.37.2", fragment);
    expect(host.prepare({ KUBEADM_CONFIG })).toEqual(succeeded);
    expect(host.read("/tmp/images")?.trim().split("\n")).toEqual([
      "registry.example.com/k8s/kube-proxy:v1.37.2",
      "registry.example.com/k8s/coredns:v1.14.6",
      "registry.example.com/k8s/pause:3.10.2",
      "ghcr.io/flannel:v1",
    ]);
    expect(host.read(file)).toContain('sandbox_image = "registry.example.com/k8s/pause:3.10.2"');
  });
});

describe("the HTTP proxy of /etc/environment", () => {
  const dropIn = "/etc/systemd/system/containerd.service.d/kubeadm-ha.conf";
  const variables = "/var/lib/kubeadm-ha/proxy.env";
  const environment = `PATH="/usr/bin"
HTTP_PROXY="http://me:pass%40word@proxy:3128"
export https_proxy=http://proxy:3128
no_proxy=.example.com
`;

  it("is used by apt, ctr and containerd; only root can read containerd's file", () => {
    host.write("/etc/environment", environment);
    for (const name of ["apt-get", "ctr"])
      host.extendStub(name, `env | grep _proxy= | sort >/tmp/env-${name}`);
    expect(host.prepare()).toEqual(succeeded);
    const wanted = `http_proxy=http://me:pass%40word@proxy:3128
https_proxy=http://proxy:3128
no_proxy=.example.com,localhost,10.96.0.0/12
`;
    expect(host.read("/tmp/env-apt-get")).toBe(wanted);
    expect(host.read("/tmp/env-ctr")).toBe(wanted);
    expect(host.read(variables)).toBe(wanted);
    expect(host.mode(variables)).toBe("600");
    const unit = "[Unit]\nRequiresMountsFor=/var/lib/containerd\n";
    expect(host.read(dropIn)).toBe(`${unit}[Service]\nEnvironmentFile=${variables}\n`);
    host.forget();
    expect(host.prepare()).toEqual(succeeded);
    expect(restarts()).toBe(0);
    host.write("/etc/environment", "");
    expect(host.prepare()).toEqual(succeeded);
    expect([host.read(dropIn), restarts()]).toEqual([unit, 1]);
  });

  it("is not used for the cluster's API, even if sudo passes it on", () => {
    const { stdout } = host.bash(`export HTTPS_PROXY=http://proxy https_proxy=http://proxy
      source "$SCRIPTS/shared/lib.sh"
      env | grep -i proxy || echo none`);
    expect(stdout).toBe("none\n");
  });
});
