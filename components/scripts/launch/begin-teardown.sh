# Begins a teardown: runs the one that is installed on the host, which matches the version that prepared the host. Its parameters
# are teardown.sh's.
# shellcheck disable=SC2153
set -euo pipefail

main() {
  local library=/usr/local/lib/kubeadm-ha state=/var/lib/kubeadm-ha
  # The stack still has this host: Pulumi has replaced the resource, not removed it (claim.sh).
  [[ ! -f $state/claim ]] || return 0
  # An upload stays in the login user's home until a preparation has succeeded (run-upload.sh).
  rm -f .kubeadm-ha-????????.sh
  if [[ -x $library/scripts/run ]]; then
    export HOST_NAME ROLE CLUSTER_ID LOGIN_USER
    exec "$library/scripts/run" teardown
  fi
  if [[ -f $state/marker ]]; then
    grep -qx "cluster=$CLUSTER_ID" "$state/marker" || return 0
    printf '%s\n' "$HOST_NAME: teardown: $library/scripts is missing" \
      "  fix: copy it from another $ROLE, or run \`pulumi up\` with this host in the stack file; then remove the host again" >&2
    exit 1
  fi
  # Without a marker the host was never prepared. At most our folders are there, and they stay if they have other files.
  [[ -z $(find "$state" -type f ! -name 'marker.*' 2>/dev/null) ]] || return 0
  rm -rf "$state" "$library" /run/kubeadm-ha /var/log/kubeadm-ha
}

main </dev/null
exit
