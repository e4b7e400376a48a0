# Pulumi sends this program to a host that has left the stack. It starts the teardown that is installed on the host, because that one
# matches the release that prepared the host. The parameters are those of steps/host/teardown.sh.
# shellcheck disable=SC2153
set -euo pipefail

main() {
  local library=/usr/local/lib/kubeadm-ha state=/var/lib/kubeadm-ha
  # A claim means that the stack still has this host: Pulumi has replaced the teardown's resource, not removed it (claim.sh).
  [[ ! -f $state/claim ]] || return 0
  # This deletes uploaded preparation programs, which stay in the login user's home until a preparation succeeds (run-upload.sh).
  rm -f .kubeadm-ha-????????.sh
  if [[ -x $library/scripts/run ]]; then
    export HOST_NAME ROLE CLUSTER_ID LOGIN_USER
    exec "$library/scripts/run" teardown
  fi
  if [[ -f $state/marker ]]; then
    # The host has our marker file but no scripts. That is only an error if the marker names this cluster.
    grep -qx "cluster=$CLUSTER_ID" "$state/marker" || return 0
    printf '%s\n' "$HOST_NAME: teardown: $library/scripts is missing" \
      "  fix: copy it from another $ROLE, or run \`pulumi up\` with this host in the stack file; then remove the host again" >&2
    exit 1
  fi
  # Without the marker file, the host was never prepared, but an interrupted step may have left our directories. They are deleted, unless
  # the state directory has any file besides a half-written marker (`marker.*`).
  [[ -z $(find "$state" -type f ! -name 'marker.*' 2>/dev/null) ]] || return 0
  rm -rf "$state" "$library" /run/kubeadm-ha /var/log/kubeadm-ha
}

# This script arrives on standard input, which main must not read.
main </dev/null
exit
