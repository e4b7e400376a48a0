# Installs etcd, etcdctl and etcdutl on a control plane node during its preparation, so that steps can use them outside etcd's container.
# Uses backup/snapshots.sh (can_restore), host/image-files.sh (unpack_from_image), host/images.sh (fetch_image).
# Uses lib/commands.sh (run_logged, run_or_die), node/node.sh (kubeadm_images).

# An image of etcd is unpacked here for a while.
ETCD_IMAGE=$STATE/etcd-image

# install_etcd_programs: copies the programs out of kubeadm's etcd image. Steps need them to manage etcd's members, and for snapshots.
install_etcd_programs() {
  local image name etcdutl folder=$ETCD_IMAGE
  image=$(kubeadm_images | grep '/etcd:')
  unpack_etcd "$image"
  for name in etcd etcdctl; do run_logged install -C -m 0755 "$folder/usr/local/bin/$name" "$LIBRARY/$name"; done
  # Older images have no etcdutl. Before etcd 3.6, etcdctl has the same commands and takes its place.
  etcdutl=$folder/usr/local/bin/etcdutl
  if [[ ! -e $etcdutl ]] && can_restore etcdctl; then etcdutl=$LIBRARY/etcdctl; fi
  if [[ -e $etcdutl ]]; then
    run_logged install -C -m 0755 "$etcdutl" "$LIBRARY/etcdutl"
  elif ! can_restore; then
    # An etcdutl that the user has put here only stays if it can restore.
    rm -f "$LIBRARY/etcdutl"
  fi
  rm -rf "$folder"
}

# unpack_etcd IMAGE: unpacks the image's programs below ETCD_IMAGE, and pulls the image again if that fails.
unpack_etcd() {
  # An interrupted run of an earlier release may have left the image mounted.
  ! mountpoint -q "$ETCD_IMAGE" || run_logged umount "$ETCD_IMAGE"
  rm -rf "$ETCD_IMAGE"
  mkdir "$ETCD_IMAGE"
  # With discard_unpacked_layers, containerd has deleted the layers of an image that the kubelet has pulled.
  if ! unpack_from_image "$1" usr/local/bin "$ETCD_IMAGE" 2>>"$LOG"; then
    fetch_image "$1"
    run_or_die "etcd's programs cannot be read from the image $1" "" unpack_from_image "$1" usr/local/bin "$ETCD_IMAGE"
  fi
}

# find_own_etcd: sets OWN_ETCD to a program with the minor version of this host's stopped member. Our own copy is newer if the run also
# upgrades etcd.
# shellcheck disable=SC2034 # the caller reads it
find_own_etcd() {
  local image minor
  OWN_ETCD=$LIBRARY/etcd
  # The stopped member's manifest names its image. Without a manifest, or with an image of the same minor version, our copy will do.
  image=$(sed -n 's/^ *image: //p' "$STOPPED_MANIFESTS/etcd.yaml" 2>>"$LOG") || return 0
  minor=$("$OWN_ETCD" --version | grep -oP '^etcd Version: \K\d+\.\d+\.')
  [[ $image != *:?(v)"$minor"* ]] || return 0
  unpack_etcd "$image"
  OWN_ETCD=$ETCD_IMAGE/usr/local/bin/etcd
}
