# The stack's claim on a host. While it exists, a teardown does nothing: Pulumi also runs one after it has replaced the teardown's
# resource (`pulumi up --replace`, `pulumi state taint`), and then the host stays in the cluster.
# usage: claim | release. A host that is not prepared yet is claimed by its preparation.
: "${CLUSTER_ID:?}"
set -euo pipefail

main() {
  local state=/var/lib/kubeadm-ha
  grep -qsx "cluster=$CLUSTER_ID" "$state/marker" || return 0
  case $1 in
    claim) [[ -f $state/claim ]] || : >"$state/claim" ;;
    release) rm -f "$state/claim" ;;
  esac
  sync "$state"
}

main "$1" </dev/null
exit
