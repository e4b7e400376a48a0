# The first part of every host's preparation: it marks the host as this cluster's, and makes it ready to install packages.
# The marker is the file that names the host's cluster, name and role. A teardown only erases a host whose marker matches.
# Uses host/adoptee.sh (advice_for_changed_host, has_changed_since_adopt, is_adoptee), host/adoption.sh (adopt_host).
# Uses host/firewall.sh (remove_firewall), host/hosts-file.sh (write_hosts_entries), host/install-scripts.sh (install_scripts).
# Uses host/service-updates.sh (reserve_service_updates), lib/baseline.sh (digest_of, to_baseline), lib/flush.sh (mark_done).
# Uses lib/lib.sh (die, owner), lib/proxy.sh (use_proxy), lib/wait.sh (waited), os/debian-repositories.sh (trust_mirror).

prepare_base() {
  # The functions called here read these parameters of the step; components/steps/host.ts describes them.
  : "${HOST_NAME:?}" "${ROLE:?}" "${CLUSTER_ID:?}" "${HOSTS_ENTRIES?}" "${PROXY_EXCEPTIONS:?}"
  : "${APT_SOURCE?}" "${APT_KEY?}" "${ADOPT:=}" "${SERVICE_UPDATES:=}" "${HAS_FIREWALL:=}"
  refuse_another_owner
  wait_for_cloud_init
  # The scripts come before the marker, because the teardown of a host with a marker needs them.
  install_scripts
  to_baseline folder "$SCRIPTS" "$(digest_of "$SCRIPTS")"
  install -d -m 0700 "$STATE"
  if is_adoptee; then adopt_host; fi
  # This file says that the user runs etcd. It must exist before the marker, because without it a teardown deletes /var/lib/etcd.
  [[ -z ${EXISTING_ETCD:-} ]] || : >"$USERS_ETCD"
  mark_done "$MARKER" "cluster=$CLUSTER_ID
name=$HOST_NAME
role=$ROLE"
  # With the claim, a teardown cleans this host only when it leaves the stack (launch/claim.sh).
  [[ -f $STATE/claim ]] || : >"$STATE/claim"
  write_hosts_entries "$HOSTS_ENTRIES"
  reserve_service_updates "$SERVICE_UPDATES"
  [[ -n $HAS_FIREWALL ]] || remove_firewall
  use_proxy
  trust_mirror
}

# refuse_another_owner: ends the step if the host belongs to another cluster, has another name or role, or was released.
refuse_another_owner() {
  local owner
  if is_adoptee; then return; fi
  ! has_changed_since_adopt || die "its settings have changed since \`kubeadm-ha adopt\` read them" "$(advice_for_changed_host)"
  owner=$(owner)
  [[ $owner != released-* ]] || die "this host was released to plain kubeadm" \
    "give up its stack, and take the cluster over again with \`kubeadm-ha adopt\` (kubeadm-ha/docs/operate/releasing.md)"
  [[ -z $owner || $owner == "$CLUSTER_ID $HOST_NAME $ROLE" ]] || die "this machine already has an owner: $owner" \
    "remove that entry in one \`pulumi up\`, add this one in the next"
}

# wait_for_cloud_init: waits for a machine's first boot, in which SSH already answers while cloud-init installs packages and writes
# /etc/hosts. If cloud-init was installed after the boot, it does not run before the next boot, and `--wait` would not end.
wait_for_cloud_init() {
  [[ -e /run/cloud-init/enabled ]] || return 0
  local begin=$SECONDS
  # Its exit status says whether cloud-init has failed, which does not matter here.
  timeout 300 cloud-init status --wait >>"$LOG" 2>&1 || true
  waited "$begin" cloud-init
}
