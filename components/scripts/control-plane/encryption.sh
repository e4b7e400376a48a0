# Introduces the generated key for Secrets in two phases, because no API server may write with the key before all can read with it. A
# running API server first gets an EncryptionConfiguration (components/render/kubernetes/encryption.ts) with the provider `identity` in
# front, so that it still writes plain text. The step `encrypt` later removes that line, which it finds by the comment ONLY_READING.
# Uses control-plane/control-plane-files.sh (USED_FILES, WANTED_FILES), host/membership.sh (is_set_up), lib/lib.sh (die).

ENCRYPTION_FILE=kubeadm-ha-encryption.yaml
ONLY_READING='# until all API servers have the key'

# encrypts: succeeds if this host is in the second phase, and may write with the key: a copy of its configuration lacks the line with
# ONLY_READING. There are two copies. The wanted text is in WANTED_FILES, and the API server reads the copy in USED_FILES.
encrypts() {
  local file
  for file in {"$WANTED_FILES","$USED_FILES"}/"$ENCRYPTION_FILE"; do
    if [[ -f $file ]] && ! grep -qF "$ONLY_READING" "$file"; then return; fi
  done
  return 1
}

# encryption_for_this_host CONFIGURATION: prints the configuration for this host's present phase. A host that has yet to join may write with
# the key at once, because joins follow the updates of all members.
encryption_for_this_host() {
  if encrypts || ! is_set_up; then
    printf '%s\n' "$1"
  else
    # The first provider is the one that writes, so `identity` is inserted before `secretbox`, which has the key.
    printf '%s\n' "$1" | sed -E "s/^( *)- secretbox:/\1- identity: {} $ONLY_READING\n&/"
  fi
}

# refuse_other_encryption_key CONFIGURATION: ends the step if the configuration lacks a key that is in use. This host's copy of that key may
# be the last one.
refuse_other_encryption_key() {
  local used
  used=$(grep -s '^ *secret: ' "$USED_FILES/$ENCRYPTION_FILE") || return 0
  # grep looks for a `secret:` line in use that is not a line of the new configuration.
  if grep -qvxF "$1" <<<"$used"; then
    die "the stack lacks the key with which this cluster encrypts its Secrets; nothing was changed" \
      "Pulumi's state is older than the cluster: import a newer one (kubeadm-ha/docs/operate/backups.md#pulumis-state), and keep $USED_FILES/$ENCRYPTION_FILE"
  fi
}
