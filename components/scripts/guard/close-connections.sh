# What both kinds of guards do with the open connections of the user CLIENT_UID.

# close_connections ADDRESS:PORT: a client that only waits, as a watch does for minutes, would not notice that its server is out.
# ss cannot select by user, and shows no user for root. Each connection takes seven words of a filter, whose first term matches nothing.
close_connections() {
  ss -Hnte dst "$1" | awk -v wanted="$CLIENT_UID" '
    (match($0, / uid:[0-9]+/) ? substr($0, RSTART + 5, RLENGTH - 5) : 0) == wanted { print "or ( src", $4, "dst", $5, ")" }' |
    xargs --no-run-if-empty --max-args 700 ss --kill -Hnt dst 255.255.255.255:1 >/dev/null
}
