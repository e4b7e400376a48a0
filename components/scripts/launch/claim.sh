# Sets or removes the claim, a file that says that the stack still has this host. While the file exists, a teardown does nothing. Pulumi
# also runs the teardown when it replaces that resource (`pulumi up --replace`, `pulumi state taint`), and then the host must stay in the
# cluster. A host that is not prepared yet gets its claim from its preparation.
# usage: claim | release
: "${CLUSTER_ID:?}"
set -euo pipefail

main() {
  local state=/var/lib/kubeadm-ha
  # Only a host whose marker file names this cluster is changed.
  grep -qsx "cluster=$CLUSTER_ID" "$state/marker" || return 0
  case $1 in
    claim) [[ -f $state/claim ]] || : >"$state/claim" ;;
    release) rm -f "$state/claim" ;;
  esac
  sync -d "$state"
}

# This script arrives on standard input, which main must not read.
main "$1" </dev/null
exit
