# Asks systemd about a service, for the steps of `kubeadm-ha adopt` and `convert` that read a node of another installer.

# property SERVICE NAME: prints the value of one of the unit's properties, with times in UTC.
property() {
  TZ=UTC systemctl show --value --property "$2" "$1"
}

# command_of SERVICE: prints the program and the arguments of the service's main process, one a line.
command_of() {
  tr '\0' '\n' <"/proc/$(property "$1" MainPID)/cmdline"
}

# kubespray installs this timer with auto_renew_certificates. Its script removes the control plane's pods even if it finds no kubeadm.
RENEWAL_TIMER=k8s-certs-renew.timer

# has_renewal_timer: succeeds if that timer runs, or will run after the next boot.
has_renewal_timer() {
  [[ $(property "$RENEWAL_TIMER" ActiveState) == active || $(property "$RENEWAL_TIMER" UnitFileState) == enabled ]]
}
