import type { Suite } from "../suite/suite";

/** The lab has no archives, so the programs are taken out of the packages, which are then removed. */
export const asArchives = `mkdir -p /root/kept
cp -a /opt/cni/bin /etc/containerd/config.toml /root/kept
cp /usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf /lib/systemd/system/{containerd,kubelet}.service /root/kept
for name in kubeadm kubelet kubectl containerd containerd-shim-runc-v2 ctr runc; do cp -L "$(command -v $name)" /usr/local/bin; done
apt-get -qq -y --allow-change-held-packages purge kubeadm kubelet kubectl kubernetes-cni containerd runc
hash -r
rm /etc/apt/sources.list.d/kubernetes.list /etc/apt/keyrings/kubernetes-apt-keyring.asc
mkdir -p /opt/cni /etc/containerd /etc/kubernetes/manifests /etc/systemd/system/kubelet.service.d
cp -aT /root/kept/bin /opt/cni/bin
sed 's|BinaryName = ""|BinaryName = "/usr/local/bin/runc"|' /root/kept/config.toml >/etc/containerd/config.toml
for name in containerd.service kubelet.service kubelet.service.d/10-kubeadm.conf; do
  sed -E 's|/usr/bin/(containerd\\b)|/usr/local/bin/\\1|; s|/usr/bin/kubelet|/usr/local/bin/kubelet|' /root/kept/\${name#*/} >/etc/systemd/system/$name
done
systemctl daemon-reload
systemctl enable containerd kubelet
systemctl restart containerd`;

/** Follows {@link asArchives} on a worker. Installers such as kubespray give kubectl only to control plane nodes. */
export const withoutKubectl = "rm /usr/local/bin/kubectl";

/** Expects that no service and no container of these hosts runs with a program of {@link asArchives}. */
export async function expectPackagedPrograms(
  suite: Suite,
  hosts: readonly string[],
): Promise<void> {
  for (const host of hosts) {
    const programs = await suite.outputOf(host, "pgrep -a 'kubelet|containerd'");
    expect(programs).toContain("/usr/bin/containerd-shim");
    expect(programs).not.toContain("/usr/local/");
  }
}
