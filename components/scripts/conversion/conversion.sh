# What the steps of `kubeadm-ha convert` share. That command moves a cluster of another installer, such as kubespray, to packages, kubeadm's
# paths and one API endpoint, so that it can be adopted. No stack manages these nodes yet, so this file overrides the shared defaults.
# shellcheck disable=SC2034 # The shared scripts and the steps use these variables.
# Uses api/kube.sh (ADMIN_CONF, kube), lib/commands.sh (RUN_AGAIN), lib/lib.sh (STATE, die), lib/wait.sh (wait_until).

# This text goes into the advice of the shared functions' errors, which would otherwise name `pulumi up` and the stack file.
RUN_AGAIN="run the same \`kubeadm-ha convert\` again"
# Every node has this kubeconfig. The steps that need the administrator's credential set this variable again.
ADMIN_CONF=/etc/kubernetes/kubelet.conf

# stage-conversion fills this directory: `packages/`, the file trees `new/` and `former/`, and `keys`, a link to the keys' old directory.
STAGED=$STATE/conversion
# This file exists from the first change of a node until the node works. It has the Node's name, and then the pods that were ready.
BEGUN=$STAGED/begun
# This file exists if the conversion disables kubespray's timer, and a rollback enables the timer again.
HAD_RENEWAL_TIMER=$STAGED/renewal-timer

# await_api_servers ADDRESSES: ends the step unless all these API servers get ready. That covers etcd, without which none is ready.
await_api_servers() {
  local address
  for address in $1; do
    wait_until 120 "the API server at $address" kube --server "https://$address:6443" get --raw /readyz ||
      die "the API server at $address is not ready, so no further node is converted" "repair that control plane, then $RUN_AGAIN"
  done
}
