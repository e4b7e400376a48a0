# Asks the Kubernetes API whether it would create the pods of the smoke tests (test-objects.sh) with this IMAGE. Prints nothing if it would,
# `refused` with the answer of a policy, or `failed` with any other error. In a dry run the API stores nothing, and with --raw, kubectl
# writes no cache.
# Uses api/test-objects.sh (PROBE_SIZES, probe_daemon, probe_pod, refusal_in, single_probe).
: "${HOST_NAME:?}" "${IMAGE:?}"

main() {
  local size pod said refusal
  # The smoke tests try several ways of giving a pod resources (PROBE_SIZES), because a policy may refuse some. One that passes is enough.
  for size in $PROBE_SIZES; do
    pod=$(probe_pod "$IMAGE" "$size")
    # Both a single test pod and the DaemonSet of test pods are tried. The argument 0 stands in for the id of a real smoke test.
    said=$(create_in_dry_run /api/v1 pods "$(single_probe 0 "$pod")" &&
      create_in_dry_run /apis/apps/v1 daemonsets "$(probe_daemon 0 "$pod")") && return
    # "already exists" means that admission has passed. A smoke test that has failed leaves its DaemonSet behind.
    [[ $said != *"already exists"* ]] || return 0
    if ! refusal=$(refusal_in "$said"); then
      echo "failed $(grep -v '^Warning: ' <<<"${said:-kubectl has failed}")"
      return
    fi
  done
  echo "refused $refusal"
}

# create_in_dry_run API RESOURCE OBJECT: tries to create the object in kube-system, and prints kubectl's errors.
create_in_dry_run() {
  { kubectl --kubeconfig /etc/kubernetes/admin.conf --request-timeout=60s create --raw "$1/namespaces/kube-system/$2?dryRun=All" -f - \
    <<<"$3" >/dev/null; } 2>&1
}
