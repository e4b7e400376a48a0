# The first part of every host's preparation: it marks the host as this cluster's, and makes it ready to install packages.
# MARKER is the file that names the host's cluster, name and role. A teardown only erases a host whose marker matches. STATE is kubeadm-ha's
# data directory on the host.
# Uses host/adoptee.sh (advice_for_changed_host, has_changed_since_adopt, is_adoptee), host/adoption.sh (adopt_host).
# Uses host/firewall.sh (remove_firewall), host/flushed-rules.sh (schedule_restore_of_rules), host/hosts-file.sh (write_hosts_entries).
# Uses host/install-scripts.sh (install_scripts), host/service-updates.sh (reserve_service_updates).
# Uses lib/baseline.sh (add_to_baseline, digest_of), lib/flush.sh (mark_done), lib/lib.sh (die, owner), lib/proxy.sh (use_proxy).
# Uses lib/wait.sh (waited), os/debian-repositories.sh (trust_mirror).

prepare_base() {
  # The functions called here read these parameters of the step; components/steps/host.ts describes them.
  : "${HOST_NAME:?}" "${ROLE:?}" "${CLUSTER_ID:?}" "${HOSTS_ENTRIES?}" "${PROXY_EXCEPTIONS:?}"
  : "${APT_SOURCE?}" "${APT_KEY?}" "${ADOPT:=}" "${SERVICE_UPDATES:=}" "${HAS_FIREWALL:=}"
  refuse_another_owner
  wait_for_cloud_init
  # The scripts come before the marker, because the teardown of a host with a marker needs them.
  install_scripts
  # The baseline gets the scripts' digest, so that `kubeadm-ha drift` notices a changed script.
  add_to_baseline folder "$SCRIPTS" "$(digest_of "$SCRIPTS")"
  install -d -m 0700 "$STATE"
  # On a host that the stack takes over, this saves the previous configuration, and records that the host has joined.
  if is_adoptee; then adopt_host; fi
  # The file USERS_ETCD tells a teardown that the user runs etcd, so /var/lib/etcd must stay. The marker allows a teardown, so it is written
  # after that file. mark_done writes a file durably.
  [[ -z ${EXISTING_ETCD:-} ]] || : >"$USERS_ETCD"
  mark_done "$MARKER" "cluster=$CLUSTER_ID
name=$HOST_NAME
role=$ROLE"
  # While the claim exists, a teardown does nothing. The claim is only removed when the host leaves the stack (launch/claim.sh).
  [[ -f $STATE/claim ]] || : >"$STATE/claim"
  write_hosts_entries "$HOSTS_ENTRIES"
  # This exempts the cluster's services from the system's automatic updates, unless SERVICE_UPDATES is `system`.
  reserve_service_updates "$SERVICE_UPDATES"
  # Another step installs the firewall, but an unwanted firewall is removed here, before any new host tries to join.
  [[ -n $HAS_FIREWALL ]] || remove_firewall
  schedule_restore_of_rules "$ROLE"
  use_proxy
  trust_mirror
}

# refuse_another_owner: ends the step if the host belongs to another cluster, has another name or role, or was released.
refuse_another_owner() {
  local owner
  # is_adoptee only succeeds if the host has no owner, and its settings are as `kubeadm-ha adopt` has read them.
  if is_adoptee; then return; fi
  ! has_changed_since_adopt || die "its settings have changed since \`kubeadm-ha adopt\` read them" "$(advice_for_changed_host)"
  # `owner` prints `CLUSTER NAME ROLE` from the marker, or nothing. `kubeadm-ha release` puts `released-` in front of the cluster's id.
  owner=$(owner)
  [[ $owner != released-* ]] || die "this host was released to plain kubeadm" \
    "give up its stack, and take the cluster over again with \`kubeadm-ha adopt\` (kubeadm-ha/docs/operate/releasing.md)"
  [[ -z $owner || $owner == "$CLUSTER_ID $HOST_NAME $ROLE" ]] || die "this machine already has an owner: $owner" \
    "correct this entry; if the machine is only a copy of that host, reinstall the copy, and keep that host's entry"
}

# wait_for_cloud_init: waits for the end of a machine's first boot. SSH already answers while cloud-init still installs packages and writes
# /etc/hosts. The first line skips a cloud-init that was not enabled in this boot, for which `--wait` would never end.
wait_for_cloud_init() {
  [[ -e /run/cloud-init/enabled ]] || return 0
  local begin=$SECONDS
  # Its exit status says whether cloud-init has failed, which does not matter here.
  timeout 300 cloud-init status --wait >>"$LOG" 2>&1 || true
  # This only logs how long the wait took.
  waited "$begin" cloud-init
}
