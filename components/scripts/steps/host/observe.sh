# Prints what this host sees of the cluster, for `kubeadm-ha status`, as lines of JSON (HostFacts in cli/shared/health/facts.ts).
# A "reading" is a function that prints such lines, or none if it fails. All readings run at the same time, with `cat <(...) <(...)`, and
# each may take READ_SECONDS, so that this host answers in any case. A component that runs, but has not answered in time, is named as slow.
# PARTS says what to read, separated by spaces:
# - `load-balancer`, `forwarded-ports`, `control-plane`, `etcd` and `key-replacement` read what their names say.
# - `existing-etcd` reads, on a control plane node, an etcd that is not stacked. ETCD_ENDPOINTS are only given if the user runs that etcd.
# - `waiting` reports the pending updates, restarts and reboot, and what is wrong with containerd's drop-ins. Beside other parts, it reuses
#   apt's last list of updates. As the only part, as on a worker, it gives apt three seconds, and adds the time, disks and certificates.
# - `kubelet`, as the only part, says how often the kubelet has crashed. `volumes`, as the only part, lists the largest local volumes.
# BACKEND names the API servers' backend in HAProxy's statistics, and is empty without HAProxy. NODE_NAMES are the nodes whose kubelets are
# asked. NETWORK_PODS selects the pods of the user's own pod network, with one query for fetch_system_pods on each line.
# Uses addons/ingress.sh (read_ingress_certificates, read_unsafe_ingresses), api/kube.sh (api_answers).
# Uses cluster/pod-paths.sh (read_pod_paths), cluster/readings.sh (read_cluster_lists, read_key_replacement, read_kubelets, read_nodes).
# Uses containerd/containerd-version.sh (CONTAINERD_TOML), containerd/drop-ins.sh (drop_in_problem).
# Uses control-plane/certificate-dates.sh (stale_components), control-plane/running-pods.sh (second_manifests).
# Uses etcd/etcd-disk.sh (read_etcd_disk), etcd/etcdctl.sh (etcdctl_at, host_of, limit_etcdctl), etcd/member-status.jq (JQ_MEMBER_STATUS).
# Uses etcd/snapshots.sh (backup_records, newest_record), etcd/voters.sh (lost_voters), guard/guards.sh (stopped_guards, taken_out).
# Uses host/firewall.sh (firewall_is_missing).
# Uses host/host-readings.sh (keepalived_in_fault, lacks_vrrp_socket, read_certificate_dates, read_disks, read_stood_down, read_time).
# Uses host/host-readings.sh (read_volume_directories), host/local-volumes.sh (read_largest_volumes, read_volume_disk).
# Uses host/maintenance.sh (IN_MAINTENANCE, is_step_running), host/service-updates.sh (outdated_services).
# Uses host/traces.sh (read_changes, read_link, read_take_outs), lib/json.sh (json_list, json_list_under, json_object).
# Uses lib/lib.sh (LIBRARY, LOG, PKI, WITHOUT_LOCK, owner), lib/ports.sh (has_address, tcp_open), load-balancer/backends.sh (server_states).
# Uses load-balancer/forwarded-ports.sh (read_ports), os/debian-updates.sh (exempted_updates, reboot_needed).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${PARTS:?}" "${BACKEND?}" "${VIRTUAL_IP?}" "${NODE_NAMES?}" "${NETWORK_PODS?}"
: "${READ_SECONDS:=}" "${INGRESS_RULES:=}" "${DEFAULT_CERTIFICATE:=}" "${ETCD_ENDPOINTS:=}" "${VOLUMES_DIRECTORY:=}"
READ_SECONDS=${READ_SECONDS:-2}

# The step changes nothing, so it does not take the host's lock.
export WITHOUT_LOCK=yes
limit_etcdctl "$READ_SECONDS"

main() {
  if [[ $PARTS == waiting ]]; then
    cat <(own_readings) <(waiting 3) <(wrong_drop_ins)
    return
  fi
  if [[ $PARTS == kubelet ]]; then
    kubelet_crashes
    return
  fi
  if [[ $PARTS == volumes ]]; then
    read_largest_volumes "$VOLUMES_DIRECTORY"
    return
  fi
  cat <(own_readings) <(changes) \
    <(for_part load-balancer load_balancer) \
    <(for_part etcd etcd_member) <(for_part etcd backups) \
    <(for_part control-plane api_server) <(for_part control-plane read_nodes) <(for_part control-plane kubernetes) \
    <(for_part control-plane duplicate_manifests) <(for_part control-plane stale_certificates) \
    <(for_part existing-etcd api_ready_without_etcd) \
    <(for_part key-replacement read_key_replacement) \
    <(for_part waiting waiting 0) <(for_part waiting wrong_drop_ins) \
    <(for_part forwarded-ports read_ports) \
    <(for_part etcd etcd_voters) \
    <(for_part existing-etcd existing_members) \
    <(guard_readings) <(read_take_outs) <(read_link) \
    <(for_part etcd read_etcd_disk "$ADDRESS" "$READ_SECONDS") \
    <([[ -z $INGRESS_RULES ]] || for_part control-plane ingresses)
}

# own_readings: reports on the host itself, whatever its role: its time, firewall, disks and certificates, and whether it has stood down.
own_readings() {
  read_time
  if firewall_is_missing; then printf '{"firewallMissing":true}\n'; fi
  read_stood_down
  cat <(read_disks) <(read_certificate_dates) <(read_changes) <(volume_disk)
}

# volume_disk: reports the disk and the directories of the local volumes.
volume_disk() {
  [[ -n $VOLUMES_DIRECTORY && $(owner) != *" "@(etcd|load-balancer) ]] || return 0
  read_volume_disk "$VOLUMES_DIRECTORY"
  read_volume_directories "$VOLUMES_DIRECTORY"
}

# kubernetes: reports what the API lists, whether the kubelets answer, and whether this host reaches the pods of the other nodes.
kubernetes() {
  cat <(read_cluster_lists "$NETWORK_PODS" "$VOLUMES_DIRECTORY") <(read_kubelets "$NODE_NAMES") <(read_pod_paths)
}

ingresses() {
  cat <(read_unsafe_ingresses) <(read_ingress_certificates "$DEFAULT_CERTIFICATE")
}

# slow READING: reports that a reading has timed out.
slow() {
  json_object slow:="$(json_list "$1")"
}

# changes: reports whether a run, a backup, a maintenance or a deliberate fault of `kubeadm-ha drill` is under way on this host.
changes() {
  if is_step_running || [[ -e $IN_MAINTENANCE ]] || systemctl is-active -q kubeadm-ha-end-drill.timer; then
    printf '{"changing":true}\n'
  fi
}

# waiting APT-SECONDS: reports the updates, restarts and reboot that wait for a maintenance. It prints nothing unless all three are known.
# exempted_updates lists the updates of the packages that automatic updates must leave alone. With 0 seconds, it reuses apt's last list.
waiting() {
  local updates restarts reboot=false
  updates=$(exempted_updates "$1") && restarts=$(outdated_services) || return 0
  if reboot_needed; then reboot=true; fi
  json_object waiting:="$(json_object updates:="$(json_list "$updates")" restarts:="$(json_list "$restarts")" reboot:=$reboot)"
}

# kubelet_crashes: reports how often systemd has restarted the kubelet after an exit. A restart by hand resets the count to 0.
kubelet_crashes() {
  local count
  count=$(systemctl show -p NRestarts --value kubelet 2>>"$LOG") || return 0
  [[ $count != +([0-9]) ]] || json_object kubeletCrashes:="$count"
}

# wrong_drop_ins: reports a problem with containerd's drop-ins, if this host is a node. `owner` prints `CLUSTER-ID NAME ROLE`. jq keeps the
# first 1000 characters of the problem, and only printable ASCII.
wrong_drop_ins() {
  local problem
  [[ $(owner) == *" "@(control-plane|worker) && -f $CONTAINERD_TOML ]] || return 0
  problem=$(drop_in_problem "$(<"$CONTAINERD_TOML")")
  [[ -z $problem ]] || jq -nc --arg text "$problem" '{dropInProblem: ($text | gsub("[^ -~]"; " ")[:1000])}'
}

# duplicate_manifests: reports the files that define one of our static pods a second time, such as etcd.yaml.bak.
duplicate_manifests() {
  local found
  found=$(second_manifests)
  [[ -z $found ]] || jq -Rnc '{secondManifests: [inputs | split("\t") | {pod: .[0], file: .[1]}]}' <<<"$found"
}

# stale_certificates: reports the controller manager and the scheduler if they have not restarted since their certificates were renewed.
stale_certificates() {
  local found
  found=$(stale_components)
  [[ -z $found ]] || json_object staleComponents:="$(json_list "$found")"
}

# for_part NAME COMMAND...: runs the command if this host has that part.
for_part() {
  [[ " $PARTS " != *" $1 "* ]] || "${@:2}"
}

# load_balancer: reports whether this host's load balancer answers, whether keepalived runs, has the virtual IP or cannot take it,
# and which servers HAProxy sees as down. `down` is null if HAProxy gives no statistics. `timeout` exits with 124 after its time limit.
load_balancer() {
  local answers=false keepalived=false virtual_ip=false down='[]' fault=() states
  if timeout "$READ_SECONDS" "$LIBRARY/check-load-balancer" once 2>>"$LOG"; then
    answers=true
  elif (($? == 124)); then
    slow loadBalancer
  fi
  if systemctl is-active -q keepalived; then keepalived=true; fi
  if [[ -n $VIRTUAL_IP ]] && has_address "$VIRTUAL_IP"; then virtual_ip=true; fi
  if [[ -n $VIRTUAL_IP && $keepalived == true && $virtual_ip == false ]]; then
    if keepalived_in_fault; then fault=(fault:=true); elif lacks_vrrp_socket; then fault=(noSocket:=true); fi
  fi
  if [[ $answers == true && -n $BACKEND ]]; then
    down=null
    if states=$(server_states "$BACKEND" 2>>"$LOG") && [[ -n $states ]]; then down=$(json_list "$(awk '$2 == "DOWN" { print $1 }' <<<"$states")"); fi
  fi
  json_object loadBalancer:="$(json_object answers:=$answers keepalived:=$keepalived virtualIp:=$virtual_ip down:="$down" "${fault[@]}")"
}

# api_server: reports whether this host's API server is ready. curl exits with 28 after its time limit.
api_server() {
  local code status=0 ready=false
  code=$(curl -s -o /dev/null -m "$READ_SECONDS" -w '%{http_code}' --cacert "$PKI/ca.crt" "https://$ADDRESS:6443/readyz") || status=$?
  [[ $code != 200 ]] || ready=true
  if ((status == 28)); then slow apiServerReady; else json_object apiServerReady:="$ready"; fi
}

# api_ready_without_etcd: reports if this host's API server is ready when its checks of etcd are left out. That tells a fault of etcd from a
# fault of the API server.
api_ready_without_etcd() {
  if api_answers "$ADDRESS:6443" '/readyz?exclude=etcd&exclude=etcd-readiness' -m "$READ_SECONDS"; then printf '{"readyApartFromEtcd":true}\n'; fi
}

# existing_members: asks all ETCD_ENDPOINTS at the same time, and lists those that accept a connection.
existing_members() {
  local url
  [[ -n $ETCD_ENDPOINTS ]] || return 0
  for url in $ETCD_ENDPOINTS; do existing_member "$url" & done | jq -sc '{existingMembers: sort_by(.url)}'
}

# existing_member URL: reports whether the member serves a read, which needs quorum. An etcd with users may answer "permission denied",
# which counts as serving.
existing_member() {
  local said serves=false
  tcp_open "$(host_of "$1")" "${1##*:}" || return 0
  if said=$(etcdctl_at "${1#https://}" get health --keys-only 2>&1) || [[ $said == *"permission denied"* ]]; then serves=true; fi
  json_object url="$1" serves:=$serves
}

# guard_readings: reports the servers that this host's guards have taken out of service, and the guards that have stopped. Only control
# plane nodes and load balancers have guards.
guard_readings() {
  local guard server reason stopped
  [[ $(owner) != *" "@(etcd|worker) ]] || return 0
  taken_out | sed -nE '/^[a-z]+ [A-Za-z0-9.-]+ [a-z-]+$/p' | while read -r guard server reason; do
    json_object guard="$guard" server="$server" reason="$reason"
  done | json_list_under takenOut
  stopped=$(stopped_guards)
  [[ -z $stopped ]] || json_object stoppedGuards:="$(json_list "$stopped")"
}

# etcd_member: reports the status of this host's member, which answers without quorum too. A silent member is either slow or down.
# etcdctl's exit code does not say which, because etcdctl retries until its time limit even if the connection or a certificate is refused.
etcd_member() {
  local said
  # The redirections put only the errors into `said`. A member is slow if neither TLS nor the connection has been refused.
  { said=$(member_status 2>&1 >&3) && return; } 3>&1
  if [[ $said != *@(x509:|tls:)* ]] && ! connection_fails "$ADDRESS" 2379; then slow etcd; fi
}

# connection_fails HOST PORT: succeeds if the connection fails at once, as when it is refused. A timeout (exit code 124) does not count.
connection_fails() {
  tcp_open "$1" "$2" && return 1
  (($? != 124))
}

# member_status: prints the member's id, version, role, size and errors. sed turns the ids into strings, because jq would round them.
member_status() {
  etcdctl_at "$ADDRESS" endpoint status -w json | sed -E 's/("(member_id|leader)": *)([0-9]+)/\1"\3"/g' |
    jq -c "$JQ_MEMBER_STATUS"' .[]?.Status | {etcd: member_status}'
}

# etcd_voters: reports the members that this host's etcd would not count as voters after its next start (voters.sh).
etcd_voters() {
  local lost
  lost=$(lost_voters) || return 0
  [[ -z $lost ]] || json_object lostVoters:="$(json_list "$lost")"
}

# backups: reports the time of the newest backup, and the time of each member's last backup. backup_records prints `MEMBER TIME …` lines.
backups() {
  local records newest
  records=$(backup_records "$ADDRESS" 2>>"$LOG") || return 0
  newest=$(newest_record <<<"$records")
  newest=${newest%% *}
  json_object newestBackup:="${newest:-null}"
  jq -Rnc '{lastBackups: ([inputs | split(" ") | select(length > 1) | {(.[0]): (.[1] | tonumber)}] | add // {})}' <<<"$records"
}
