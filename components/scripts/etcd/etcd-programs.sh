# Installs etcd's programs on a control plane.

# install_etcd_programs: copies them out of kubeadm's etcd image. Steps need them to ask and change etcd's members, and for snapshots.
install_etcd_programs() {
  local image name folder=$STATE/etcd-image
  image=$(kubeadm_images | grep '/etcd:')
  # An interrupted run of an earlier release may have left the image mounted.
  ! mountpoint -q "$folder" || run_logged umount "$folder"
  rm -rf "$folder"
  mkdir "$folder"
  # With discard_unpacked_layers, containerd has deleted the layers of an image that the kubelet has pulled.
  if ! unpack_from_image "$image" usr/local/bin "$folder" 2>>"$LOG"; then
    fetch_image "$image"
    run_or_die "etcd's programs cannot be read from the image $image" "" unpack_from_image "$image" usr/local/bin "$folder"
  fi
  for name in etcd etcdctl; do run_logged install -C -m 0755 "$folder/usr/local/bin/$name" "$LIBRARY/$name"; done
  # Older images have no etcdutl. Before etcd 3.6, etcdctl has the same commands and takes its place. Otherwise an etcdutl that the user has
  # put here stays.
  name=$folder/usr/local/bin/etcdutl
  if [[ ! -e $name ]] && can_restore etcdctl; then name=$LIBRARY/etcdctl; fi
  if [[ -e $name ]]; then
    run_logged install -C -m 0755 "$name" "$LIBRARY/etcdutl"
  elif ! can_restore; then
    rm -f "$LIBRARY/etcdutl"
  fi
  rm -rf "$folder"
}
