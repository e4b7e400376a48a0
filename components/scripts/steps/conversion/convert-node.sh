# Converts a drained node, for `kubeadm-ha convert`: replaces the programs that another installer, such as kubespray, has copied there with
# packages, and restarts the node's services and containers. If the node does not work then, it gets its previous programs and files back.
# The earlier step stage-conversion has filled the directory STAGED with:
#   packages/  the downloaded packages
#   new/       a tree of the files to install, under their full paths
#   former/    a tree with copies of the files that are replaced or removed
#   keys       a link to the directory of the cluster's keys, if they have to be copied
# Uses api/kube.sh (kube), control-plane/static-pods.sh (end_containers, end_tasks, running_tasks).
# Uses conversion/conversion.sh (BEGUN, HAD_RENEWAL_TIMER, STAGED), conversion/layout.sh (without_packaged).
# Uses inspection/services.sh (RENEWAL_TIMER), lib/commands.sh (RUN_AGAIN, attempt, cannot_check, run_logged), lib/fault.sh (FAULT, fault).
# Uses lib/files.sh (write_if_changed), lib/flush.sh (flush_to_disk), lib/lib.sh (LOG, STATE, die, note), lib/proxy.sh (use_proxy).
# Uses lib/wait.sh (wait_for_output, wait_until), node/node-packages.sh (KUBERNETES_PACKAGES).
# Uses node/restart-kubelet.sh (SETTLES_SECONDS, restart_kubelet).
# Uses os/debian.sh (has_downloads, hold_packages, install_downloads, is_installed).
: "${HOST_NAME:?}"

main() {
  local pods
  # STAGED is missing if the node needs no conversion, or has finished it.
  [[ -d $STAGED ]] || return 0
  # The file BEGUN records the node's name and the pods that are ready before the first change. A repeated run keeps that list.
  if [[ ! -f $BEGUN ]]; then
    pods=$(pods_here) || cannot_check "which pods run on this node" "see that the API answers"
    write_if_changed "$BEGUN" 0600 "$HOST_NAME"$'\n'"$(awk '$2 == "True"' <<<"$pods")"
  fi
  # switch_node runs in the background, so that a failed command ends only switch_node, and the rollback can follow. `switch_node || …`
  # would not work, because bash ignores errors inside a function whose exit code is tested.
  switch_node &
  wait $! || roll_conversion_back
  cp -aT "$STAGED/former" "$STATE/before-conversion"
  end_conversion
}

# switch_node: installs the new programs and files, and restarts all services and containers with them.
switch_node() {
  local name
  [[ ! -f $HAD_RENEWAL_TIMER ]] || run_logged systemctl disable --now "$RENEWAL_TIMER"
  run_logged systemctl stop kubelet
  copy_keys
  # A package may start its service, so the service's files come first.
  install_tree new
  if has_downloads "$STAGED/packages"; then (use_proxy && install_downloads "$STAGED/packages") || exit; fi
  for name in "${KUBERNETES_PACKAGES[@]}"; do
    if is_installed "$name"; then hold_packages "$name"; fi
  done
  stop_services
  remove_only_in former new
  start_services || die "$FAULT" "see journalctl -u containerd -u kubelet on this host, correct the cause, and $RUN_AGAIN"
}

# pods_here: prints a line for each pod that has not ended: its name, whether it is ready, and the ids of its containers.
pods_here() {
  local columns='{.metadata.namespace}/{.metadata.name} {.status.conditions[?(@.type=="Ready")].status} {.status.containerStatuses[*].containerID}'
  kube get pods -A --field-selector "spec.nodeName=$HOST_NAME,status.phase!=Succeeded,status.phase!=Failed" \
    -o "jsonpath={range .items[*]}$columns{'\n'}{end}"
}

# copy_keys: copies the cluster's keys to /etc/kubernetes/pki. With kubespray, that path is only a link to the keys' real directory. The
# real directory is kept, because the user's own files may refer to it.
copy_keys() {
  local usual=/etc/kubernetes/pki folder
  [[ -d $STAGED/keys ]] || return 0
  folder=$(readlink -f "$STAGED/keys")
  # An interrupted run may have copied the keys already.
  [[ $folder != "$usual" ]] || return 0
  [[ ! -L $usual ]] || rm "$usual"
  run_logged cp -aT --no-preserve=ownership "$folder" "$usual"
}

# files_of_tree new|former: prints the paths that the files of this staged tree have on the host.
files_of_tree() {
  find "$STAGED/$1" ! -type d -printf '/%P\n' | sort
}

# install_tree new|former: copies the staged tree to the host. Each file is renamed into place, which also works for a running program. Its
# temporary name begins with a dot, so the kubelet does not take it for a manifest.
install_tree() {
  local file
  while read -r file; do
    mkdir -p "${file%/*}"
    run_logged cp -aT --remove-destination "$STAGED/$1$file" "${file%/*}/.kubeadm-ha-new"
    run_logged mv -fT "${file%/*}/.kubeadm-ha-new" "$file"
  done < <(files_of_tree "$1")
}

# remove_only_in TREE OTHER-TREE: deletes the host's files that only the first tree has, unless a package now owns the path.
remove_only_in() {
  comm -23 <(files_of_tree "$1") <(files_of_tree "$2") | without_packaged | xargs -rd '\n' rm -f
  # bash forgets where it has found the programs that were just deleted.
  hash -r
}

# stop_services: stops the kubelet, all containers and containerd. The containers must end because each depends on the old shim and runc,
# which have started it. The API server ends before its etcd. "Task" is containerd's word for a container's process.
stop_services() {
  local tasks signal
  attempt systemctl stop kubelet
  if running_tasks >/dev/null; then
    end_containers kube-apiserver
    for signal in SIGTERM SIGKILL; do
      mapfile -t tasks < <(running_tasks)
      end_tasks "$signal" "${tasks[@]}"
      if wait_until 30 "the containers to end" has_no_tasks; then break; fi
    done
  fi
  attempt systemctl stop containerd
}

has_no_tasks() {
  [[ -z $(ctr -n k8s.io tasks ls -q) ]]
}

# start_services: succeeds when the node works as before.
start_services() {
  local awaited
  run_logged systemctl daemon-reload
  attempt systemctl reset-failed containerd kubelet
  run_logged systemctl reenable containerd kubelet
  systemctl restart containerd >>"$LOG" 2>&1 || fault "containerd does not start" || return
  restart_kubelet "$SETTLES_SECONDS" || return
  awaited=$(wait_for_output 300 "the pods" pods_are_back) ||
    fault "these pods have not become ready again: ${awaited:-the API does not list them}"
}

# pods_are_back: succeeds if each pod in BEGUN is ready again, with new containers. It prints the other pods.
# A pod that still shows its old containers does not count: its status is stale until the kubelet reports on it.
pods_are_back() {
  local now awaited
  now=$(pods_here) || return 1
  # awk reads the recorded pods first. It prints each of them that still exists, and is not ready or has an unchanged line.
  awaited=$(awk 'NR == FNR { before[$1] = $0; next } $1 in before && ($2 != "True" || $0 == before[$1]) { print $1 }' "$BEGUN" - <<<"$now" | xargs)
  printf %s "$awaited"
  [[ -z $awaited ]]
}

# roll_conversion_back: rolls the node back, and ends the step. The packages stay, but the previous programs and units take precedence.
roll_conversion_back() {
  note "rolling the node back"
  stop_services
  remove_only_in new former
  install_tree former
  start_services || die "the node does not work with its previous binaries and files either: $FAULT" "repair that, then $RUN_AGAIN"
  [[ ! -f $HAD_RENEWAL_TIMER ]] || run_logged systemctl enable --now "$RENEWAL_TIMER"
  end_conversion
  echo "  $HOST_NAME works with its previous binaries and files again, and stays cordoned. The next nodes were not changed." >&2
  exit 1
}

# end_conversion: deletes STAGED. It is renamed first, so that an interruption cannot leave half of it for the next run.
end_conversion() {
  flush_to_disk
  mv -T "$STAGED" "$STAGED.ended.$$"
  rm -rf "$STAGED".ended.*
}
