# Checks that a control plane node runs its static pods as their manifests say. The kubelet reads every file in the manifests' directory
# whose name does not begin with a dot. If two files define the same pod, such as etcd.yaml and etcd.yaml.bak, the kubelet may run either.
# Uses addons/manifests.sh (parse_manifest), control-plane/running-container.jq (JQ_RUNNING_CONTAINER).
# Uses control-plane/static-pods.sh (running_containers, static_pods).
# Uses control-plane/user-pods.sh (PRESENT_PODS, WANTED_PODS, parts_in, pods_in), lib/commands.sh (RUN_AGAIN), lib/lib.sh (STATE, die).
# Uses lib/paths.sh (MANIFESTS, STOPPED_MANIFESTS), lib/wait.sh (wait_for_output).

# pod_in FILE: prints the manifest as JSON, and fails for a file that is no manifest. kubectl's errors are hidden: they may quote a secret.
pod_in() {
  { parse_manifest "$(<"$1")"; } 2>/dev/null
}

# user_pod_parts container|file: prints the containers, or the paths of the files, of the user's static pods (the setting staticPods).
user_pod_parts() {
  local list
  for list in "$PRESENT_PODS" "$WANTED_PODS"; do parts_in "$list" "$1" "$(pods_in "$list")"; done
}

# our_pod_names: prints NAMESPACE/NAME of each static pod of kubeadm and of the setting staticPods.
our_pod_names() {
  local pod
  printf 'kube-system/%s\n' kube-apiserver kube-controller-manager kube-scheduler
  # The file existing-etcd says that the user runs etcd, so an etcd pod here is not ours. STOPPED_MANIFESTS has the pods that a step has
  # stopped.
  if [[ ! -f $STATE/existing-etcd && (-f $MANIFESTS/etcd.yaml || -f $STOPPED_MANIFESTS/etcd.yaml) ]]; then echo kube-system/etcd; fi
  # A container is listed as NAMESPACE/POD-HOST/CONTAINER, because the kubelet appends the host's name to a static pod's name.
  for pod in $(user_pod_parts container); do echo "${pod%"-$HOST_NAME"/*}"; done
}

# second_manifests: finds the files that are not ours, but define a pod of our_pod_names. It prints a line for each: the pod, a tab, and the
# path, quoted for the shell.
second_manifests() {
  local file pod ours
  ours=$(printf '%s\n' "$MANIFESTS"/{etcd,kube-{apiserver,controller-manager,scheduler}}.yaml && user_pod_parts file)
  for file in "$MANIFESTS"/*; do
    [[ -f $file ]] || continue
    # Our own manifests, a line each in `ours`, are skipped.
    [[ $'\n'$ours$'\n' != *$'\n'"$file"$'\n'* ]] || continue
    pod=$(pod_in "$file" | jq -rs '.[0].metadata | "\(.namespace // "default")/\(.name)"') || continue
    if grep -qxF "$pod" <<<"$(our_pod_names)"; then printf '%s\t%q\n' "$pod" "$file"; fi
  done
}

# refuse_second_manifests: ends the step if one of our pods has a second manifest, because the step could neither change nor stop that pod.
refuse_second_manifests() {
  local pod file found='' files=()
  while IFS=$'\t' read -r pod file; do
    found+=$'\n'"    $file also defines $pod" files+=("$file")
  done < <(second_manifests)
  [[ -z $found ]] || die "a static pod has a second manifest, which the kubelet may run in place of the stack's:$found" \
    "run \`sudo mv --backup=numbered ${files[*]} /root/\` on $HOST_NAME, which may restart that pod, then $RUN_AGAIN"
}

# require_running_as_written: ends the step if a static pod of kubeadm runs with another image or other arguments than in its manifest.
require_running_as_written() {
  local name difference
  for name in $(static_pods); do
    # The kubelet may be replacing the pod, and gives an API server a minute to end.
    difference=$(wait_for_output 120 "$name to follow its manifest" runs_as_written "$name") && continue
    refuse_second_manifests
    die "$name does not run as $MANIFESTS/$name.yaml says: ${difference:-not checked, because containerd or kubectl fails}" \
      "see \`journalctl -u kubelet\` on this host, and restart the kubelet, then $RUN_AGAIN; the next control plane nodes were not changed"
  done
}

# runs_as_written NAME: succeeds if the pod's running containers match its manifest, and prints any difference that it finds. Whether
# the pod runs at all is for the smoke test to say.
runs_as_written() {
  local ids id wanted running
  ids=$(running_containers "kube-system/$1-$HOST_NAME/$1") && wanted=$(pod_in "$MANIFESTS/$1.yaml") || return 1
  for id in $ids; do
    running=$(ctr -n k8s.io containers info "$id") || return 1
    compare_container "$1" "$wanted" "$running" || return 1
  done
}

# compare_container NAME POD-JSON CONTAINER-JSON: fails if the manifest and the running container differ in their image or arguments, and
# prints the difference. That text leaves out the arguments' values, which may be secret.
compare_container() {
  local found wanted_image image arguments
  found=$(jq -rs --arg name "$1" "$JQ_RUNNING_CONTAINER"' images_and_differing_flags($name)' <<<"$2$3") || return 1
  IFS=$'\t' read -r wanted_image image arguments <<<"$found"
  if ! is_same_image "$wanted_image" "$image"; then
    echo "it has the image $image in place of $wanted_image"
  elif [[ -n $arguments ]]; then
    echo "these arguments differ: $arguments"
  else
    return 0
  fi
  return 1
}

# is_same_image WANTED RUNNING: succeeds unless the two names are known to mean different images. Equal tags pass, and so does a name with a
# digest, which tells no version. Different tags are compared by their digests, because containerd may record any of an image's names.
is_same_image() {
  local wanted=$1 running=$2 digests
  if [[ ${wanted##*:} == "${running##*:}" || $wanted$running == *sha256:* ]]; then return 0; fi
  # The third column is the digest. A digest that is listed twice belongs to both names.
  digests=$(ctr -n k8s.io images ls "name==$wanted" "name==$running" | awk 'NR > 1 { print $3 }')
  [[ -n $(uniq -d <<<"$digests") ]]
}
