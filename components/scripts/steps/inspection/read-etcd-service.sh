# Describes the etcd that runs as a systemd service on this host, for `kubeadm-ha adopt` (cli/commands/adopt/etcd/service.ts), which plans
# to replace that service with ours. The step prints nothing if there is no such service.
# Uses inspection/etcd-service.sh (etcd_configuration_file, etcd_data_folder, etcd_process, etcd_variables, unit_of_process).
# Uses inspection/sections.sh (part), os/debian.sh (is_supported_system, supported_systems).
: "${HOST_NAME:?}"

main() {
  local process unit
  process=$(etcd_process) || return 0
  unit=$(unit_of_process "$process")
  part unit echo "$unit"
  part definition systemctl cat "$unit"
  part arguments tr '\0' '\n' <"$process/cmdline"
  part variables etcd_variables "$process"
  part configuration etcd_configuration_file "$process"
  part folder readlink "$process/cwd"
  part data etcd_data_folder
  part addresses hostname -I
  part hindrances list_hindrances
}

# list_hindrances: prints a line for each reason why our etcd service cannot replace the user's. Each line continues "this host …".
list_hindrances() {
  local system path data mount target=/var/lib/etcd
  # shellcheck disable=SC1091
  system=$(. /etc/os-release && printf '%s %s' "$ID" "$VERSION_ID")
  is_supported_system "$system" || echo "runs $system, and supported are $(supported_systems)"
  [[ ! -e /etc/kubernetes/kubelet.conf ]] || echo "is also a node of Kubernetes"
  (($(grep -lxs etcd /proc/[0-9]*/comm | wc -l) < 2)) || echo "runs more than one etcd"
  for path in /etc/etcd{,/pki} "$target"; do
    [[ ! -L $path ]] || echo "has a link at $path, where kubeadm-ha needs a directory"
  done
  # kubeadm-ha keeps its releases of etcd in /opt/etcd/vVERSION, and deletes the directories of other versions.
  for path in /opt/etcd/v*; do
    [[ ! -e $path ]] || is_bare_release "$path" || echo "has $path, which kubeadm-ha would take for a release of its own"
  done
  data=$(etcd_data_folder)
  if [[ -z $data ]]; then
    echo "has an etcd process whose data cannot be found"
  elif [[ ! $data -ef $target && -e $target/member ]]; then
    echo "has its data in $data, and other ones in $target"
  else
    # The first run after `adopt` moves the data to /var/lib/etcd by a rename, which only works within one file system.
    [[ -e $target ]] || target=/var/lib
    if ! mount=$(findmnt -no TARGET -T "$data/member"); then
      echo "has its data in $data, whose file system findmnt cannot name"
    elif [[ $mount != "$(findmnt -no TARGET -T "$target")" ]]; then
      echo "has its data in $data, on another file system than /var/lib/etcd"
    fi
  fi
}

# is_bare_release DIRECTORY: succeeds if the directory has nothing but etcd's three programs, so that its deletion loses nothing.
is_bare_release() {
  [[ $(cd "$1" && echo *) == "etcd etcdctl etcdutl" ]]
}
