# Converts the files of format 1, the layout that kubeadm-ha gave its hosts at commit 07d14c2. This runs once, while such a host is taken
# over like any other adopted host (adoption.sh).
# Uses host/adoptee.sh (is_former_id), lib/files.sh (write_if_changed), lib/lib.sh (note).

# keepalived runs this check until it has its new configuration.
FORMER_CHECK=$LIBRARY/check-balancer

# convert_first_format: renames or deletes the old files. This runs before the owner's marker is written, so a later run can repeat it.
convert_first_format() {
  note "converting the files of format 1"
  case $ROLE in
    control-plane | worker) convert_node_files ;;
    etcd) rename_etcd_client ;;
  esac
  # Our installations have their own list of sources now, and the system's updates need not reach this one.
  rm -f /etc/apt/sources.list.d/kubeadm-ha.list
  rm -f "$STATE"/{apt-updated,balancer-port,generation,founded,initialised,record-error,kubeadm-settings.yaml,etcd-founded}
  # The scripts were directly in this directory. `kubeadm-ha adopt` recognizes the format by `run`, which therefore goes last.
  rm -f "$LIBRARY"/*.sh
  rm -f "$LIBRARY/run"
}

convert_node_files() {
  # The settings must be in one of the two files at every boot.
  [[ ! -f /etc/sysctl.d/90-kubeadm-ha.conf ]] || mv -f /etc/sysctl.d/90-kubeadm-ha.conf "$SYSCTLS"
  # OUR_KEYS lists the settings of containerd that a run may drop. With an empty list, settings that somebody has added are refused.
  [[ -f $OUR_KEYS ]] || install -m 0600 /dev/null "$OUR_KEYS"
  # The API server has its own copy of this certificate.
  rm -f "$PKI"/apiserver-etcd-client.{crt,key}
}

# rename_etcd_client: renames etcd's client certificate and its key from health.* to client.*, in our directory and in etcd's.
rename_etcd_client() {
  local file
  for file in {"$PKI/etcd","$ETCD_PKI"}/health.{key,crt}; do
    [[ ! -f $file ]] || mv -f "$file" "${file%/*}/client.${file##*.}"
  done
}

# convert_etcd_member: writes the cluster's new id into the file that names this host's etcd member. This is a separate function, because
# take-over-etcd must not find a member here until the record in etcd has the new id.
convert_etcd_member() {
  local cluster id
  [[ -f $ETCD_MEMBER ]] || return 0
  read -r cluster id <"$ETCD_MEMBER"
  if is_former_id "$cluster"; then DRAFT='' write_if_changed "$ETCD_MEMBER" 0600 "$CLUSTER_ID $id"; fi
}

# remove_former_check: deletes the old health check once keepalived's configuration no longer names it.
remove_former_check() {
  grep -qsF "$FORMER_CHECK" /etc/keepalived/keepalived.conf || rm -f "$FORMER_CHECK"
}
