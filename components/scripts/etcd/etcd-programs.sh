# Installs etcd's programs on a control plane.

# install_etcd_programs: copies them out of kubeadm's etcd image. Steps need them to ask and change etcd's members, and for snapshots.
install_etcd_programs() {
  local image name folder=$STATE/etcd-image
  image=$(kubeadm_images | grep '/etcd:')
  mkdir -p "$folder"
  # An interrupted run may have left the image mounted.
  ctr -n k8s.io images unmount --rm "$folder" >>"$LOG" 2>&1 || true
  run_logged ctr -n k8s.io images mount "$image" "$folder"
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
  run_logged ctr -n k8s.io images unmount --rm "$folder"
  rmdir "$folder"
}
