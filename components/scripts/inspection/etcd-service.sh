# Finds and reads an etcd that systemd runs on this host, whatever its unit is called, for the adoption of an external etcd. It needs no
# other script.

# etcd_process: prints the process's directory in /proc, or fails. An etcd in a container or in a pod does not count.
etcd_process() {
  local file process
  for file in $(grep -lxs etcd /proc/[0-9]*/comm || true); do
    process=${file%/comm}
    # A container has another root directory.
    if [[ -n $(unit_of_process "$process") && $process/root -ef / ]]; then echo "$process" && return; fi
  done
  return 1
}

# unit_of_process PROCESS: prints the last part of the process's cgroup, in the line of cgroup v2 or of systemd, if that is a service.
unit_of_process() {
  sed -nE '\,^(0:|[0-9]+:name=systemd):.*\.service$, { s,.*/,,p; q; }' "$1/cgroup" 2>/dev/null || true
}

# etcd_variables PROCESS: prints the process's environment variables that configure etcd or Go's runtime.
etcd_variables() {
  tr '\0' '\n' <"$1/environ" | grep -E '^(ETCD_|GO[A-Z]+=)' || true
}

# etcd_configuration_file PROCESS: prints the contents of the file that the process was given in place of flags, if any.
etcd_configuration_file() {
  local path
  # The path may be given as ETCD_CONFIG_FILE=PATH, --config-file=PATH or --config-file PATH, also with one dash. The last one counts.
  path=$({ etcd_variables "$1" && tr '\0' '\n' <"$1/cmdline"; } |
    sed -nE 's/^(ETCD_CONFIG_FILE|--?config-file)=//p; /^--?config-file$/ { n; p; }' | tail -n 1)
  [[ $path == /* ]] || path=$1/cwd/$path
  [[ ! -f $path ]] || cat "$path"
}

# etcd_data_folder: prints the process's data directory, which contains `member/`.
etcd_data_folder() {
  # The directory is found by the database that the process has open.
  find "$(etcd_process)/fd" -lname '*/member/snap/db' -printf '%l\n' 2>/dev/null | sed -n '1s|/member/snap/db$||p' || true
}

# etcd_service_settings PROCESS: prints all that configures the service.
etcd_service_settings() {
  systemctl cat "$(unit_of_process "$1")" 2>/dev/null
  cat "$1/cmdline"
  etcd_variables "$1"
  etcd_configuration_file "$1"
}
