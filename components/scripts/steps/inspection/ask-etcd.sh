# Asks the user's etcd for its members, with the user's etcdctl, for `kubeadm-ha adopt` (cli/commands/adopt/etcd/members.ts). Prints nothing
# on a host without etcdctl.
# Uses inspection/etcd-service.sh (etcd_process), inspection/sections.sh (part).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${CA_FILE:?}" "${CERTIFICATE_FILE:?}" "${KEY_FILE:?}"

main() {
  local process members peer
  # etcdctl refuses a flag if the matching environment variable, such as ETCDCTL_CACERT, is set too.
  unset "${!ETCDCTL_@}"
  if process=$(etcd_process); then PATH+=:$(dirname "$(readlink "$process/exe")"); fi
  command -v etcdctl >/dev/null || return 0
  part authentication ask "$ADDRESS" auth status
  members=$(ask "$ADDRESS" member list)
  part members echo "$members"
  part alarms ask "$ADDRESS" alarm list
  # Each member is asked for its status. sed takes its address from the peer URL, which is the fourth column of `member list`.
  while read -r peer; do
    part "status/$peer" ask "$peer" endpoint status -w fields
  done < <(sed -nE 's|^([^,]*, ){3}https://([0-9.]+):2380, .*|\2|p' <<<"$members")
}

# ask ADDRESS ARGUMENTS...: prints the answer, or the error.
ask() {
  etcdctl --endpoints="https://$1:2379" --dial-timeout=3s --command-timeout=10s \
    --cacert="$CA_FILE" --cert="$CERTIFICATE_FILE" --key="$KEY_FILE" "${@:2}" </dev/null 2>&1
}
