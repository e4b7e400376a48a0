# The checks of the step `diagnose` that every host gets (the right machine, its disks and its clock), and those of a load balancer.
# An argument ETCD-HOSTS is empty unless this host has an etcd member.
# Uses containerd/containerd-service.sh (containerd_root), host/host-readings.sh (keepalived_in_fault), host/maintenance.sh (REBOOTING).
# Uses host/service-updates.sh (CLUSTER_SERVICES), lib/lib.sh (LIBRARY, LOG, MARKER, STATE, as_number, owner), lib/lock.sh (HOST_LOCK).
# Uses lib/paths.sh (ETCD_DATA), repair/findings.sh (report_cause, service_finding, service_log, service_state).
# Uses roster/roster.sh (STOOD_DOWN), roster/standing-down.sh (watched_services).
# Reads the parameters NOW.

# This file lists the remedies that a repair has begun and not ended, one a line. It exists from the beginning of a repair to its end.
REPAIR=$STATE/repair

# examine_machine: reports a machine that is not the stack's. It also reports the host as `busy` while a maintenance, a drill or a step
# is at work there, because a service may then be down on purpose.
examine_machine() {
  local owner
  owner=$(owner)
  # Without CLUSTER_ID, any cluster matches.
  [[ $owner == ${CLUSTER_ID:-*}" $HOST_NAME $ROLE" ]] ||
    report_cause host other-machine "this machine is not the one that the stack has prepared: $MARKER ${owner:+names }${owner:-is missing}" ||
    return
  [[ ! -e $REBOOTING ]] || report_cause host busy "its maintenance is about to reboot it" || return
  # This timer exists while `kubeadm-ha drill` has caused a fault here on purpose.
  if systemctl is-active -q kubeadm-ha-end-drill.timer; then report_cause host busy "a drill is under way" || return; fi
  # A step holds the file HOST_LOCK while it changes the host.
  [[ ! -e $HOST_LOCK ]] || flock --nonblock --shared "$HOST_LOCK" true || report_cause host busy "a step is changing this host"
}

# examine_standing ETCD-HOSTS: reports a host that has stood down. Its services are stopped, and its etcd member has outdated data.
examine_standing() {
  local service
  [[ -e $STOOD_DOWN ]] || return 0
  for service in $(watched_services); do
    [[ $service == etcd ]] || report_cause "$service" stopped "$service is stopped, because this host has stood down" || true
  done
  [[ -z $1 ]] || report_cause etcd damaged "its etcd member must join again, because this host has stood down"
  return 1
}

# used_directories ETCD-HOSTS: prints the directories that the host's services write to, one a line.
used_directories() {
  [[ -z $1 ]] || echo "$ETCD_DATA"
  [[ $ROLE != @(control-plane|worker) ]] || { containerd_root 2>>"$LOG" && printf '%s\n' /var/lib/kubelet /var/log/pods; }
  printf '%s\n' "$STATE" /etc /run
}

# examine_disks ETCD-HOSTS: checks for each used directory that /etc/fstab's entries at or above it are mounted, and then its file system.
examine_disks() {
  local directory mount
  while read -r directory; do
    while read -r mount; do
      if [[ $directory/ == "$mount"/* ]] && ! mountpoint -q "$mount"; then
        report_cause disk disk-missing "$mount is in /etc/fstab, and is not mounted" "$(mount_error "$mount")" || return
      fi
    done < <(findmnt --fstab --noheadings --raw --output TARGET,OPTIONS | awk '$2 !~ /noauto/ { print $1 }')
    [[ ! -d $directory ]] || examine_file_system "$directory" || return
  done < <(used_directories "$1")
}

# mount_error MOUNT-POINT: prints the last error with which systemd has failed to mount it.
mount_error() {
  service_log "$(systemd-escape --path --suffix=mount "$1")" | grep '^mount: ' | tail -n 1
}

# examine_file_system DIRECTORY: reports a file system that hangs, is read-only, or is full. The directories of etcd, containerd and the
# kubelet need 128 MiB, because etcd allocates two files of 64 MiB for its log, and an image needs at least as much. The others need 1 MiB.
examine_file_system() {
  local mount free inodes free_inodes needed=128
  if [[ $1 == "$STATE" || $1 == @(/etc|/run|/var/log/pods) ]]; then needed=1; fi
  read -r mount free inodes free_inodes < <(timeout 5 df -BM --output=target,avail,itotal,iavail "$1" | tail -n 1) ||
    report_cause disk disk-read-only "the file system of $1 does not answer" || return
  if [[ ,$(findmnt --noheadings --output OPTIONS --target "$1" | tail -n 1), == *,@(ro|emergency_ro|shutdown),* ]]; then
    report_cause disk disk-read-only "the file system $mount, which has $1, is read-only" \
      "$(journalctl --boot --dmesg -p err -n 1 -o cat --no-pager 2>>"$LOG")"
  elif (($(as_number "${free%M}") < needed)); then
    report_cause disk disk-full "the file system $mount, which has $1, is full: ${free%M} MiB are free"
  elif [[ $inodes == [1-9]* && $free_inodes == 0 ]]; then
    report_cause disk disk-full "the file system $mount, which has $1, has no free inodes"
  fi
}

# examine_clock: reports a clock that differs by more than five minutes from NOW, the time on the machine that runs `kubeadm-ha`. Kubernetes
# dates its certificates back by five minutes, so a smaller difference does no harm.
examine_clock() {
  local difference direction=behind
  # NOW is from the start of the step, which was SECONDS ago. `${difference#-}` is the difference without its sign.
  difference=$(($(date +%s) - SECONDS - NOW))
  ((${difference#-} > 300)) || return 0
  ((difference < 0)) || direction="ahead of"
  report_cause clock clock "its clock is $((${difference#-} / 60)) minutes $direction the clock of the machine that runs this command"
}

# examine_load_balancer: checks HAProxy or nginx, and then keepalived. The file CLUSTER_SERVICES lists which of them this host should run.
examine_load_balancer() {
  local service
  for service in haproxy nginx; do
    grep -qsxF "$service" "$CLUSTER_SERVICES" || continue
    load_balancer_works "$service" || service_finding "$service" "does not answer" || return
  done
  grep -qsxF keepalived "$CLUSTER_SERVICES" || return 0
  [[ $(service_state keepalived) == runs ]] || service_finding keepalived "does not work" || return
  ! keepalived_in_fault || report_cause keepalived down "keepalived is in the state FAULT" \
    "$(service_log keepalived | grep -aiE 'fail|error|exited|not (found|exec)|disabling|no .*address|down' | tail -n 1)"
}

# load_balancer_works haproxy|nginx: succeeds if the service runs, and passes the load balancer's health check.
load_balancer_works() {
  [[ $(service_state "$1") == runs ]] && timeout 3 "$LIBRARY/check-load-balancer" once 2>>"$LOG"
}
