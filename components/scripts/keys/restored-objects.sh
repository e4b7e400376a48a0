# Part of a restore. A snapshot may be older than a change of keys, and then has role bindings for revoked credentials, and ConfigMaps with
# earlier CAs. This file deletes those objects from etcd's restored data. Kubernetes or the restore creates them again.
# Uses backup/restore.sh (disarm_former_alarm), lib/commands.sh (run_logged), lib/lib.sh (LIBRARY, LOG, die, note).
# Uses lib/paths.sh (ETCD_DATA), lib/wait.sh (wait_until).

# The objects must be gone before any API server starts: kubelets start the snapshot's pods at once, and a pod only reads its CAs when it
# starts. So they are deleted through a temporary, private etcd. It has its sockets in this directory, which only root can enter.
PRIVATE_ETCD=/run/kubeadm-ha/private-etcd

# delete_outdated_objects ETCD-PROGRAM CAS HAS-REVOKED PROXY-CAS: deletes those objects from the data of a stopped member.
# - ETCD-PROGRAM must have the version that will later run with the data. A newer etcd would make the data unreadable for that version.
# - CAS and PROXY-CAS are the current certificates of the cluster's and the front proxy's CAs. Both are empty if no key has ever changed.
# - HAS-REVOKED is not empty if credentials were revoked.
delete_outdated_objects() (
  # The body is a subshell, so the `cd` and the trap end with it. `pattern` matches the etcd keys to delete, and at first matches none.
  local cas=$2 has_revoked=$3 keys key pattern='^$'
  [[ -n $cas$has_revoked ]] || return 0
  rm -rf "$PRIVATE_ETCD"
  install -d -m 0700 "$PRIVATE_ETCD"
  cd "$PRIVATE_ETCD" || exit
  "$1" --name "$HOST_NAME" --data-dir "$ETCD_DATA" --quota-backend-bytes=-1 --listen-peer-urls unix://peer:0 \
    --listen-client-urls unix://client:0 --advertise-client-urls unix://client:0 >>"$LOG" 2>&1 &
  # shellcheck disable=SC2064 # $! must be expanded now, to the id of the private etcd
  trap "kill $! 2>>'$LOG' || true; wait; rm -rf '$PRIVATE_ETCD'" EXIT
  wait_until 300 "the restored data" private_etcdctl --command-timeout=5s alarm list ||
    die "etcd does not start with the restored data" "$LOG on this host shows why"
  # An alarm CORRUPT may have come with the snapshot, and etcd would then refuse the deletions.
  disarm_former_alarm private_etcdctl
  keys=$(private_etcdctl get '' --prefix --keys-only)
  # These bindings give the stack's administrator and the former joiners their rights. The pattern also matches `clusterrolebindings/`.
  if [[ -n $has_revoked ]]; then pattern+='|rolebindings/(kube-system/)?kubeadm-ha:(admins|joiners:.*)$'; fi
  if [[ -n $cas ]]; then
    has_these_cas "$keys" extension-apiserver-authentication "$cas"$'\n'"$4" ||
      pattern+='|/configmaps/kube-system/extension-apiserver-authentication$'
    has_these_cas "$keys" kube-root-ca.crt "$cas" || pattern+='|/configmaps/[^/]+/kube-root-ca\.crt$'
  fi
  note "deleting the snapshot's outdated CAs and bindings"
  for key in $(grep -E "$pattern" <<<"$keys" || true); do run_logged private_etcdctl del "$key"; done
)

# has_these_cas ETCD-KEYS NAME CAS: succeeds if the snapshot's ConfigMap NAME in kube-system has exactly these CAs. A correct ConfigMap is
# not deleted, because admission control could keep it from being created again. The comparison reads etcd's raw value, which contains the
# certificates as plain text unless the user encrypts ConfigMaps.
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
