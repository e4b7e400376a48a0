# Checks of addresses: whether this host has one, and whether something listens there.

# has_address ADDRESS: succeeds if an interface of this host has the IPv4 address.
has_address() {
  [[ -n $(ip -4 -oneline address show to "$1") ]]
}

# tcp_open HOST PORT: succeeds if the port accepts a connection.
tcp_open() {
  # shellcheck disable=SC2016 # expanded by the inner shell
  timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2" 2>/dev/null
}

# is_silent HOST PORT: succeeds if there is no answer, not even a refusal. Then the host is down, or a firewall drops the packets.
is_silent() {
  local said
  # shellcheck disable=SC2016 # expanded by the inner shell
  said=$(timeout 3 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2" 2>&1) && return 1
  [[ $said != *refused* ]]
}
