# The basics of all steps on nodes: access to the API (`kube`), whether this host has joined, and `kubeadm reset`. STATE is kubeadm-ha's
# data directory on the host, and LOG is the step's log file.
# Uses host/teardown-limits.sh (within), host/unfinished-work.sh (forget_work_after_reset), lib/commands.sh (run_logged, run_or_die).
# Uses lib/files.sh (contains), lib/lib.sh (die), lib/wait.sh (waited), network/pod-networks.sh (reset_network).
# Uses node/teardown-node.sh (list_mounted_volumes, stop_kubelet_in_time, unmount_volumes).

# The kubeconfig with which this host joins. Its path is also in kubeadm's configuration (components/render/kubernetes/kubeadm.ts).
JOIN_CONF=$STATE/join.conf
# This file has the cluster's id once this host is a member.
JOINED_FILE=$STATE/joined
# This file says that the user runs etcd. An etcd member may run on this very node, so /var/lib/etcd is not ours.
USERS_ETCD=$STATE/existing-etcd
# This directory has the packages that prepare-node has downloaded for the upgrade of the kubelet.
KUBELET_PACKAGES=$STATE/kubelet-packages
# The kernel's settings. The name sorts after 99-sysctl.conf, which is Debian 12's /etc/sysctl.conf, so that these settings win.
SYSCTLS=/etc/sysctl.d/99-zz-kubeadm-ha.conf
# The kubelet reads the name servers from RESOLV_CONF. Without systemd-resolved, the rule in TMPFILES makes that a link to /etc/resolv.conf.
TMPFILES=/etc/tmpfiles.d/kubeadm-ha.conf
RESOLV_CONF=/run/systemd/resolve/resolv.conf
# This drop-in makes the kubelet wait until its data directories are mounted.
KUBELET_MOUNTS=/etc/systemd/system/kubelet.service.d/kubeadm-ha.conf
# kubectl would otherwise leave its discovery cache in root's home.
export KUBECACHEDIR=/run/kubeadm-ha/kubectl
# ctr 2 would repeat its deprecation warnings at every call, where they hide its errors.
export CONTAINERD_SUPPRESS_DEPRECATION_WARNINGS=true

# The kubelet renews this client certificate while it runs.
KUBELET_CERTIFICATE=/var/lib/kubelet/pki/kubelet-client-current.pem

kubelet_certificate_expired() {
  [[ -f $KUBELET_CERTIFICATE ]] && ! openssl x509 -noout -checkend 0 -in "$KUBELET_CERTIFICATE" >>"$LOG" 2>&1
}

# embedded certificate|key KUBECONFIG: prints the client certificate or the key that is embedded in the kubeconfig.
embedded() {
  sed -n "s/^ *client-$1-data: //p" "$2" 2>>"$LOG" | base64 -d 2>>"$LOG"
}

# mode_of_copy PATH: prints the file mode for a key or a certificate that is copied to kubeadm's directory. Only root may read these files,
# except for the CA certificate of an etcd that the user runs: a member on this host may read it from there.
mode_of_copy() {
  if [[ $1 == */pki/etcd/ca.crt && -f $USERS_ETCD ]]; then echo 644; else echo 600; fi
}

# is_set_up: succeeds if kubeadm has configured the kubelet. Both files must exist, because the disk with the kubelet's directory may have
# been replaced.
is_set_up() {
  [[ -e /etc/kubernetes/kubelet.conf && -e /var/lib/kubelet/config.yaml ]]
}

# joined_before: succeeds if this host has completed its join to this cluster.
joined_before() {
  contains "$JOINED_FILE" "$CLUSTER_ID"
}

# This pattern matches the errors of API servers that are starting or stopping, and of load balancers in front of them. nginx has no health
# check that would keep requests away from such a server. `orbidden` matches both Forbidden and forbidden.
UNREADY='orbidden|authorized|credentials|unable to handle|was refused|reset by|EOF|GOAWAY|handshake'

# retry_api COMMAND...: repeats the command while it fails because an API server is not ready, for up to 20 s from its first failure.
# A starting API server refuses all requests until it has loaded its RBAC roles. Two other remedies do not work. After a wait for /readyz,
# the server can restart again. A credential in the group system:masters needs no roles, but could never be revoked.
retry_api() {
  local begin='' input='' said
  # If the last argument is `-`, as in `-f -`, the standard input is kept for each attempt.
  [[ ${!#} != - ]] || input=$(cat)
  # The command's output passes through, by way of descriptor 3, and `said` only gets its errors.
  until { said=$("$@" 2>&1 >&3 <<<"$input"); } 3>&1; do
    begin=${begin:-$SECONDS}
    # A caller may set FINAL_ERRORS to a pattern of errors that must not be retried.
    if [[ ! $said =~ $UNREADY || $said =~ ${FINAL_ERRORS:-^$} ]] || ((SECONDS - begin >= 20)); then
      printf '%s\n' "$said" >&2
      return 1
    fi
    sleep 0.3
  done
  waited "${begin:-$SECONDS}" "an API server"
  [[ -z $said ]] || printf '%s\n' "$said" >&2
}

# kube ARGUMENTS...: runs kubectl with this host's credential. On a control plane node, cluster.sh sets ADMIN_CONF to the administrator's
# kubeconfig. A worker uses its kubelet's, to which components/render/kubernetes/addonParameters.ts grants further rights.
kube() {
  retry_api kubectl --kubeconfig "${ADMIN_CONF:-/etc/kubernetes/kubelet.conf}" --request-timeout=20s "$@"
}

# delete_node NAME: deletes the Node. Without a time limit, kubectl would wait for a week until the Node's finalizers are gone.
delete_node() {
  run_or_die "the Node $1 could not be deleted" \
    "if \`kubectl get node $1 -o yaml\` shows finalizers, repair their controller or remove them; then $RUN_AGAIN" \
    kube delete node "$1" --ignore-not-found --timeout=60s
}

# api_answers HOST:PORT PATH [CURL-OPTION...]: succeeds if an API server with this cluster's CA answers with the status 200 within API_SECONDS.
api_answers() {
  [[ $(curl -s -o /dev/null -m "${API_SECONDS:-3}" -w '%{http_code}' --cacert "$PKI/ca.crt" "${@:3}" "https://$1$2") == 200 ]]
}

# kubeadm_images: prints the images that kubeadm needs for KUBEADM_CONFIG. LISTED_IMAGES is the cache that remember_images fills.
kubeadm_images() {
  if [[ -n ${LISTED_IMAGES:-} ]]; then
    printf '%s\n' "$LISTED_IMAGES"
  else
    kubeadm config images list --config /dev/stdin <<<"$KUBEADM_CONFIG" 2>>"$LOG"
  fi
}

# remember_images: caches the answer of kubeadm_images. The step must change neither kubeadm nor KUBEADM_CONFIG afterwards.
remember_images() {
  LISTED_IMAGES=$(kubeadm_images) || LISTED_IMAGES=''
}

# reset_kubeadm: undoes a kubeadm run on this host without contacting the cluster. `within SECONDS LEFTOVER COMMAND` runs a command with a
# time limit. If the time runs out, it adds the text LEFTOVER to the array LEFTOVERS, and refuse_leftovers then ends the step.
reset_kubeadm() {
  stop_kubelet_in_time stop
  unmount_volumes
  within 10 "the mounts below /var/lib/kubelet" list_mounted_volumes
  refuse_leftovers
  # Without the administrator's kubeconfigs, `kubeadm reset` neither removes an etcd member nor waits for one.
  rm -f /etc/kubernetes/admin.conf /etc/kubernetes/super-admin.conf
  within 300 "what \`kubeadm reset\` removes, which has not ended in five minutes" run_kubeadm_reset run_logged
  refuse_leftovers
  if [[ -d /var/lib/etcd && ! -f $USERS_ETCD ]]; then find -H /var/lib/etcd -mindepth 1 -delete; fi
  # The next Node may get another pod range, but a bridge would keep its old address, and no pod would start.
  within 300 "the pod network" reset_network
  refuse_leftovers
  # The markers of unfinished work, the baseline of the step `update` and the kubelet's chosen server describe a node that no longer exists.
  forget_work_after_reset
  rm -rf "$BASELINES/update" "$STATE/failover-server"
}

# refuse_leftovers: ends the step if something could not be removed. Unlike a teardown, a reset must be complete, because the host is used
# again.
refuse_leftovers() {
  ((${#LEFTOVERS[@]} == 0)) ||
    die "this host cannot be reset, because this stays:$(printf '\n    %s' "${LEFTOVERS[@]}")" "reboot the host, then $RUN_AGAIN"
}

# run_kubeadm_reset run_logged|attempt: runs `kubeadm reset`. With run_logged a failure ends the step, and with attempt it is only noted. If
# the user runs etcd, the phase remove-etcd-member is skipped, because it empties /var/lib/etcd when it cannot read the cluster's settings.
run_kubeadm_reset() {
  local skipped=()
  [[ ! -f $USERS_ETCD ]] || skipped=(--skip-phases=remove-etcd-member)
  "$1" kubeadm reset --force --cri-socket unix:///run/containerd/containerd.sock "${skipped[@]}"
}

# A kubelet can store any text as its version. VERSION_OF_NODE defines the jq function `kubelet_version`, which returns a Node's version if
# that looks like v1.36.4, and otherwise NO_VERSION.
NO_VERSION=none
VERSION_OF_NODE='def kubelet_version: .status.nodeInfo.kubeletVersion // ""
  | if test("\\Av[0-9](\\.(0|[1-9][0-9]{0,3})){2}([-+][0-9A-Za-z.+_-]{1,64})?\\z") then . else "'$NO_VERSION'" end;'

# node_versions: prints `NAME VERSION` for each Node (the layout `node-version` of lib/records.sh). The versions begin with a v.
node_versions() {
  kube get nodes -o json | jq -r "$VERSION_OF_NODE"' .items[] | "\(.metadata.name) \(kubelet_version)"'
}
