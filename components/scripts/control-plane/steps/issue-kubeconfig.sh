# Prints a kubeconfig with a new key and a certificate for a person. The step needs no API server, and leaves only a line in the journal.
# PERSON_GROUPS are separated by commas.
# Uses keys/key-files.sh (trusting), lib/commands.sh (error_lines), lib/lib.sh (die, note).
: "${HOST_NAME:?}" "${PERSON:?}" "${PERSON_GROUPS?}" "${VALID_SECONDS:?}" "${KUBEADM_CONFIG:?}"

# The step changes nothing on the host, so it need not wait for the host's lock.
export WITHOUT_LOCK=yes

main() {
  local said
  [[ -f $PKI/ca.key ]] || die "this host does not have the cluster's CA yet" "run \`pulumi up\`"
  # The kubeconfig goes to standard output, by way of descriptor 3, and `said` only gets the errors.
  { said=$(issue 2>&1 >&3); } 3>&1 || die "kubeadm issues no certificate: $(error_lines <<<"$said")" "check kubeadm on this host"
  note "issued a certificate for the user $PERSON with the groups ${PERSON_GROUPS:-(none)}, valid for $VALID_SECONDS s"
}

# issue: signs with our copy of the CA, which exists before kubeadm's. While the CA is rotated, the kubeconfig must work in all phases that
# follow. So its certificate then comes from the new CA, and it trusts both CAs.
issue() {
  local folder=$PKI
  if [[ -f $NEXT_CA/ca.key ]]; then folder=$NEXT_CA; fi
  # The configuration gets a line `certificatesDir`, which tells kubeadm where the CA is. `trusting` puts our CAs into the kubeconfig.
  kubeadm kubeconfig user "--client-name=$PERSON" "--org=$PERSON_GROUPS" "--validity-period=${VALID_SECONDS}s" --config /dev/stdin \
    <<<"${KUBEADM_CONFIG/kind: ClusterConfiguration/kind: ClusterConfiguration$'\n'certificatesDir: $folder}" | trusting "$PKI/ca.crt"
}
