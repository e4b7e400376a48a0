# shellcheck disable=SC2153 # ADDRESS is a parameter
# Writes the Prometheus metrics that no exporter has. systemd runs this step every two minutes. The metrics say:
# - what waits for `kubeadm-ha maintenance`, when this host's first certificate expires, and when etcd's newest backup was created;
# - which nodes serve the forwarded ports, and which servers the guards have taken out of service;
# - on a control plane node, the state of the cluster's own pods, and whether the nodes take pods and can be reached.
# Uses cluster/metrics.jq (JQ_METRICS), cluster/pod-paths.sh (read_pod_paths).
# Uses cluster/readings.sh (read_nodes, read_system_pods, read_waiting_pods), etcd/etcdctl.sh (limit_etcdctl).
# Uses etcd/snapshots.sh (backup_records, newest_record), guard/guards.sh (stopped_guards, taken_out).
# Uses host/firewall.sh (FIREWALL_RULES, firewall_is_missing), host/host-readings.sh (certificate_dates, first_authority, first_expiry).
# Uses host/monitoring.sh (OWN_METRICS), host/service-updates.sh (outdated_services), lib/files.sh (write_if_changed).
# Uses lib/lib.sh (LIBRARY, LOG, STATE, WITHOUT_LOCK, owner), load-balancer/forwarded-ports.sh (port_metrics).
# Uses os/debian-updates.sh (exempted_updates, reboot_needed).
: "${HOST_NAME:?}" "${ADDRESS:?}"

# The step does not take the host's lock, so that metrics are also written while another step runs.
# Exception for READ_SECONDS=: systemd starts this step without it, and `status` may leave it out.
export WITHOUT_LOCK=yes READ_SECONDS=5
limit_etcdctl 5

main() {
  # The host's exporter serves the files in the directory OWN_METRICS.
  write_if_changed "$OWN_METRICS/kubeadm-ha.prom" 0644 "$(metrics)"
  # The file's age shows whether this step still runs regularly.
  touch "$OWN_METRICS/kubeadm-ha.prom"
}

metrics() {
  local dates expiry notice newest
  waiting_metrics
  if [[ -f $FIREWALL_RULES ]]; then firewall_metrics; fi
  # Only a load balancer has this program, and forwarded ports.
  if [[ -x $LIBRARY/check-load-balancer ]]; then port_metrics; fi
  [[ $(owner) == *" "@(etcd|worker) ]] || guard_metrics
  # `owner` prints the host's marker, whose last word is the role. The rest is for control plane nodes and etcd hosts.
  if [[ $(owner) == *" "@(worker|load-balancer) ]]; then return 0; fi
  dates=$(certificate_dates)
  expiry=$(first_expiry <<<"$dates")
  [[ -z $expiry ]] || gauge certificate_expiry "When the first certificate on this host expires." "$expiry"
  read -r notice expiry <<<"$(first_authority <<<"$dates")"
  if [[ -n $expiry ]]; then
    gauge ca_notice "From when on a CA on this host should be extended." "$notice"
    gauge ca_expiry "When that CA expires." "$expiry"
  fi
  # The file existing-etcd says that the user runs etcd, so there are no backups of ours. newest_record prints `TIME NAME`. Without any
  # backup, the metric is 0.
  if [[ ! -f $STATE/existing-etcd ]] && newest=$(backup_records "$ADDRESS" 2>>"$LOG" | newest_record); then
    newest=${newest%% *}
    gauge newest_backup "When the newest backup of etcd was created." "${newest:-0}"
  fi
  # The role comes from the marker, not from a parameter, because the timer may still run with the parameters of an earlier release.
  if [[ $(owner) == *" control-plane" ]]; then
    cat <(read_system_pods | jq -r "$JQ_METRICS"' pod_metrics') \
      <(cat <(read_nodes) <(read_waiting_pods) <(read_pod_paths) | jq -rs "$JQ_METRICS"' node_metrics')
  fi
}

# waiting_metrics: prints how many updates, restarts and reboots wait for a maintenance. A number that cannot be read is left out.
# exempted_updates lists the updates of the packages that automatic updates must leave alone, and gives apt 60 seconds.
waiting_metrics() {
  local name=kubeadm_ha_waiting_for_maintenance found reboot=0
  printf '# HELP %s How many updates, restarts of services and reboots wait for kubeadm-ha maintenance.\n# TYPE %s gauge\n' $name $name
  if found=$(exempted_updates 60); then printf '%s{what="updates"} %d\n' $name "$(wc -w <<<"$found")"; fi
  if found=$(outdated_services); then printf '%s{what="restarts"} %d\n' $name "$(wc -w <<<"$found")"; fi
  if reboot_needed; then reboot=1; fi
  printf '%s{what="reboot"} %d\n' $name $reboot
}

firewall_metrics() {
  local name=kubeadm_ha_firewall_loaded loaded=1
  if firewall_is_missing; then loaded=0; fi
  printf '# HELP %s Whether the rules of the firewall are loaded.\n# TYPE %s gauge\n%s %d\n' $name $name $name $loaded
}

# guard_metrics: prints a series for each server that is taken out, and for each guard that has stopped.
guard_metrics() {
  local name=kubeadm_ha_server_taken_out
  printf '# HELP %s A guard on this host has taken this server out.\n# TYPE %s gauge\n' $name $name
  taken_out | sed -nE 's/^([a-z]+) ([A-Za-z0-9.-]+) ([a-z-]+)$/'$name'{guard="\1",server="\2",reason="\3"} 1/p'
  name=kubeadm_ha_guard_stopped
  printf '# HELP %s This guard is installed, and does not run.\n# TYPE %s gauge\n' $name $name
  stopped_guards | sed -nE 's/^[a-z]+$/'$name'{guard="&"} 1/p'
}

# gauge NAME MEANING SECONDS: prints a metric whose value is a point in time.
gauge() {
  printf '# HELP kubeadm_ha_%s_timestamp_seconds %s\n# TYPE kubeadm_ha_%s_timestamp_seconds gauge\nkubeadm_ha_%s_timestamp_seconds %s\n' \
    "$1" "$2" "$1" "$1" "$3"
}
