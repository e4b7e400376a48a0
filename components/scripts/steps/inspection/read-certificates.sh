# Prints the certificates that kubeadm has issued on a control plane node, each as a section with its file's name. The private keys in the
# kubeconfigs are not printed.
# Uses inspection/sections.sh (section).
: "${HOST_NAME:?}"

main() {
  local name
  cd /etc/kubernetes || return
  for name in apiserver apiserver-{kubelet,etcd}-client front-proxy-client etcd/{server,peer,healthcheck-client}; do
    [[ ! -f pki/$name.crt ]] || section "$name.crt" "sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' pki/$name.crt"
  done
  for name in {admin,super-admin,controller-manager,scheduler}.conf; do
    [[ ! -f $name ]] || section "$name" "sed -n 's/^ *client-certificate-data: *//p' $name | base64 -d"
  done
}
