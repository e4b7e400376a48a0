# shellcheck disable=SC2153 # ADDRESS is a parameter of join.sh
# The parts of the step `join` that only concern control plane nodes. They also let a node join stacked etcd again after it has lost its
# etcd member. A new etcd member begins as a learner, which does not vote, and is promoted when it has all data.
# Uses api/cluster-record.sh (cluster_record, other_control_planes), api/kube.sh (api_answers, kube, require_api_server).
# Uses backup/restore.sh (put_data_aside), containerd/images.sh (kubeadm_images).
# Uses control-plane/control-plane-baseline.sh (BASELINE_MANIFESTS).
# Uses control-plane/static-pods.sh (end_containers, start_static_pods, stop_stacked_etcd, without_kubelet).
# Uses etcd/etcdctl.sh (etcd_members, etcdctl_at, healthy_member, host_of, initial_cluster, learner_started, member_ids, own_membership).
# Uses etcd/etcdctl.sh (promote, serves), etcd/remove-members.sh (remove_members_at).
# Uses etcd/stacked-etcd.sh (die_without_stacked_member, stacked_hosts), host/adoption.sh (was_adopted).
# Uses host/membership.sh (is_set_up, joined_before), lib/baseline.sh (BASELINES), lib/commands.sh (RUN_AGAIN, run_logged, run_or_die).
# Uses lib/lib.sh (LOG, die, note), lib/paths.sh (COMPLETE_DATA, STOPPED_MANIFESTS), lib/ports.sh (tcp_open), lib/records.sh (pick).
# Uses lib/wait.sh (wait_until), network/pod-range.sh (follow_pod_range), node/kubelet.sh (kubelet_version).

# Callers add this advice to their error if a control plane node does not reach the endpoint.
HAIRPIN_ADVICE="a control plane must also reach itself through the load balancer: AWS's Network Load Balancer needs client IP\
 preservation off for that, Azure's internal and Google Cloud's passthrough load balancers cannot do it (kubeadm-ha/docs/start/topologies.md)"
# kubeadm sets this taint and this label on control plane nodes. The taint keeps users' pods away, and the label keeps away the load
# balancers of Services, such as MetalLB or a cloud's.
CONTROL_PLANE_TAINT="node-role.kubernetes.io/control-plane:NoSchedule"
EXCLUDING_LABEL="node.kubernetes.io/exclude-from-external-load-balancers"

# is_complete_control_plane: succeeds if this host's API server is ready, and its stacked etcd member votes. That tells whether an
# interrupted join had already done all its work.
is_complete_control_plane() {
  api_answers "$ADDRESS:6443" /readyz || return 1
  [[ $ETCD_TOPOLOGY == stacked ]] || return 0
  local id
  id=$(etcd_members "$ADDRESS" 2>>"$LOG" | pick etcd id name="$HOST_NAME" status=started learner=false) && [[ -n $id ]]
}

# mark_control_plane: gives the Node the labels and the taint that kubeadm sets. They are missing after the restore of a snapshot that is
# older than this node, because then its kubelet registers the Node anew.
mark_control_plane() {
  local labels role=node-role.kubernetes.io/control-plane
  labels=$(kube get node "$HOST_NAME" -o 'jsonpath={.metadata.labels}')
  [[ $labels != *$role* ]] || return 0
  mark_node_dedicated "$HOST_NAME"
  run_logged kube label node "$HOST_NAME" --overwrite "$role="
}

# require_another_control_plane: ends the step unless another node's API server works. A node whose Node object was deleted is reset before
# it joins again. The reset removes its own API server, so the join needs another one.
require_another_control_plane() {
  local others
  others=$(other_control_planes)
  [[ -n $others ]] || die "the only control plane cannot join again; nothing was changed" \
    "if its Node was deleted, reboot $HOST_NAME, which creates it again, then $RUN_AGAIN"
  require_api_server "$others"
}

# clear_learners: prepares a stacked etcd for the member that kubeadm is about to add on this host.
clear_learners() {
  local asked
  [[ $ETCD_TOPOLOGY == stacked ]] || return 0
  asked=$(healthy_member "$(stacked_hosts)" "$ADDRESS") || die_without_stacked_member
  make_room_for_learner "$asked"
}

# make_room_for_learner ASKED: removes this host's leftover member, and waits until etcd has no learner. etcd accepts one learner at a time.
# Simply retrying would do harm: etcd's log keeps each refused request, and a member that restarts later wastes CPU time on a peer that
# it adds for each of them (docs/develop/design.md#one-learner-at-a-time).
make_room_for_learner() {
  local learner name
  # An interrupted join of this host may have left a member.
  remove_members_at "$1" "$ADDRESS" "$HOST_NAME"
  if wait_until 120 "etcd to promote another new member" no_learner "$1"; then return; fi
  learner=$(learner_address "$1")
  name=$(cluster_record members | pick member name address="$learner")
  die "etcd accepts one new member at a time, and ${name:=the host} ($learner) has been joining for two minutes" \
    "see why it does not end (journalctl -t kubeadm-ha on that host); then $RUN_AGAIN,\
 with $name before $HOST_NAME in the stack file, or with \`gone: true\`"
}

# no_learner ASKED: succeeds if no member is being added.
no_learner() {
  local learner
  learner=$(learner_address "$1") && [[ -z $learner ]]
}

# learner_address ASKED: prints the address of the member that is being added, if there is one.
learner_address() {
  local peer
  peer=$(etcd_members "$1" | pick etcd peer learner=true) && host_of "$peer"
}

# return_after_restore: brings a control plane node back into the restored cluster, with the settings that it had. It runs before the
# nodes' updates, because an update needs other API servers, a Node with the kubelet's real version, and pods that start.
return_after_restore() {
  # A new machine has never joined, and is left to the step `join`.
  is_set_up && joined_before || return 0
  return_to_etcd
  # This also restarts the kubelet. The snapshot may be older than this node, and a kubelet only registers its Node when it starts.
  without_kubelet end_controllers
  # If the Node does not appear, the later join resets this host.
  wait_until 90 "the kubelet to report" node_is_current || return 0
  mark_control_plane
  # The restored Node may have another pod range than flannel uses here. flannel and the pods are then restarted.
  follow_pod_range
}

# end_controllers: ends the controller manager and the scheduler, which empties their caches of objects from before the restore. They only
# exit by themselves if the restore takes ten seconds or more. With its old cache, the controller manager would never update a restored
# EndpointSlice that is older than the cached one, and the Service would keep leading to pods that are gone.
end_controllers() {
  end_containers kube-controller-manager
  end_containers kube-scheduler
}

# node_is_current: succeeds if the Node reports the version of the installed kubelet.
node_is_current() {
  [[ $(kubelet --version) == "Kubernetes v$(kubelet_version)" ]]
}

# return_to_etcd: lets this node join stacked etcd again if it is no etcd member any more, or has lost its data.
return_to_etcd() {
  local asked id entry
  [[ $ETCD_TOPOLOGY == stacked ]] || return 0
  asked=$(healthy_member "$(stacked_hosts)") || die_without_stacked_member
  # `entry` is `voter`, `learner`, or empty if etcd does not list this host.
  id=$(member_ids "$asked" "$ADDRESS")
  entry=$(own_membership "$asked" "$id")
  [[ -n $entry ]] || refuse_other_peer_url
  # A voter stays a member if it serves, or if it still has its data, which the marker COMPLETE_DATA shows.
  if [[ $entry == voter ]] && { [[ -f $COMPLETE_DATA ]] || serves "$ADDRESS"; }; then
    # An interrupted run may have stopped the static pods, by moving their manifests to STOPPED_MANIFESTS.
    if compgen -G "$STOPPED_MANIFESTS/*.yaml" >/dev/null; then start_static_pods etcd kube-apiserver; fi
    return
  fi
  # A learner that runs only needs time to get the data. In every other case, the member starts anew.
  if [[ $entry != learner ]] || ! tcp_open "$ADDRESS" 2379; then
    note "joining etcd again"
    stop_stacked_etcd
    put_data_aside
    # The member that was asked so far may be the one that has just stopped.
    asked=$(healthy_member "$(stacked_hosts)" "$ADDRESS") || die_without_stacked_member
    join_etcd_again "$asked"
    id=$(member_ids "$asked" "$ADDRESS")
  fi
  wait_until 300 "the etcd member to have all data" promote "$asked" "$id" ||
    die "the etcd member is not promoted: $(tail -n 1 "$LOG" | cut -c 1-300)" \
      "see that all members are healthy, then $RUN_AGAIN; a large database needs several runs"
  start_static_pods kube-apiserver
  wait_until 180 "the API server" api_answers "$ADDRESS:6443" /readyz || die "the API server does not start" "journalctl -u kubelet"
}

# refuse_other_peer_url: ends the step if an adopted host runs a working member that etcd does not list under the host's address. Such a
# member may just have another peer URL, for example after a restore by hand. Joining again would wrongly put its data aside.
refuse_other_peer_url() {
  # Without the baseline `update`, no update has ever succeeded on this host, so the adoption is still under way.
  if was_adopted && [[ ! -d $BASELINES/update ]] && serves "$ADDRESS"; then
    die "etcd does not know this host's member as https://$ADDRESS:2380; the member was not changed" \
      "run \`etcdctl member update ID --peer-urls=https://$ADDRESS:2380\` (kubeadm-ha/docs/operate/etcd.md), then $RUN_AGAIN"
  fi
}

# join_etcd_again ASKED: starts this host's member, which is stopped and has no data, as a new learner.
join_etcd_again() {
  local asked=$1 id set_image baseline_copy=$BASELINE_MANIFESTS/etcd.yaml
  make_room_for_learner "$asked"
  run_or_die "etcd accepts no new member" "see that all its members are healthy" \
    etcdctl_at "$asked" member add "$HOST_NAME" --peer-urls="https://$ADDRESS:2380" --learner
  id=$(member_ids "$asked" "$ADDRESS")
  # The manifest gets the present list of members. It also gets the etcd image of KUBERNETES_VERSION, because in an upgrade the other
  # members may run that version already. `set_image` is the sed command for the image, and is empty in a step without KUBERNETES_VERSION.
  set_image=${KUBERNETES_VERSION:+s|image: .*etcd:.*|image: $(kubeadm_images | grep /etcd:)|}
  sed -i -e "s|\(--initial-cluster=\).*|\1$(initial_cluster "$asked")|" -e "$set_image" "$STOPPED_MANIFESTS/etcd.yaml"
  # The baseline's copy of the manifest gets the image too. Otherwise a later update would take it for a manual edit, and could undo it.
  if [[ -n $set_image && -f $baseline_copy ]]; then sed -i "$set_image" "$baseline_copy"; fi
  start_static_pods etcd
  wait_until 180 "the etcd member to start" learner_started "$asked" "$id" || die "the etcd member does not start" \
    "see /var/log/pods/kube-system_etcd-$HOST_NAME*"
}

# mark_node_dedicated NODE: gives the Node that taint and that label.
mark_node_dedicated() {
  run_logged kube taint node "$1" --overwrite "$CONTROL_PLANE_TAINT"
  run_logged kube label node "$1" --overwrite "$EXCLUDING_LABEL="
}
