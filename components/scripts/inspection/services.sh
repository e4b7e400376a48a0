# What systemd says of a service.

# property SERVICE NAME
property() {
  TZ=UTC systemctl show --value --property "$2" "$1"
}

# command_of SERVICE: prints its program and its arguments, a line each.
command_of() {
  tr '\0' '\n' <"/proc/$(property "$1" MainPID)/cmdline"
}

# kubespray installs this timer with auto_renew_certificates. Its script removes the control plane's pods even if it finds no kubeadm.
RENEWAL_TIMER=k8s-certs-renew.timer

# has_renewal_timer: succeeds if that timer runs, or will run after the next boot.
has_renewal_timer() {
  [[ $(property "$RENEWAL_TIMER" ActiveState) == active || $(property "$RENEWAL_TIMER" UnitFileState) == enabled ]]
}
