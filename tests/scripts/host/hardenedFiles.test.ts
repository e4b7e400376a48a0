import { DriftCheck, withBaseline } from "../../support/drift";
import { RunningControlPlane } from "../../support/runningControlPlane";
import { RunningNode } from "../../support/runningNode";
import { succeeded } from "../../support/sandbox";

const unit = "/lib-of-packages/systemd/system/kubelet.service";
const dropIn = `${unit}.d/10-kubeadm.conf`;
const watcher = "/etc/systemd/system/kubeadm-ha-cni-modes";
const hardened = { PROFILE: "hardened" } as const;

let host: RunningNode;
afterEach(() => host.remove());

/** dpkg-statoverride is the real one. */
function installPackages(): void {
  for (const file of [unit, dropIn]) host.write(file, "[Service]\n");
  host.write("/var/lib/dpkg/statoverride", "");
  host.extendStub(
    "dpkg-query",
    `[[ $1 != --listfiles ]] || exec printf '%s\\n' /. ${unit} ${unit}.d ${dropIn}`,
  );
  host.extendStub("systemctl", "[[ $* != *kubeadm-ha-cni-modes* ]] || exit 0");
}

function shell(text: string): void {
  expect(host.run(["bash", "-euc", text], "")).toMatchObject({ code: 0, stderr: "" });
}

describe("a worker", () => {
  const update = (more: object = {}): void =>
    expect(
      host.step("update-worker", {
        ...withBaseline("update"),
        HOST_NAME: "w1",
        KUBERNETES_VERSION: "1.37.2",
        KUBELET_ARGUMENTS: "",
        DRAIN_SECONDS: "300",
        CONTAINERD_PACKAGE: "containerd",
        OPEN_FILES: "1048576",
        ...more,
      }),
    ).toEqual(succeeded);
  const overrides = (): string | undefined => host.read("/var/lib/dpkg/statoverride");

  beforeEach(() => {
    host = new RunningNode("w1", "192.168.1.101");
    installPackages();
  });

  it("gets the modes with the profile, and loses them without it", () => {
    update(hardened);
    update(hardened);
    expect([host.mode(unit), host.mode(dropIn)]).toEqual(["600", "600"]);
    expect(overrides()).toContain(`root root 600 ${dropIn}`);
    expect(host.calls("systemctl")).toContain("systemctl enable --now kubeadm-ha-cni-modes.path");
    update();
    expect([host.mode(unit), host.mode(dropIn), overrides()]).toEqual(["644", "644", ""]);
    expect([host.has(`${watcher}.path`), host.has(`${watcher}.service`)]).toEqual([false, false]);
  });

  it("keeps a mode that its owner has overridden", () => {
    shell(`dpkg-statoverride --update --add root root 0400 ${unit}`);
    update(hardened);
    update();
    expect([host.mode(unit), overrides()]).toEqual(["400", `root root 400 ${unit}\n`]);
  });

  it("has drifted if somebody changes a mode, which the update repairs", () => {
    const drift = new DriftCheck(host, "w1", "worker");
    update(hardened);
    expect(drift.differences("update")).toEqual([]);
    shell(`chmod 644 ${dropIn}`);
    expect(drift.differences("update")).toEqual([`mode ${dropIn} 644 root:root`]);
    update(hardened);
    expect(drift.differences("update")).toEqual([]);
  });

  it("restricts the pod network's files, and none that were there before", () => {
    const [former, ours] = [
      "/etc/cni/net.d/87-podman.conflist",
      "/etc/cni/net.d/10-flannel.conflist",
    ];
    host.write(former, "");
    shell(
      `until [[ -n $(find /var/lib/kubeadm-ha/marker -newercc ${former} 2>/dev/null) ]]; do touch /var/lib/kubeadm-ha/marker; done`,
    );
    update(hardened);
    host.write(ours, "");
    shell(/^ExecStart=-(.*)$/m.exec(host.read(`${watcher}.service`) ?? "")?.[1] ?? "false");
    expect([host.mode(former), host.mode(ours)]).toEqual(["644", "600"]);
  });
});

it("a control plane gives stacked etcd's folder to a new user, which it removes with the profile", () => {
  const controlPlane = new RunningControlPlane();
  host = controlPlane;
  installPackages();
  // The sandbox has no other id than root's.
  host.stub("useradd", "echo etcd:x:0:0::/:/bin/false >>/etc/passwd; echo etcd:x:0: >>/etc/group");
  host.stub("userdel");
  expect(controlPlane.update(undefined, hardened)).toEqual(succeeded);
  expect([host.calls("useradd").length, host.mode("/var/lib/etcd")]).toEqual([1, "700"]);
  expect(controlPlane.update()).toEqual(succeeded);
  expect(host.calls("userdel")).toEqual(["userdel etcd"]);
});
