# The files and directories that scripts on several floors must know: kubeadm's, etcd's, and our own markers.
# Uses lib/lib.sh (STATE).

MANIFESTS=/etc/kubernetes/manifests
# The manifests of stopped static pods are kept here, so they also stay stopped after a reboot.
STOPPED_MANIFESTS=$STATE/stopped-manifests
# While an update replaces static pods, this directory has the last manifests that worked.
FORMER_MANIFESTS=$STATE/former-manifests
KUBEADM_PKI=/etc/kubernetes/pki
KUBELET_CONF=/etc/kubernetes/kubelet.conf
KUBELET_CONFIG_FILE=/var/lib/kubelet/config.yaml
# The kubelet renews this client certificate while it runs.
KUBELET_CERTIFICATE=/var/lib/kubelet/pki/kubelet-client-current.pem
# The kubeconfig with which this host joins. Its path is also in kubeadm's configuration (components/render/kubernetes/kubeadm.ts).
JOIN_CONF=$STATE/join.conf
# This file has the cluster's id once this host is a member.
JOINED_FILE=$STATE/joined
# This file says that the user runs etcd. An etcd member may run on this very node, so /var/lib/etcd is not ours.
USERS_ETCD=$STATE/existing-etcd
# The kernel's settings. The name sorts after 99-sysctl.conf, which is Debian 12's /etc/sysctl.conf, so that these settings win.
SYSCTLS=/etc/sysctl.d/99-zz-kubeadm-ha.conf
# This directory has the copies of the settings. STATE is /var/lib/kubeadm-ha, and LIBRARY is /usr/local/lib/kubeadm-ha.
FORMER_NODE_FILES=$STATE/former-kubelet
# This file lists the TOML keys that we have written. Only these may be dropped when the stack file no longer has them.
OUR_KEYS=$STATE/containerd-keys
ETCD_DATA=/var/lib/etcd
# This marker says that a stacked member has joined. Data alone do not prove that, because etcd may create useless data on a new disk.
COMPLETE_DATA=$ETCD_DATA/member/complete
# On a host of an external etcd, this file says whose data the host holds: the cluster's id and the member's id.
ETCD_MEMBER=$STATE/etcd-member
ETCD_PKI=/etc/etcd/pki
