# Keeps etcd's snapshot from before an upgrade to 1.MINOR, until the cluster runs a still later minor version. Old snapshots are normally
# deleted as new ones are taken, so this one gets a hard link in the directory SNAPSHOTS/before-1.MINOR, which that rotation ignores.
# The file `taken` there keeps a run that continues the upgrade from adding a snapshot of the half-upgraded cluster.
# Uses etcd/etcdctl.sh (etcd_record), etcd/snapshots.sh (SNAPSHOTS, snapshot_before, taken_snapshot), lib/commands.sh (run_logged).
# Uses lib/flush.sh (end_work, mark_done), lib/lib.sh (owner), lib/versions.sh (later_minor).

# snapshot_before_version ASKED RUNNING: takes a snapshot before the cluster goes from the version RUNNING, which is empty if it is not
# known, to KUBERNETES_VERSION.
snapshot_before_version() {
  local asked=$1 running=$2 name folder=$SNAPSHOTS/before-${KUBERNETES_VERSION%.*}
  snapshot_before "$asked" "the change to Kubernetes $KUBERNETES_VERSION"
  name=$(taken_snapshot)
  if [[ -z $running || -z $name || -e $folder/taken ]]; then return 0; fi
  later_minor "$KUBERNETES_VERSION" "$running" || return 0
  install -d -m 0700 "$folder"
  run_logged ln -f "$SNAPSHOTS/$name" "$folder/"
  mark_done "$folder/taken" "$name"
}

# clean_up_upgrade_snapshots ASKED: deletes the snapshots of earlier upgrades, once the cluster has passed its smoke test. For an upgrade
# that was given up, it only deletes `taken`, so that the next attempt adds a fresh snapshot. The first one may be months old by then.
clean_up_upgrade_snapshots() {
  local version folder
  compgen -G "$SNAPSHOTS/before-1.*" >/dev/null || return 0
  # An etcd host has no API server, and reads the version of Kubernetes from our record in etcd.
  if [[ $(owner) == *" etcd" ]]; then
    version=$(etcd_record "$1" version)
  else
    version=$(sed -nE 's|^ *image: .*/kube-apiserver:v(1\.[0-9]+\.[0-9]+).*|\1|p' /etc/kubernetes/manifests/kube-apiserver.yaml)
  fi
  [[ -n $version ]] || return 0
  for folder in "$SNAPSHOTS"/before-1.*; do
    if later_minor "$version" "${folder##*/before-}"; then
      rm -rf "$folder"
    elif later_minor "${folder##*/before-}" "$version"; then
      # The cluster does not run this version, so the upgrade was given up.
      end_work "$folder/taken"
    fi
  done
}
