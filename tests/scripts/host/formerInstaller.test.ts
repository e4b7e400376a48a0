import { PreflightHost } from "../../support/preflightHost";

let host: PreflightHost;
beforeEach(() => (host = new PreflightHost()));
afterEach(() => host.remove());

const refusal =
  "has files of another installer that would break this node; if none of this host's containers is needed, run as root: ";

/** What `kubeadm reset` leaves of kubespray's programs and units. */
function leaveKubespray(): void {
  for (const name of ["kubeadm", "kubelet", "kubectl", "containerd", "ctr", "runc"])
    host.write(`/.usr-local/bin/${name}`, "", 0o755);
  for (const name of ["kubelet", "containerd"])
    host.write(`/etc/systemd/system/${name}.service`, "[Service]\n");
}

it("refuses a new node with kubespray's programs and units, until the printed commands have run", () => {
  leaveKubespray();
  const commands =
    "systemctl disable --now kubelet; systemctl disable --now containerd; " +
    "rm /usr/local/bin/kubeadm /usr/local/bin/kubelet /usr/local/bin/containerd /usr/local/bin/ctr /usr/local/bin/runc " +
    "/etc/systemd/system/kubelet.service /etc/systemd/system/containerd.service; systemctl daemon-reload";
  expect(host.findings()).toEqual([refusal + commands]);
  host.stub("systemctl");
  expect(host.run(["bash", "-ec", commands], "").code).toBe(0);
  expect(host.preflight().code).toBe(0);
});

it("refuses a folder for the pod network's plugins that is not root's", () => {
  host.write("/opt/cni/bin/bridge", "");
  expect(host.preflight().code).toBe(0);
  // The sandbox has no other user than root, so a stub names the owner.
  host.stub("stat", "echo 999");
  expect(host.findings()).toEqual([`${refusal}chown -R root:root /opt/cni/bin/`]);
});

it("accepts a masked unit, a drop-in, and a kubectl of the user's", () => {
  host.link("/etc/systemd/system/kubelet.service", "/dev/null");
  host.write("/etc/systemd/system/containerd.service.d/limits.conf", "");
  host.write("/.usr-local/bin/kubectl", "", 0o755);
  expect(host.preflight().code).toBe(0);
});

it("checks a worker, too, whose preflight lacks what only other roles need", () => {
  const worker = { ROLE: "worker", ENDPOINT: "" } as const;
  expect(host.preflight(worker)).toMatchObject({ code: 0, stderr: "" });
  leaveKubespray();
  expect(host.preflight(worker).stderr).toContain(refusal);
});

it("accepts a host of ours, and one that will not be a node", () => {
  leaveKubespray();
  expect(host.preflight({ KUBERNETES_VERSION: "" }).code).toBe(0);
  host.mark("c1", "cp1", "control-plane");
  expect(host.preflight().code).toBe(0);
});
