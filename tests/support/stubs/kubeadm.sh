#!/usr/bin/bash
# kubeadm for the scripts' tests: it writes files on the host, and changes the clusters of kubectl.sh and etcdctl.sh.
#   /cluster/kubeadm-fails        it fails with this text after it has begun
#   /cluster/kubeadm-fails-once   the same, the first time only
#   /cluster/kubeadm-loses-connection   its first `init` fails with this text when the API answers already
set -euo pipefail

# check_etcd_folder CONFIGURATION: before anything is written.
check_etcd_folder() {
  grep -q DirAvailable--var-lib-etcd "$1" || [[ -z $(ls -A /var/lib/etcd 2>/dev/null) ]] || {
    echo '[ERROR DirAvailable--var-lib-etcd]: /var/lib/etcd is not empty' >&2
    exit 1
  }
}

# What `kubeadm init` and `kubeadm join` write before anything can fail.
begin() {
  mkdir -p /etc/kubernetes/pki /etc/kubernetes/manifests
  touch /etc/kubernetes/bootstrap-kubelet.conf /etc/kubernetes/pki/ca.crt
  if mv /cluster/kubeadm-fails-once /cluster/kubeadm-failed 2>/dev/null; then
    cat /cluster/kubeadm-failed >&2
    exit 1
  fi
  [[ ! -e /cluster/kubeadm-fails ]] || {
    cat /cluster/kubeadm-fails >&2
    exit 1
  }
  rm /etc/kubernetes/bootstrap-kubelet.conf
  mkdir -p /var/lib/kubelet
  touch /etc/kubernetes/kubelet.conf /var/lib/kubelet/config.yaml
}

# control_plane NAME ADDRESS: what kubeadm writes there, its API server and its member of a stacked etcd.
control_plane() {
  touch /etc/kubernetes/manifests/kube-apiserver.yaml
  cp /var/lib/kubeadm-ha/admin.conf /etc/kubernetes/admin.conf
  mkdir -p /var/lib/etcd/member /etcd/up
  echo "ee$RANDOM, started, $1, https://$2:2380, https://$2:2379, false" >>/etcd/members
  touch "/etcd/up/$2"
  echo 200 >"/cluster/api/$2:6443"
}

# register NAME: creates the host's Node, as its kubelet does, with a new UID each time.
register() {
  mkdir -p "/cluster/nodes/$1"
  local count
  count=$(cat /cluster/uids 2>/dev/null || echo 0)
  echo $((count + 1)) >/cluster/uids
  printf 'uid-%s' $((count + 1)) >"/cluster/nodes/$1/uid"
  printf True >"/cluster/nodes/$1/ready"
  printf v1.37.2 >"/cluster/nodes/$1/version"
}

folder /cluster/nodes
folder /cluster/api
case "$*" in
  'init --config '*)
    check_etcd_folder "$3"
    begin
    control_plane cp1 192.168.1.21
    register cp1
    echo 200 >/cluster/api/127.0.0.1:6443
    if [[ -e /cluster/kubeadm-loses-connection && $* != *--skip-phases* ]]; then
      cat /cluster/kubeadm-loses-connection >&2
      exit 1
    fi
    echo 'kubeadm join 127.0.0.1:6443 --token abcdef.0123456789abcdef'
    ;;
  'join --config '*)
    ! grep -q '^controlPlane:' "$3" || check_etcd_folder "$3"
    begin
    name=$(sed -n 's/^ *name: //p' "$3")
    if grep -q '^controlPlane:' "$3"; then
      # The real one retries, and etcd keeps each request that it refuses.
      ! grep -qs ', true$' /etcd/members || {
        echo "etcdserver: too many learner members in cluster" >&2
        exit 1
      }
      control_plane "$name" "$(sed -n 's/^ *advertiseAddress: //p' "$3")"
    fi
    register "$name"
    ;;
  'reset --force --cri-socket unix:///run/containerd/containerd.sock')
    rm -rf /etc/kubernetes/*.conf /etc/kubernetes/manifests/* /etc/kubernetes/pki
    ;;
  'config validate --config '*)
    ! grep -q '^noSuchKey:' "$4" || {
      echo 'strict decoding error: unknown field "noSuchKey"' >&2
      exit 1
    }
    ;;
  'config images list --config /dev/stdin')
    config=$(cat)
    registry=$(sed -n 's/^imageRepository: //p' <<<"$config")
    version=$(sed -n 's/^kubernetesVersion: //p' <<<"$config")
    for name in kube-apiserver kube-controller-manager kube-scheduler kube-proxy; do
      echo "${registry:-registry.k8s.io}/$name:$version"
    done
    tag=$(sed -n 's/^    imageTag: //p' <<<"$config")
    # Only there CoreDNS has a separate folder.
    if [[ -z $registry ]]; then dns=coredns/coredns; else dns=coredns; fi
    printf "${registry:-registry.k8s.io}/%s\n" "$dns:v1.14.6" pause:3.10.2 "etcd:${tag:-3.7.0-0}"
    ;;
  *)
    echo "unexpected call: kubeadm $*" >&2
    exit 97
    ;;
esac
