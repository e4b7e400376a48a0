# Pulls a node's images during its preparation. That saves time: all hosts are prepared at once, but control plane nodes join one by one.
# Uses containerd/containerd-service.sh (containerd_root), containerd/containerd-version.sh (containerd_version).
# Uses containerd/registry-client.sh (ask_registry, token_in_answer, token_service).
# Uses containerd/registry-files.sh (CERTS_D, KUBELET_LOGINS, is_our_registry_file), lib/baseline.sh (BASELINES).
# Uses lib/commands.sh (RUN_AGAIN, run_or_die), lib/flush.sh (flush_to_disk), lib/lib.sh (LOG), os/debian-advice.sh (MIRROR_ADVICE).
# Reads the parameters IMAGES, KUBEADM_CONFIG, KUBEADM_IMAGES, REGISTRY_MIRROR, SANDBOX_IMAGE.

# The answer of kubeadm_images, once remember_images has cached it.
LISTED_IMAGES=''

# pull_images: pulls each wanted image that containerd does not have yet.
pull_images() {
  local image have
  have=$(ctr -n k8s.io images ls -q)
  for image in $(wanted_images); do
    grep -qxF "$image" <<<"$have" || fetch_image "$image"
  done
}

# fetch_image IMAGE: pulls the image and flushes it to the disk, or ends the step.
fetch_image() {
  # `from` and `more_advice` are only for the error message, which names the place from which this host pulls.
  local from="its registry" more_advice=''
  if [[ -n ${REGISTRY_MIRROR:-} ]]; then from="the mirror (mirror.images)" more_advice=$MIRROR_ADVICE; fi
  # The setting `registries` is in use if the baseline of the step configure-registries lists any file.
  if grep -qs file "$BASELINES/registries/list"; then from="its registry or its mirror (registries)" more_advice=$MIRROR_ADVICE; fi
  run_or_die "the image $1 cannot be pulled" "check that $from answers and has the whole image, then $RUN_AGAIN$more_advice" pull_image "$1"
  # containerd flushes its record of the image, but not the unpacked files. After a power failure, the image could be listed but damaged,
  # and no run would pull it again.
  flush_to_disk "$(containerd_root)"
}

# pull_image IMAGE: pulls with containerd's registry settings in CERTS_D, or else with a token. It tries three times, because a registry
# may fail now and then.
pull_image() {
  local tries=1
  until pull_with "$CERTS_D" "$1" || pull_with_token "$1"; do
    ((tries++ < 3)) || return 1
    sleep 5
  done
}

# pull_with HOSTS-DIRECTORY IMAGE: pulls with the registry settings in the directory. The options make ctr 2 pull as ctr 1 does: in its own
# process, with this step's proxy, and without the manifests of other platforms, which a mirror may lack.
pull_with() {
  local options=(--local --skip-metadata)
  [[ $(containerd_version) != 1.* ]] || options=()
  ctr -n k8s.io images pull "${options[@]}" --hosts-dir "$1" "$2"
}

# pull_with_token IMAGE: pulls from a registry that only accepts tokens. ctr could fetch a token itself, but would need the login in its
# arguments, where `ps` shows it. So this function fetches the token with the kubelet's login, and gives it to ctr in a temporary copy of
# the registry's hosts.toml.
pull_with_token() {
  local registry=${1%%/*} path=${1#*/} copy=/run/kubeadm-ha/certs.d folder login ca hosts answer service token code=0
  # The kubelet's file of logins only counts if we have written it, for the setting `registries`.
  is_our_registry_file "$KUBELET_LOGINS" || return 1
  login=$(jq -er --arg registry "$registry" '.auths[$registry].auth' "$KUBELET_LOGINS") || return 1
  # containerd's directory for `host:5000` is called `host_5000_`.
  folder=$CERTS_D/$(sed -E 's/:(.*)/_\1_/' <<<"$registry")
  hosts=$(<"$folder/hosts.toml")
  ca=$(cat "$folder/kubeadm-ha-ca.crt" 2>/dev/null) || true
  # The first request learns the address of the token service, and the second gets the token.
  answer=$(ask_registry "$(sed -nE 's/^server = "(.*)"$/\1/p' <<<"$hosts")/v2/" "$ca")
  service=$(token_service "$answer")
  [[ $service == https://* ]] || return 1
  answer=$(ask_registry "$service&scope=repository:${path%%[:@]*}:pull" "$ca" "Basic $login")
  token=$(token_in_answer "$answer")
  [[ -n $token ]] || return 1
  # In the copy, the token takes the place of the login. ctr uses the directory `_default` for any registry.
  install -D -m 0600 /dev/stdin "$copy/_default/hosts.toml" <<<"${hosts//"Basic $login"/Bearer $token}"
  pull_with "$copy" "$1" || code=$?
  rm -rf "$copy"
  return "$code"
}

# wanted_images: prints the images that this node needs. KUBEADM_IMAGES selects among kubeadm's images: it has their names, joined by `|`.
# SANDBOX_IMAGE is the pause image of a worker that stays at another minor version. IMAGES has further images, one per line.
wanted_images() {
  kubeadm_images | grep -E "/($KUBEADM_IMAGES):"
  [[ -z ${SANDBOX_IMAGE:-} ]] || printf '%s\n' "$SANDBOX_IMAGE"
  [[ -z $IMAGES ]] || printf '%s\n' "$IMAGES"
}

wanted_pause_image() {
  if [[ -n ${SANDBOX_IMAGE:-} ]]; then printf '%s\n' "$SANDBOX_IMAGE"; else kubeadm_images | sed -n '\|/pause:|p'; fi
}

# kubeadm_images: prints the images that kubeadm needs for KUBEADM_CONFIG.
kubeadm_images() {
  if [[ -n $LISTED_IMAGES ]]; then
    printf '%s\n' "$LISTED_IMAGES"
  else
    kubeadm config images list --config /dev/stdin <<<"$KUBEADM_CONFIG" 2>>"$LOG"
  fi
}

# remember_images: caches the answer of kubeadm_images. The step must change neither kubeadm nor KUBEADM_CONFIG afterwards.
remember_images() {
  LISTED_IMAGES=$(kubeadm_images) || LISTED_IMAGES=''
}
