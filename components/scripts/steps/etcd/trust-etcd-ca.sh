# shellcheck disable=SC2034 # static-pod-rollback.sh uses what seems unused here
# Sets the CAs that a host trusts while an external etcd gets a new CA (components/resources/etcd/caReplacement.ts). That takes three rounds
# over the etcd hosts and the control plane nodes, one host at a time:
# 1. This step, with FORMER=keep, makes the host trust the new CA, ETCD_CA_CERTIFICATE, beside its previous CAs.
# 2. Another step gives the host certificates of the new CA.
# 3. This step, with FORMER=drop, makes the host trust only the new CA.
# GONE has the addresses of the hosts that are lost for good.
# Uses api/cluster-record.sh (other_control_planes), api/kube.sh (require_api_server).
# Uses control-plane/static-pod-rollback.sh (failing_static_pod, wait_for_static_pods).
# Uses control-plane/static-pods.sh (end_containers, without_kubelet, works), etcd/etcd-member.sh (install_file, last_errors).
# Uses etcd/etcdctl.sh (has_data, member_ids, serves), etcd/quorum.sh (can_restart, serving_in, voters_in).
# Uses etcd/release-member.sh (release_member), lib/certificates.sh (REPLACED_ETCD_CAS), lib/commands.sh (RUN_AGAIN, run_logged).
# Uses lib/files.sh (write_if_changed), lib/flush.sh (end_work), lib/lib.sh (PKI, STATE, die, note), lib/paths.sh (ETCD_PKI).
# Uses lib/records.sh (except), lib/wait.sh (wait_until).
: "${HOST_NAME:?}" "${ROLE:?}" "${ADDRESS:?}" "${ETCD_CA_CERTIFICATE:?}" "${FORMER:?}" "${GONE?}"

# etcd and the API server only read their CAs when they start. This file says that they have not read the current ones.
RESTART_NEEDED=$STATE/etcd-ca-restart

main() {
  # `file` has the CAs that the API server or etcd reads, and `used` is its present text.
  local file=/etc/kubernetes/pki/etcd/ca.crt new=${ETCD_CA_CERTIFICATE%$'\n'} used
  if [[ $ROLE == etcd ]]; then
    file=$ETCD_PKI/ca.crt
    # Data without our client key belong to an etcd that somebody else has set up.
    if [[ ! -f $PKI/etcd/client.key ]] && has_data; then
      die "kubeadm-ha has not set this etcd up, and cannot rotate its CA; etcd was not changed" \
        "give this stack up with \`pulumi stack rm --force\`, and run \`kubeadm-ha adopt ADDRESS\` with the key of etcd's CA"
    fi
  fi
  # A new host gets the right CA when it joins.
  [[ -f $file ]] || return 0
  used=$(<"$file")
  if [[ $FORMER == drop ]]; then
    [[ $used == "$new" ]] || trust "$file" "$new"
  elif [[ $used != *"$new"* ]]; then
    # The previous CAs are recorded. The old Pulumi state still has them, and a later run with that state must be refused.
    printf '%s\n' "$used" >>"$REPLACED_ETCD_CAS"
    trust "$file" "$new"$'\n'"$used"
  fi
  [[ -e $RESTART_NEEDED ]] || return 0
  if [[ $ROLE == etcd ]]; then restart_member; else restart_api_server; fi
  end_work "$RESTART_NEEDED"
}

# trust FILE CERTIFICATES: writes these CAs into kubeadm-ha's own copy in PKI and into FILE. FILE comes last, because a repeated step skips
# this function once FILE has the CAs. The function first creates RESTART_NEEDED, except when an API server drops a CA: the API server only
# uses the CAs to check etcd's members, and no member has a certificate of the dropped CA any more.
trust() {
  if [[ $ROLE == etcd || $FORMER != drop ]]; then write_if_changed "$RESTART_NEEDED" 0600 "$FORMER"; fi
  write_if_changed "$PKI/etcd/ca.crt" 0600 "$2"
  if [[ $ROLE == etcd ]]; then install_file ca.crt etcd; else write_if_changed "$1" 0600 "$2"; fi
}

# restart_member: restarts etcd, and waits until it serves. A member that did not serve before is restarted without a wait, because it may
# need the others' new certificates to serve again. That is safe: it is no part of a quorum, and the next host's step checks the quorum.
restart_member() {
  local former
  has_data || return 0
  if ! wait_until 20 "this member" serves "$ADDRESS"; then
    note "restarting etcd, which does not serve"
    run_logged systemctl restart --no-block etcd
    return
  fi
  release_member "$ADDRESS" '' may_restart_despite_gone
  note "restarting etcd, to $FORMER its previous CA"
  former=$(systemctl show -p InvocationID --value etcd)
  run_logged systemctl restart --no-block etcd
  wait_until 300 "the restart" serves_anew "$former" || die "etcd does not serve after its restart:
$(last_errors)" "journalctl -u etcd, then $RUN_AGAIN; the next members were not changed"
}

# may_restart_despite_gone POLL: succeeds if etcd can do without this member, or if all other voters serve except those in GONE. The second
# case accepts a short outage, because a lost member can only be replaced once etcd has the new CA.
may_restart_despite_gone() {
  local voters lost
  if can_restart "$1"; then return; fi
  voters=$(voters_in "$1")
  # shellcheck disable=SC2086 # a list of addresses
  lost=$(member_ids "$ADDRESS" $GONE | wc -l)
  ((voters > 0 && $(serving_in "$1") + lost == voters - 1))
}

# serves_anew PREVIOUS-INVOCATION: succeeds if systemd has started etcd again since that invocation, and etcd serves.
serves_anew() {
  [[ $(systemctl show -p InvocationID --value etcd) != "$1" ]] && systemctl is-active -q etcd && serves "$ADDRESS"
}

# restart_api_server: restarts this node's API server by ending its container, which the kubelet starts again. A server that works is only
# ended while another one is ready, unless no other control plane node is left.
restart_api_server() {
  # ETCD_TOPOLOGY=external keeps wait_for_static_pods from waiting for an etcd pod on this host.
  local others ETCD_TOPOLOGY=external
  if ! wait_until 20 "this API server" works kube-apiserver; then
    note "restarting the API server, which is not ready"
    end_containers kube-apiserver
    return
  fi
  others=$(other_control_planes) || die "the Kubernetes API does not answer through the load balancer; nothing was restarted" \
    "check the load balancer's journal, then $RUN_AGAIN"
  # This removes the GONE addresses from `others`, which has one address a line. `host name` tells `except` to compare the first column.
  others=$(except host name "$GONE" <<<"$others")
  [[ -z $others ]] || require_api_server "$others"
  note "restarting the API server, which now trusts etcd's new CA"
  without_kubelet end_containers kube-apiserver
  wait_for_static_pods || die "$(failing_static_pod) does not work after the API server's restart" \
    "see /var/log/pods on this host, then $RUN_AGAIN; the next control planes were not changed"
}
