# Prints a line `NAME ADDRESS` for each IPv4 address that these names have on this host. NAMES are separated by spaces.
: "${HOST_NAME:?}" "${NAMES:?}"

main() {
  local names name
  read -ra names <<<"$NAMES"
  for name in "${names[@]}"; do
    getent ahostsv4 "$name" | awk -v name="$name" '$2 == "STREAM" { print name, $1 }'
  done
}
