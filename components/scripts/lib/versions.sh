# Compares versions such as 1.37.2.
# Uses lib/lib.sh (as_number).

# older VERSION OTHER: succeeds if VERSION is older than OTHER.
older() {
  [[ $1 != "$2" && $(printf '%s\n' "$1" "$2" | sort -V | head -n 1) == "$1" ]]
}

# minor_of VERSION: prints 37 for 1.37.2.
minor_of() {
  local rest=${1#*.}
  as_number "${rest%%.*}"
}

# later_minor VERSION OTHER: succeeds if VERSION has a higher minor version than OTHER.
later_minor() {
  [[ -n $1 ]] && (($(minor_of "$1") > $(minor_of "$2")))
}

# lowest_etcd_before MINOR: prints the oldest release of etcd from which its upgrade guides allow an upgrade to 3.MINOR.
lowest_etcd_before() {
  case $1 in
    6) printf 3.5.32 ;;
    7) printf 3.6.11 ;;
    # Whatever a later guide will say, etcd never skips a minor version.
    *) printf '3.%d.0' $(($(as_number "$1") - 1)) ;;
  esac
}
