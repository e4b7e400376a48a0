# The first part of every host's preparation: it marks the host as this cluster's, and makes it ready to install packages.
# Uses host/adoptee.sh (is_adoptee, refuse_another_owner), host/adoption.sh (adopt_host), host/firewall.sh (remove_firewall).
# Uses host/flushed-rules.sh (schedule_restore_of_rules), host/hosts-file.sh (write_hosts_entries).
# Uses host/install-scripts.sh (install_scripts), host/service-updates.sh (reserve_service_updates).
# Uses lib/baseline.sh (add_to_baseline, digest_of), lib/flush.sh (mark_done), lib/lib.sh (LOG, MARKER, SCRIPTS, STATE).
# Uses lib/paths.sh (USERS_ETCD), lib/proxy.sh (use_proxy), lib/wait.sh (waited), os/debian-repositories.sh (trust_mirror).
# Reads the parameters EXISTING_ETCD, HAS_FIREWALL, HOSTS_ENTRIES, SERVICE_UPDATES.

prepare_base() {
  # The functions called here read these parameters of the step; components/steps/host.ts describes them.
  : "${HOST_NAME:?}" "${ROLE:?}" "${CLUSTER_ID:?}" "${HOSTS_ENTRIES?}" "${PROXY_EXCEPTIONS:?}"
  : "${APT_SOURCE?}" "${APT_KEY?}" "${ADOPT:=}" "${SERVICE_UPDATES:=}" "${HAS_FIREWALL:=}"
  refuse_another_owner
  wait_for_cloud_init
  # The scripts come before the marker, because the teardown of a host with a marker needs them.
  install_scripts
  add_to_baseline folder "$SCRIPTS" "$(digest_of "$SCRIPTS")"
  install -d -m 0700 "$STATE"
  if is_adoptee; then adopt_host "$HOSTS_ENTRIES"; fi
  # The file USERS_ETCD tells a teardown that the user runs etcd, so /var/lib/etcd must stay. The marker allows a teardown, so it is written
  # after that file.
  [[ -z ${EXISTING_ETCD:-} ]] || : >"$USERS_ETCD"
  mark_done "$MARKER" "cluster=$CLUSTER_ID
name=$HOST_NAME
role=$ROLE"
  # While the claim exists, a teardown does nothing. The claim is only removed when the host leaves the stack (launch/claim.sh).
  [[ -f $STATE/claim ]] || : >"$STATE/claim"
  write_hosts_entries "$HOSTS_ENTRIES"
  reserve_service_updates "$SERVICE_UPDATES"
  # Another step installs the firewall, but an unwanted firewall is removed here, before any new host tries to join.
  [[ -n $HAS_FIREWALL ]] || remove_firewall
  schedule_restore_of_rules "$ROLE"
  use_proxy
  trust_mirror
}

# wait_for_cloud_init: waits for the end of a machine's first boot. SSH already answers while cloud-init still installs packages and writes
# /etc/hosts. The first line skips a cloud-init that was not enabled in this boot, for which `--wait` would never end.
wait_for_cloud_init() {
  [[ -e /run/cloud-init/enabled ]] || return 0
  local begin=$SECONDS
  # Its exit status says whether cloud-init has failed, which does not matter here.
  timeout 300 cloud-init status --wait >>"$LOG" 2>&1 || true
  waited "$begin" cloud-init
}
