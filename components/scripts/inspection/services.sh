# What systemd says of a service.

# property SERVICE NAME
property() {
  TZ=UTC systemctl show --value --property "$2" "$1"
}

# command_of SERVICE: prints its program and its arguments, a line each.
command_of() {
  tr '\0' '\n' <"/proc/$(property "$1" MainPID)/cmdline"
}
