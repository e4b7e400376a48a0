# Prints the JSON of the smoke test's pods and their DaemonSet, and recognizes the errors with which admission refuses them. In names,
# "probe" means such a test pod.
# Exception for test-objects: `kubeadm-ha adopt` sends this file to hosts that may have no jq.

# The name of the DaemonSet, and the label `app` of everything that the cluster's smoke test creates.
PROBE=kubeadm-ha-verify

# The variants of a test pod's `resources`. They are tried in this order, until admission accepts one.
# - `limits` sets limits and requests nothing, so the pod fits on a full node. The limits leave room for runc, which starts the container.
# - `defaults` sets nothing, and leaves the values to a LimitRange, which may have a minimum.
# - `requests` requests as much as its limits, for a policy that bounds the ratio of limits to requests.
PROBE_SIZES='limits defaults requests'

# The words with which webhooks, ValidatingAdmissionPolicies, quotas, Pod Security and LimitRanges refuse an object.
LIMIT_RANGE_REFUSES='(minimum|maximum) [^ ]+ usage per|[^ ]+ max limit to request ratio per'
ADMISSION_REFUSES="admission webhook \"[^\"]*\" denied the request|ValidatingAdmissionPolicy '[^']*' .*denied request"
ADMISSION_REFUSES+="|(exceeded|failed|insufficient) quota|violates PodSecurity|$LIMIT_RANGE_REFUSES"

# probe_pod IMAGE SIZE [ADDRESS]: prints the spec of a test pod. SIZE is one of PROBE_SIZES.
# - Without ADDRESS, the pod meets the Pod Security Standard `restricted`. It serves nothing, so its liveness and readiness probes never
#   begin. They are only there for policies that demand them.
# - With ADDRESS, the pod becomes Ready when its kubelet reaches the DNS at that address. Since Kubernetes 1.34, `restricted` forbids such
#   a readiness probe with a `host`.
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

# probe_labels [RUN]: prints the labels of the test objects, among them those that Kubernetes recommends, which policies often demand.
# RUN is an id of this smoke test. As the label `run`, it tells the pods from those of an earlier test, which may still be terminating.
probe_labels() {
  printf '{"app": "%s", %s"app.kubernetes.io/name": "%s", "app.kubernetes.io/instance": "%s", "app.kubernetes.io/version": "1",
    "app.kubernetes.io/component": "test", "app.kubernetes.io/part-of": "kubeadm-ha", "app.kubernetes.io/managed-by": "kubeadm-ha"}' \
    "$PROBE" "${1:+\"run\": \"$1\", }" "$PROBE" "$PROBE"
}

# single_probe RUN POD-SPEC: prints a test pod without a controller.
single_probe() {
  printf '{"apiVersion": "v1", "kind": "Pod", "metadata": {"generateName": "%s-", "labels": %s}, "spec": %s}\n' \
    "$PROBE" "$(probe_labels "$1")" "$2"
}

# probe_daemon RUN POD-SPEC: prints the DaemonSet of the test pods.
probe_daemon() {
  printf '{"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "%s", "labels": %s},
    "spec": {"selector": {"matchLabels": {"app": "%s", "run": "%s"}}, "template": {"metadata": {"labels": %s}, "spec": %s}}}\n' \
    "$PROBE" "$(probe_labels)" "$PROBE" "$1" "$(probe_labels "$1")" "$2"
}

# refusal_in ERROR [PATTERN]: prints admission's part of kubectl's error in one line, which names the policy. It fails if the error is no
# refusal by admission. PATTERN takes the place of ADMISSION_REFUSES.
refusal_in() {
  local said
  said=$(sed '/^Warning: /d' <<<"$1" | tr -s '\t\n ' ' ')
  # The message is kept from the first match to its end.
  [[ $said =~ (${2:-$ADMISSION_REFUSES}).* ]] || return 1
  said=${BASH_REMATCH[0]% }
  # A LimitRange is the only source that a refusal does not name, so the name is added. A list of several errors begins with `[`.
  [[ ! $said =~ ^($LIMIT_RANGE_REFUSES) ]] || said="a LimitRange of kube-system: ${said#[}"
  printf '%.600s' "$said"
}
