# Closes the open connections that the user CLIENT_UID has to a server. Both guard.sh and node-guard.sh end with this file. They need it
# because a client that only waits, as a watch does for minutes, would not notice that its server has failed.

# close_connections ADDRESS:PORT: lists that user's connections, and kills them with a filter that names each, because ss cannot select by
# user. ss shows no user for root. Each connection takes seven words of the filter, so 700 words never split one. The filter's first term
# matches nothing, and is only there for the first `or`.
# A kernel without CONFIG_INET_DIAG_DESTROY cannot close connections. The rule of guard.sh then resets a connection when the client next
# sends something.
close_connections() {
  ss -Hnte dst "$1" | awk -v wanted="$CLIENT_UID" '
    (match($0, / uid:[0-9]+/) ? substr($0, RSTART + 5, RLENGTH - 5) : 0) == wanted { print "or ( src", $4, "dst", $5, ")" }' |
    xargs --no-run-if-empty --max-args 700 ss --kill -Hnt dst 255.255.255.255:1 >/dev/null
}
