# Installs and ends the user's static pods on a control plane node (the setting staticPods). Such a pod may hold a virtual IP, as kube-vip
# does. `kubeadm reset` would kill the pod and leave the address on the interface, so every reset ends the pods and drops the address first.
# The stack file must name that address. It is not derived from the endpoint, which could resolve to a host's own address.
# An argument NAMES has pods' names, separated by spaces or line breaks.
# Uses api/cluster-record.sh (cluster_record), control-plane/static-pods.sh (end_containers, running_containers, without_kubelet).
# Uses host/teardown-limits.sh (remove_at_end), lib/baseline.sh (access_of), lib/commands.sh (RUN_AGAIN, attempt, run_logged, run_or_die).
# Uses lib/files.sh (set_access, write_if_changed), lib/lib.sh (STATE, note), lib/paths.sh (MANIFESTS), lib/ports.sh (has_address).
# Uses lib/wait.sh (wait_until).

USER_PODS=$STATE/static-pods
# This file lists the pods that the stack file wants. A pod has a line for each of its parts, and the second word is the part's kind:
# - NAME address VIRTUAL-IP
# - NAME container NAMESPACE/POD/CONTAINER
# - NAME file PATH MODE plain|secret TEXT-IN-BASE64
WANTED_PODS=$USER_PODS/wanted
# This file lists the parts that may be on this host, with the first three columns of WANTED_PODS. A line is written before the host gets
# the part, so that nothing is forgotten after an interruption.
PRESENT_PODS=$USER_PODS/traces
# If a pod's file replaces one of the host's own, the original is kept here under its whole path: /etc/x becomes originals/etc/x.
POD_ORIGINALS=$USER_PODS/originals

# pods_in FILE [KIND]: prints the names of the pods in WANTED_PODS or PRESENT_PODS, each once. With KIND, only the pods with such a part.
pods_in() {
  [[ ! -f $1 ]] || awk -v kind="${2:-}" 'NF && (kind == "" || $2 == kind) && !seen[$1]++ { print $1 }' "$1"
}

# parts_in FILE address|container|file NAMES: prints the addresses, containers or paths of these pods.
parts_in() {
  [[ ! -f $1 ]] || awk -v kind="$2" -v names=" ${3//$'\n'/ } " '$2 == kind && index(names, " " $1 " ") && !seen[$3]++ { print $3 }' "$1"
}

# wanted_pod_files: prints `NAME PATH MODE SECRECY TEXT` for each file.
wanted_pod_files() {
  [[ ! -f $WANTED_PODS ]] || awk '$2 == "file" { print $1, $3, $4, $5, $6 }' "$WANTED_PODS"
}

# stale_pod_files: prints `NAME PATH` for each file that this host has got for a pod, and that the stack file no longer wants.
stale_pod_files() {
  # awk first collects the wanted paths, and then prints the other paths of PRESENT_PODS.
  [[ ! -f $PRESENT_PODS ]] ||
    awk '$2 != "file" { next } FILENAME == ARGV[1] { wanted[$3]; next } !($3 in wanted) { print $1, $3 }' "$WANTED_PODS" "$PRESENT_PODS"
}

# is_in_place PATH MODE TEXT-IN-BASE64: succeeds if the file has this text and mode, and belongs to root. For a manifest only the text
# counts: only the kubelet reads a manifest, so another mode is no reason to restart the pod.
is_in_place() {
  [[ -f $1 ]] && [[ $1 == "$MANIFESTS"/* || $(access_of "$1") == "${2#0} root:root" ]] && cmp -s "$1" <(base64 -d <<<"$3")
}

# changed_user_pods: prints the names of the pods whose files on this host are not the wanted ones.
changed_user_pods() {
  local name path mode text
  {
    while read -r name path mode _ text; do is_in_place "$path" "$mode" "$text" || echo "$name"; done < <(wanted_pod_files)
    stale_pod_files | cut -d ' ' -f 1
  } | sort -u
}

# install_user_pods: gives this host the wanted pods, and restarts those that change. It does not wait for them.
install_user_pods() {
  local changed path
  [[ -f $WANTED_PODS ]] || return 0
  changed=$(changed_user_pods)
  keep_pod_originals
  # During the change, PRESENT_PODS lists both the old and the new parts. The last line of this function leaves only the new ones.
  write_if_changed "$PRESENT_PODS" 0600 "$(cat "$PRESENT_PODS" "$WANTED_PODS" 2>/dev/null | cut -d ' ' -f 1-3 | sort -u || true)"
  if [[ -n $changed ]]; then
    note "new files for the static pods ${changed//$'\n'/ }"
    # Running pods must end before their files change. Pods that have no manifest yet only need their files.
    if has_manifest "$changed"; then without_kubelet replace_user_pods "$changed" write_pod_files; else write_pod_files; fi
  fi
  # is_in_place ignores the modes of manifests, so they are corrected here, without a restart.
  for path in $(manifests_of "$(pods_in "$WANTED_PODS")"); do [[ ! -f $path ]] || set_access 0600 "$path"; done
  write_if_changed "$PRESENT_PODS" 0600 "$(cut -d ' ' -f 1-3 "$WANTED_PODS")"
}

# manifests_of NAMES: prints the paths of these pods' manifests.
manifests_of() {
  parts_in "$PRESENT_PODS" file "$1" | grep "^$MANIFESTS/" || true
}

# has_manifest NAMES: succeeds if the kubelet may be running one of these pods.
has_manifest() {
  local path
  for path in $(manifests_of "$1"); do [[ ! -e $path ]] || return 0; done
  return 1
}

# replace_user_pods NAMES COMMAND...: ends these pods, and runs the command that gives them other files. The kubelet must not run.
replace_user_pods() {
  end_user_pods "$1"
  "${@:2}"
}

# keep_pod_originals: saves the host's own files that the pods' files are about to replace, so that remove_pod_file can put them back. A
# manifest is not saved, because putting it back would start the pod again.
keep_pod_originals() {
  local path text
  while read -r _ path _ _ text; do
    [[ -f $path && $path != "$MANIFESTS"/* ]] || continue
    # A file is not the host's own if it has the wanted text, or if an earlier run has written it for a pod.
    if cmp -s "$path" <(base64 -d <<<"$text") || is_pod_file "$path"; then continue; fi
    install -d -m 0700 "$POD_ORIGINALS"
    copy_below "$POD_ORIGINALS" "$path"
  done < <(wanted_pod_files)
}

# is_pod_file PATH: succeeds if PRESENT_PODS lists this file.
is_pod_file() {
  grep -qxF "$1" <<<"$(parts_in "$PRESENT_PODS" file "$(pods_in "$PRESENT_PODS")")"
}

# copy_below DIRECTORY PATH: copies the file to DIRECTORY/PATH with its mode and owner. `cp -a --parents` cannot do that: in coreutils 9.1
# it only takes an absolute path if the working directory is /.
copy_below() {
  run_logged mkdir -p "$1${2%/*}"
  run_logged cp -aL "$2" "$1$2"
}

# write_pod_files: removes the files that are no longer wanted, and writes those that are missing or differ.
write_pod_files() {
  local path mode text
  while read -r _ path; do remove_pod_file "$path"; done < <(stale_pod_files)
  while read -r _ path mode _ text; do
    is_in_place "$path" "$mode" "$text" || put_pod_file "$path" "$mode" < <(base64 -d <<<"$text")
  done < <(wanted_pod_files)
}

# put_pod_file PATH MODE < TEXT: replaces the file atomically. The temporary file's name begins with a dot, because the kubelet would run
# any other file among the manifests as a pod. That rules out our usual write_file.
put_pod_file() {
  local new=${1%/*}/.${1##*/}.new
  # The kubelet creates a directory in place of a file that a pod mounts and the host lacks.
  [[ ! -d $1 ]] || run_or_die "$1 is a directory, and staticPods has a file with this path" "move it away, then $RUN_AGAIN" rmdir "$1"
  run_logged install -D -m "$2" /dev/stdin "$new"
  run_logged sync -d "$new"
  run_logged mv -f "$new" "$1"
}

# remove_pod_file PATH: puts the host's own file back if there was one, and otherwise deletes the pod's file.
remove_pod_file() {
  if [[ -f $POD_ORIGINALS$1 ]]; then
    run_logged cp -a --remove-destination "$POD_ORIGINALS$1" "$1"
  elif [[ ! -d $1 ]]; then
    rm -f "$1"
  fi
}

# pods_holding_virtual_ip: prints the names of the pods whose virtual IP this host has now.
pods_holding_virtual_ip() {
  local name address
  for name in $(pods_in "$PRESENT_PODS" address); do
    for address in $(parts_in "$PRESENT_PODS" address "$name"); do
      if has_address "$address"; then echo "$name"; fi
    done
  done
}

# end_user_pods NAMES: ends these pods' containers, and drops their addresses. The kubelet must not run. Pods that hold a virtual IP end
# first, even if they are not in NAMES, because one of the named pods may be the proxy that answers at that address.
end_user_pods() {
  local name container address
  for name in $(pods_holding_virtual_ip) $1; do
    for container in $(parts_in "$PRESENT_PODS" container "$name"); do end_containers "$container"; done
    for address in $(parts_in "$PRESENT_PODS" address "$name"); do drop_address "$address"; done
  done
}

# end_all_user_pods: stops the kubelet, and ends the pods gracefully, so that they hand their virtual IPs over to another host. Neither
# `kubeadm reset` nor a reboot would wait for that.
end_all_user_pods() {
  local names
  names=$(pods_in "$PRESENT_PODS")
  [[ -n $names ]] || return 0
  attempt systemctl stop kubelet
  end_user_pods "$names"
}

# drop_address ADDRESS: removes a virtual IP that a killed program has left on an interface.
drop_address() {
  local interface address
  while read -r _ interface _ address _; do
    note "removing $address from $interface"
    run_logged ip -4 address del "$address" dev "$interface"
  done < <(ip -4 -oneline address show to "$1")
}

# give_up_virtual_ips: ends the pods that have a virtual IP, and deletes their manifests, so that not even a reboot starts them.
# install_user_pods brings them back.
give_up_virtual_ips() {
  local names
  names=$(pods_in "$PRESENT_PODS" address)
  [[ -n $names ]] || return 0
  note "stopping the static pods with a virtual IP: ${names//$'\n'/ }"
  # shellcheck disable=SC2046 # a list of paths without spaces
  without_kubelet replace_user_pods "$names" rm -f $(manifests_of "$names")
}

# remove_user_pods: removes the pods' addresses and files during the teardown, which has already tried to end the pods.
remove_user_pods() {
  local names address path
  names=$(pods_in "$PRESENT_PODS")
  [[ -n $names ]] || return 0
  for address in $(parts_in "$PRESENT_PODS" address "$names"); do drop_address "$address"; done
  for path in $(parts_in "$PRESENT_PODS" file "$names"); do
    remove_pod_file "$path"
    # FOLDERS is the teardown's list of directories to remove. Only a directory below /etc, /opt or /srv is added, because others, such as
    # /srv itself or a user's home, were there before.
    [[ ${path%/*} != /@(etc|opt|srv)/* ]] || remove_at_end "${path%/*}"
  done
  rm -f "$PRESENT_PODS"
}

# restart_pods_older_than KUBECONFIG: restarts the containers that started before this file was written, if their manifest names the file.
# kube-vip, for example, only reads its certificate and its CAs when it starts. This ends the containers, and the kubelet starts them again.
restart_pods_older_than() {
  local name container id ended=no
  for name in $(pods_in "$PRESENT_PODS"); do
    # shellcheck disable=SC2046 # a list of paths without spaces
    # /dev/null keeps grep from reading its standard input if the pod has no manifest.
    grep -qsF "$1" /dev/null $(manifests_of "$name") || continue
    for container in $(parts_in "$PRESENT_PODS" container "$name"); do
      id=$(running_containers "$container")
      # containerd writes this file when it starts a container.
      [[ -n $id && $1 -nt /run/containerd/io.containerd.runtime.v2.task/k8s.io/$id/config.json ]] || continue
      note "restarting $container, which has an earlier $1"
      end_containers "$container"
      ended=yes
    done
  done
  # The virtual IP may now be moving to another host. Reading the cluster's record tests whether the API answers again.
  [[ $ended == no ]] || wait_until 60 "the API" cluster_record clusterId || true
}
