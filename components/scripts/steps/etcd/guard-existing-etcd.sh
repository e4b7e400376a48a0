# Protects an etcd that the user runs while a command takes the host GUARDED_NAME out of service. The step may run on another host, because
# only control plane nodes can log in to etcd. ACTION is one of these:
# - `restart`: fails unless etcd keeps its quorum while that host restarts. A healthy etcd of one or two members passes, though it pauses.
# - `fault`: is like `restart`, but makes no exception for a small etcd.
# - `return`: waits until the member on that host serves again.
# Each succeeds at once if that host has no member.
# Uses control-plane/existing-members.sh (existing_members_serve, require_existing_majority), lib/commands.sh (RUN_AGAIN), lib/lib.sh (die).
# Uses lib/wait.sh (wait_for_output).
: "${HOST_NAME:?}" "${ACTION:?}" "${GUARDED_NAME:?}" "${GUARDED_ADDRESS:?}" "${ETCD_ENDPOINTS:?}" "${ETCD_PREFIX:?}"

RUN_AGAIN="run this command again"

main() {
  local clients
  # The last argument of require_existing_majority says whether an etcd of one or two members passes.
  case $ACTION in
    restart) require_existing_majority "$GUARDED_NAME" "$GUARDED_ADDRESS" yes ;;
    fault) require_existing_majority "$GUARDED_NAME" "$GUARDED_ADDRESS" no ;;
    return)
      # A member with gigabytes of data needs minutes to start.
      clients=$(wait_for_output 300 "the etcd member on $GUARDED_NAME" existing_members_serve "$GUARDED_ADDRESS") ||
        die "your etcd does not serve again at ${clients:-$ETCD_ENDPOINTS} after $GUARDED_NAME was out of service" \
          "start its member on $GUARDED_NAME, where \`journalctl -u etcd\` may say why it fails; then $RUN_AGAIN"
      ;;
  esac
}
