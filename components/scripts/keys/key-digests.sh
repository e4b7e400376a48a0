# Recognizes keys by their digests, which are those of components/plan/keys/keyDigests.ts.
# Uses lib/files.sh (write_if_changed), lib/lib.sh (die).

# This file has the digests of the keys that replacements have dropped, a line each.
DROPPED_KEYS_FILE=$STATE/dropped-keys

# key_digests < PEM: prints a line for each certificate and each public key.
key_digests() {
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

# refuse_dropped_keys DIGESTS PEM...: remembers these dropped keys beside earlier ones. It ends the step of a run with a state from before
# a replacement, whose certificates and public keys would make such a key valid again.
refuse_dropped_keys() {
  local known
  known=$({ echo "$1" && cat "$DROPPED_KEYS_FILE" 2>/dev/null; } | sort -u | grep .) || true
  [[ -n $known ]] || return 0
  write_if_changed "$DROPPED_KEYS_FILE" 0600 "$known"
  ! grep -qxFf "$DROPPED_KEYS_FILE" <(printf '%s\n' "${@:2}" | key_digests) ||
    die "this stack has a key that the cluster has rotated and dropped; no key was changed" \
      "Pulumi's state is older than the cluster: import a newer one, or rebuild it (kubeadm-ha/docs/repair/disaster-recovery.md#pulumis-state-is-lost)"
}
