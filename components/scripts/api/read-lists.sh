# Fetches several lists of the API at the same time, with curl, which starts much faster than kubectl.
# Uses api/kube.sh (ADMIN_CONF, embedded), lib/lib.sh (LOG, PKI).

# read_lists READING FILTER PATH...: fetches these lists of the API, and prints what jq's FILTER makes of all their items. READING is the
# reading's name, such as `nodes`. Several calls share one jq, so the printing is deferred: each call only starts its requests, and adds
# its filter to the jq program in READINGS and its input to READ_INPUTS. read_together runs that program at its end.
read_lists() {
  local input
  # Outside of read_together, READINGS is not set, and the function calls itself through read_together.
  if [[ ! -v READINGS ]]; then
    read_together read_lists "$@"
    return
  fi
  # The answers arrive on a new file descriptor, which jq will read into a variable with the reading's name.
  exec {input}< <(fetch_lists "${@:3}")
  READ_INPUTS+=(--slurpfile "$1" "/dev/fd/$input")
  READINGS+=", (\$$1 | reading(\"$1\"; $2))"
}

# read_together COMMAND...: runs the command, whose calls of read_lists then send their requests at the same time. One jq evaluates all
# answers, because starting jq takes longer than a request.
read_together() {
  local READINGS=empty READ_INPUTS=() READ_CERTIFICATE READ_KEY
  [[ -f $ADMIN_CONF ]] || return 0
  READ_CERTIFICATE=$(embedded certificate "$ADMIN_CONF") READ_KEY=$(embedded key "$ADMIN_CONF")
  "$@"
  # `age` turns a time into the seconds since then. `reading` gets what fetch_lists has printed:
  # - For "slow", it prints {"slow": [NAME]}.
  # - For no answer, it prints nothing.
  # - Otherwise it gives the items of all lists to the filter. If the filter fails, it prints nothing.
  TZ=UTC jq -nrc "${READ_INPUTS[@]}" 'def age: if . then now - (.[:19] + "Z" | fromdate) | floor else null end;
    def reading($name; filter): if . == ["slow"] then {slow: [$name]} else select(. != []) | (try [[.[].items[]] | filter] catch [])[] end;
    '"$READINGS" 2>>"$LOG" || true
}

# fetch_lists PATH...: prints all these lists, or "slow", or nothing. The key comes through a pipe and can only be read once, so all
# requests share one connection. `-A` sets another user agent, because the API server indents its answers for `curl`.
fetch_lists() {
  local found status=0
  # Each path gets the server's URL in front. `timeout` exits with 124 when the time is up.
  found=$(timeout "${READ_SECONDS:-2}" curl -q -gsf -A kubeadm-ha --fail-early --compressed --cacert "$PKI/ca.crt" --cert <(echo "$READ_CERTIFICATE") \
    --key <(echo "$READ_KEY") "${@/#/${SERVER:-https://$ADDRESS:6443}}" || exit) || status=$?
  case $status in
    # Anything but JSON would end the jq that all readings share.
    0) [[ $found != '{'* ]] || printf '%s\n' "$found" ;;
    124) echo '"slow"' ;;
  esac
}
