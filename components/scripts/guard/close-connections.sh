# Closes a user's open connections to a server. Both guard.sh and node-guard.sh need that, because a client that only waits, as a watch
# does for minutes, would not notice that its server has failed.

# close_connections UID ADDRESS:PORT: kills this user's connections to this server. ss cannot select by user, so this takes two calls:
# 1. The first ss lists the connections, and awk prints `or ( src A dst B )` for each one of that user. A line without `uid:` is root's.
# 2. The second ss kills what matches these terms. Its filter begins with a term that matches nothing, so that the first `or` is valid.
#    xargs passes at most 700 words at a time, which are 100 whole terms.
# A kernel without CONFIG_INET_DIAG_DESTROY cannot close connections. The rule of guard.sh then resets a connection when the client next
# sends something.
close_connections() {
  ss -Hnte dst "$2" | awk -v wanted="$1" '
    (match($0, / uid:[0-9]+/) ? substr($0, RSTART + 5, RLENGTH - 5) : 0) == wanted { print "or ( src", $4, "dst", $5, ")" }' |
    xargs --no-run-if-empty --max-args 700 ss --kill -Hnt dst 255.255.255.255:1 >/dev/null
}
