# Prints what a stack needs of a host to manage its cluster again after its state was lost (cli/commands/adopt/own/hostIdentity.ts). FILES has
# the names of the keys and certificates to print, separated by spaces. Only a control plane has them.
# Uses inspection/sections.sh (section), inspection/settings-digest.sh (settings_digest).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${FILES?}"

export KUBECONFIG=$STATE_FOLDER/admin.conf KUBECACHEDIR=/run/kubeadm-ha/kubectl

main() {
  local file client=client
  optional marker "cat $STATE_FOLDER/marker"
  optional restored "cat $STATE_FOLDER/restored"
  # A host that never got its keys has none of the cluster's in this folder.
  [[ -f $STATE_FOLDER/marker ]] || return 0
  for file in $FILES; do optional "pki/$file" "cat /etc/kubernetes/pki/$file"; done
  optional encryption "cat /etc/kubernetes/files/kubeadm-ha-encryption.yaml"
  optional api-server "grep -e 'image: ' -e --encryption-provider-config= /etc/kubernetes/manifests/kube-apiserver.yaml"
  if [[ -f /etc/kubernetes/kubelet.conf ]]; then optional kubelet "kubelet --version"; fi
  if [[ -f $KUBECONFIG ]]; then
    optional nodes "kubectl --server=https://$ADDRESS:6443 --request-timeout=10s \
      get --raw /api/v1/namespaces/kube-system/configmaps/kubeadm-ha | jq -r .data.members"
  fi
  if [[ -f /usr/local/lib/kubeadm-ha/run ]]; then
    describe_first_format
    client=health
  fi
  if [[ -f /etc/etcd/pki/$client.key ]]; then
    optional etcd-members "/usr/local/bin/etcdctl --endpoints=https://$ADDRESS:2379 --cacert=/etc/etcd/pki/ca.crt \
      --cert=/etc/etcd/pki/$client.crt --key=/etc/etcd/pki/$client.key get kubeadm-ha/members --print-value-only --consistency=s"
  fi
}

# describe_first_format: for a host that has the scripts of commit 07d14c2 (cli/commands/adopt/own/firstFormat.ts).
describe_first_format() {
  optional first-format "echo $(settings_digest)"
  optional member "cat $STATE_FOLDER/{joined,etcd-member}"
  optional edited "find /etc/kubernetes/manifests/{kube-{apiserver,controller-manager,scheduler},etcd}.yaml /etc/default/kubelet \
    /var/lib/kubelet/{config.yaml,kubeadm-flags.env} -newer $STATE_FOLDER/joined"
}

# optional NAME COMMAND: a section that is empty if the command fails.
optional() {
  section "$1" "{ $2; } 2>/dev/null"
}
