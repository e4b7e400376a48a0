# Prints what `kubeadm-ha adopt` needs from a host to rebuild a stack whose state was lost (cli/commands/adopt/own/hostIdentity.ts). FILES
# has the names of the keys and certificates to print, separated by spaces. Only a control plane node has them.
# Uses inspection/sections.sh (STATE_FOLDER, section), inspection/settings-digest.sh (settings_digest).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${FILES?}"

export KUBECONFIG=$STATE_FOLDER/admin.conf KUBECACHEDIR=/run/kubeadm-ha/kubectl

main() {
  local file client=client
  optional marker "cat $STATE_FOLDER/marker"
  optional restored "cat $STATE_FOLDER/restored"
  # A host without our marker never got its keys, so any keys on it are not the cluster's.
  [[ -f $STATE_FOLDER/marker ]] || return 0
  for file in $FILES; do optional "pki/$file" "cat /etc/kubernetes/pki/$file"; done
  optional encryption "cat /etc/kubernetes/files/kubeadm-ha-encryption.yaml"
  optional api-server "grep -e 'image: ' -e --encryption-provider-config= /etc/kubernetes/manifests/kube-apiserver.yaml"
  if [[ -f /etc/kubernetes/kubelet.conf ]]; then
    optional kubelet "kubelet --version"
    optional pod-networks "ls /etc/cni/net.d"
  fi
  if [[ -f $KUBECONFIG ]]; then
    optional nodes "kubectl --server=https://$ADDRESS:6443 --request-timeout=10s \
      get --raw /api/v1/namespaces/kube-system/configmaps/kubeadm-ha | jq -r .data.members"
  fi
  # Only a host that kubeadm-ha 0.1.0 has set up (the "first format") has this file. There, etcd's client certificate is named `health`.
  if [[ -f /usr/local/lib/kubeadm-ha/run ]]; then
    describe_first_format
    client=health
  fi
  if [[ -f /etc/etcd/pki/$client.key ]]; then
    optional etcd-members "/usr/local/bin/etcdctl --endpoints=https://$ADDRESS:2379 --cacert=/etc/etcd/pki/ca.crt \
      --cert=/etc/etcd/pki/$client.crt --key=/etc/etcd/pki/$client.key get kubeadm-ha/members --print-value-only --consistency=s"
  fi
}

# describe_first_format: prints further sections for a host that kubeadm-ha 0.1.0 has set up (cli/commands/adopt/own/firstFormat.ts).
describe_first_format() {
  optional first-format "echo $(settings_digest)"
  optional member "cat $STATE_FOLDER/{joined,etcd-member}"
  optional edited "find /etc/kubernetes/manifests/{kube-{apiserver,controller-manager,scheduler},etcd}.yaml /etc/default/kubelet \
    /var/lib/kubelet/{config.yaml,kubeadm-flags.env} -newer $STATE_FOLDER/joined"
}

# optional NAME COMMAND: prints a section without the command's errors, so it is empty if the command fails.
optional() {
  section "$1" "{ $2; } 2>/dev/null"
}
