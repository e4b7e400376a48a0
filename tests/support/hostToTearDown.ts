import type { StepParameters } from "../../components/steps/steps";
import type { Role } from "../../config/facts/topology";
import { Sandbox, stubBody, type Outcome } from "./sandbox";

/** A machine to tear down. */
export class HostToTearDown extends Sandbox {
  constructor() {
    super();
    const silent = ["systemctl", "apt-mark", "kubeadm", "umount", "ctr", "containerd"];
    for (const name of [...silent, "nft", "dpkg", "ip"]) this.stub(name);
    this.stub(
      "apt-get",
      '[[ $* != *simulate* ]] || printf "Remv %s\\n" containerd kubelet kubeadm libc-extra jq',
    );
    this.stub("kubectl", stubBody("kubectl"));
    this.stub("dpkg-query", "cat /tmp/packages 2>/dev/null || true");
  }

  /** Runs the teardown: of the control plane cp1 of the cluster c1, unless the parameters differ. */
  override teardown(more: Partial<StepParameters["teardown"]> = {}): Outcome {
    const cp1 = { HOST_NAME: "cp1", ROLE: "control-plane", CLUSTER_ID: "c1" } as const;
    return super.teardown({ ...cp1, LOGIN_USER: "admin", ...more });
  }

  /** Installs the scripts and writes the marker, as the preparation does. */
  mark(cluster: string, name: string, role: Role): void {
    this.installScripts(role);
    const marker = `cluster=${cluster}\nname=${name}\nrole=${role}\n`;
    this.write("/var/lib/kubeadm-ha/marker", marker);
  }

  /** Gives it the files of a control plane. */
  makeControlPlane(): void {
    this.mark("c1", "cp1", "control-plane");
    this.write("/var/lib/kubeadm-ha/pki/ca.crt", "our CA\n");
    this.write("/var/lib/kubeadm-ha/packages", "containerd\nkubelet\nkubeadm\njq\njq\n");
    this.write("/.usr-local/lib/kubeadm-ha/etcdctl", "");
    this.write("/etc/kubernetes/admin.conf", "admin");
    this.write("/etc/kubernetes/manifests/etcd.yaml", "etcd");
    this.write("/var/lib/etcd/member/wal/0", "data");
    this.write("/var/lib/kubelet/config.yaml", "");
    this.write("/etc/cni/net.d/10-flannel.conflist", "");
    this.write("/var/lib/kubeadm-ha/swap-masked", "yes\n");
    this.write("/opt/cni/bin/flannel", "");
    this.write("/var/log/pods/kube-system_etcd-cp1_1/etcd/0.log", "");
    this.write("/run/containerd/containerd.sock", "");
    this.write("/var/lib/containerd/io.containerd.metadata.v1.bolt/meta.db", "");
    this.run(["mkdir", "-p", "/opt/containerd/bin", "/opt/containerd/lib"], "");
    this.write("/etc/modules-load.d/kubeadm-ha.conf", "");
    this.write("/etc/sysctl.d/99-zz-kubeadm-ha.conf", "");
    this.write(
      "/etc/hosts",
      "127.0.0.1 localhost\n# begin kubeadm-ha\n192.168.1.21 cp1\n# end kubeadm-ha\n",
    );
    this.write("/etc/containerd/config.toml", "# Written by kubeadm-ha.\n");
    this.write("/etc/containerd/config.toml.before-kubeadm-ha", "# the user's own\n");
    this.write("/etc/containerd/certs.d/_default/hosts.toml", "# Written by kubeadm-ha.\n");
    for (const name of ["kubeadm-ha", "kubeadm-ha-docker"])
      this.write(`/etc/apt/keyrings/${name}.asc`, "key\n");
    const units = [
      "containerd.service.d/kubeadm-ha.conf",
      "containerd.service.d/kubeadm-ha-start.conf",
      "containerd.service.d/kubeadm-ha-limits.conf",
      "kubeadm-ha-renew-certificates.service",
      "kubeadm-ha-renew-certificates.timer",
    ];
    for (const unit of units) this.write(`/etc/systemd/system/${unit}`, "");
    const authority = Buffer.from("our CA\n").toString("base64");
    this.write("/home/admin/.kube/config", `certificate-authority-data: ${authority}\n`);
  }
}
