# Writes the files of `registries` on a node, before its preparation, and removes the files that are no longer wanted. containerd reads them
# at each pull, and the kubelet every five minutes, so nothing restarts. FILES has a line `PATH MODE BASE64-TEXT` for each file.
# ROLE, CLUSTER_ID and ADOPT are for refuse_another_owner, which keeps the files away from a host of another cluster.
# Uses containerd/registry-files.sh (remove_registry_files), host/adoptee.sh (refuse_another_owner).
# Uses lib/files.sh (keep_original, write_if_changed), lib/lib.sh (STATE).
: "${HOST_NAME:?}" "${ROLE:?}" "${CLUSTER_ID:?}" "${FILES?}" "${ADOPT:=}"

main() {
  local path mode text wanted=()
  refuse_another_owner
  install -d -m 0700 "$STATE"
  while read -r path mode text; do
    [[ -n $path ]] || continue
    wanted+=("$path")
    keep_original "$path"
    write_if_changed "$path" "$mode" "$(base64 -d <<<"$text")"
  done <<<"$FILES"
  remove_registry_files "${wanted[@]}"
}
