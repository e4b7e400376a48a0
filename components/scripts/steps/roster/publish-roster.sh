# Publishes the roster: the machines that belong to the cluster, apart from workers. MEMBERS has a line `NAME ADDRESS IDENTITY` for each.
# SERVERS are the addresses of the API, and RESTORE is the id of the last restore.
# Uses api/kube.sh (apply_objects, kube), lib/lib.sh (as_number), lib/records.sh (pick).
# Uses roster/roster.sh (ROSTER_NAME, roster_digest, roster_field).
: "${HOST_NAME:?}" "${CLUSTER_ID:?}" "${MEMBERS:?}" "${SERVERS:?}" "${RESTORE:=}" "${ONCE_PER_RESTORE:=}"

main() {
  local present revision
  present=$(kube -n kube-system get configmap "$ROSTER_NAME" --ignore-not-found -o json | jq -r .data.roster)
  # A repeated step would otherwise drop the hosts that have joined since the restore.
  [[ -z $ONCE_PER_RESTORE || $(roster_field restore "$present") != "$RESTORE" ]] || return 0
  revision=$(roster_field revision "$present" | as_number)
  # A changed roster gets etcd's present revision. That is part of the text, so that a copy of an old roster never looks new.
  if [[ $present != "$(roster_text "$revision")" ]]; then
    revision=$(kube get --raw '/api/v1/namespaces/kube-system/configmaps?limit=1' | jq -r .metadata.resourceVersion | as_number)
  fi
  apply_objects "$(roster_objects "$(roster_text "$revision")")"
}

# roster_text REVISION
roster_text() {
  local name identity server
  printf '%s\n' "revision $1" "restore ${RESTORE:-none}"
  for server in $SERVERS; do echo "server $server"; done
  pick member 'name identity' <<<"$MEMBERS" | while read -r name identity; do
    echo "member $(roster_digest "$CLUSTER_ID" "$name" "$identity")"
  done
  echo "cluster $(roster_digest "$CLUSTER_ID")"
}

# roster_objects ROSTER: prints the ConfigMap, and the role with which hosts read it. A load balancer has no credential.
roster_objects() {
  cat <<OBJECTS
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: "kubeadm-ha:roster", namespace: kube-system }
rules: [{ apiGroups: [""], resources: [configmaps], resourceNames: [$ROSTER_NAME], verbs: [get] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: "kubeadm-ha:roster", namespace: kube-system }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: "kubeadm-ha:roster" }
subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: User, name: "system:anonymous" }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: $ROSTER_NAME, namespace: kube-system }
data:
  roster: |
    ${1//$'\n'/$'\n'    }
OBJECTS
}
