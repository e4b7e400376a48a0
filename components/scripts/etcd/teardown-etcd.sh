# The part of the teardown for a host of an external etcd.
# Uses etcd/etcd-user.sh (remove_etcd_user), host/teardown-folders.sh (empty), host/teardown-limits.sh (remove_at_end).
# Uses lib/commands.sh (attempt).

# clean_etcd: removes the service, its programs, its user and its data. kubeadm never changes an external etcd, so without this a later
# cluster would find the old data.
clean_etcd() {
  # The teardown removes the directories in FOLDERS at its end. This one is only emptied here, because it may be a mount point.
  remove_at_end /var/lib/etcd
  attempt systemctl disable --now etcd
  rm -f /etc/systemd/system/etcd.service /run/kubeadm-ha/etcd-start.env
  attempt systemctl daemon-reload
  attempt systemctl reset-failed etcd
  empty /var/lib/etcd
  rm -rf /etc/etcd
  local program
  for program in etcd etcdctl etcdutl; do
    if [[ $(readlink "/usr/local/bin/$program") == /opt/etcd/* ]]; then rm -f "/usr/local/bin/$program"; fi
  done
  rm -rf /opt/etcd
  remove_etcd_user
}
