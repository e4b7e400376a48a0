# Prints the objects of the smoke test's pods ("probes"), and recognizes the errors with which admission refuses them. `kubeadm-ha adopt`
# sends this file to hosts that have no other script, so it uses neither jq nor lib.sh.

# The name of the DaemonSet, and the label `app` of everything that the cluster's smoke test creates.
PROBE=kubeadm-ha-verify
# The labels that Kubernetes recommends, which policies often demand, written as the members of an object in JSON.
PROBE_LABELS='"app.kubernetes.io/name": "'$PROBE'", "app.kubernetes.io/instance": "'$PROBE'", "app.kubernetes.io/version": "1",
  "app.kubernetes.io/component": "test", "app.kubernetes.io/part-of": "kubeadm-ha", "app.kubernetes.io/managed-by": "kubeadm-ha"'

# A test pod gets the first of these resources that admission accepts.
# - `limits` requests nothing, so the pod fits on a node that is fully booked. The limits leave room for runc, which starts the container.
# - `defaults` leaves them to a LimitRange, which may have a minimum.
# - `requests` is for a policy that bounds the ratio of limits to requests.
PROBE_SIZES='limits defaults requests'

# The words with which webhooks, ValidatingAdmissionPolicies, quotas, Pod Security and LimitRanges refuse an object.
LIMIT_RANGE_REFUSES='(minimum|maximum) [^ ]+ usage per|[^ ]+ max limit to request ratio per'
ADMISSION_REFUSES="admission webhook \"[^\"]*\" denied the request|ValidatingAdmissionPolicy '[^']*' .*denied request"
ADMISSION_REFUSES+="|(exceeded|failed|insufficient) quota|violates PodSecurity|$LIMIT_RANGE_REFUSES"

# probe_pod IMAGE SIZE [ADDRESS]: prints the spec of a test pod, which meets the Pod Security Standard `restricted`. With ADDRESS, the pod
# is Ready when its kubelet reaches the DNS there, which that standard forbids since Kubernetes 1.34. Otherwise its liveness and readiness
# probes never begin: the pod serves nothing, and only has them for policies that demand them.
probe_pod() {
  local limits='{"cpu": "200m", "memory": "64Mi", "ephemeral-storage": "16Mi"}' resources='{}'
  # The delay is one year.
  local never='"tcpSocket": {"port": 9}, "initialDelaySeconds": 31536000' readiness
  case $2 in
    limits) resources='{"limits": '$limits', "requests": {"cpu": "0", "memory": "0", "ephemeral-storage": "0"}}' ;;
    requests) resources='{"limits": '$limits', "requests": '$limits'}' ;;
  esac
  readiness=$never
  [[ -z ${3:-} ]] || readiness='"tcpSocket": {"host": "'$3'", "port": 53}'
  printf '{"terminationGracePeriodSeconds": 0, "enableServiceLinks": false, "automountServiceAccountToken": false,
    "tolerations": [{"operator": "Exists"}],
    "securityContext": {"runAsNonRoot": true, "runAsUser": 65535, "runAsGroup": 65535, "seccompProfile": {"type": "RuntimeDefault"}},
    "containers": [{"name": "pause", "image": "%s", "imagePullPolicy": "IfNotPresent", "resources": %s,
      "livenessProbe": {%s}, "readinessProbe": {%s, "periodSeconds": 1},
      "securityContext": {"runAsNonRoot": true, "privileged": false, "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true,
        "capabilities": {"drop": ["ALL"]}}}]}\n' "$1" "$resources" "$never" "$readiness"
}

# probe_labels [RUN]: prints the labels of the test objects. The label `run` tells the pods from those of an earlier test, which may still
# be ending.
probe_labels() {
  printf '{"app": "%s", %s%s}' "$PROBE" "${1:+\"run\": \"$1\", }" "$PROBE_LABELS"
}

# probe_daemon RUN POD-SPEC: prints the DaemonSet of the test pods.
probe_daemon() {
  printf '{"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "%s", "labels": %s},
    "spec": {"selector": {"matchLabels": {"app": "%s", "run": "%s"}}, "template": {"metadata": {"labels": %s}, "spec": %s}}}\n' \
    "$PROBE" "$(probe_labels)" "$PROBE" "$1" "$(probe_labels "$1")" "$2"
}

# refusal_in ERROR [PATTERN]: prints in one line what admission has said, which names the policy. It fails for any other error.
refusal_in() {
  local said
  said=$(sed '/^Warning: /d' <<<"$1" | tr -s '\t\n ' ' ')
  # The message is kept from the first match to its end.
  [[ $said =~ (${2:-$ADMISSION_REFUSES}).* ]] || return 1
  said=${BASH_REMATCH[0]% }
  # This is the only refusal that does not say where it comes from.
  [[ ! $said =~ ^($LIMIT_RANGE_REFUSES) ]] || said="a LimitRange of kube-system: ${said#[}"
  printf '%.600s' "$said"
}
