# The first step of `kubeadm-ha convert` on each node. It changes nothing, and prints what it finds as lines `KIND VALUE`:
# - `part NAME`: a part that must be converted, which is `containerd`, `kubernetes` or `keys`.
# - `obstacle WHAT<tab>FIX`: a reason why the node cannot be converted.
# - `outdated TEXT`: why the distribution's containerd is too old.
# - `missing PROGRAM`: a program that the conversion needs, and `package NAME`: an installed package of containerd.
# - `timer UNIT`: kubespray's timer that renews certificates.
# - `begun NODE`: this node's conversion was interrupted.
# KEYS_FOLDER is the directory from which the cluster's keys are to be copied, or empty if they stay. parts_to_convert depends on it.
# Uses containerd/containerd-version.sh (CONTAINERD_TOML), conversion/conversion.sh (BEGUN).
# Uses conversion/layout.sh (arguments_of, containerd_too_old, kubelet_argument, missing_programs, parts_to_convert, programs_named).
# Uses conversion/layout.sh (running_containerd_version), inspection/services.sh (RENEWAL_TIMER, has_renewal_timer).
# Uses lib/commands.sh (RUN_AGAIN), lib/lib.sh (WITHOUT_LOCK, die, owner), lib/versions.sh (older).
# Uses os/debian.sh (distributions_containerd, is_installed, is_supported_system, newest_offered, package_of, supported_systems).
: "${HOST_NAME:?}" "${KEYS_FOLDER?}"
# The step takes no lock and writes no log, so that it leaves nothing on the host.
export WITHOUT_LOCK=yes

main() {
  local name
  [[ $(owner) =~ ^(released-|$) ]] ||
    die "a stack of kubeadm-ha manages this host" "change the cluster with its stack file; for another endpoint, see kubeadm-ha/docs/operate/endpoint.md"
  # An interrupted conversion leaves the file BEGUN, whose first line is the Node's name. It continues as it was prepared, without checks.
  if [[ -f $BEGUN ]]; then
    echo "begun $(head -n 1 "$BEGUN")"
    return
  fi
  check_host
  for name in containerd kubelet; do
    # The other checks read the running services.
    if ! systemctl is-active -q "$name"; then
      obstacle "the service $name does not run" "start it, then $RUN_AGAIN"
      return
    fi
  done
  for name in $(parts_to_convert); do
    case $name in
      containerd) check_containerd_arguments && compare_containerd ;;
      kubernetes)
        check_kubelet_arguments
        if has_renewal_timer; then echo "timer $RENEWAL_TIMER"; fi
        ;;
    esac
    echo "part $name"
  done
  missing_programs | sed 's/^/missing /'
  for name in containerd containerd.io; do
    if is_installed "$name"; then echo "package $name"; fi
  done
}

# obstacle WHAT FIX: prints a reason why the node cannot be converted, with its fix.
obstacle() {
  printf 'obstacle %s\t%s\n' "$1" "$2"
}

# compare_containerd: prints `outdated` if the distribution's package has an older minor version than the running containerd.
compare_containerd() {
  local present offered
  present=$(running_containerd_version)
  offered=$(newest_offered containerd)
  # If apt offers no containerd, our own list may know which version this system has.
  offered=${offered:-$(distributions_containerd "$(this_system)")}
  if [[ -n $offered ]] && older "$offered" "${present%.*}"; then echo "outdated $(containerd_too_old containerd "$offered" "$present")"; fi
}

# this_system: prints the distribution and its version, such as `debian 12`.
this_system() {
  # shellcheck disable=SC1091
  (. /etc/os-release && echo "$ID ${VERSION_ID:-}")
}

# check_host: prints an obstacle for an unsupported system, a missing ctr, and each program that comes from a conflicting package.
check_host() {
  local system name file
  system=$(this_system)
  is_supported_system "$system" || obstacle "the host runs $system" "replace it by a host with one of these systems: $(supported_systems)"
  command -v ctr >/dev/null || obstacle "ctr is not in root's PATH" "link the ctr of containerd's archive into /usr/local/bin, then $RUN_AGAIN"
  for file in $(programs_named containerd) $(programs_named kubelet kubeadm kubectl); do
    name=$(package_of "$file")
    # A program may belong to no package, to the package of its own name, or to containerd.io. Another package would conflict with ours.
    [[ -z $name || ${name%.io} == "${file##*/}" ]] ||
      obstacle "$file comes from the package $name" "replace that package by the package ${file##*/}, then $RUN_AGAIN"
  done
}

# check_containerd_arguments: prints an obstacle if containerd runs with arguments, which the package's unit would drop.
check_containerd_arguments() {
  local names
  # sed keeps the names of all arguments, except for one that names the usual configuration file.
  names=$(arguments_of containerd | sed -E "\#^(-c|--config)=$CONTAINERD_TOML\$#d; s/=.*//" | paste -sd ' ')
  [[ -z $names ]] || obstacle "containerd runs with arguments that the package's unit lacks: $names" \
    "move these settings into $CONTAINERD_TOML, remove the arguments from the unit, and restart containerd; then $RUN_AGAIN"
}

# check_kubelet_arguments: prints an obstacle if the kubelet's arguments cannot be carried over into the files that kubeadm uses.
check_kubelet_arguments() {
  local names
  [[ -f $(kubelet_argument config) && $(kubelet_argument kubeconfig) == /etc/kubernetes/kubelet.conf ]] ||
    obstacle "the kubelet does not run with a --config file and --kubeconfig=/etc/kubernetes/kubelet.conf" \
      "give it both in the files that \`systemctl cat kubelet\` names, and restart it; then $RUN_AGAIN"
  # sed keeps the names of the arguments that have a space, a quote or a backslash.
  names=$(arguments_of kubelet | sed -nE "/[[:space:]\"'\\\\]/s/=.*//p" | paste -sd ' ')
  [[ -z $names ]] || obstacle "kubeadm's file for the kubelet's arguments cannot have the spaces, quotes or backslashes of $names" \
    "move these settings into $(kubelet_argument config), and restart the kubelet; then $RUN_AGAIN"
}
