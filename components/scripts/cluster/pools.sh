# Records the pool of each worker on its Node, and keeps to the pools' limits when workers leave. read_annotations must have run.
# POOLS has a line `name limit workers…` for each pool. The limit says how many of its workers may be drained at once.
# Uses api/kube.sh (kube), cluster/node-annotations.sh (annotation_is, annotation_of), lib/commands.sh (run_logged), lib/lib.sh (as_number).
# Uses lib/records.sh (index_by_name, pick).
# Reads the parameters POOLS.

# This annotation has a worker's pool and that pool's limit, as `POOL LIMIT`. It is needed when the stack file no longer has the worker.
IN_POOL=kubeadm-ha/pool

# record_pools NAMES: gives each of these nodes the annotation of its pool, or removes it.
record_pools() {
  local name limit workers worker wanted
  local -A pool_of=()
  while read -r name limit workers; do
    for worker in $workers; do pool_of[$worker]="$name $limit"; done
  done < <(pick pool 'name limit workers' <<<"$POOLS")
  for worker in $1; do
    wanted=${pool_of[$worker]:-}
    if annotation_is "$worker" "$IN_POOL" "$wanted"; then continue; fi
    # kubectl sets an annotation with KEY=VALUE, and removes it with KEY-.
    if [[ -n $wanted ]]; then wanted="=$wanted"; else wanted=-; fi
    run_logged kube annotate node "$worker" --overwrite "$IN_POOL$wanted"
  done
}

# next_batch COUNT < NAMES: prints the first names that fit into one batch. A pool that has left the stack file keeps its last limit.
next_batch() {
  local name pool limit size=0
  local -A limit_of=() taken=()
  index_by_name limit_of pool limit "$POOLS"
  while read -r name; do
    ((size < $(as_number "$1"))) || continue
    # The annotation is `POOL LIMIT`, where the limit `-` means none. A kubelet can write its Node's annotations, so only a name and a
    # number may get into the arithmetic.
    if [[ $(annotation_of "$name" "$IN_POOL") =~ ^([a-z0-9-]+)\ ([1-9][0-9]{0,2}|-)$ ]]; then
      pool=${BASH_REMATCH[1]}
      limit=${limit_of[$pool]:-${BASH_REMATCH[2]}}
      [[ $limit == - ]] || (($(as_number "${taken[$pool]:-0}") < $(as_number "$limit"))) || continue
      taken[$pool]=$(($(as_number "${taken[$pool]:-0}") + 1))
    fi
    size=$((size + 1))
    printf '%s\n' "$name"
  done
}
