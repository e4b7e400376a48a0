# Pulls a node's images in advance. All hosts do that at the same time, whereas control planes join one after the other.

pull_images() {
  local image have from="its registry"
  [[ -z $REGISTRY_MIRROR ]] || from="the mirror (mirror.images)"
  have=$(ctr -n k8s.io images ls -q)
  for image in $(wanted_images); do
    grep -qxF "$image" <<<"$have" || run_or_die "the image $image cannot be pulled" \
      "check that $from answers and has the whole image, then $RUN_AGAIN" pull_image "$image"
  done
}

# pull_image IMAGE: tries three times, because a registry may fail now and then.
pull_image() {
  local tries=1
  until ctr -n k8s.io images pull --hosts-dir "$CERTS_D" "$1"; do
    ((tries++ < 3)) || return 1
    sleep 5
  done
}

wanted_images() {
  kubeadm_images | grep -E "/($KUBEADM_IMAGES):"
  [[ -z $IMAGES ]] || printf '%s\n' "$IMAGES"
}
