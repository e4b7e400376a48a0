# Follows the cluster's roster, which tells a control plane node, an etcd host or a load balancer whether the cluster has gone on without
# it (docs/develop/design.md#standing-down). systemd loads this file alone every ten seconds, so it uses no other script.
# A roster has the lines `revision NUMBER`, `restore ID`, `server HOST:PORT`, `member DIGEST` and, last of all, `cluster DIGEST`.

ROSTER_NAME=kubeadm-ha-roster
ROSTER_PATH=/api/v1/namespaces/kube-system/configmaps/$ROSTER_NAME
# This is the newest roster that the host has seen.
KNOWN_ROSTER=/var/lib/kubeadm-ha/roster
ROSTER_ANSWERS=/run/kubeadm-ha-roster
ROSTER_CA=/var/lib/kubeadm-ha/pki/roster-ca.crt
# While this file exists, systemd starts none of the host's services. It has the cause: `removed` or `restored`.
STOOD_DOWN=/var/lib/kubeadm-ha/stood-down
# This file says that the services have been stopped since the last boot.
SERVICES_STOPPED=/run/kubeadm-ha-stood-down

# roster_digest CLUSTER-ID [NAME IDENTITY]: prints what stands for the cluster, or for one of its machines, in a roster that anybody can read.
roster_digest() {
  sha256sum <<<"$*" | cut -c 1-32
}

# must_stand_down CLUSTER MEMBER SERVERS: follows the roster, and succeeds if the host's services have yet to be stopped.
must_stand_down() {
  follow_roster "$@"
  [[ -e $STOOD_DOWN && ! -e $SERVICES_STOPPED ]]
}

# follow_roster CLUSTER MEMBER SERVERS: keeps the newest roster that an API server shows, and writes STOOD_DOWN if it has dropped the host.
# Only a host that was on the previous roster can be dropped, so a host that joins or is taken back is safe until a run has listed it.
follow_roster() {
  local known='' servers newest cause=removed
  [[ ! -f $KNOWN_ROSTER ]] || known=$(<"$KNOWN_ROSTER")
  servers=$(roster_field server "$known")
  is_listed "$2" "$known" || servers+=" $3"
  newest=$(newest_roster "$1" "$known" "$servers")
  [[ $newest != "$known" ]] || return 0
  if is_listed "$2" "$known" && ! is_listed "$2" "$newest"; then
    [[ $(roster_field restore "$newest") == "$(roster_field restore "$known")" ]] || cause=restored
    store_durably "$STOOD_DOWN" "$cause" || return
  fi
  store_durably "$KNOWN_ROSTER" "$newest"
}

# newest_roster CLUSTER ROSTER SERVERS: prints the roster with the highest revision, among the given one and those of the servers. A restore
# raises etcd's revision above all that the old data can reach, so the later restore wins.
newest_roster() {
  local newest=$2 answer roster revision highest
  rm -rf "$ROSTER_ANSWERS"
  mkdir -m 0700 "$ROSTER_ANSWERS"
  ask_for_rosters "$3"
  for answer in "$ROSTER_ANSWERS"/*; do
    [[ -f $answer ]] || continue
    roster=$(sed -nE 's/^    ((revision|restore|server|member|cluster) [A-Za-z0-9.:-]+)$/\1/p' "$answer")
    # An answer that was cut off lacks the last line.
    [[ $roster == *$'\n'"cluster $1" ]] || continue
    revision=$(roster_field revision "$roster") highest=$(roster_field revision "$newest")
    if ((${revision//[^0-9]/} + 0 > ${highest//[^0-9]/} + 0)); then newest=$roster; fi
  done
  rm -rf "$ROSTER_ANSWERS"
  printf '%s\n' "$newest"
}

# ask_for_rosters SERVERS: asks all servers at once, for two seconds, and writes a file for each answer. `--capath` keeps curl from
# trusting the system's CAs too. With `resourceVersion=0`, an API server answers from its cache, and needs no quorum.
ask_for_rosters() {
  local servers
  servers=$(tr -s ' \n' '\n' <<<"$1" | sort -u | grep . | paste -sd ,)
  timeout 3 curl --disable --silent --fail --noproxy '*' --parallel --parallel-immediate --max-time 2 --cacert "$ROSTER_CA" \
    --capath /nonexistent --header 'Accept: application/yaml' --output "$ROSTER_ANSWERS/#1" \
    "https://{$servers}$ROSTER_PATH?resourceVersion=0" 2>/dev/null || true
}

# roster_field FIELD ROSTER: prints the value of each line that begins with the field.
roster_field() {
  local field value
  while read -r field value; do
    [[ $field != "$1" ]] || printf '%s\n' "$value"
  done <<<"$2"
}

# is_listed MEMBER ROSTER
is_listed() {
  [[ $2 == *$'\n'"member $1"$'\n'* ]]
}

# store_durably FILE TEXT
store_durably() {
  printf '%s\n' "$2" >"$1.new" && sync -d "$1.new" && mv -f "$1.new" "$1" && sync -d "${1%/*}"
}
