# Collects what the checks of the preflight find, so that it reports all problems at once.
# Uses host/adoptee.sh (has_changed_since_adopt, is_adoptee), lib/lib.sh (MARKER, warn).

FINDINGS=()
# Checks leave their warnings here, because nothing may be printed before announce_sftp.
LATE_WARNING=''

# finding TEXT: records a problem. The host is the text's subject, as in "has no memory cgroup". The text ends with the fix, if any.
finding() {
  FINDINGS+=("$*")
}

fail_if_findings() {
  ((${#FINDINGS[@]} > 0)) || return 0
  {
    printf '%s: does not meet the requirements of its role, %s; nothing was changed:\n' "$HOST_NAME" "$ROLE"
    printf '  - %s\n' "${FINDINGS[@]}"
  } >&2
  exit 3
}

# warn_later PROBLEM FIX: keeps a warning until the preflight has passed.
warn_later() {
  LATE_WARNING+=$(warn "$@")$'\n'
}

print_late_warnings() {
  printf %s "$LATE_WARNING"
}

# is_prepared_or_adoptee: succeeds if the host is not new: it is prepared, or belongs to the cluster that is being taken over, whether or
# not it has changed since `kubeadm-ha adopt`. Such a host rightly has what a new host must not have, such as ports in use.
is_prepared_or_adoptee() {
  [[ -f $MARKER ]] || is_adoptee || has_changed_since_adopt
}
