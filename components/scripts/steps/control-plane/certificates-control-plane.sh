# Installs the cluster's keys and certificates on a control plane node, and the further files that the control plane's settings refer to.
# They go into our own directories, PKI and WANTED_FILES, because `kubeadm reset` empties kubeadm's. Later steps copy them from there.
# The step runs again after a restore, because the host may have to join again.
# Uses api/kube.sh (ADMIN_CONF), control-plane/control-plane-files.sh (WANTED_FILES).
# Uses control-plane/encryption.sh (ENCRYPTION_FILE, encryption_for_this_host, refuse_other_encryption_key).
# Uses control-plane/existing-etcd.sh (try_etcd_access, use_etcd_access), etcd/snapshots.sh (BACKUP_SETTINGS_FILE).
# Uses lib/baseline.sh (without_baseline), lib/certificates.sh (refuse_replaced_etcd_ca, wait_for_clock, write_or_remove).
# Uses lib/files.sh (write_file, write_if_changed), lib/key-digests.sh (refuse_dropped_keys), lib/lib.sh (PKI), lib/paths.sh (JOIN_CONF).
# Uses lib/reload.sh (write_cluster_ca), node/key-files.sh (NEXT_CA).
: "${HOST_NAME:?}" "${CA_CERTIFICATE:?}" "${CA_KEY:?}" "${FRONT_PROXY_CA_CERTIFICATE:?}" "${FRONT_PROXY_CA_KEY:?}"
: "${ETCD_CA_CERTIFICATE:?}" "${ETCD_CA_KEY?}" "${ETCD_CLIENT_CERTIFICATE:?}" "${ETCD_CLIENT_KEY:?}"
: "${SERVICE_ACCOUNT_KEY:?}" "${SERVICE_ACCOUNT_PUBLIC_KEY:?}"
: "${ADMIN_KUBECONFIG:?}" "${BACKUP_SETTINGS?}" "${FILES:?}" "${ETCD_ENDPOINTS:=}" "${ETCD_PREFIX:=}"
: "${NEXT_CA_CERTIFICATE:=}" "${NEXT_CA_KEY:=}" "${DROPPED_KEYS:=}"

main() {
  local encryption
  # FILES is a JSON object with the text for each file name. One of the files may be the configuration that encrypts Secrets.
  encryption=$(jq -r --arg name "$ENCRYPTION_FILE" '.[$name] // ""' <<<"$FILES")
  # A Pulumi state that is older than the cluster would bring old keys back. These three checks end the step before any key is overwritten.
  # DROPPED_KEYS has the digests of the keys that a rotation has retired.
  refuse_other_encryption_key "$encryption"
  refuse_replaced_etcd_ca "$ETCD_CA_CERTIFICATE"
  refuse_dropped_keys "$DROPPED_KEYS" "$CA_CERTIFICATE" "$FRONT_PROXY_CA_CERTIFICATE" "$ETCD_CA_CERTIFICATE" "$SERVICE_ACCOUNT_PUBLIC_KEY"
  # No API server may encrypt with a new key before all can decrypt with it. So a running node first gets a configuration that only decrypts
  # with the key. The step `encrypt` later turns the encryption on.
  encryption=${encryption:+$(encryption_for_this_host "$encryption")}
  # ETCD_ENDPOINTS is only given for an etcd that the user runs. The new credential is tried there before it replaces the present one.
  [[ -z $ETCD_ENDPOINTS ]] || try_etcd_access "$ETCD_CA_CERTIFICATE" "$ETCD_CLIENT_CERTIFICATE" "$ETCD_CLIENT_KEY"
  install -d -m 0700 "$PKI" "$PKI/etcd"
  write_cluster_ca "$CA_CERTIFICATE"
  write_if_changed "$PKI/ca.key" 0600 "$CA_KEY"
  write_ca_rotation_files
  write_if_changed "$PKI/front-proxy-ca.crt" 0600 "$FRONT_PROXY_CA_CERTIFICATE"
  write_if_changed "$PKI/front-proxy-ca.key" 0600 "$FRONT_PROXY_CA_KEY"
  write_if_changed "$PKI/etcd/ca.crt" 0600 "$ETCD_CA_CERTIFICATE"
  write_or_remove "$PKI/etcd/ca.key" "$ETCD_CA_KEY"
  write_if_changed "$PKI/etcd/client.crt" 0600 "$ETCD_CLIENT_CERTIFICATE"
  write_if_changed "$PKI/etcd/client.key" 0600 "$ETCD_CLIENT_KEY"
  write_if_changed "$PKI/sa.key" 0600 "$SERVICE_ACCOUNT_KEY"
  write_if_changed "$PKI/sa.pub" 0600 "$SERVICE_ACCOUNT_PUBLIC_KEY"
  write_if_changed "$ADMIN_CONF" 0600 "$ADMIN_KUBECONFIG"
  # The node joins as the administrator. Without this link, the step `join` resets no member.
  ln -sfn "$ADMIN_CONF" "$JOIN_CONF"
  write_or_remove "$BACKUP_SETTINGS_FILE" "$BACKUP_SETTINGS"
  write_wanted_files
  # The step `encrypt` changes the file, which `kubeadm-ha drift` would report otherwise.
  [[ -z $encryption ]] || without_baseline write_if_changed "$WANTED_FILES/$ENCRYPTION_FILE" 0600 "$encryption"
  # A host whose clock is behind would reject certificates that Pulumi has just created.
  wait_for_clock "$PKI/ca.crt"
  wait_for_clock "$PKI/etcd/client.crt"
  # Unless etcd is stacked, ETCD_CA_KEY is empty. use_etcd_access then copies etcd's CA and client credential to the API server's paths.
  [[ -n $ETCD_CA_KEY ]] || use_etcd_access
}

# write_ca_rotation_files: writes the files that only exist while the cluster's CA is rotated, and otherwise removes them.
# - During a rotation CA_CERTIFICATE has two certificates. The first is that of the CA that signs, and goes into signer.crt.
# - The directory NEXT_CA has the new CA for as long as the old CA still signs.
write_ca_rotation_files() {
  local signer=''
  if (($(grep -c 'BEGIN CERTIFICATE' <<<"$CA_CERTIFICATE") > 1)); then signer=$(openssl x509 <<<"$CA_CERTIFICATE"); fi
  write_or_remove "$PKI/signer.crt" "$signer"
  write_or_remove "$NEXT_CA/ca.crt" "$NEXT_CA_CERTIFICATE"
  write_or_remove "$NEXT_CA/ca.key" "$NEXT_CA_KEY"
}

# write_wanted_files: writes the files of FILES, a JSON object with the text for each name, except the encryption configuration.
# It removes the files that FILES lacks.
write_wanted_files() {
  local name file
  install -d -m 0700 "$WANTED_FILES"
  for file in "$WANTED_FILES"/*; do
    [[ ! -e $file ]] || jq -e --arg name "${file##*/}" 'has($name)' <<<"$FILES" >/dev/null || rm -rf "$file"
  done
  while read -r name; do
    write_file "$WANTED_FILES/$name" 0600 < <(jq -j --arg name "$name" '.[$name]' <<<"$FILES") || true
  done < <(jq -r --arg encryption "$ENCRYPTION_FILE" 'keys[] | select(. != $encryption)' <<<"$FILES")
}
