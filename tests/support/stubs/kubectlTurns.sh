#!/usr/bin/bash
# What the turns of nodes ask of kubectl. kubectl.sh comes after this text, and calls `answer_turn`. applications.ts writes these files:
#   /cluster/pods/NAME           a pod in JSON. Further lines are its next states: each list of pods goes on by one. `gone` is no pod
#   /cluster/successors/NAME     what follows the eviction of this pod: the name of a pod, and then its states
#   /cluster/refused/NAME        the error with which its eviction is refused; NAME.times: how many times. Default: always
#   /cluster/owners/KIND/NAME, /cluster/volumes/NAME, /cluster/budgets/NAME   in JSON
#   /cluster/attached/NODE       the items of its volumesAttached
#   /cluster/nodes/NODE/addresses   the items of its addresses
#   /cluster/page-size           the most items in a page of a list
#   /cluster/evictions           a line for each evicted pod: its name, and the pods that are Ready without it
# shellcheck disable=SC2154 # kubectl.sh sets the kubeconfig

# load_json FILE: sets `json` to the file's text as a string of JSON.
load_json() {
  json=$(<"$1")
  json=${json//\\/\\\\}
  json=${json//\"/\\\"}
  json=\"${json//$'\n'/\\n}\"
}

# node_json FOLDER: adds this Node to `items`.
node_json() {
  local name=${1##*/} labels taints='' annotations='' spec='' attached addresses entry json version file lines=() room='"cpu":"4","pods":"110"'
  labels='"kubernetes.io/hostname":"'$name'"'
  [[ ! -e $1/label ]] || mapfile -t lines <"$1/label"
  for entry in "${lines[@]}"; do labels+=',"'${entry%%=*}'":"'${entry#*=}'"'; done
  lines=()
  [[ ! -e $1/taint ]] || mapfile -t lines <"$1/taint"
  for entry in "${lines[@]}"; do
    [[ $entry =~ ^([^=:]*)=?([^:]*):(.*)$ ]] && taints+=',{"key":"'${BASH_REMATCH[1]}'","value":"'${BASH_REMATCH[2]}'","effect":"'${BASH_REMATCH[3]}'"}'
  done
  for file in "$1"/kubeadm-ha-*; do
    [[ -e $file ]] || continue
    load_json "$file"
    annotations+=',"kubeadm-ha/'${file##*/kubeadm-ha-}'":'$json
  done
  load_json "$1/version"
  version=$json
  load_json "$1/ready"
  load addresses "$1/addresses"
  load attached "/cluster/attached/$name"
  [[ ! -e $1/cordoned ]] || spec='"unschedulable":true,'
  items+=('{"metadata":{"name":"'"$name"'","labels":{'"$labels"'},"annotations":{'"${annotations#,}"'}},"spec":{'"$spec"'"taints":['"${taints#,}"']},
    "status":{"nodeInfo":{"kubeletVersion":'"$version"'},"conditions":[{"type":"Ready","status":'"$json"'}],"addresses":['"$addresses"'],
    "volumesAttached":['"$attached"'],"capacity":{'"$room"',"memory":"8Gi"},"allocatable":{'"$room"',"memory":"8092Mi"}}}')
}

# find_pods TEXT STEP: adds the pods with this text to `items`, after they have gone on by STEP states.
find_pods() {
  local file states
  for file in /cluster/pods/*; do
    [[ -e $file ]] || continue
    mapfile -t states <"$file"
    if (($2 > 0 && ${#states[@]} > 1)); then
      states=("${states[@]:1}")
      printf '%s\n' "${states[@]}" >"$file"
    fi
    [[ ${states[0]} != '{'*"$1"* ]] || items+=("${states[0]}")
  done
}

find_files() {
  local file
  for file in "$1"/*; do [[ ! -e $file ]] || items+=("$(<"$file")"); done
}

# print_list KIND [PATH]: prints a page of `items`. Like the API's token for the next page, ours must be encoded in a path.
print_list() {
  local size from=0 next='' IFS=,
  load size /cluster/page-size 500
  [[ ${2:-} == *limit=* ]] || size=${#items[@]}
  [[ ! ${2:-} =~ continue=at%2B([0-9]+)$ ]] || from=${BASH_REMATCH[1]}
  [[ ${2:-} != *continue=* ]] || ((from > 0)) || fail 'Error from server (BadRequest): continue key is not valid'
  ((from + size >= ${#items[@]})) || next='"continue":"at+'$((from + size))'"'
  printf '{"kind":"%sList","metadata":{%s},"items":[%s]}\n' "$1" "$next" "${items[*]:from:size}"
}

# patch_node FOLDER PATCH
patch_node() {
  local rest=$2 value annotation='"kubeadm-ha/([a-z]+)":(null|"(([^"\\]|\\.)*)")(.*)'
  while [[ $rest =~ $annotation ]]; do
    rest=${BASH_REMATCH[5]}
    value=${BASH_REMATCH[3]//\\\"/\"}
    if [[ -n $value ]]; then
      printf %s "${value//\\\\/\\}" >"$1/kubeadm-ha-${BASH_REMATCH[1]}"
    elif [[ -e $1/kubeadm-ha-${BASH_REMATCH[1]} ]]; then
      rm "$1/kubeadm-ha-${BASH_REMATCH[1]}"
    fi
  done
  case $2 in
    *'"unschedulable":true'*) : >"$1/cordoned" ;;
    *'"unschedulable":null'*) rm -f "$1/cordoned" ;;
  esac
}

# evict_pod NAME < EVICTION
evict_pod() {
  local request pod file ready='' successor
  read -r request
  read -r pod <"/cluster/pods/$1"
  [[ $pod != gone ]] || not_found pods "$1"
  [[ $request =~ \"uid\":\"[^\"]*\" && $pod == *"${BASH_REMATCH[0]}"* ]] || fail 'Error from server (Conflict): Precondition failed: UID'
  if [[ -e /cluster/refused/$1 ]] && { [[ ! -e /cluster/refused/$1.times ]] || countdown "/cluster/refused/$1.times"; }; then
    fail "$(<"/cluster/refused/$1")"
  fi
  echo gone >"/cluster/pods/$1"
  for file in /cluster/pods/*; do
    read -r pod <"$file"
    [[ $pod != *'"status":"True"'* || $pod == *deletionTimestamp* ]] || ready+=" ${file##*/}"
  done
  echo "$1$ready" >>/cluster/evictions
  [[ -s /cluster/successors/$1 ]] || return 0
  mapfile -t successor <"/cluster/successors/$1"
  printf '%s\n' "${successor[@]:1}" >"/cluster/pods/${successor[0]}"
  : >"/cluster/successors/$1"
}

# answer_turn ARGUMENT...: ends this program if the request is one of a turn.
answer_turn() {
  local items=() node path=${3:-}
  [[ $* == @(get --raw|create --raw|patch node|delete node|get nodes -o json|get pods -A|get [A-Z])* ]] || return 0
  # Several nodes may be removed at the same time.
  if [[ -e /cluster/lock ]]; then exec 7</cluster/lock && flock 7; fi
  case $* in
    'get --raw /api/v1/nodes?'*limit=* | 'get nodes -o json')
      for node in /cluster/nodes/*; do [[ ! -d $node ]] || node_json "$node"; done
      print_list Node "$path"
      ;;
    'get --raw /api/v1/nodes/'*)
      has_node "${path##*/}" || not_found nodes "${path##*/}"
      node_json "/cluster/nodes/${path##*/}"
      echo "${items[0]}"
      ;;
    'patch node '*' --type merge -p '*)
      has_node "$3" || not_found nodes "$3"
      patch_node "/cluster/nodes/$3" "$7"
      ;;
    'get --raw /api/v1/'*'pods?'*limit=*)
      [[ $kubeconfig != */kubelet.conf ]] || fail 'Error from server (Forbidden): can only list/watch pods with spec.nodeName field selector'
      [[ ! $path =~ /namespaces/([^/]+)/ ]] || node='"namespace":"'${BASH_REMATCH[1]}'"'
      if [[ $path == *continue=* ]]; then find_pods "${node:-}" 0; else find_pods "${node:-}" 1; fi
      print_list Pod "$path"
      ;;
    'get pods -A --field-selector spec.nodeName='*' -o json')
      find_pods '"nodeName":"'"${5#*=}"'"' 1
      print_list Pod
      ;;
    'get --raw /api/v1/namespaces/'*/pods/*) head -n 1 "/cluster/pods/${path##*/}" ;;
    'create --raw '*'/eviction -f -') path=${path%/*} && evict_pod "${path##*/}" ;;
    'get --raw /api/v1/persistentvolumes?'*) find_files /cluster/volumes && print_list PersistentVolume "$path" ;;
    'get --raw /apis/policy/v1/'*poddisruptionbudgets*) find_files /cluster/budgets && print_list PodDisruptionBudget "$path" ;;
    'get --raw /apis/apps/v1/deployments?'*) find_files /cluster/owners/Deployment.apps && print_list Deployment "$path" ;;
    'get --raw /apis/apps/v1/statefulsets?'*) find_files /cluster/owners/StatefulSet.apps && print_list StatefulSet "$path" ;;
    'get --raw /apis/apps/v1/daemonsets?'*) find_files /cluster/owners/DaemonSet.apps && print_list DaemonSet "$path" ;;
    'get '[A-Z]*' --ignore-not-found -o json') show "/cluster/owners/$2" ;;
    *) return 0 ;;
  esac
  exit
}
