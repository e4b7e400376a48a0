# Fetches lists of the API for `kubeadm-ha status` and the metrics, with curl, which starts much faster than kubectl.
# Uses api/kube.sh (ADMIN_CONF, embedded), api/read-lists.jq (JQ_READ_LISTS), lib/lib.sh (LOG, PKI).

# The administrator's certificate and key, once load_credential has read them.
READ_CERTIFICATE='' READ_KEY=''

# load_credential: fails if this host has no administrator's kubeconfig. A caller that fetches in several subshells calls it first, so that
# the file is only decoded once.
load_credential() {
  [[ -f $ADMIN_CONF ]] || return 1
  [[ -n $READ_KEY ]] || READ_CERTIFICATE=$(embedded certificate "$ADMIN_CONF") READ_KEY=$(embedded key "$ADMIN_CONF")
}

# fetch_lists PATH...: prints all these lists, or "slow", or nothing. A path is asked of this host's API server, unless it is a whole URL.
# The key comes through a pipe and can only be read once, so all requests share one connection. `-A` sets another user agent, because the
# API server indents its answers for `curl`.
fetch_lists() {
  local found status=0
  load_credential || return 0
  # `timeout` exits with 124 when the time is up.
  found=$(timeout "${READ_SECONDS:-2}" curl -q -gsf -A kubeadm-ha --fail-early --compressed --cacert "$PKI/ca.crt" \
    --cert <(echo "$READ_CERTIFICATE") --key <(echo "$READ_KEY") "${@/#\//https://$ADDRESS:6443/}" || exit) || status=$?
  case $status in
    # Anything but JSON would end a jq that several readings share.
    0) [[ $found != '{'* ]] || printf '%s\n' "$found" ;;
    124) echo '"slow"' ;;
  esac
}

# evaluate_lists PROGRAM [JQ-OPTION...] < LISTS: runs a program of jq on what fetch_lists has printed, with the functions of read-lists.jq.
# It never fails.
evaluate_lists() {
  TZ=UTC jq -src "${@:2}" "$JQ_READ_LISTS $1" 2>>"$LOG" || true
}
