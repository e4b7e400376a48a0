# Part of a restore: deletes the objects from etcd's restored data that would make a revoked credential or an earlier CA valid again. That
# must happen before any API server reads the data, because kubelets start the snapshot's pods at once, and pods only read their CAs when
# they start. Kubernetes or the restore creates all these objects again.
# Uses backup/restore.sh (disarm_former_alarm), lib/commands.sh (run_logged), lib/lib.sh (die, note), lib/wait.sh (wait_until).

# The data is changed through a private etcd, because restored pods would keep the snapshot's CAs before the controller manager corrects
# them. That etcd has its sockets in this directory, which only root can enter.
PRIVATE_ETCD=/run/kubeadm-ha/private-etcd

# delete_outdated_objects ETCD-PROGRAM CAS HAS-REVOKED PROXY-CAS: works on the data of a stopped member. The program must be the etcd that
# will run with the data, because a newer etcd would make the data unreadable for it. CAS and PROXY-CAS are the certificates of the
# cluster's and the front proxy's CAs, if the keys have ever changed. HAS-REVOKED is not empty if credentials were revoked.
delete_outdated_objects() (
  # The body is a subshell, which keeps the `cd` and the trap to itself. `pattern` matches the keys to delete, and at first none.
  local cas=$2 has_revoked=$3 keys key pattern='^$'
  [[ -n $cas$has_revoked ]] || return 0
  rm -rf "$PRIVATE_ETCD"
  install -d -m 0700 "$PRIVATE_ETCD"
  cd "$PRIVATE_ETCD" || exit
  "$1" --name "$HOST_NAME" --data-dir "$ETCD_DATA" --quota-backend-bytes=-1 --listen-peer-urls unix://peer:0 \
    --listen-client-urls unix://client:0 --advertise-client-urls unix://client:0 >>"$LOG" 2>&1 &
  # shellcheck disable=SC2064 # the id of that process
  trap "kill $! 2>>'$LOG' || true; wait; rm -rf '$PRIVATE_ETCD'" EXIT
  wait_until 300 "the restored data" private_etcdctl --command-timeout=5s alarm list ||
    die "etcd does not start with the restored data" "$LOG on this host shows why"
  disarm_former_alarm private_etcdctl
  keys=$(private_etcdctl get '' --prefix --keys-only)
  if [[ -n $has_revoked ]]; then pattern+='|rolebindings/(kube-system/)?kubeadm-ha:(admins|joiners:.*)$'; fi
  if [[ -n $cas ]]; then
    has_these_cas "$keys" extension-apiserver-authentication "$cas"$'\n'"$4" ||
      pattern+='|/configmaps/kube-system/extension-apiserver-authentication$'
    has_these_cas "$keys" kube-root-ca.crt "$cas" || pattern+='|/configmaps/[^/]+/kube-root-ca\.crt$'
  fi
  note "deleting the snapshot's outdated CAs and bindings"
  for key in $(grep -E "$pattern" <<<"$keys" || true); do run_logged private_etcdctl del "$key"; done
)

# has_these_cas ETCD-KEYS NAME CAS: succeeds if this ConfigMap of kube-system has exactly these CAs in the snapshot. It then stays, because
# admission could keep it from being created again. etcd stores a ConfigMap's text as it is, unless the user encrypts ConfigMaps.
has_these_cas() {
  local key
  key=$(grep -m 1 "/configmaps/kube-system/$2\$" <<<"$1") || return 1
  [[ $(private_etcdctl get "$key" --print-value-only | pem_lines) == "$(pem_lines <<<"$3")" ]]
}

# pem_lines < TEXT: prints the lines inside the text's certificates, sorted.
pem_lines() {
  sed -n '/-----BEGIN CERTIFICATE-----/,/-----END CERTIFICATE-----/ { /-----/!p }' | sort
}

private_etcdctl() {
  "$LIBRARY/etcdctl" --endpoints=unix://client:0 --dial-timeout=2s --command-timeout=2m "$@" </dev/null
}
