# The handling of packages that is the same on every family of Linux. The family's own file, debian.sh, does the installing.
# Uses lib/baseline.sh (add_to_baseline), lib/commands.sh (run_logged), lib/lib.sh (STATE).
# Uses os/debian.sh (install_packages, missing_packages).

# This file lists the packages that our steps have installed, one a line. The teardown removes them.
OUR_PACKAGES=$STATE/packages

# without_owning_packages COMMAND...: runs the command, and keeps the packages that it installs or downloads out of OUR_PACKAGES.
without_owning_packages() {
  local OUR_PACKAGES=/dev/null
  "$@"
}

# installed_by_us PACKAGE...: succeeds if our steps have installed at least one of these packages.
installed_by_us() {
  grep -qsxFf <(printf '%s\n' "$@") "$OUR_PACKAGES"
}

# install_without_start SERVICES NAME[=VERSION]...: installs packages, and keeps their services from starting with the package's own
# configuration. SERVICES are separated by spaces, and each has the name of its package.
install_without_start() {
  local service services package
  read -ra services <<<"$1"
  for service in "${services[@]}"; do
    [[ -z $(missing_packages "$service") ]] || run_logged systemctl mask --runtime "$service"
  done
  install_packages "${@:2}"
  for package in "${@:2}"; do add_to_baseline package "${package%%=*}"; done
  [[ -z $1 ]] || run_logged systemctl unmask --runtime "${services[@]}"
}

# present_containerd WANTED: prints the name of the installed package of containerd, or WANTED if neither is installed.
present_containerd() {
  local name
  for name in "$1" containerd containerd.io; do
    if [[ -z $(missing_packages "$name") ]]; then
      printf '%s' "$name"
      return
    fi
  done
  printf '%s' "$1"
}
