# Tries out what apt would get from a package source, without changing the host: all that apt writes goes into a temporary directory. The
# step read-route uses this for `kubeadm-ha plan --live`. This file is sent along with that step, and is not installed on the hosts.
# APT_SOURCE is the `deb` line of the stack's package mirror, and APT_KEY is the mirror's key. Both are empty without a mirror.
# Uses os/debian-repositories.sh (apt_docker_repository, apt_write_sources), os/debian.sh (missing_packages).
# Uses os/packages.sh (present_containerd).
# Reads the parameters APT_KEY, APT_SOURCE, CONTAINERD_PACKAGE.

# download_trial_lists DIRECTORY ENTRIES [own]: downloads the package lists of ENTRIES, which are lines `deb …`. With `own` it adds the
# host's own sources, as the step `prepare` does. It prints each of apt's errors as a line `source MESSAGE`. It sets APT_TRIAL to the
# options that make apt use the downloaded lists.
download_trial_lists() {
  local folder=$1 entries=$2 adds_host_sources=${3:-}
  # apt_write_sources writes the lines in OUR_APT_ENTRIES into the directory OUR_APT_DIRECTORY.
  local OUR_APT_DIRECTORY=$folder/sources OUR_APT_ENTRIES
  mkdir -p "$folder"/{lists,archives}/partial
  chmod 0755 "$folder"
  # The mirror's entry, which has `signed-by`, is checked with APT_KEY, because the host's copy of that key may be old. The other entries
  # are marked as trusted, because only a real run fetches their keys.
  printf '%s\n' "$APT_KEY" >"$folder/key.asc"
  OUR_APT_ENTRIES=$(sed -E "s|signed-by=[^]]*|signed-by=$folder/key.asc|; s/^deb ([^[])/deb [trusted=yes] \1/" <<<"$entries")$'\n'
  if needs_docker_repository; then OUR_APT_ENTRIES+="deb [trusted=yes] $(apt_docker_repository)"$'\n'; fi
  # apt_write_sources leaves the host's sources out if APT_SOURCE is not empty. So without `own`, APT_SOURCE is set for that call.
  if [[ -n $adds_host_sources ]]; then apt_write_sources; else APT_SOURCE=$entries apt_write_sources; fi
  # The host's apt hooks are left out, because they would take this update for an update of the host's own lists.
  printf '#clear APT::Update::%s;\n' Pre-Invoke Post-Invoke Post-Invoke-Success >"$folder/apt.conf"
  APT_TRIAL=(-c "$folder/apt.conf" -o Dir::Etc::sourcelist=/dev/null -o "Dir::Etc::sourceparts=$OUR_APT_DIRECTORY"
    -o "Dir::State::lists=$folder/lists" -o "Dir::Cache=$folder" -o "Dir::Cache::archives=$folder/archives" -o "Dir::Log=$folder"
    -o Dir::Cache::pkgcache=pkgcache.bin -o Dir::Cache::srcpkgcache= -o Debug::NoLocking=true)
  apt-get -q "${APT_TRIAL[@]}" -o Acquire::Retries=1 -o Acquire::http::Timeout=20 update --error-on=any >"$folder/said" 2>&1 && return
  # The update has failed, and its first two errors have the cause. The directory's name is removed, so that the same error reads the same
  # on all hosts.
  sed -nE "/Some index files/d; s|$folder/||g; s/^(E: |W: (GPG|OpenPGP))/source \2/p" "$folder/said" | sed -n 1,2p | cut -c 1-400
}

# needs_docker_repository: succeeds if the stack has no mirror, and containerd.io is the wanted or the installed package.
needs_docker_repository() {
  [[ -z $APT_SOURCE && -n $CONTAINERD_PACKAGE && "$CONTAINERD_PACKAGE $(present_containerd)" == *containerd.io* ]]
}

# offered_packages NAME...: prints `name version` for each version in the lists of download_trial_lists. The package's revision is cut off,
# so 1.34.1-1.1 becomes 1.34.1.
offered_packages() {
  { apt-cache "${APT_TRIAL[@]}" madison "$@" 2>/dev/null || true; } | awk -F ' *[|] *' '{ sub(/^ */, ""); sub(/-.*/, "", $2); print $1, $2 }'
}

# try_installation REMOVABLE PACKAGE...: simulates installing the packages, each NAME or NAME=VERSION, from the lists of
# download_trial_lists. It prints `lacks PACKAGE` for each one that the sources lack. For the others it prints `file URL SIZE` per download,
# or `refused REASON`. REMOVABLE is a regular expression for the packages that apt may remove, and may be empty. The sources must have those
# packages too, because the step `prepare` downloads them for a rollback (containerd-package.sh).
try_installation() {
  local removable=$1 package offered said found=() options=(--no-install-recommends --allow-downgrades --allow-change-held-packages)
  [[ -n $removable ]] || options+=(--no-remove)
  # missing_packages prints the packages that are not installed, with a version as apt's pattern NAME=VERSION-*. sed removes the `-*`, so
  # that the text can be compared with the offered versions.
  for package in $(missing_packages "${@:2}" | sed 's/-\*$//'); do
    offered=$(offered_packages "${package%%=*}" | tr ' ' =)
    if grep -qxF "$package" <<<"$offered" || [[ $package != *=* && -n $offered ]]; then
      found+=("$package")
    else
      printf 'lacks %s\n' "$package"
    fi
  done
  ((${#found[@]} > 0)) || return 0
  # This call turns NAME=VERSION into apt's pattern again.
  mapfile -t found < <(missing_packages "${found[@]}")
  if said=$(apt-get -q -y "${APT_TRIAL[@]}" install --print-uris "${options[@]}" "${found[@]}" 2>&1); then
    sed -nE "s/^'([^']+)' \S+ ([0-9]+).*/file \1 \2/p" <<<"$said"
    for package in $(apt_removed <<<"$said"); do
      if [[ ! $package =~ ^($removable)$ ]]; then
        printf 'refused it would remove %s\n' "$package"
      elif [[ -z $(offered_packages "$package") ]]; then
        printf 'lacks %s\n' "$package"
      fi
    done
  else
    apt_removed <<<"$said" | sed 's/^/refused it would remove /'
    sed -nE '/^The following packages have unmet/,/^[^ ]/ s/^ +/refused /p; s/^E: /refused /p' <<<"$said" | cut -c 1-300
  fi
}

# apt_removed < OUTPUT: prints the packages that apt lists for removal, one a line.
apt_removed() {
  sed -nE '/^The following packages will be REMOVED/,/^[^ ]/ s/^ +//p' | xargs -rn 1
}
