# Tells how far `kubeadm-ha maintenance` has come on this host, and whether a step is running. The maintenance steps, `status` and `drift`
# use these files and functions.
# Uses lib/lib.sh (STATE).

RUN_MAINTENANCE_AGAIN="run \`kubeadm-ha maintenance\` again"

# This file exists while the host is out of service for its maintenance. It says whether `--reboot always` is the reason.
IN_MAINTENANCE=$STATE/maintenance
# These two files are in memory, so a reboot deletes them. The first says that `--reboot always` has still to reboot this host, and the
# second that the host is going down.
REBOOT_ASKED=/run/kubeadm-ha/reboot-asked
REBOOTING=/run/kubeadm-ha/rebooting

# report_if_rebooting: prints `rebooting` if this host is about to reboot, and fails otherwise.
report_if_rebooting() {
  [[ -e $REBOOTING ]] && printf 'rebooting\n'
}

# is_step_running: succeeds if a step holds one of the host's locks. flock tests each lock by trying to take it.
is_step_running() {
  local file
  for file in /run/kubeadm-ha/*lock; do
    [[ ! -e $file ]] || flock --nonblock --shared "$file" true || return 0
  done
  return 1
}
