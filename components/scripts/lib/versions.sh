# Comparing versions such as 1.37.2.

# older VERSION OTHER
older() {
  [[ $1 != "$2" && $(printf '%s\n' "$1" "$2" | sort -V | head -n 1) == "$1" ]]
}

minor_of() {
  local rest=${1#*.}
  printf '%s' "${rest%%.*}"
}

# lowest_etcd_before MINOR: the release of the minor version before it from which upgrades are safe (etcd's upgrade guides).
lowest_etcd_before() {
  case $1 in
    6) printf 3.5.32 ;;
    7) printf 3.6.11 ;;
    *) printf 3.0.0 ;;
  esac
}
