# The part of the step diagnose for a control plane node's certificates and static pods. Each function examine_* reports the cause of a
# fault with report_cause (findings.sh), which always fails, or succeeds silently.
# Uses control-plane/running-pods.sh (second_manifests), control-plane/static-pods.sh (running_containers, works).
# Uses lib/baseline.sh (diff_from), node/node.sh (embedded), repair/diagnose-node.sh (certificate_problem).
# Uses repair/findings.sh (best_error_line, pod_log, report_cause, service_log).

# broken_certificates: prints a line for each certificate or kubeconfig that a component needs and cannot use: its path below
# /etc/kubernetes without the extension, and the problem.
broken_certificates() {
  local name file problem names=(apiserver apiserver-kubelet-client front-proxy-client)
  [[ $ETCD_TOPOLOGY != stacked ]] || names+=(apiserver-etcd-client etcd/server etcd/peer)
  for name in "${names[@]}"; do
    file=$KUBEADM_PKI/$name
    # A cluster that was taken over may keep this certificate elsewhere.
    grep -qsF "$file.crt" "$MANIFESTS"/*.yaml "$STOPPED_MANIFESTS"/*.yaml || continue
    problem=$(certificate_problem "$file.crt" "$file.crt" "$file.key")
    [[ -z $problem ]] || echo "pki/$name $problem"
  done
  for name in admin controller-manager scheduler; do
    file=/etc/kubernetes/$name.conf
    problem=$(certificate_problem "$file" <(embedded certificate "$file") <(embedded key "$file"))
    [[ -z $problem ]] || echo "$name $problem"
  done
}

examine_certificates() {
  local broken
  broken=$(broken_certificates | cut -d ' ' -f 2-)
  [[ -z $broken ]] || report_cause certificates certificate "${broken//$'\n'/; }"
}

examine_static_pods() {
  local name
  for name in kube-apiserver kube-controller-manager kube-scheduler; do
    works "$name" 2>>"$LOG" || static_pod_finding "$name" "$(pod_log "$name" | best_error_line)" || return
  done
}

# static_pod_finding NAME ERROR: reports the first cause that applies to a static pod that does not work. ERROR is its last error.
static_pod_finding() {
  local manifest=$MANIFESTS/$1.yaml problem="is not ready" error=$2 second failed
  second=$(second_manifests | awk -F '\t' -v pod="kube-system/$1" '$1 == pod { print $2 }' | xargs -d '\n')
  if [[ -n $second ]]; then
    report_cause "$1" second-manifest "$1 does not work, and has a second manifest: $second" "$error"
    return
  fi
  if [[ -z $(running_containers "$1") ]]; then
    problem="does not run"
    # A container that has never started has no log, so the kubelet's last error about the pod is taken.
    [[ -n $error ]] || error=$(service_log kubelet | grep -aF -e "$1-$HOST_NAME" -e "$manifest" | best_error_line) || true
  elif [[ $1 == kube-apiserver ]]; then
    # The API server lists each check that fails as `[-]NAME`. With a stacked etcd, examine_etcd has already reported a fault of etcd.
    failed=$(curl -sk -m 3 "https://$ADDRESS:6443/readyz?verbose" | sed -n 's/^\[-\]\([^ ]*\).*/\1/p' | xargs) || true
    problem+=${failed:+, because these checks fail: ${failed:0:200}}
    if [[ $ETCD_TOPOLOGY != stacked && $failed == etcd* ]]; then
      report_cause "$1" lacks-etcd "$1 does not reach etcd" "$error"
      return
    fi
  fi
  if [[ ! -f $manifest ]]; then
    report_cause "$1" down "$1 has no manifest: $manifest is missing"
  elif [[ -f $BASELINE_COPIES$manifest ]] && ! diff_from "$BASELINE_COPIES$manifest" "$manifest" &>/dev/null; then
    # BASELINE_COPIES has copies of the files with which the last update has succeeded.
    report_cause "$1" down "$1 $problem, and $manifest has been changed" "$error"
  elif [[ $error =~ $DAMAGED_IMAGE ]]; then
    report_cause containerd damaged "the image of $1 is damaged" "$error"
  else
    report_cause "$1" down "$1 $problem" "$error"
  fi
}
