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

examine_static_pods() {
  local name
  for name in kube-apiserver kube-controller-manager kube-scheduler; do
    # `works` runs the pod's health check. best_error_line chooses one line of the pod's log. The first pod that fails ends the loop.
    works "$name" 2>>"$LOG" || static_pod_finding "$name" "$(pod_log "$name" | best_error_line)" || return
  done
}

# static_pod_finding NAME ERROR: reports the first cause that applies to a static pod that does not work. ERROR is its last error.
static_pod_finding() {
  local manifest=$MANIFESTS/$1.yaml problem="is not ready" error=$2 second failed
  # A second manifest is another file from which the kubelet reads a pod of the same name. second_manifests prints `POD<tab>FILE` for each.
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
    # The API server lists each check that fails as `[-]NAME`.
    failed=$(curl -sk -m 3 "https://$ADDRESS:6443/readyz?verbose" | sed -n 's/^\[-\]\([^ ]*\).*/\1/p' | xargs) || true
    problem+=${failed:+, because these checks fail: ${failed:0:200}}
    # A fault of a stacked etcd is not reported here, because examine_etcd has done that already.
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
    # DAMAGED_IMAGE matches the errors for an image with missing or empty files. The part to repair is then containerd, which stores it.
    report_cause containerd damaged "the image of $1 is damaged" "$error"
  else
    report_cause "$1" down "$1 $problem" "$error"
  fi
}
