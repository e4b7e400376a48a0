# Shared functions of the steps on control plane nodes: for the cluster's record, its Nodes, the login user's kubeconfig, and the keys.
# The cluster's record is the ConfigMap kube-system/kubeadm-ha. It has the cluster's id, its fixed settings, and its nodes (`members`).
# A list has a line for each item, and a layout (lib/records.sh) names the columns: `member` is `name address identity role ipv6`.
# `pick LAYOUT COLUMNS CONDITION...` prints columns of the lines that match. `except LAYOUT COLUMN WORDS` drops the lines with those words.
# STATE is /var/lib/kubeadm-ha, and PKI has our copies of the keys. `die PROBLEM FIX` ends the step.
# Uses control-plane/control-plane-files.sh (install_files), etcd/etcdctl.sh (find_healthy_member), host/adoptee.sh (is_former_id).
# Uses lib/key-digests.sh (shares_key), lib/commands.sh (run_logged), lib/files.sh (write_if_changed), lib/lib.sh (die, note).
# Uses lib/records.sh (except, pick), lib/wait.sh (wait_until), node/node.sh (api_answers, kube, mode_of_copy).

# `kube` runs kubectl with this kubeconfig.
ADMIN_CONF=$STATE/admin.conf
# This file names the login user who has got a copy of the administrator's kubeconfig.
KUBECONFIG_USER_FILE=$STATE/kubeconfig-user

# Callers add this advice to their error if a control plane node does not reach the endpoint.
HAIRPIN_ADVICE="a control plane must also reach itself through the load balancer: AWS's Network Load Balancer needs client IP\
 preservation off for that, Azure's internal and Google Cloud's passthrough load balancers cannot do it (kubeadm-ha/docs/start/topologies.md)"

# apply_objects MANIFEST: uses a server-side apply, which removes the fields that an earlier manifest had and this one lacks.
apply_objects() {
  run_logged kube apply --server-side --force-conflicts --field-manager=kubeadm-ha -f - <<<"$1"
}

# find_stacked_etcd [EXCEPT-ADDRESS]: sets HEALTHY_MEMBER to the address of a control plane node whose etcd serves, or ends the step. It
# tries the nodes in the cluster's record, and those that the stack file wants (the step's parameter MEMBERS).
find_stacked_etcd() {
  # find_healthy_member tries the hosts in ETCD_HOSTS, a line `NAME ADDRESS` each. awk drops the duplicates.
  ETCD_HOSTS=$(printf '%s\n' "$(cluster_record members)" "${MEMBERS:-}" |
    pick member 'name address' role=control-plane | awk '!seen[$0]++')
  find_healthy_member "${1:-}" || die "etcd has no quorum, or no member can be reached" \
    "start the other control planes, then $RUN_AGAIN"
}

# cluster_record FIELD [OPTION...]: prints a field of the cluster's record. The options go to kubectl, and override those of `kube`.
cluster_record() {
  kube "${@:2}" -n kube-system get configmap kubeadm-ha -o "go-template={{ index .data \"$1\" }}"
}

# recorded_id: prints the id in the cluster's record, or nothing if there is no record.
recorded_id() {
  kube -n kube-system get configmap kubeadm-ha --ignore-not-found -o 'jsonpath={.data.clusterId}'
}

# create_cluster_record RBAC-VERSION [--from-literal=FIELD=TEXT]: creates the record, still without members, from the step's parameters
# CLUSTER_ID and SETTINGS (the settings that cannot change). RBAC-VERSION is the release of kubeadm that has created kubeadm's RBAC roles in
# the cluster. A later update creates those roles again if it has another release of kubeadm.
create_cluster_record() {
  kube -n kube-system create configmap kubeadm-ha --dry-run=client -o yaml \
    --from-literal=clusterId="${CLUSTER_ID:?}" --from-literal=settings="${SETTINGS:?}" --from-literal=members= \
    --from-literal=kubeadmRbac="$1" "${@:2}" >"$STATE/record.yaml"
  run_logged kube apply -f "$STATE/record.yaml"
  rm -f "$STATE/record.yaml"
}

# record_adopted_cluster: gives an adopted cluster the record that the step `init` gives a new one. The record names the installed kubeadm
# as RBAC-VERSION, so kubeadm's roles stay as the user has them until the next upgrade.
record_adopted_cluster() {
  local id
  id=$(recorded_id)
  # An existing record is kept, unless it is from kubeadm-ha 0.1.0, whose records have another format. is_former_id recognizes their ids.
  [[ -z $id ]] || is_former_id "$id" || return 0
  create_cluster_record "$(kubeadm version -o short)" --from-literal=adopted=yes
}

# write_cluster_record FIELD TEXT: sets a field of the record. The text goes through a file, because it may be too long for an argument.
write_cluster_record() {
  local patch=$STATE/record-$1.json
  printf %s "$2" | jq -Rs --arg field "$1" '{data: {($field): .}}' >"$patch"
  run_logged kube -n kube-system patch configmap kubeadm-ha --type merge --patch-file "$patch"
  rm "$patch"
}

# node_states: prints `NAME READY` (the layout `node-state`) for each Node. READY should be True, False or Unknown, but a kubelet can store
# any text there. So the jq function as_word, which JQ_COLUMNS defines, replaces spaces and line breaks that would add a column or a line.
node_states() {
  kube get nodes -o json | jq -r "$JQ_COLUMNS"'.items[]
    | "\(.metadata.name) \([.status.conditions[]? | select(.type == "Ready").status][0] // "" | as_word)"'
}

# nodes_down: prints the names of the nodes that are down, which are those whose condition Ready is Unknown.
nodes_down() {
  node_states | pick node-state name ready=Unknown
}

# kubeadm sets this taint and this label on control plane nodes. The taint keeps users' pods away, and the label keeps away the load
# balancers of Services, such as MetalLB or a cloud's.
CONTROL_PLANE_TAINT="node-role.kubernetes.io/control-plane:NoSchedule"
EXCLUDING_LABEL="node.kubernetes.io/exclude-from-external-load-balancers"

# mark_node_dedicated NODE: gives the Node that taint and that label.
mark_node_dedicated() {
  run_logged kube taint node "$1" --overwrite "$CONTROL_PLANE_TAINT"
  run_logged kube label node "$1" --overwrite "$EXCLUDING_LABEL="
}

# unconfirmed_members: prints the names of the nodes that are only known from a restored snapshot, because no run has seen their machines
# since. Such a node is in maintenance, or has left the stack file, or is a worker, which a run only contacts after the restore.
unconfirmed_members() {
  local names
  names=$(cluster_record unconfirmed) || return 1
  # A Go template prints `<no value>` for a field that does not exist.
  printf '%s' "${names#<no value>}"
}

# other_control_planes: prints the addresses of the other control plane nodes that have joined, a line each. Unconfirmed members do not
# count.
other_control_planes() {
  local recorded unconfirmed name address node
  { recorded=$(cluster_record members) && unconfirmed=$(unconfirmed_members); } || return 1
  recorded=$(except member name "$unconfirmed" <<<"$recorded")
  while read -r name address; do
    node=$(kube get node "$name" --ignore-not-found -o name) || return 1
    [[ -z $node ]] || printf '%s\n' "$address"
  done < <(pick member 'name address' role=control-plane name!="$HOST_NAME" <<<"$recorded")
}

# require_api_server ADDRESSES: ends the step unless one of these API servers becomes ready. Call it before this host's API server stops.
require_api_server() {
  wait_until 120 "another API server" any_api_server_is_ready "$1" ||
    die "no other control plane has an API server that is ready" "bring another one back, then $RUN_AGAIN; nothing was restarted.\
 If they are permanently lost, first remove them with \`gone: true\` in a run that changes no setting"
}

# any_api_server_is_ready ADDRESSES: succeeds if one of these API servers is ready.
any_api_server_is_ready() {
  local address
  for address in $1; do
    if api_answers "$address:6443" /readyz; then return; fi
  done
  return 1
}

# login_user_kubeconfig: copies admin.conf to ~/.kube/config of KUBECONFIG_USER, as kubeadm's own instructions do.
login_user_kubeconfig() {
  local home group file
  write_if_changed "$KUBECONFIG_USER_FILE" 0600 "$KUBECONFIG_USER"
  home=$(getent passwd "$KUBECONFIG_USER" | cut -d: -f6)
  group=$(id -g "$KUBECONFIG_USER")
  file=$home/.kube/config
  # There is nothing to do if the copy is up to date, or if the file is the user's own.
  ! cmp -s /etc/kubernetes/admin.conf "$file" || return 0
  if [[ -e $file ]] && ! is_of_this_cluster "$file"; then return; fi
  install -d -m 0700 -o "$KUBECONFIG_USER" -g "$group" "$home/.kube"
  install -m 0600 -o "$KUBECONFIG_USER" -g "$group" /etc/kubernetes/admin.conf "$file.new"
  mv -f "$file.new" "$file"
  # The home directory may be on another disk.
  sync -d "$file" "$home/.kube"
}

# is_of_this_cluster KUBECONFIG: succeeds if the file has this cluster and no other. A file with other clusters belongs to its owner, and is
# never changed.
is_of_this_cluster() {
  local authorities
  authorities=$(kubectl --kubeconfig "$1" config view --raw \
    -o 'jsonpath={range .clusters[*]}{.cluster.certificate-authority-data};{end}' 2>>"$LOG") || true
  [[ $authorities != "$(base64 -w0 "$PKI/ca.crt");" ]] || return 0
  # The CA may have been renewed, or have a second CA beside it during a rotation. So a kubeconfig with exactly one cluster, which is what
  # the pattern matches, also counts if one of its CAs has the same key as one of ours.
  if [[ $authorities =~ ^[^\;]+\;$ ]] && shares_key "$PKI/ca.crt" < <(base64 -d <<<"${authorities%;}"); then return; fi
  note "$1 has other clusters: left as it is"
  return 1
}

# install_pki: copies the cluster's CAs and keys from PKI to kubeadm's directory. It also installs the files that the settings of the
# control plane's components name, which wait in the directory WANTED_FILES.
install_pki() {
  local original copy
  mkdir -p /etc/kubernetes/pki/etcd
  install_files "$WANTED_FILES"
  while read -r original copy; do install -m "$(mode_of_copy "$copy")" "$original" "$copy"; done < <(key_copies)
}

# key_copies: prints a line `SOURCE DESTINATION` for each key and certificate that install_pki copies.
key_copies() {
  local file
  for file in ca.crt ca.key front-proxy-ca.crt front-proxy-ca.key sa.key sa.pub etcd/ca.crt; do
    echo "$PKI/$file /etc/kubernetes/pki/$file"
  done
  # During a rotation of the CA, ca.crt has two certificates. Only then does signer.crt exist, with the one for the controller manager.
  [[ ! -f $PKI/signer.crt ]] || echo "$PKI/signer.crt $SIGNER_CERTIFICATE"
  if [[ $ETCD_TOPOLOGY == stacked ]]; then
    echo "$PKI/etcd/ca.key /etc/kubernetes/pki/etcd/ca.key"
  else
    # The node lacks the key of etcd's CA, so kubeadm cannot issue the API server's client certificate for etcd, and gets ours.
    for file in crt key; do echo "$PKI/etcd/client.$file /etc/kubernetes/pki/apiserver-etcd-client.$file"; done
  fi
}
