# Installs etcd, etcdctl and etcdutl on a control plane node during its preparation, so that steps can use them outside etcd's container.
# Uses containerd/image-files.sh (unpack_from_image), containerd/images.sh (fetch_image, kubeadm_images), etcd/snapshots.sh (can_restore).
# Uses lib/commands.sh (run_logged, run_or_die), lib/lib.sh (LIBRARY, LOG, STATE), lib/paths.sh (STOPPED_MANIFESTS).

# The temporary directory into which an image of etcd is unpacked.
ETCD_IMAGE=$STATE/etcd-image

# install_etcd_programs: copies the programs out of kubeadm's etcd image. Steps need them to manage etcd's members, and for snapshots.
install_etcd_programs() {
  local image name etcdutl folder=$ETCD_IMAGE
  image=$(kubeadm_images | grep '/etcd:')
  unpack_etcd "$image"
  for name in etcd etcdctl; do run_logged install -C -m 0755 "$folder/usr/local/bin/$name" "$LIBRARY/$name"; done
  # Older images have no etcdutl. Before etcd 3.6, etcdctl has the same commands, and is installed under that name instead.
  etcdutl=$folder/usr/local/bin/etcdutl
  if [[ ! -e $etcdutl ]] && can_restore etcdctl; then etcdutl=$LIBRARY/etcdctl; fi
  if [[ -e $etcdutl ]]; then
    run_logged install -C -m 0755 "$etcdutl" "$LIBRARY/etcdutl"
  elif ! can_restore; then
    # The image has no program that can restore. An etcdutl that the user has put here is kept if it can restore, and else removed.
    rm -f "$LIBRARY/etcdutl"
  fi
  rm -rf "$folder"
}

# unpack_etcd IMAGE: unpacks the image's programs below ETCD_IMAGE, and pulls the image again if that fails.
unpack_etcd() {
  # Earlier releases of kubeadm-ha mounted the image here, and an interrupted run may have left it mounted.
  ! mountpoint -q "$ETCD_IMAGE" || run_logged umount "$ETCD_IMAGE"
  rm -rf "$ETCD_IMAGE"
  mkdir "$ETCD_IMAGE"
  # The first attempt fails if the kubelet has pulled the image, and containerd has then deleted its layers (discard_unpacked_layers).
  if ! unpack_from_image "$1" usr/local/bin "$ETCD_IMAGE" 2>>"$LOG"; then
    fetch_image "$1"
    run_or_die "etcd's programs cannot be read from the image $1" "" unpack_from_image "$1" usr/local/bin "$ETCD_IMAGE"
  fi
}

# run_with_own_etcd COMMAND ARGUMENT...: runs `COMMAND ETCD ARGUMENT...`, where ETCD is a binary with the same minor version as this host's
# member, which a restore has stopped. The binary in LIBRARY may be too new, because the same run may also upgrade etcd.
run_with_own_etcd() {
  local image minor etcd=$LIBRARY/etcd
  # The stopped member's manifest names its image. If there is no manifest, the binary in LIBRARY is used.
  if image=$(sed -n 's/^ *image: //p' "$STOPPED_MANIFESTS/etcd.yaml" 2>>"$LOG"); then
    minor=$("$etcd" --version | grep -oP '^etcd Version: \K\d+\.\d+\.')
    # The image's tag begins with its minor version, as in `:3.6.` or `:v3.6.`.
    if [[ $image != *:?(v)"$minor"* ]]; then
      unpack_etcd "$image"
      etcd=$ETCD_IMAGE/usr/local/bin/etcd
    fi
  fi
  "$1" "$etcd" "${@:2}"
  rm -rf "$ETCD_IMAGE"
}
