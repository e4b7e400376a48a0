# The part of the step diagnose that examines a control plane node's certificates and static pods.
# Uses api/kube.sh (embedded), control-plane/running-pods.sh (second_manifests), control-plane/static-pods.sh (running_containers, works).
# Uses lib/baseline.sh (diff_from), lib/lib.sh (LOG), lib/paths.sh (KUBEADM_PKI, MANIFESTS, STOPPED_MANIFESTS).
# Uses node/node-baseline.sh (BASELINE_COPIES), repair/diagnose-node.sh (DAMAGED_IMAGE, certificate_problem).
# Uses repair/findings.sh (best_error_line, pod_log, report_cause, service_log).

# broken_certificates: prints a line `PATH PROBLEM` for each certificate or kubeconfig that a component needs and cannot use. PATH is
# relative to /etc/kubernetes, and has no extension. certificate_problem takes a name for its message, a certificate and a key.
broken_certificates() {
  local name file problem names=(apiserver apiserver-kubelet-client front-proxy-client)
  [[ $ETCD_TOPOLOGY != stacked ]] || names+=(apiserver-etcd-client etcd/server etcd/peer)
  for name in "${names[@]}"; do
    file=$KUBEADM_PKI/$name
    # A certificate is skipped if no manifest of a running or stopped pod names it, because an adopted cluster may keep it elsewhere.
    grep -qsF "$file.crt" "$MANIFESTS"/*.yaml "$STOPPED_MANIFESTS"/*.yaml || continue
    problem=$(certificate_problem "$file.crt" "$file.crt" "$file.key")
    [[ -z $problem ]] || echo "pki/$name $problem"
  done
  for name in admin controller-manager scheduler; do
    file=/etc/kubernetes/$name.conf
    # `embedded` prints the client certificate or the key inside a kubeconfig.
    problem=$(certificate_problem "$file" <(embedded certificate "$file") <(embedded key "$file"))
    [[ -z $problem ]] || echo "$name $problem"
  done
}

examine_certificates() {
  local broken
  broken=$(broken_certificates | cut -d ' ' -f 2-)
  [[ -z $broken ]] || report_cause certificates certificate "${broken//$'\n'/; }"
}

# examine_static_pods: reports the first static pod that does not work, and then fails.
examine_static_pods() {
  local name
  for name in kube-apiserver kube-controller-manager kube-scheduler; do
    if ! works "$name" 2>>"$LOG"; then
      static_pod_finding "$name" "$(pod_log "$name" | best_error_line)"
      return 1
    fi
  done
}

# static_pod_finding NAME ERROR: collects the evidence about a static pod that does not work, and reports a cause. ERROR is its last error.
static_pod_finding() {
  local name=$1 error=$2 second problem failed_checks=''
  second=$(second_manifests_of "$name")
  if [[ -n $second ]]; then
    report_cause "$name" second-manifest "$name does not work, and has a second manifest: $second" "$error"
    return 1
  fi
  if [[ -z $(running_containers "$name") ]]; then
    problem="does not run"
    # A container that has never started has no log.
    if [[ -z $error ]]; then error=$(kubelet_error_about "$name"); fi
  else
    if [[ $name == kube-apiserver ]]; then failed_checks=$(failed_readiness_checks); fi
    problem="is not ready${failed_checks:+, because these checks fail: ${failed_checks:0:200}}"
  fi
  report_static_pod_cause "$name" "$problem" "$failed_checks" "$error"
}

# report_static_pod_cause NAME PROBLEM FAILED-CHECKS ERROR: reports the first cause that applies.
report_static_pod_cause() {
  local name=$1 problem=$2 failed_checks=$3 error=$4 manifest=$MANIFESTS/$1.yaml
  if [[ $ETCD_TOPOLOGY != stacked && $failed_checks == etcd* ]]; then
    # A fault of a stacked etcd is not reported here, because examine_etcd has done that already.
    report_cause "$name" lacks-etcd "$name does not reach etcd" "$error"
  elif [[ ! -f $manifest ]]; then
    report_cause "$name" down "$name has no manifest: $manifest is missing"
  elif has_changed_since_update "$manifest"; then
    report_cause "$name" down "$name $problem, and $manifest has been changed" "$error"
  elif [[ $error =~ $DAMAGED_IMAGE ]]; then
    # The part to repair is containerd, which stores the image.
    report_cause containerd damaged "the image of $name is damaged" "$error"
  else
    report_cause "$name" down "$name $problem" "$error"
  fi
}

# second_manifests_of NAME: prints the other files from which the kubelet reads a pod of this name, in one line.
second_manifests_of() {
  second_manifests | awk -F '\t' -v pod="kube-system/$1" '$1 == pod { print $2 }' | xargs -d '\n'
}

# kubelet_error_about NAME: prints the kubelet's last error about this static pod, if there is one.
kubelet_error_about() {
  service_log kubelet | grep -aF -e "$1-$HOST_NAME" -e "$MANIFESTS/$1.yaml" | best_error_line || true
}

# failed_readiness_checks: prints the checks that this node's API server lists as failed, which it does as `[-]NAME`, in one line.
failed_readiness_checks() {
  curl -sk -m 3 "https://$ADDRESS:6443/readyz?verbose" | sed -n 's/^\[-\]\([^ ]*\).*/\1/p' | xargs || true
}

# has_changed_since_update FILE: succeeds if the file differs from the copy with which the last update has succeeded.
has_changed_since_update() {
  [[ -f $BASELINE_COPIES$1 ]] && ! diff_from "$BASELINE_COPIES$1" "$1" &>/dev/null
}
