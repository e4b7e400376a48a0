# The part of the preflight that looks on a new node for files of another installer, such as kubespray. `kubeadm reset` leaves them behind.
# Uses preflight/preflight-findings.sh (finding).

# check_former_installer: reports the leftovers with the commands that remove them. Programs in /usr/local/bin and units in
# /etc/systemd/system would hide those of our packages. Cilium's init containers cannot write to /opt/cni/bin unless root owns it.
check_former_installer() {
  local path files=() fix='' installer="another installer"
  for path in /usr/local/bin/{kube{adm,let},containerd{,-shim-runc-v2},ctr,runc} /etc/systemd/system/{kubelet,containerd}.service; do
    # A link to the package's own file hides nothing, and a masked unit is no regular file.
    [[ ! -f $path || $path -ef /usr/bin/${path##*/} || $path -ef /lib${path#/etc} ]] || files+=("$path")
  done
  # A kubectl of the user's does no harm, but these links of k3s would talk to k3s.
  for path in /usr/local/bin/{kubectl,crictl}; do
    [[ ! $path -ef /usr/local/bin/k3s ]] || files+=("$path") installer=k3s
  done
  [[ ${files[*]} != *containerd.service* ]] || fix="systemctl disable --now containerd; "
  [[ ${files[*]} != *kubelet.service* ]] || fix="systemctl disable --now kubelet; $fix"
  ((${#files[@]} == 0)) || fix+="rm ${files[*]}; systemctl daemon-reload; "
  [[ ! -d /opt/cni/bin || $(stat -Lc %u /opt/cni/bin) == 0 ]] || fix+="chown -R root:root /opt/cni/bin/; "
  [[ ! -f /usr/local/bin/dockerd ]] || installer="a Docker without packages"
  [[ -z $fix ]] || finding "has files of $installer that would break this node; if none of this host's containers is needed, run as root: ${fix%; }"
}
