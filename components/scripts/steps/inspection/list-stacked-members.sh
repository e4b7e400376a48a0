# Prints the members of a stacked etcd in JSON, for `kubeadm-ha adopt` (cli/commands/adopt/stackedMembers.ts). It uses etcd's HTTP API,
# because etcdctl is only in etcd's container.
: "${HOST_NAME:?}" "${ADDRESS:?}"

main() {
  local keys=/etc/kubernetes/pki/etcd
  curl -q -fsS -m 15 --cacert "$keys/ca.crt" --cert "$keys/healthcheck-client.crt" --key "$keys/healthcheck-client.key" \
    -d '{}' "https://$ADDRESS:2379/v3/cluster/member/list" </dev/null
}
