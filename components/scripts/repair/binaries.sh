# Finds corrupt binaries of the cluster's packages for the step diagnose, and restores them from their packages for the step repair.
# Uses host/service-updates.sh (CLUSTER_SERVICES), lib/commands.sh (run_logged), lib/flush.sh (flush_to_disk), lib/lib.sh (LOG, STATE).
# Uses lib/proxy.sh (use_proxy), os/debian-repositories.sh (add_repositories).
# Uses os/debian.sh (differs_from_package, package_of, unpack_installed_version), repair/aside.sh (put_aside).
# Uses repair/findings.sh (report_cause, service_state).

# damaged_binaries: prints a line `NAME FILE` for each binary that fails and differs from its package. A binary that works may differ,
# because its owner may have patched it.
damaged_binaries() {
  local name file names=()
  # The file CLUSTER_SERVICES lists this host's services, and so tells whether it is a load balancer.
  mapfile -t names < <(grep -sxE 'haproxy|nginx|keepalived' "$CLUSTER_SERVICES")
  [[ $ROLE != @(control-plane|worker) ]] || names+=(containerd containerd-shim-runc-v2 ctr runc kubelet kubeadm kubectl)
  for name in "${names[@]}"; do
    if binary_works "$name"; then continue; fi
    for file in $(realpath -m /usr/{bin,sbin}/"$name" | sort -u); do
      if differs_from_package "$file"; then echo "$name $file"; fi
    done
  done
}

# binary_works NAME: succeeds if the program prints its version, and its service does not fail. Exit code 0 is not enough, because bash runs
# an empty file as a script that succeeds.
binary_works() {
  local said question=(-v)
  case $1 in
    kubelet) question=(--version) ;;
    kubeadm) question=(version) ;;
    kubectl) question=(version --client) ;;
  esac
  said=$(timeout 5 "$1" "${question[@]}" 2>&1 </dev/null) && [[ -n $said && $(service_state "$1") != fails ]]
}

# examine_binaries: reports each damaged binary, and fails if there is one.
examine_binaries() {
  local name file status=0
  while read -r name file; do
    report_cause "$name" binary "the binary $file is missing or corrupt" || status=1
  done < <(damaged_binaries 2>>"$LOG")
  return $status
}

# repair_binaries REPOSITORY: downloads the package of each damaged binary, and copies only that file. Installing the package would restart
# services, and might bring another version. REPOSITORY is that of Kubernetes' packages, and is empty if they come from a mirror.
# The function is a subshell, so the proxy variables that use_proxy exports end with it.
repair_binaries() (
  local file package directory=$STATE/repair-package
  use_proxy
  for file in $(damaged_binaries 2>>"$LOG" | cut -d ' ' -f 2 | sort -u); do
    package=$(package_of "$file")
    rm -rf "$directory"
    # add_repositories lets apt use the repositories for this package. The subshell forgets them, so the next package starts afresh.
    (
      if [[ -n $1 ]]; then add_repositories "$package"; fi
      unpack_installed_version "$directory" "$package"
    )
    # The damaged file is not deleted, but moved below /usr/kubeadm-ha-aside.
    put_aside /usr "$file"
    run_logged install -m 0755 "$directory$file" "$file"
    flush_to_disk "${file%/*}"
  done
  rm -rf "$directory"
)
