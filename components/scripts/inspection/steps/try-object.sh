# Asks the Kubernetes API whether it would create OBJECT, which is JSON, at API_PATH. Prints nothing if it would, and else the answer. In a
# dry run the API stores nothing, and with --raw, kubectl writes no cache.
: "${HOST_NAME:?}" "${API_PATH:?}" "${OBJECT:?}"

main() {
  local said
  said=$(kubectl --kubeconfig /etc/kubernetes/admin.conf --request-timeout=60s create --raw "$API_PATH?dryRun=All" -f - \
    <<<"$OBJECT" 2>&1 >/dev/null) || grep -v '^Warning: ' <<<"${said:-kubectl has failed}"
}
