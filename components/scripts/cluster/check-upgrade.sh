# The part of the step check-members that checks the cluster before an upgrade of Kubernetes or etcd. It reports all obstacles in one list.
# The hosts' preflights have already compared the installed versions with the wanted one, KUBERNETES_VERSION.
# MEMBERS lists the nodes of the stack file. A node in maintenance has the identity `-`, so `identity!=-` selects the others.
# Uses api/kube.sh (api_answers, kube), api/nodes.sh (NO_VERSION, node_states, node_versions), containerd/images.sh (kubeadm_images).
# Uses control-plane/kubeadm-upgrade.sh (kubeadm_configmap_version, read_kubeadm_configmap), control-plane/static-pods.sh (RENDERED).
# Uses etcd/etcd-upgrade.sh (make_etcd_ready_for, release_before_upgrade).
# Uses etcd/etcdctl.sh (etcd_members, etcdctl_at, healthy_member, host_of, serves, status_field), etcd/snapshots.sh (snapshot_before).
# Uses etcd/stacked-etcd.sh (die_without_stacked_member, stacked_hosts), lib/commands.sh (RUN_AGAIN, cannot_check).
# Uses lib/lib.sh (LOG, as_number, die, not_checked, note), lib/paths.sh (FORMER_MANIFESTS), lib/records.sh (among, index_by_name, pick).
# Uses lib/versions.sh (later_minor, lowest_etcd_before, minor_of, older).
# Reads the parameters IGNORED_CHECKS, MEMBERS, ROLLBACK_FROM.

# check_upgrade: ends the step if the cluster cannot be upgraded to KUBERNETES_VERSION.
check_upgrade() {
  local asked recorded kubelets lowest minor problems
  recorded=$(kubeadm_configmap_version)
  # If kubeadm's ConfigMap has a later minor version than the stack file, this run is a rollback. The preflights may miss that: they only
  # see the kubelets, which an upgrade changes last.
  if later_minor "$recorded" "$KUBERNETES_VERSION"; then
    begin_rollback "$recorded"
    return
  fi
  # Kubernetes keeps its version, but the stack file may choose another release of etcd.
  if [[ $recorded == "$KUBERNETES_VERSION" ]]; then
    if [[ $ETCD_TOPOLOGY == stacked ]] && etcd_release_changes; then
      asked=$(healthy_member "$(stacked_hosts "$MEMBERS")") || die_without_stacked_member
      check_etcd_release "$asked"
    fi
    return
  fi
  kubelets=$(kubelet_versions)
  # Nothing is left to check if all control plane nodes' kubelets have the version.
  if [[ -z $kubelets || $kubelets == "$KUBERNETES_VERSION" ]]; then return; fi
  # An interrupted upgrade goes on without checks, because a node may be unhealthy until the upgrade is complete. It is enough to look at
  # this host, because every upgrade begins here.
  if was_interrupted; then return; fi
  require_kubelet_versions
  lowest=$(head -n 1 <<<"$kubelets")
  minor=$(minor_of "$KUBERNETES_VERSION")
  note "an upgrade from Kubernetes $lowest to $KUBERNETES_VERSION"
  if [[ $ETCD_TOPOLOGY == stacked ]]; then
    asked=$(healthy_member "$(stacked_hosts "$MEMBERS")") || die_without_stacked_member
    warn_of_unknown_etcd_release
  fi
  problems=$(
    unhealthy_nodes
    if [[ $ETCD_TOPOLOGY == stacked ]]; then stacked_etcd_problems "$asked"; fi
    # These three checks only concern a new minor version.
    if (($(minor_of "$lowest") < minor)); then
      control_planes_left_behind
      workers_left_behind
      ignored RemovedAPIs || removed_apis "$KUBERNETES_VERSION" "$MEMBERS"
    fi
  )
  [[ -z $problems ]] || die "these prevent the upgrade from Kubernetes $lowest to $KUBERNETES_VERSION:
$problems" "solve them, then $RUN_AGAIN; no node was upgraded"
  if [[ $ETCD_TOPOLOGY == stacked ]]; then make_etcd_ready_for "$asked" "$(etcd_release)"; fi
}

# begin_rollback VERSION: ends the step unless kubernetes.rollback.from (ROLLBACK_FROM) has the same minor version as VERSION. It then takes
# a snapshot of a stacked etcd. The nodes need not be healthy, because the rollback may be what repairs them.
begin_rollback() {
  local asked
  [[ ${1%.*} == "${ROLLBACK_FROM%.*}" ]] ||
    die "control planes have Kubernetes $1 already, and only a rollback goes to an older minor version" \
      "set kubernetes.version to $1 or later, or set kubernetes.rollback: { from: $1 } (kubeadm-ha/docs/operate/rollback.md); no node was changed"
  note "a rollback from Kubernetes $1 to $KUBERNETES_VERSION"
  [[ $ETCD_TOPOLOGY == stacked ]] || return 0
  asked=$(healthy_member "$(stacked_hosts "$MEMBERS")") || die_without_stacked_member
  check_etcd_release "$asked"
  snapshot_before "$asked" "the rollback"
}

# check_etcd_release ASKED: checks a change of stacked etcd's release without an upgrade of Kubernetes. The members need not be healthy,
# because the change may be what repairs them.
check_etcd_release() {
  local problems
  warn_of_unknown_etcd_release
  problems=$(etcd_release_problem "$1")
  [[ -z $problems ]] || die "etcd cannot get this release:
$problems" "correct kubernetes.cluster.etcd.local.imageTag, then $RUN_AGAIN; no node was changed"
  make_etcd_ready_for "$1" "$(etcd_release)"
}

# etcd_release_changes: succeeds if the wanted release of etcd differs from the release in kubeadm's ConfigMap.
etcd_release_changes() {
  local wanted
  wanted=$(etcd_release) || cannot_check "whether etcd's release changes: $(tail -n 1 "$LOG" | cut -c 1-300)" \
    "see why \`kubeadm config images list\` fails on this host"
  [[ $(read_kubeadm_configmap | kubeadm config images list --config /dev/stdin 2>>"$LOG" | etcd_release_in) != "$wanted" ]]
}

warn_of_unknown_etcd_release() {
  [[ -n $(etcd_release) ]] || not_checked "whether etcd can change to its new image, whose tag is no version" \
    "let kubernetes.cluster.etcd.local.imageTag begin with etcd's version"
}

# etcd_release: prints the release of etcd that kubeadm chooses with KUBEADM_CONFIG, or nothing if the image's tag is no version. This is
# the wanted release, because the new kubeadm is already installed on this host.
etcd_release() {
  kubeadm_images | etcd_release_in
}

# etcd_tag_of RELEASE: prints the image tag for this release, in the style of the wanted image: `v3.6.4` or `3.6.4-0`. etcdImageOf in
# config/facts/kubeadmImages.ts has the same rule.
etcd_tag_of() {
  if [[ $(kubeadm_images) == */etcd:v* ]]; then echo "v$1"; else echo "$1-0"; fi
}

# etcd_release_in < TEXT: prints the release in the tag of etcd's image.
etcd_release_in() {
  sed -nE 's|.*/etcd:v?([0-9]+\.[0-9]+\.[0-9]+).*|\1|p' | sed -n 1p
}

# was_interrupted: succeeds if the upgrade to this version was interrupted on this host. An interrupted update leaves the previous manifests
# in FORMER_MANIFESTS, and the wanted ones in RENDERED. The version in RENDERED tells an upgrade from an update that only changed settings.
was_interrupted() {
  [[ -d $FORMER_MANIFESTS ]] && grep -qs "kube-apiserver:v$KUBERNETES_VERSION$" "$RENDERED/kube-apiserver.yaml"
}

# ignored CHECK: succeeds if kubernetes.ignorePreflightErrors names the check.
ignored() {
  [[ " ${IGNORED_CHECKS,,} " == *" ${1,,} "* || " ${IGNORED_CHECKS,,} " == *" all "* ]]
}

# problem TEXT: prints a line for the list of obstacles.
problem() {
  printf '    %s\n' "$1"
}

# require_kubelet_versions: ends the step if a Node reports no valid kubelet version. Workers in maintenance are not checked.
require_kubelet_versions() {
  local compared unknown
  # `compared` has the names of all control plane nodes, and of all nodes that are not in maintenance.
  compared=$(pick member name role=control-plane <<<"$MEMBERS" && pick member name identity!=- <<<"$MEMBERS")
  unknown=$(node_versions | among node-version name "$compared" | pick node-version name version="$NO_VERSION")
  [[ -z $unknown ]] || die "what these Nodes report as their kubelet's version is no version: ${unknown//$'\n'/ }" \
    "run \`systemctl restart kubelet\` on each, which reports the version again. No kubelet writes such a text, so find out who else has\
 used its credential. To go on without a worker, set \`maintenance: true\` in its entry; or remove the node. Then $RUN_AGAIN; no node was upgraded"
}

# versions_of_role ROLE: prints `NAME VERSION` for each member with this role that is not in maintenance.
versions_of_role() {
  node_versions | among node-version name "$(pick member name role="$1" identity!=- <<<"$MEMBERS")"
}

# kubelet_versions: prints the versions of the control plane nodes' kubelets, the oldest first. The workers' versions do not say how far an
# upgrade is, because a pool can hold its workers back.
kubelet_versions() {
  versions_of_role control-plane | pick node-version version | sed 's/^v//' | sort -V -u
}

# workers_left_behind: reports kubelets that would be more than three minor versions older than the API servers. Workers are updated last,
# so it does not help if this run upgrades them too.
workers_left_behind() {
  local name version oldest=$(($(minor_of "$KUBERNETES_VERSION") - 3))
  while read -r name version; do
    (($(minor_of "$version") >= oldest)) ||
      problem "$name: its kubelet ${version#v} is too old for the new API servers: with the old kubernetes.version, first upgrade this worker\
 to 1.$oldest or later"
  done < <(versions_of_role worker)
}

# unhealthy_nodes: reports nodes and API servers that are not ready. A node that has not joined yet, or is in maintenance, is no obstacle.
unhealthy_nodes() {
  local name address role states
  local -A ready=()
  states=$(node_states)
  index_by_name ready node-state ready "$states"
  while read -r name address role; do
    [[ -n ${ready[$name]:-} ]] || continue
    [[ ${ready[$name]} == True ]] || problem "$name: the node is not Ready"
    [[ $role != control-plane ]] || api_answers "$address:6443" /readyz || problem "$name: its API server is not ready"
  done < <(pick member 'name address role' identity!=- <<<"$MEMBERS")
}

# control_planes_left_behind: reports control plane nodes in maintenance, which keep their version, in two cases:
# - The node would be two minor versions behind, and could not catch up in one upgrade.
# - Its API server still runs, and would be older than the kubelets that reach it.
control_planes_left_behind() {
  local name address version versions
  versions=$(node_versions)
  while read -r name address; do
    version=$(pick node-version version name="$name" <<<"$versions")
    [[ -z $version ]] || (($(minor_of "$version") + 1 >= $(minor_of "$KUBERNETES_VERSION"))) ||
      problem "$name: is in maintenance with Kubernetes ${version#v}, and could not skip a minor version later: first remove\
 \`maintenance\` and upgrade it with the old kubernetes.version, or remove it from the cluster"
    if api_answers "$address:6443" /readyz; then
      problem "$name: is in maintenance, but its API server runs, and kubelets must not be newer: remove \`maintenance\`"
    fi
  done < <(pick member 'name address' role=control-plane identity=- <<<"$MEMBERS")
}

# stacked_etcd_problems ASKED: reports unhealthy members, alarms, and a release that etcd cannot change to.
stacked_etcd_problems() {
  local name client alarms
  while read -r name client; do
    serves "$(host_of "$client")" || problem "$name: its etcd member is not healthy"
  done <<<"$(etcd_members "$1" | pick etcd 'name client')"
  alarms=$(etcdctl_at "$1" alarm list 2>>"$LOG")
  [[ -z $alarms ]] || problem "etcd reports ${alarms//$'\n'/, }"
  etcd_release_problem "$1"
}

# etcd_release_problem ASKED: reports it if etcd cannot change from its running release to the wanted one.
etcd_release_problem() {
  local wanted running client minor lowest
  wanted=$(etcd_release)
  # The members differ after an interrupted upgrade of etcd. Then the oldest one counts.
  running=$(for client in $(etcd_members "$1" | pick etcd client); do
    etcdctl_at "$(host_of "$client")" endpoint status -w fields 2>>"$LOG" | status_field Version || true
  done | sort -V | sed -n 1p)
  [[ -n $wanted ]] || return 0
  if [[ -z $running ]]; then
    problem "not checked: whether etcd can change to $wanted, because no member reports its version"
    return
  fi
  minor=$(minor_of "$wanted")
  # `lowest` is the oldest release from which etcd's guides allow an upgrade to the wanted minor version. It is compared with the running
  # release, or with a later patch release if this run installs one first (release_before_upgrade).
  lowest=$(lowest_etcd_before "$minor")
  if (($(minor_of "$running") > minor)); then
    problem "etcd has $running, and cannot go back to $wanted: set kubernetes.cluster: { etcd: { local: { imageTag: $(etcd_tag_of "$running") } } }"
  elif (($(minor_of "$running") < minor)) && older "$(release_before_upgrade "$running")" "$lowest"; then
    problem "etcd has $running, and upgrades to 3.$minor are safe from $lowest on: with the old Kubernetes version,\
 run \`pulumi up\` once with kubernetes.cluster: { etcd: { local: { imageTag: $(etcd_tag_of "$lowest") } } }"
  fi
}

# removed_apis VERSION MEMBERS: reports APIs that this version of Kubernetes lacks, if clients have used them since an API server started.
removed_apis() {
  local address minor resource version
  # Each API server has a metric for each deprecated API that was requested. sed turns such a line into `MINOR RESOURCE GROUP/VERSION`,
  # where MINOR is the release that removes the API.
  for address in $(pick member address role=control-plane identity!=- <<<"$2"); do
    ! api_answers "$address:6443" /readyz || kube --server="https://$address:6443" get --raw /metrics
  done |
    sed -nE 's/^apiserver_requested_deprecated_apis\{group="([^"]*)",removed_release="1\.([0-9]+)",resource="([^"]*)".*version="([^"]*)"\} 1$/\2 \3 \1\/\4/p' |
    sort -u | while read -r minor resource version; do
    (($(as_number "$minor") > $(minor_of "$1"))) ||
      problem "clients have used $resource in $version since the API servers' last start, and 1.$minor has removed it\
 (when they are updated: kubernetes.ignorePreflightErrors: [RemovedAPIs])"
  done
}
