# Prints a kubeconfig with a new key and a certificate for each line of PERSON, with a line `---` between them. Such a user is a person, or
# a worker that is about to join. PERSON_GROUPS are separated by commas. The step needs no API server, and leaves only lines in the journal.
# Uses lib/commands.sh (error_lines), lib/lib.sh (PKI, WITHOUT_LOCK, die, note), node/key-files.sh (NEXT_CA, trusting).
: "${HOST_NAME:?}" "${PERSON?}" "${PERSON_GROUPS?}" "${VALID_SECONDS:?}" "${KUBEADM_CONFIG:?}"

# The step changes nothing on the host, so it need not wait for the host's lock.
export WITHOUT_LOCK=yes

main() {
  local kubeconfigs
  [[ -f $PKI/ca.key ]] || die "this host does not have the cluster's CA yet" "run \`pulumi up\`"
  # `pulumi up --replace` also runs this step when no worker needs a credential.
  [[ -n $PERSON ]] || return 0
  # Pulumi shows all that a failed step has printed. So no key is printed before the last one is issued.
  kubeconfigs=$(issue_all) || exit
  printf '%s\n' "$kubeconfigs"
}

issue_all() {
  local user said separator=''
  while IFS= read -r user; do
    printf %s "$separator"
    separator=$'---\n'
    # The kubeconfig goes to standard output, by way of descriptor 3, and `said` only gets the errors.
    { said=$(issue "$user" 2>&1 >&3); } 3>&1 || die "kubeadm issues no certificate: $(error_lines <<<"$said")" "check kubeadm on this host"
    note "issued a certificate for the user $user with the groups ${PERSON_GROUPS:-(none)}, valid for $VALID_SECONDS s"
  done <<<"$PERSON"
}

# issue USER: signs with our copy of the CA, which exists before kubeadm's. While the CA is rotated, a person's kubeconfig must work in all
# phases that follow, so its certificate comes from the new CA. A worker's must work at once, even if an API server lacks that CA yet.
issue() {
  local folder=$PKI
  if [[ -f $NEXT_CA/ca.key && $PERSON_GROUPS != system:nodes ]]; then folder=$NEXT_CA; fi
  # The configuration gets a line `certificatesDir`, which tells kubeadm where the CA is. `trusting` puts all our CAs into the kubeconfig.
  kubeadm kubeconfig user "--client-name=$1" "--org=$PERSON_GROUPS" "--validity-period=${VALID_SECONDS}s" --config /dev/stdin \
    <<<"${KUBEADM_CONFIG/kind: ClusterConfiguration/kind: ClusterConfiguration$'\n'certificatesDir: $folder}" | trusting "$PKI/ca.crt"
}
