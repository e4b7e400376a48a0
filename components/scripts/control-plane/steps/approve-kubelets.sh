# Approves the kubelets' requests for serving certificates (serving-approval.sh). It watches them, because a worker that a run updates
# cannot call a control plane, and is not reached until it has its certificate. systemd starts it again whenever it has ended.
# Uses control-plane/serving-approval.sh (answer_requests), node/api-requests.sh (curl_api).
: "${HOST_NAME:?}"

# Requests are also answered while another step runs, which may be waiting for that.
export WITHOUT_LOCK=yes

main() {
  # systemd ends it at each shutdown, which is no failure.
  trap 'exit 0' TERM
  while ((SECONDS < 3600)); do
    # Before the cluster exists, and while its API is away, there is nothing to do.
    watch_requests 2>>"$LOG" | answer_requests || true
    sleep 2
  done
}

# watch_requests: prints the waiting requests, and for half a minute each new one.
watch_requests() {
  curl_api "$SERVING_REQUESTS&watch=true&timeoutSeconds=30" -N --connect-timeout 3 -m 40 |
    TZ=UTC jq -c --unbuffered "select(.type == \"ADDED\").object | $STILL_WAITING"
}
