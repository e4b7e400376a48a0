# Approves the kubelets' requests for serving certificates (serving-approval.sh). systemd keeps this step running on the control plane
# nodes. It must watch for requests, because a worker's update cannot call a control plane node, and no API server reaches that worker until
# it has its certificate.
# Uses api/api-requests.sh (curl_api), api/serving-requests.jq (JQ_SERVING_REQUESTS), api/serving-requests.sh (SERVING_REQUESTS).
# Uses control-plane/serving-approval.sh (answer_requests), lib/lib.sh (LOG, WITHOUT_LOCK).
: "${HOST_NAME:?}"

# Requests must also be answered while another step holds the host's lock, because that step may be waiting for a certificate.
export WITHOUT_LOCK=yes

main() {
  # systemd ends this step at each shutdown, which is no failure.
  trap 'exit 0' TERM
  # The step ends after an hour, and its timer starts it again.
  while ((SECONDS < 3600)); do
    # Before the cluster exists, and while its API is unavailable, there is nothing to do.
    watch_requests 2>>"$LOG" | answer_requests || true
    sleep 2
  done
}

# watch_requests: prints the waiting requests, and for half a minute each new one. A watch begins with an event ADDED for each object that
# exists.
watch_requests() {
  curl_api "$SERVING_REQUESTS&watch=true&timeoutSeconds=30" -N --connect-timeout 3 -m 40 |
    TZ=UTC jq -c --unbuffered "$JQ_SERVING_REQUESTS"' select(.type == "ADDED").object | still_waiting'
}
