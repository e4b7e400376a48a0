# Recognizes keys by the SHA-256 of their public key, as components/plan/keys/keyDigests.ts does. So a host can refuse a key that a rotation
# has dropped.
# Uses lib/files.sh (write_if_changed), lib/lib.sh (STATE, die).

# This file has the digests of the keys that rotations have dropped, a line each.
DROPPED_KEYS_FILE=$STATE/dropped-keys

# key_digests < PEM: prints the digest of each certificate's key and of each public key, a line each.
key_digests() {
  # awk pipes each PEM block into its own openssl. A certificate first has its public key taken out.
  awk -v digest='openssl pkey -pubin -outform DER | sha256sum | cut -c 1-64' '
    /^-----BEGIN/ { command = (/CERTIFICATE/ ? "openssl x509 -noout -pubkey | " : "") digest }
    /^-----BEGIN/, /^-----END/ { print | command }
    /^-----END/ { close(command) }'
}

# shares_key CA-FILE < CERTIFICATES: succeeds if one of the certificates has the key of one in the file.
shares_key() {
  local digests
  digests=$(key_digests)
  [[ -n $digests ]] && grep -qxF "$digests" <(key_digests <"$1")
}

# refuse_dropped_keys DIGESTS PEM...: adds the digests to the dropped keys, and ends the step if a PEM has such a key. The run then uses a
# Pulumi state from before a rotation, and would make that key valid again.
refuse_dropped_keys() {
  local known
  known=$({ echo "$1" && cat "$DROPPED_KEYS_FILE" 2>/dev/null; } | sort -u | grep .) || true
  [[ -n $known ]] || return 0
  write_if_changed "$DROPPED_KEYS_FILE" 0600 "$known"
  if grep -qxFf "$DROPPED_KEYS_FILE" <(printf '%s\n' "${@:2}" | key_digests); then
    die "this stack has a key that the cluster has rotated and dropped; no key was changed" \
      "Pulumi's state is older than the cluster: import a newer one, or rebuild it (kubeadm-ha/docs/repair/disaster-recovery.md#pulumis-state-is-lost)"
  fi
}
