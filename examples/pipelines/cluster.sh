#!/usr/bin/env bash
# What a pipeline does with a cluster. Copy it to ci/cluster.sh, and run it in the project's directory. See docs/operate/teams.md#pipelines.
# usage: cluster.sh plan | apply [APPROVED_PLAN] | check | patch
set -euo pipefail

: "${PULUMI_STACK:?}" "${PULUMI_BACKEND_URL:?}"
# A package named kubeadm-ha in a registry is not ours.
export npm_config_yes=false

kubeadm_ha() { npx kubeadm-ha "$@" --stack "$PULUMI_STACK"; }

# Writes plan.md. It also does so after a failure, so that the plan of an earlier commit does not remain the last comment.
plan() {
  local status=0
  kubeadm_ha plan --markdown >plan.md || status=$?
  ((status < 2)) || echo "**The plan has failed.** The job's log says why." >plan.md
  cat plan.md
  return "$status"
}

# Runs `pulumi up`. Ends with 3 if the plan needs an approval, and the argument is not the plan's id.
apply() {
  local approved=${1:-} commit plans status=0 reasons id
  commit=$(git rev-parse HEAD)
  require_newest "$commit"

  # The state may have changed since the pull request's plan, and since the approval.
  plans=$(kubeadm_ha plan --json) || status=$?
  jq -r '.plans[] | "In the cluster \(.cluster), this run will", "  \(.actions[].text // "restart nothing, and erase nothing")",
    (.losses // empty | "It loses", "  \(.[])"),
    (.warnings[] | "warning: \(.problem)\n  fix: \(.fix)"), (.refusals[] | "refused: \(.problem)\n  fix: \(.fix)")' <<<"$plans"
  ((status == 0)) || return "$status"

  reasons=$(jq -r '[.plans[].needsApproval[]] | unique | join(" and ")' <<<"$plans")
  id=$(jq -c --arg commit "$commit" '[$commit, (.plans | sort_by(.cluster)[] | {cluster, actions})]' <<<"$plans" | git hash-object --stdin | cut -c 1-12)
  echo "PLAN_ID=$id" >plan.env
  if [[ -n $reasons && $approved != "$id" ]]; then
    [[ -z $approved ]] || echo "The approval is for another plan or another commit." >&2
    printf 'This run %s, so it needs an approval; nothing was changed.\n  fix: read the plan above, and approve the plan %s\n' "$reasons" "$id" >&2
    return 3
  fi
  # Pulumi's own exit code may be 3, too.
  pulumi up --stack "$PULUMI_STACK" --yes --skip-preview --non-interactive || return 1
}

# A job that is approved late, or is repeated, would undo the changes that were merged since.
require_newest() {
  local newest
  newest=$(git ls-remote origin HEAD | awk '$2 == "HEAD" { print $1 }')
  [[ $1 != "$newest" ]] || return 0
  printf '%s is not the newest commit of the default branch; nothing was changed.\n  fix: use the pipeline of %s\n' "$1" "$newest" >&2
  return 1
}

# Runs both commands, and fails if either finds something.
check() {
  local status=0
  kubeadm_ha drift || status=$?
  kubeadm_ha status --wait 5m || status=$?
  return "$status"
}

# Installs all updates of the operating system on one host at a time, and reboots where that is needed. It leaves an unhealthy cluster alone.
# See docs/operate/maintenance.md#patch-the-hosts-each-month.
#
# The stack needs a `backup.repository`, to which the hosts send their snapshots and each run sends the state. `backup` also sends the stack
# file, and deletes old copies of the state. With an existing etcd, remove both lines with `backup`.
patch() {
  kubeadm_ha status --wait 5m
  kubeadm_ha backup
  kubeadm_ha maintenance --packages --yes
  kubeadm_ha status --wait 5m
  kubeadm_ha backup rehearse
}

case ${1:-} in
  plan) plan ;;
  apply) apply "${2:-}" ;;
  check) check ;;
  patch) patch ;;
  *)
    echo "usage: $0 plan | apply [APPROVED_PLAN] | check | patch" >&2
    exit 2
    ;;
esac
