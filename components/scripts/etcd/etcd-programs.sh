# etcd's programs on a control plane.

# install_etcd_programs: from kubeadm's etcd image, for the steps that ask or change etcd's members, and for snapshots.
install_etcd_programs() {
  local image name folder=$STATE/etcd-image
  image=$(kubeadm_images | grep '/etcd:')
  mkdir -p "$folder"
  # Left by an interrupted run.
  ctr -n k8s.io images unmount --rm "$folder" >>"$LOG" 2>&1 || true
  run_logged ctr -n k8s.io images mount "$image" "$folder"
  for name in etcd etcdctl; do run_logged install -C -m 0755 "$folder/usr/local/bin/$name" "$LIBRARY/$name"; done
  # Older images have no etcdutl. Before etcd 3.6 etcdctl has its commands; otherwise one that the user has put here stays.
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
