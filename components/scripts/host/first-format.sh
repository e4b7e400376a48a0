# Converts a host's files from format 1, the layout of kubeadm-ha 0.1.0 (commit 07d14c2), to the present layout. This runs once, while such
# a host is taken over like any other adopted host (adoption.sh).
# Uses host/adoptee.sh (is_former_id), lib/baseline.sh (without_baseline), lib/files.sh (write_if_changed).
# Uses lib/lib.sh (LIBRARY, PKI, STATE, note), lib/paths.sh (ETCD_MEMBER, ETCD_PKI, OUR_KEYS, SYSCTLS).

# The health check of format 1. keepalived goes on running this script until it gets its new configuration.
FORMER_CHECK=$LIBRARY/check-balancer

# convert_first_format: renames or deletes the old files. This runs before the host gets its new marker, so that the next run repeats an
# interrupted conversion.
convert_first_format() {
  note "converting the files of format 1"
  case $ROLE in
    control-plane | worker) convert_node_files ;;
    etcd) rename_etcd_client ;;
  esac
  # kubeadm-ha now gives apt a private list of sources. This old list would make the system's own updates depend on our package source.
  rm -f /etc/apt/sources.list.d/kubeadm-ha.list
  rm -f "$STATE"/{apt-updated,balancer-port,generation,founded,initialised,record-error,kubeadm-settings.yaml,etcd-founded}
  # Format 1 kept its scripts directly in LIBRARY. `run` goes last, because `kubeadm-ha adopt` recognizes the format by that script.
  rm -f "$LIBRARY"/*.sh
  rm -f "$LIBRARY/run"
}

convert_node_files() {
  # The file is renamed, and not deleted, so that the host keeps its kernel settings if it reboots before the new ones are written.
  [[ ! -f /etc/sysctl.d/90-kubeadm-ha.conf ]] || mv -f /etc/sysctl.d/90-kubeadm-ha.conf "$SYSCTLS"
  # The file OUR_KEYS lists the settings of containerd that we have written, and that a run may therefore drop. It starts empty here, so
  # that a run refuses to drop a setting that somebody has added by hand.
  [[ -f $OUR_KEYS ]] || install -m 0600 /dev/null "$OUR_KEYS"
  # These files in our directory are no longer needed, because the API server reads its own copy.
  rm -f "$PKI"/apiserver-etcd-client.{crt,key}
}

# rename_etcd_client: renames etcd's client certificate and its key from health.* to client.*, in our directory and in etcd's.
rename_etcd_client() {
  local file
  for file in {"$PKI/etcd","$ETCD_PKI"}/health.{key,crt}; do
    [[ ! -f $file ]] || mv -f "$file" "${file%/*}/client.${file##*.}"
  done
}

# convert_etcd_member: replaces the cluster id of format 1 with the present id in the file ETCD_MEMBER, which has `CLUSTER-ID MEMBER-ID`.
# This must wait until the step take-over-etcd has written the new id into etcd itself, because that step does nothing on a host whose file
# already has the new id. So it is called by join-etcd, later than the rest of the conversion.
convert_etcd_member() {
  local cluster id
  [[ -f $ETCD_MEMBER ]] || return 0
  read -r cluster id <"$ETCD_MEMBER"
  if is_former_id "$cluster"; then without_baseline write_if_changed "$ETCD_MEMBER" 0600 "$CLUSTER_ID $id"; fi
}

# remove_former_check: deletes the old health check once keepalived's configuration no longer names it.
remove_former_check() {
  grep -qsF "$FORMER_CHECK" /etc/keepalived/keepalived.conf || rm -f "$FORMER_CHECK"
}
