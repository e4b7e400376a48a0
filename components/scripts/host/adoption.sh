# How the preparation takes over a host of a running cluster. It restarts nothing: that is left to the host's update, in its turn.
# Uses host/adoptee.sh (has_first_format), host/first-format.sh (convert_first_format), host/hosts-file.sh (disown_hosts_entries).
# Uses lib/commands.sh (run_logged), lib/files.sh (write_if_changed), lib/lib.sh (note, owner).

# What the host had before. The folder exists on every host that was taken over.
BEFORE_ADOPTION=$STATE/before-adoption

# adopt_host: runs before the marker is written, so an interrupted run repeats it.
adopt_host() {
  note "taking this host over"
  install -d -m 0700 "$BEFORE_ADOPTION"
  case $ROLE in
    control-plane | worker)
      keep_former_configuration etc/{kubernetes,containerd,default/kubelet} var/lib/kubelet/{config.yaml,kubeadm-flags.env}
      write_if_changed "$JOINED_FILE" 0600 "$CLUSTER_ID"
      ;;
  esac
  # Without this file, a member that is down for a moment would count as one with half of its data, and join etcd again.
  if [[ $ROLE == control-plane && -f $MANIFESTS/etcd.yaml ]] && [[ -d ${COMPLETE_DATA%/*} ]]; then : >"$COMPLETE_DATA"; fi
  # The nodes of a released cluster may know the endpoint's name only from the former stack's `hostsEntries`.
  if [[ -z $HOSTS_ENTRIES && $(owner) == released-* ]]; then disown_hosts_entries; fi
  if has_first_format; then convert_first_format; fi
}

# keep_former_configuration PATH...: saves those that exist in an archive. The paths have no leading slash.
keep_former_configuration() {
  local archive=$BEFORE_ADOPTION/configuration.tar
  install -m 0600 /dev/null "$archive.new"
  run_logged tar -C / -cf "$archive.new" --ignore-failed-read --exclude=etc/kubernetes/tmp "$@"
  sync -d "$archive.new"
  mv -f "$archive.new" "$archive"
}

was_adopted() {
  [[ -d $BEFORE_ADOPTION ]]
}
