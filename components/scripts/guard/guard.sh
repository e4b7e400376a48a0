# A guard is a small service that keeps one client program away from sick servers, for example an API server from a hanging etcd member.
# Each second it checks the servers' health. A server that fails FALL times in a row is "out": nftables resets the client's connections to
# it, and the client uses the other servers by itself (docs/develop/design.md#the-guards).
# This is a program of its own, without the shared scripts. It has no `set -e`, because it must outlive every failed command.
# `guardProgram` in bundle.ts puts the settings in front of it. GUARD is the guard's name, and the client runs as CLIENT_USER. SERVERS has a
# line `NAME ADDRESS` for each server. A health check asks PORT for HEALTH_PATH, with curl's TLS_OPTIONS, and may take TIMEOUT seconds.
# The guard of etcd has a second job: it takes out this host's API server (OWN_NAME, OWN_ADDRESS) if that has lost etcd. Only this guard
# gets those two settings, the load balancer's address (ENDPOINT), and the API servers' CA (API_CA).
# With MEMBER_URL, the guard of the API servers also asks the stacked etcd member beside each of them, with the keys in MEMBER_PKI.
# Uses guard/close-connections.sh (close_connections).
: "${GUARD:?}" "${CLIENT_USER:?}" "${SERVERS:?}" "${PORT:?}" "${HEALTH_PATH:?}" "${TLS_OPTIONS:?}" "${TIMEOUT:?}" "${FALL:?}"
: "${HOLD_FILE:=}" "${OWN_NAME:=}" "${OWN_ADDRESS:=}" "${ENDPOINT:=}" "${API_CA:=}" "${MEMBER_URL:=}" "${MEMBER_PKI:=}"

TABLE="ip kubeadm-ha-guard-$GUARD"
# These maps have, for each server's name: its address (ADDRESSES), its last answer (ANSWERS), an `x` for each failure in a row (FAILURES),
# and why it is out (OUT).
declare -A ADDRESSES=() ANSWERS=() FAILURES=() OUT=()
# RECOVERING marks the servers that are out, and have given one good answer.
declare -A RECOVERING=()
# LOGGED marks the servers whose fault is in the log, until their next good answer. `kubeadm-ha status` counts each fault there once.
declare -A LOGGED=()
# IS_BUSY says whether a good answer of this round has taken more than half a second, as in an overload.
IS_BUSY=no
# REQUESTS collects curl's arguments for the requests of this round.
REQUESTS=()

while read -r name address; do ADDRESSES[$name]=$address; done <<<"${SERVERS%$'\n'}"
# NAMES lists only the guarded servers. This host's API server is added to ADDRESSES afterwards, so that the same rules can block it.
NAMES=("${!ADDRESSES[@]}")
[[ -z $OWN_NAME ]] || ADDRESSES[$OWN_NAME]=$OWN_ADDRESS
CLIENT_UID=$(id -u "$CLIENT_USER") || exit

main() {
  local pause
  while true; do
    # The pause runs beside the round, so a quick round takes one second in all.
    sleep 1 &
    pause=$!
    play_round
    wait "$pause"
  done
}

# play_round: asks all servers once, updates the rules, and logs which servers were taken out or are back.
play_round() {
  # `before` has the names that were out before this round, each between spaces. It is two spaces if there were none.
  local before=" ${!OUT[*]} " name
  ask_servers
  apply_hold
  apply_members
  judge_servers
  log_lost_servers
  [[ -z $OWN_NAME ]] || judge_own_api_server
  # If no server was out before and none is now, there are no rules to renew.
  [[ $before != "  " || ${#OUT[@]} != 0 ]] || return 0
  load_rules
  for name in "${!OUT[@]}"; do
    [[ $before != *" $name "* ]] || continue
    echo "$name is taken out${LOGGED[$name]:+ again}: ${OUT[$name]}"
    [[ $name != "$OWN_NAME" ]] || continue
    LOGGED[$name]=yes
    close_connections "$CLIENT_UID" "${ADDRESSES[$name]}:$PORT"
  done
  for name in $before; do [[ -n ${OUT[$name]:-} ]] || echo "$name is back"; done
}

# log_lost_servers: names the servers that go away while none is healthy. Without quorum, Kubernetes records nothing of them.
log_lost_servers() {
  local name
  for name in "${NAMES[@]}"; do
    if [[ ${ANSWERS[$name]:-} == healthy ]]; then
      unset 'LOGGED[$name]'
    elif [[ ${ANSWERS[$name]:-} == unreachable && -z ${LOGGED[$name]:-} ]] && ! any_healthy; then
      echo "$name does not answer: it stays in use, because no server is healthy"
      LOGGED[$name]=yes
    fi
  done
}

# ask_servers: sets ANSWERS, with one call of curl. If the previous round found no healthy server, the guard of etcd also asks this host's
# API server and the endpoint, for judge_own_api_server.
ask_servers() {
  local name status code connected seconds
  REQUESTS=()
  # shellcheck disable=SC2086 # TLS_OPTIONS has several words
  for name in "${NAMES[@]}"; do add_request "$name" "https://${ADDRESSES[$name]}:$PORT$HEALTH_PATH" $TLS_OPTIONS; done
  for name in ${MEMBER_URL:+"${NAMES[@]}"}; do
    add_request "${name}_member" "${MEMBER_URL/ADDRESS/${ADDRESSES[$name]}}" --cacert "$MEMBER_PKI/ca.crt" \
      --cert "$MEMBER_PKI/healthcheck-client.crt" --key "$MEMBER_PKI/healthcheck-client.key"
  done
  if [[ -n $OWN_NAME && ${#ANSWERS[@]} != 0 ]] && ! any_healthy; then
    add_request "$OWN_NAME" "https://$OWN_ADDRESS:6443/readyz" --cacert "$API_CA"
    # The endpoint is asked three times, because the load balancer may pick this host's API server. _1 to _3 cannot be names of hosts.
    for name in _1 _2 _3; do add_request "$name" "https://$ENDPOINT/readyz" --cacert "$API_CA"; done
  fi
  ANSWERS=() IS_BUSY=no
  # `status` is curl's exit code: 7 if it cannot connect, and 28 for a timeout. `code` is the HTTP status, or 000 without an answer.
  # `connected` is 0 if the timeout came before a connection. `${REQUESTS[@]:1}` drops the first request's `--next`.
  while read -r name status code connected seconds; do
    [[ $code != 200 || $seconds == 0.[0-4]* ]] || IS_BUSY=yes
    case "$status $code $connected" in
      "0 200 "*) ANSWERS[$name]=healthy ;;
      "0 "*) ANSWERS[$name]=unhealthy ;;
      "7 "* | "28 000 0") ANSWERS[$name]=unreachable ;;
      "28 "*) ANSWERS[$name]=silent ;;
      # While keys are rotated, the running client may trust other certificates than curl does. So a TLS error is no failure.
      *) ANSWERS[$name]=unknown ;;
    esac
  done < <(curl --disable --no-progress-meter --parallel --parallel-immediate "${REQUESTS[@]:1}" 2>/dev/null)
}

# add_request NAME URL OPTION...: adds curl's arguments for one request to REQUESTS.
add_request() {
  REQUESTS+=(--next --http1.1 --noproxy '*' --max-time "$TIMEOUT" --output /dev/null "${@:3}")
  REQUESTS+=(--write-out "$1 %{exitcode} %{http_code} %{num_connects} %{time_total}\n" "$2")
}

# apply_hold: lets a kubeadm-ha command keep a server out for a while. The command writes the line `NAME DEADLINE` into HOLD_FILE. Until the
# host's uptime reaches DEADLINE, in seconds, that server's answer is replaced with `held`.
apply_hold() {
  local name deadline uptime
  [[ -n $HOLD_FILE ]] && read -r name deadline 2>/dev/null <"$HOLD_FILE" || return 0
  read -r uptime _ </proc/uptime
  # Both times lose their fractions, and all but digits, because arithmetic would run a command in the text. The 0 covers an empty deadline.
  uptime=${uptime%.*} deadline=0${deadline%.*}
  if [[ -n $name && -n ${ANSWERS[$name]:-} ]] && ((${uptime//[^0-9]/} < 10#${deadline//[^0-9]/})); then ANSWERS[$name]=held; fi
}

# apply_members: replaces a server's answer with `sick-member` if its member fails while another member is healthy.
apply_members() {
  local name members=''
  for name in "${NAMES[@]}"; do members+=" ${ANSWERS[${name}_member]:-}"; done
  [[ $members == *" healthy"* ]] || return 0
  for name in "${NAMES[@]}"; do
    [[ ${ANSWERS[$name]:-} == unreachable || ${ANSWERS[${name}_member]:-unknown} == @(healthy|unknown) ]] || ANSWERS[$name]=sick-member
  done
}

any_healthy() {
  local name
  for name in "${NAMES[@]}"; do [[ ${ANSWERS[$name]:-} != healthy ]] || return 0; done
  return 1
}

# judge_servers: updates OUT from the answers. A failure only counts while another server is healthy, so an election or a loss of quorum
# takes nothing out.
judge_servers() {
  local name has_server=no
  if ! any_healthy; then
    for name in "${NAMES[@]}"; do take_back "$name"; done
    return
  fi
  # `has_server` says whether the client has a healthy server that is not out.
  for name in "${NAMES[@]}"; do
    if [[ ${ANSWERS[$name]:-} == healthy && -z ${OUT[$name]:-} ]]; then has_server=yes; fi
  done
  for name in "${NAMES[@]}"; do
    case ${ANSWERS[$name]:-unknown} in
      unknown) take_back "$name" ;;
      held) OUT[$name]=held ;;
      # A server returns with its second good answer, or at once if the client has no other.
      healthy) if [[ -n ${OUT[$name]:-} && -z ${RECOVERING[$name]:-} && $has_server == yes ]]; then RECOVERING[$name]=yes; else take_back "$name"; fi ;;
      # No cached answer is behind this failure, so two of them are enough.
      sick-member) count_failure "$name" "unhealthy" 2 ;;
      *) count_failure "$name" "${ANSWERS[$name]}" "$FALL" ;;
    esac
  done
}

# judge_own_api_server: takes this host's API server out if it has lost etcd while other API servers work. The load balancers cannot notice
# that, because their health check ignores an external etcd.
judge_own_api_server() {
  # _1, _2 and _3 are the three requests to the endpoint (ask_servers).
  local others=" ${ANSWERS[_1]:-} ${ANSWERS[_2]:-} ${ANSWERS[_3]:-} "
  if ! any_healthy && [[ $others == *" healthy "* && ${ANSWERS[$OWN_NAME]:-} == @(unhealthy|silent|unreachable) ]]; then
    count_failure "$OWN_NAME" no-etcd "$FALL"
  else
    take_back "$OWN_NAME"
  fi
}

# count_failure NAME REASON LIMIT: counts a failure of this server, and takes it out at the LIMIT-th in a row. In an overload the limit is
# six, because servers then fail a few checks by chance.
count_failure() {
  unset 'RECOVERING[$1]'
  [[ -n ${OUT[$1]:-} ]] || FAILURES[$1]+=x
  local failures=${FAILURES[$1]:-} limit=${3//[^0-9]/}
  [[ $IS_BUSY == no ]] || limit=6
  if [[ -n ${OUT[$1]:-} ]] || ((${#failures} >= limit)); then OUT[$1]=$2; fi
}

# take_back NAME: lets the client use this server again, and forgets its failures.
take_back() {
  unset 'OUT[$1]' 'FAILURES[$1]' 'RECOVERING[$1]'
}

# load_rules: replaces the nftables table in one transaction. The table only exists while a server is out. Its set `out` has the blocked
# addresses, each with a comment from which `kubeadm-ha status` reads the reason. An address expires unless a later round renews it, so a
# guard that has died blocks nothing. The set is declared with `typeof`, because `type` crashes the nft of older kube-proxy images.
load_rules() {
  local name
  {
    # The table is created before it is deleted, because it may not exist. The `exit` only ends this side of the pipe.
    printf '%s\n' "table $TABLE" "delete table $TABLE"
    [[ ${#OUT[@]} != 0 ]] || exit 0
    echo "table $TABLE {
      set out { typeof ip daddr; flags timeout; }
      chain output {
        type filter hook output priority filter;
        ip daddr @out tcp dport $PORT meta skuid $CLIENT_UID reject with tcp reset
      }"
    # These two chains block this host's API server. Root (our steps) and the guard's own user, which must see it recover, still reach it.
    [[ -z $OWN_NAME ]] || echo "chain from_others {
        type filter hook input priority filter;
        ip daddr @out tcp dport 6443 iif != lo reject with tcp reset
      }
      chain from_this_host {
        type filter hook output priority filter;
        ip daddr @out tcp dport 6443 meta skuid != 0 meta skuid != $EUID reject with tcp reset
      }"
    echo "}"
    for name in "${!OUT[@]}"; do
      echo "add element $TABLE out { ${ADDRESSES[$name]} timeout $((TIMEOUT + 4))s comment \"$name ${OUT[$name]}\" }"
    done
  } | nft --file -
}
