# Prepares a host for a member of an external etcd: its programs, whose checksums are verified, and its user. A running etcd is not
# changed: join-etcd updates it to another release, or takes it over, one member at a time.
# Uses etcd/etcd-release.sh (download_release, install_release, release_works), etcd/etcd-user.sh (create_etcd_user).
# Uses etcd/former-etcd.sh (remember_former_etcd), host/adoptee.sh (has_first_format, is_adoptee), host/prepare-base.sh (prepare_base).
# Uses os/packages.sh (install_without_start).
: "${PACKAGES:?}" "${SERVICES?}" "${ETCD_VERSION:?}" "${ETCD_SOURCE:?}"
: "${SHA256_AMD64?}" "${SHA256_ARM64?}"

main() {
  # The user's etcd service is recorded before prepare_base marks the host as ours, after which it no longer counts as an adoptee. A host
  # with the first format of kubeadm-ha already runs our service.
  if is_adoptee && ! has_first_format; then remember_former_etcd; fi
  prepare_base
  # shellcheck disable=SC2086 # a list of names
  install_without_start "$SERVICES" $PACKAGES
  create_etcd_user
  install_release
  release_works "$RELEASES/v$ETCD_VERSION" || download_release
  link_programs
}

# link_programs: lets the steps find the programs of the wanted release.
link_programs() {
  local name program
  for name in etcd etcdctl etcdutl; do
    program=$RELEASES/v$ETCD_VERSION/$name
    [[ $(readlink "$LIBRARY/$name") == "$program" ]] || ln -sfn "$program" "$LIBRARY/$name"
  done
}
