# Takes over a host of a running cluster, at the start of its preparation. Nothing restarts here: the host's update does that later, for
# one host at a time.
# Uses host/adoptee.sh (has_first_format), host/first-format.sh (convert_first_format), host/hosts-file.sh (disown_hosts_entries).
# Uses lib/commands.sh (run_logged), lib/files.sh (write_if_changed), lib/lib.sh (STATE, note, owner).
# Uses lib/paths.sh (COMPLETE_DATA, JOINED_FILE, MANIFESTS).

# This directory keeps the host's previous configuration. It exists on every host that was taken over.
BEFORE_ADOPTION=$STATE/before-adoption

# adopt_host HOSTS-ENTRIES: saves the host's configuration, and records that it has joined. This runs before the marker that names the
# host's owner is written, so the next run repeats an interrupted adoption.
adopt_host() {
  note "taking this host over"
  install -d -m 0700 "$BEFORE_ADOPTION"
  case $ROLE in
    control-plane | worker)
      save_former_configuration etc/{kubernetes,containerd,default/kubelet} var/lib/kubelet/{config.yaml,kubeadm-flags.env}
      write_if_changed "$JOINED_FILE" 0600 "$CLUSTER_ID"
      ;;
  esac
  # Without COMPLETE_DATA, an etcd member that is down for a moment would count as having only part of its data, and would join etcd again.
  if [[ $ROLE == control-plane && -f $MANIFESTS/etcd.yaml ]] && [[ -d ${COMPLETE_DATA%/*} ]]; then : >"$COMPLETE_DATA"; fi
  # A host that another stack has given up (`kubeadm-ha release`) may resolve the endpoint only through that stack's lines in /etc/hosts.
  # Without `hostsEntries` of its own, this stack would remove those lines. So they are turned into the user's lines, which stay.
  if [[ -z $1 && $(owner) == released-* ]]; then disown_hosts_entries; fi
  if has_first_format; then convert_first_format; fi
}

# save_former_configuration PATH...: saves those of the paths that exist in a tar archive. The paths have no leading slash.
save_former_configuration() {
  local archive=$BEFORE_ADOPTION/configuration.tar
  install -m 0600 /dev/null "$archive.new"
  run_logged tar -C / -cf "$archive.new" --ignore-failed-read --exclude=etc/kubernetes/tmp "$@"
  sync -d "$archive.new"
  mv -f "$archive.new" "$archive"
}

was_adopted() {
  [[ -d $BEFORE_ADOPTION ]]
}
