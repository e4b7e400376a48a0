# Prints the backups that this host can restore, for `kubeadm-ha backup list`: a line `PLACE NAME BYTES` for each, where PLACE is the host's
# name or `repository`. For a snapshot that is kept from before an upgrade, the line ends with the minor version of that upgrade.
# Uses backup/repository.sh (has_repository, open_repository, pick_copies, read_copies).
# Uses etcd/snapshots.sh (SNAPSHOTS, load_backup_settings), lib/lib.sh (WITHOUT_LOCK).
: "${HOST_NAME:?}"

# The step only reads, so it does not take the host's lock.
export WITHOUT_LOCK=yes

main() {
  local folder
  [[ ! -d $SNAPSHOTS ]] || find "$SNAPSHOTS" -maxdepth 1 -name '2*.db' -printf "$HOST_NAME %f %s\n"
  for folder in "$SNAPSHOTS"/before-1.*; do
    [[ ! -d $folder ]] || find "$folder" -name '2*.db' -printf "$HOST_NAME %f %s ${folder##*/before-}\n"
  done
  load_backup_settings && has_repository || return 0
  open_repository
  read_copies etcd stack
  pick_copies 'name bytes' | sed 's/^/repository /'
}
