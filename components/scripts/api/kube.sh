# Runs kubectl with this host's credential, and asks API servers whether they answer.
# Uses lib/commands.sh (RUN_AGAIN, run_logged), lib/lib.sh (LOG, PKI, STATE, die, is_worker), lib/paths.sh (KUBELET_CONF).
# Uses lib/wait.sh (wait_until, waited).

# The administrator's kubeconfig. It is empty on a worker, which uses its kubelet's.
# Exception for ADMIN_CONF: all requests of a step use it, and a step on a host that is not ours, or not yet, must name another one.
ADMIN_CONF=$STATE/admin.conf
if is_worker; then ADMIN_CONF=''; fi
# This pattern matches the errors of API servers that are starting or stopping, and of load balancers in front of them. nginx has no health
# check that would keep requests away from such a server. `orbidden` matches both Forbidden and forbidden.
UNREADY='orbidden|authorized|credentials|unable to handle|was refused|reset by|EOF|GOAWAY|handshake'
# Errors that match this pattern are not retried, even if they match UNREADY too. See with_final_errors.
FINAL_ERRORS='^$'
# A scratch file for the errors of a request, where a variable cannot take them.
ERROR_FILE=/run/kubeadm-ha/answer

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
    if [[ ! $said =~ $UNREADY || $said =~ $FINAL_ERRORS ]] || ((SECONDS - begin >= 20)); then
      printf '%s\n' "$said" >&2
      return 1
    fi
    sleep 0.3
  done
  waited "${begin:-$SECONDS}" "an API server"
  [[ -z $said ]] || printf '%s\n' "$said" >&2
}

# with_final_errors PATTERN COMMAND...: runs the command, whose requests are not retried after an error that matches.
with_final_errors() {
  local FINAL_ERRORS=$1
  "${@:2}"
}

# without_retrying_forbidden COMMAND...: runs a command that asks whether something is forbidden. Any other error of UNREADY is still
# retried, also if it comes together with such an answer.
without_retrying_forbidden() {
  local UNREADY=${UNREADY/orbidden|/}
  "$@"
}

# kube ARGUMENTS...: runs kubectl with this host's credential. components/render/kubernetes/addonParameters.ts grants a kubelet's further rights.
kube() {
  retry_api kubectl --kubeconfig "${ADMIN_CONF:-$KUBELET_CONF}" --request-timeout=20s "$@"
}

# api_answers HOST:PORT PATH [CURL-OPTION...]: succeeds if an API server with this cluster's CA answers with the status 200.
api_answers() {
  api_answers_with_ca "$PKI/ca.crt" "$@"
}

# api_answers_with_ca CA-FILE HOST:PORT PATH [CURL-OPTION...]: does the same with this CA. The option `-m SECONDS` sets another time limit.
api_answers_with_ca() {
  [[ $(curl -s -o /dev/null -m 3 -w '%{http_code}' --cacert "$1" "${@:4}" "https://$2$3") == 200 ]]
}

# embedded certificate|key KUBECONFIG: prints the client certificate or the key that is embedded in the kubeconfig.
embedded() {
  sed -n "s/^ *client-$1-data: //p" "$2" 2>>"$LOG" | base64 -d 2>>"$LOG"
}

# apply_objects MANIFEST: uses a server-side apply, which removes the fields that an earlier manifest had and this one lacks.
apply_objects() {
  run_logged kube apply --server-side --force-conflicts --field-manager=kubeadm-ha -f - <<<"$1"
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

# own_api_server: prints the URL of this host's API server, with the address from its static pod's manifest.
own_api_server() {
  sed -n 's|.*--advertise-address=\([0-9.]*\).*|https://\1:6443|p' /etc/kubernetes/manifests/kube-apiserver.yaml 2>/dev/null
}
