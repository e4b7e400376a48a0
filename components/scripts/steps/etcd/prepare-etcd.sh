# Prepares a host for a member of an external etcd: its programs, whose checksums are verified, and its user. A running etcd is not
# changed: join-etcd updates it to another release, or takes it over, one member at a time.
# Uses etcd/etcd-release.sh (RELEASES, download_release, install_release, release_works), etcd/etcd-user.sh (create_etcd_user).
# Uses etcd/former-etcd.sh (remember_former_etcd), host/adoptee.sh (has_first_format, is_adoptee), host/prepare-base.sh (prepare_base).
# Uses lib/lib.sh (LIBRARY), os/packages.sh (install_without_start).
: "${PACKAGES:?}" "${SERVICES?}" "${ETCD_VERSION:?}" "${ETCD_SOURCE:?}"
: "${SHA256_AMD64?}" "${SHA256_ARM64?}"

main() {
  # An adoptee's own etcd service is recorded first, because prepare_base marks the host as ours, and it is then no adoptee any more.
  # A host that kubeadm-ha 0.1.0 has set up (the "first format") is adopted too, but already runs our service.
  if is_adoptee && ! has_first_format; then remember_former_etcd; fi
  prepare_base
  # shellcheck disable=SC2086 # a list of names
  install_without_start "$SERVICES" $PACKAGES
  create_etcd_user
  install_release "$ETCD_VERSION"
  release_works "$RELEASES/v$ETCD_VERSION" || download_release "$ETCD_VERSION"
  link_programs
}

# link_programs: links the programs of the wanted release into LIBRARY, the directory from which the steps call them.
link_programs() {
  local name program
  for name in etcd etcdctl etcdutl; do
    program=$RELEASES/v$ETCD_VERSION/$name
    [[ $(readlink "$LIBRARY/$name") == "$program" ]] || ln -sfn "$program" "$LIBRARY/$name"
  done
}
