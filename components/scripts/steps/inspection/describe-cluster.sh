# Prints what `kubeadm-ha support` collects of the cluster's objects. It asks the API server on this host, because the load balancer may
# be the fault. It reads no Secret, only the ConfigMaps that it names, and no pod's spec, whose environment may have passwords.
# Uses inspection/sections.sh (STATE_FOLDER, section).
: "${HOST_NAME:?}" "${ADDRESS:?}"

export KUBECONFIG=$STATE_FOLDER/admin.conf KUBECACHEDIR=/run/kubeadm-ha/kubectl

main() {
  local said get="kubectl --server=https://$ADDRESS:6443 --request-timeout=12s get"
  if ! said=$(timeout 15 bash -c "$get --raw /version" 2>&1 </dev/null); then
    printf '%s: its API server does not answer: %s\n' "$HOST_NAME" "${said##*$'\n'}" >&2
    return 1
  fi
  section version.json "$get --raw /version"
  section nodes.txt "$get nodes -o wide --show-labels"
  section nodes.json "$get nodes -o json | jq '[.items[] | {name: .metadata.name, spec, status: (.status | del(.images))}]'"
  section pods.txt "$get pods -A -o wide"
  section system-pods.json "$get pods -n kube-system -o json | jq '[.items[] | {name: .metadata.name, node: .spec.nodeName, status}]'"
  section events.txt "$get events -A -o wide --sort-by=.lastTimestamp"
  section objects.txt "$get daemonsets,deployments,poddisruptionbudgets,services -A" "$get leases -n kube-system" \
    "$get certificatesigningrequests,apiservices,validatingwebhookconfigurations,mutatingwebhookconfigurations"
  # jq prints each key of each ConfigMap under a heading `# NAME: KEY`.
  section settings.txt "$get configmaps -n kube-system kubeadm-ha kubeadm-config kubelet-config kube-proxy coredns cilium-config --ignore-not-found -o json |
    jq -r '(.items // [.])[] | .metadata.name as \$name | .data | to_entries[] | \"# \\(\$name): \\(.key)\\n\\(.value)\\n\"'"
}
