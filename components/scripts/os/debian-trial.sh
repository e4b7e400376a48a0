# Tries out what apt would get from a package source, without changing the host: all that apt writes goes into a temporary directory. The
# step read-route uses this for `kubeadm-ha plan --live`. This file is sent along with that step, and is not installed on the hosts.
# Uses os/debian-repositories.sh (apt_copy_host_sources, apt_docker_repository, apt_write_entries, has_package_mirror).
# Uses os/debian.sh (missing_packages), os/packages.sh (present_containerd).

# download_trial_lists DIRECTORY ENTRIES MIRROR-KEY [own]: downloads the package lists of ENTRIES, which are lines `deb …`. With `own` it
# adds the host's own sources, as the step `prepare` does. It prints each of apt's errors as a line `source MESSAGE`.
download_trial_lists() {
  local folder=$1 entries=$2 key=$3 adds_host_sources=${4:-}
  mkdir -p "$folder"/{lists,archives}/partial
  chmod 0755 "$folder"
  # The mirror's entry, which has `signed-by`, is checked with the given key, because the host's copy of that key may be old. The other
  # entries are marked as trusted, because only a real run fetches their keys.
  printf '%s\n' "$key" >"$folder/key.asc"
  entries=$(sed -E "s|signed-by=[^]]*|signed-by=$folder/key.asc|; s/^deb ([^[])/deb [trusted=yes] \1/" <<<"$entries")
  apt_write_entries "$folder/sources" "$entries"$'\n'
  if [[ -n $adds_host_sources ]] && ! has_package_mirror; then apt_copy_host_sources "$folder/sources"; fi
  # The host's apt hooks are left out, because they would take this update for an update of the host's own lists.
  printf '#clear APT::Update::%s;\n' Pre-Invoke Post-Invoke Post-Invoke-Success >"$folder/apt.conf"
  apt_in_trial "$folder" apt-get -q -o Acquire::Retries=1 -o Acquire::http::Timeout=20 update --error-on=any >"$folder/said" 2>&1 && return
  # The update has failed, and its first two errors have the cause. The directory's name is removed, so that the same error reads the same
  # on all hosts.
  sed -nE "/Some index files/d; s|$folder/||g; s/^(E: |W: (GPG|OpenPGP))/source \2/p" "$folder/said" | sed -n 1,2p | cut -c 1-400
}

# apt_in_trial DIRECTORY apt-get|apt-cache ARGUMENT...: runs the program with the sources, lists and cache of the directory.
apt_in_trial() {
  local folder=$1
  "$2" -c "$folder/apt.conf" -o Dir::Etc::sourcelist=/dev/null -o "Dir::Etc::sourceparts=$folder/sources" \
    -o "Dir::State::lists=$folder/lists" -o "Dir::Cache=$folder" -o "Dir::Cache::archives=$folder/archives" -o "Dir::Log=$folder" \
    -o Dir::Cache::pkgcache=pkgcache.bin -o Dir::Cache::srcpkgcache= -o Debug::NoLocking=true "${@:3}"
}

# docker_entry_for CONTAINERD-PACKAGE: prints Docker's line `deb …` if there is no mirror, and containerd.io is wanted or installed.
docker_entry_for() {
  local wanted=$1
  if has_package_mirror || [[ -z $wanted ]]; then return 0; fi
  if [[ $wanted == containerd.io || $(present_containerd "$wanted") == containerd.io ]]; then echo "deb $(apt_docker_repository)"; fi
}

# offered_packages DIRECTORY NAME...: prints `name version` for each version in the directory's lists. The package's revision is cut off,
# so 1.34.1-1.1 becomes 1.34.1.
offered_packages() {
  { apt_in_trial "$1" apt-cache madison "${@:2}" 2>/dev/null || true; } |
    awk -F ' *[|] *' '{ sub(/^ */, ""); sub(/-.*/, "", $2); print $1, $2 }'
}

# is_offered DIRECTORY NAME[=VERSION]: succeeds if the directory's lists have the package.
is_offered() {
  local folder=$1 package=$2 offered
  offered=$(offered_packages "$folder" "${package%%=*}" | tr ' ' =)
  if [[ $package == *=* ]]; then grep -qxF "$package" <<<"$offered"; else [[ -n $offered ]]; fi
}

# try_installation DIRECTORY REMOVABLE PACKAGE...: simulates installing the packages, each NAME or NAME=VERSION, from the directory's
# lists. It prints `lacks PACKAGE` for each one that the sources lack. For the others it prints `file URL SIZE` per download,
# or `refused REASON`. REMOVABLE is a regular expression for the packages that apt may remove, and may be empty.
try_installation() {
  local folder=$1 removable=$2 patterns pattern package available=()
  mapfile -t patterns < <(missing_packages "${@:3}")
  for pattern in "${patterns[@]}"; do
    # apt's pattern for NAME=VERSION is NAME=VERSION-*.
    package=${pattern%'-*'}
    if is_offered "$folder" "$package"; then available+=("$pattern"); else printf 'lacks %s\n' "$package"; fi
  done
  ((${#available[@]} == 0)) || simulate_installation "$folder" "$removable" "${available[@]}"
}

# simulate_installation DIRECTORY REMOVABLE APT-PATTERN...: asks apt what it would do, and prints the lines of try_installation for that.
simulate_installation() {
  local folder=$1 removable=$2 said options=(--no-install-recommends --allow-downgrades --allow-change-held-packages)
  [[ -n $removable ]] || options+=(--no-remove)
  if said=$(apt_in_trial "$folder" apt-get -q -y install --print-uris "${options[@]}" "${@:3}" 2>&1); then
    report_apt_downloads "$said"
    report_apt_removals "$folder" "$removable" "$said"
  else
    report_apt_refusal "$said"
  fi
}

# report_apt_downloads OUTPUT: prints `file URL SIZE` for each download.
report_apt_downloads() {
  sed -nE "s/^'([^']+)' \S+ ([0-9]+).*/file \1 \2/p" <<<"$1"
}

# report_apt_removals DIRECTORY REMOVABLE OUTPUT: prints `refused REASON` for each package that apt would remove, but may not. The sources
# must have the removable ones, because the step `prepare` downloads them for a rollback (containerd-package.sh).
report_apt_removals() {
  local folder=$1 removable=$2 said=$3 package
  for package in $(apt_removed <<<"$said"); do
    if [[ ! $package =~ ^($removable)$ ]]; then
      printf 'refused it would remove %s\n' "$package"
    elif ! is_offered "$folder" "$package"; then
      printf 'lacks %s\n' "$package"
    fi
  done
}

# report_apt_refusal OUTPUT: prints `refused REASON` for each removal, unmet dependency and error of an apt that has failed.
report_apt_refusal() {
  apt_removed <<<"$1" | sed 's/^/refused it would remove /'
  sed -nE '/^The following packages have unmet/,/^[^ ]/ s/^ +/refused /p; s/^E: /refused /p' <<<"$1" | cut -c 1-300
}

# apt_removed < OUTPUT: prints the packages that apt lists for removal, one a line.
apt_removed() {
  sed -nE '/^The following packages will be REMOVED/,/^[^ ]/ s/^ +//p' | xargs -rn 1
}
