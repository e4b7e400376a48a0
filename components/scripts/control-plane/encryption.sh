# The configuration with the generated key for Secrets (components/render/kubernetes/encryption.ts). No API server may write with the key
# before all can read with it. So a running one first gets the file with another provider in front, which the step `encrypt` takes out.
# Uses lib/lib.sh (die), node/node.sh (is_set_up).

ENCRYPTION_FILE=kubeadm-ha-encryption.yaml
ONLY_READING='# until all API servers have the key'

# encrypts: succeeds if this host has been allowed to write with the key.
encrypts() {
  local file
  for file in {"$WANTED_FILES","$USED_FILES"}/"$ENCRYPTION_FILE"; do
    if [[ -f $file ]] && ! grep -qF "$ONLY_READING" "$file"; then return; fi
  done
  return 1
}

# encryption_for_this_host CONFIGURATION: prints it as this host may have it now. A host that has yet to join may write at once, because
# joins follow the updates of all members.
encryption_for_this_host() {
  if encrypts || ! is_set_up; then
    printf '%s\n' "$1"
  else
    printf '%s\n' "$1" | sed -E "s/^( *)- secretbox:/\1- identity: {} $ONLY_READING\n&/"
  fi
}

# refuse_other_encryption_key CONFIGURATION: ends the step if a key in use is not in it. This host's copy may be the last one.
refuse_other_encryption_key() {
  local used
  used=$(grep -s '^ *secret: ' "$USED_FILES/$ENCRYPTION_FILE") || return 0
  ! grep -qvxF "$1" <<<"$used" || die "the stack lacks the key with which this cluster encrypts its Secrets; nothing was changed" \
    "Pulumi's state is older than the cluster: import a newer one (kubeadm-ha/docs/operate/backups.md#pulumis-state), and keep $USED_FILES/$ENCRYPTION_FILE"
}
