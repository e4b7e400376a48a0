# Initializes the cluster, once: runs `kubeadm init` on the first control plane node. This step must never create a second cluster. So it
# first asks the endpoint, where the CA and the cluster id show whether our cluster answers already. The step ends by writing the cluster's
# record, a ConfigMap with that id and with SETTINGS, the settings that cannot change.
# EXISTS is set if Pulumi knows that the cluster exists, as with `pulumi up --replace` of this step. The step then never initializes.
# BALANCER is `built` for our load balancer, and `existing` for the user's. "User pods" are the static pods of the setting `staticPods`.
# Uses api/cluster-record.sh (cluster_record, create_cluster_record), api/kube.sh (api_answers, kube).
# Uses control-plane/control-plane-keys.sh (install_pki), control-plane/existing-etcd.sh (refuse_used_etcd).
# Uses control-plane/join-control-plane.sh (HAIRPIN_ADVICE).
# Uses control-plane/user-pods-smoke-test.sh (delete_early_admin_binding, has_user_pods, with_early_admin_binding).
# Uses control-plane/user-pods.sh (end_all_user_pods, install_user_pods), host/membership.sh (joined_before).
# Uses lib/commands.sh (RUN_AGAIN, run_logged, run_or_die), lib/files.sh (contains, write_if_changed).
# Uses lib/flush.sh (flush_to_disk, mark_done), lib/lib.sh (LIBRARY, LOG, PKI, STATE, die, note).
# Uses lib/paths.sh (COMPLETE_DATA, ETCD_DATA, JOINED_FILE), lib/ports.sh (tcp_open), lib/wait.sh (wait_until).
# Uses node/patches.sh (write_patches), node/reset.sh (reset_kubeadm).
: "${HOST_NAME:?}" "${ADDRESS:?}" "${CLUSTER_ID:?}" "${ENDPOINT:?}" "${KUBEADM_CONFIG:?}" "${SETTINGS:?}"
: "${BALANCER:?}" "${EXISTS?}" "${ETCD_TOPOLOGY:?}" "${PATCHES:=}" "${ETCD_ENDPOINTS:=}" "${ETCD_PREFIX:=}"

# This file says that `kubeadm init` has ended. The work of complete_cluster may still be missing.
KUBEADM_ENDED=$STATE/kubeadm-init-ended
# The version of kubeadm, if `kubeadm init` has run in this call, and so has created the RBAC roles. It goes into the cluster's record,
# so that an update with the same version does not create the roles again (update_kubeadm_rbac).
RBAC_VERSION=''
# The advice for an endpoint that does not answer, if user pods such as kube-vip may be what serves the endpoint.
USER_PODS_ADVICE="if staticPods serve the endpoint, see their output in /var/log/pods on this host, and correct them"

main() {
  # This comes first, because a member whose API does not answer would look like an interrupted initialization.
  if joined_before; then
    note "already a member"
    return
  fi
  # Only our load balancer is awaited. An existing one may refuse connections while there is no API server behind it.
  [[ $BALANCER == existing ]] || wait_until 60 "the load balancer" tcp_open "${ENDPOINT%:*}" "${ENDPOINT##*:}" ||
    die "the load balancer at $ENDPOINT does not accept connections from this host" \
      "check that $ENDPOINT leads to the load balancer and that no firewall is in between"
  # If anything answers at the endpoint, it must be our cluster: either a finished one, or one whose initialization was interrupted here.
  if endpoint_answers --insecure; then
    endpoint_answers --cacert "$PKI/ca.crt" ||
      die "something that is not this cluster answers at $ENDPOINT; nothing was changed" "choose another endpoint for this stack"
    if cluster_is_recorded; then
      note "already initialized: the endpoint answers"
      return
    fi
    kubeadm_has_run || die "a cluster with this stack's CA answers at $ENDPOINT but has no record of kubeadm-ha" \
      "put the host where \`kubeadm init\` was interrupted first in controlPlanes, then $RUN_AGAIN; nothing was changed"
  fi
  if contains "$KUBEADM_ENDED" "$CLUSTER_ID"; then
    note "kubeadm init had ended: continuing"
  else
    [[ -z $EXISTS ]] || die "the cluster exists, and its API does not answer at $ENDPOINT; nothing was changed" \
      "start its control planes, then $RUN_AGAIN"
    initialize_cluster
  fi
  complete_cluster
}

# cluster_is_recorded: succeeds if the cluster at the endpoint has our record, because an earlier run has finished this step. It fails if
# the API says that there is no record. It ends the step if the record has another id, or if the API gives no clear answer in 60 seconds.
cluster_is_recorded() {
  local id begin=$SECONDS error=$STATE/record-error
  until id=$(cluster_record clusterId 2>"$error"); do
    # The answer is Forbidden if `kubeadm init` was interrupted before it gave the administrator's group its rights.
    if grep -qE '\((NotFound|Forbidden)\)' "$error"; then return 1; fi
    ((SECONDS - begin < 60)) || die "the API at $ENDPOINT does not answer whether the cluster is initialized: $(tail -n 1 "$error")" \
      "see that enough control plane nodes are up for quorum, then $RUN_AGAIN; nothing was changed"
    sleep 0.3
  done
  [[ $id == "$CLUSTER_ID" ]] || die "another cluster answers at $ENDPOINT; nothing was changed" \
    "choose another endpoint for this stack"
}

# endpoint_answers CURL-OPTION...: succeeds for any answer, even that of an unhealthy server.
endpoint_answers() {
  curl -s -o /dev/null -m 3 "$@" "https://$ENDPOINT/version"
}

kubeadm_has_run() {
  [[ -e /etc/kubernetes/kubelet.conf || -e /etc/kubernetes/admin.conf || -d /var/lib/etcd/member ]] ||
    compgen -G '/etc/kubernetes/manifests/*.yaml' >/dev/null
}

# initialize_cluster: runs `kubeadm init`. An interrupted attempt is reset first. That loses nothing: such an attempt has written no record,
# and no node joins a cluster without a record.
initialize_cluster() {
  write_if_changed "$STATE/kubeadm-init.yaml" 0600 "$KUBEADM_CONFIG"
  # kubeadm init only warns of an unknown key.
  run_or_die "kubeadm rejects the settings" "correct kubernetes in the stack file, then $RUN_AGAIN" \
    kubeadm config validate --config "$STATE/kubeadm-init.yaml"
  [[ $ETCD_TOPOLOGY != existing ]] || refuse_used_etcd
  if kubeadm_has_run; then
    note "an initialization was interrupted here: starting again"
    end_all_user_pods
    reset_kubeadm
  fi
  install_pki
  install_user_pods
  write_patches "$PATCHES"
  [[ $ETCD_TOPOLOGY != stacked ]] || create_etcd_data
  # The kubelet must not start at boot yet. If this host loses power now, another control plane node may initialize the cluster, and this
  # host would come back with a second cluster.
  run_logged systemctl disable --no-reload kubelet
  note "kubeadm init"
  # `helpers` are functions that wrap the command: each runs the rest of its arguments. with_early_admin_binding adds a temporary role
  # binding, so that a pod such as kube-vip can use the API during `kubeadm init`.
  # HAIRPIN_ADVICE (cluster.sh) tells the user that a host must be able to reach itself through the load balancer.
  local advice='' helpers=(with_one_reconnection)
  if [[ $BALANCER == existing ]]; then advice="if it got no answer from $ENDPOINT: $HAIRPIN_ADVICE"; fi
  if has_user_pods; then advice="if it got no answer from $ENDPOINT: $USER_PODS_ADVICE" helpers=(with_early_admin_binding "${helpers[@]}"); fi
  local command=(kubeadm init --config "$STATE/kubeadm-init.yaml" --skip-token-print)
  run_or_die "\`${command[*]}\` failed" "$advice" "${helpers[@]}" "${command[@]}"
  note "kubeadm init has ended"
  RBAC_VERSION=$(kubeadm version -o short)
  mark_done "$KUBEADM_ENDED" "$CLUSTER_ID"
}

# with_one_reconnection KUBEADM-INIT...: runs the command. If it fails although the API answers, the phases that use the API run once more.
# The reason: when HAProxy first finds the API server ready, it closes the connections that it has let through until then. kubeadm does not
# retry every request that is cut off this way. Its error message varies, so any failure gets the second try.
with_one_reconnection() {
  "$@" && return
  endpoint_answers --cacert "$PKI/ca.crt" || return 1
  "$@" --skip-phases=preflight,certs,kubeconfig,etcd,control-plane,kubelet-start
}

# create_etcd_data: runs etcd briefly, to create the first member's data before kubeadm runs. etcd's static pod cannot do that: it is set up
# to only join a cluster, so that it never starts a second cluster after its disk is replaced (docs/develop/design.md).
# The short timeouts speed up the election, which is safe because the member is alone.
create_etcd_data() {
  local unit=kubeadm-ha-create-etcd url=https://$ADDRESS:2380
  # An interrupted run may have left the unit running.
  systemctl stop "$unit" 2>>"$LOG" || true
  # With the type `notify`, systemd-run returns when etcd is ready, and so has written its data. No client can reach its private network.
  run_logged systemd-run --collect --unit="$unit" --service-type=notify --property=PrivateNetwork=yes --property=RuntimeMaxSec=60 \
    "$LIBRARY/etcd" --data-dir="$ETCD_DATA" --name="$HOST_NAME" --initial-advertise-peer-urls="$url" --initial-cluster="$HOST_NAME=$url" \
    --heartbeat-interval=10 --election-timeout=100
  run_logged systemctl stop "$unit"
  # This marker tells later steps that these are the data of a real member. On a new disk, etcd may create data that are useless.
  : >"$COMPLETE_DATA"
}

# complete_cluster: does the work that follows `kubeadm init`.
complete_cluster() {
  local advice="check the load balancer's journal, and firewalls between them"
  run_logged systemctl start kubelet
  if [[ $BALANCER == existing ]]; then advice=$HAIRPIN_ADVICE; fi
  if has_user_pods; then advice=$USER_PODS_ADVICE; fi
  # The user may have corrected the setting staticPods since `kubeadm init` has ended.
  install_user_pods
  wait_until 180 "the API through the load balancer" api_answers "$ENDPOINT" /readyz ||
    die "the API server runs but does not answer through the load balancer at $ENDPOINT" "$advice"
  # This deletes the role binding that with_early_admin_binding has created.
  delete_early_admin_binding
  # kubeadm creates a bootstrap token whatever its configuration says; joins here do not need one.
  run_logged kube -n kube-system delete secrets --field-selector type=bootstrap.kubernetes.io/token --ignore-not-found
  run_logged systemctl enable kubelet
  # The record is written last, because it says that everything before it is done.
  flush_to_disk
  create_cluster_record "$RBAC_VERSION"
  mark_done "$JOINED_FILE" "$CLUSTER_ID"
}
