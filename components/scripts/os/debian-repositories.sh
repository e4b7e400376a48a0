# Gives apt the repositories of Kubernetes and Docker, or the stack's mirror, and their keys. Our installations use a separate list of
# sources, so the host's own list stays as it is until `kubeadm-ha release` hands the host back to the user.
# Uses lib/files.sh (write_if_changed), lib/lib.sh (die, note), lib/proxy.sh (use_proxy), os/debian-advice.sh (mirror_advice).
# Uses os/debian.sh (APT_UPSTREAM, CONTAINERD_SOURCE, OUR_APT_DIRECTORY, install_packages, missing_packages).
# Reads the parameters APT_KEY, APT_SOURCE, KUBELET_REPOSITORY, KUBERNETES_REPOSITORY.

KEYRINGS=/etc/apt/keyrings
# The lines `deb …` of our list: APT_SOURCE, which is the mirror's line, or without a mirror the lines that add_repositories appends.
OUR_APT_ENTRIES=${APT_SOURCE:-}

has_package_mirror() {
  [[ -n ${APT_SOURCE:-} ]]
}

has_our_repositories() {
  [[ -n $OUR_APT_ENTRIES ]]
}

# with_temporary_repositories COMMAND...: runs the command, and then forgets the repositories that it has added.
with_temporary_repositories() {
  local OUR_APT_ENTRIES=$OUR_APT_ENTRIES
  "$@"
}

# trust_mirror: installs the mirror's key, if the stack has a mirror.
trust_mirror() {
  if has_package_mirror; then write_if_changed "$KEYRINGS/kubeadm-ha.asc" 0644 "$APT_KEY"; fi
}

# add_repositories PACKAGE...: adds the repository of Kubernetes to our list. Docker's is added too if containerd.io is among the packages.
# With a mirror, KUBERNETES_REPOSITORY is empty, and nothing is added.
add_repositories() {
  [[ -n $KUBERNETES_REPOSITORY ]] || return 0
  # install_packages would first finish an interrupted installation, which may need the repositories that are not added yet. So it is only
  # called if a package is missing.
  [[ -z $(missing_packages curl ca-certificates) ]] || install_packages curl ca-certificates
  apt_add_repository kubeadm-ha "$KUBERNETES_REPOSITORY /" apt_kubernetes_keyring apt_download_key "$KUBERNETES_REPOSITORY"
  # A kubelet that stays at an older minor version comes from that version's repository, whose key is in the same keyring.
  [[ -z ${KUBELET_REPOSITORY:-} ]] || OUR_APT_ENTRIES+="deb [signed-by=$KEYRINGS/kubeadm-ha.asc] $KUBELET_REPOSITORY /"$'\n'
  [[ " $* " == *" containerd.io "* ]] || return 0
  local source
  source=$(apt_docker_repository)
  apt_add_repository kubeadm-ha-docker "$source" apt_download_key "${source%% *}/gpg"
}

# record_containerd_source PACKAGE: keeps the source of containerd.io for `kubeadm-ha maintenance`, because the host's own sources lack it.
record_containerd_source() {
  local keyring=$KEYRINGS/kubeadm-ha-docker.asc
  if [[ $1 == containerd.io && (-n $APT_SOURCE || -f $keyring) ]]; then
    write_if_changed "$CONTAINERD_SOURCE" 0644 "${APT_SOURCE:-deb [signed-by=$keyring] $(apt_docker_repository)}"
  else
    rm -f "$CONTAINERD_SOURCE"
  fi
}

# containerd_source: prints the recorded source, or nothing. Docker's source gets the system's present code name, which a release upgrade
# may have changed.
containerd_source() {
  [[ ! -f $CONTAINERD_SOURCE ]] || sed "s|https://download\.docker\.com/.*|$(apt_docker_repository)|" "$CONTAINERD_SOURCE"
}

# publish_repositories: adds the sources of Kubernetes and containerd to the host's own list, so that the user can upgrade a released host.
# A source that the host has already is left out, because apt refuses two entries of one repository with different keys.
publish_repositories() {
  local list=/etc/apt/sources.list.d/kubeadm-ha.list entry url wanted=$APT_SOURCE text=''
  if [[ -n $KUBERNETES_REPOSITORY && -s $KEYRINGS/kubeadm-ha.asc ]]; then
    # The keyring is as old as the last installation, so it is fetched again: an expired key would fail the host's own updates.
    # The subshell keeps the proxy's variables from the rest of the step.
    (use_proxy && apt_refresh_keyring kubeadm-ha apt_kubernetes_keyring apt_download_key "$KUBERNETES_REPOSITORY")
    wanted="deb [signed-by=$KEYRINGS/kubeadm-ha.asc] $KUBERNETES_REPOSITORY /"
  fi
  # An earlier attempt has written the list already.
  [[ ! -f $list ]] || return 0
  wanted+=$'\n'$(containerd_source)
  while read -r entry; do
    # An entry is `deb [OPTIONS] URL …`.
    read -r _ _ url _ <<<"$entry"
    if [[ -z $entry || $text == *"$entry"* ]] || apt_host_has_source "$url"; then continue; fi
    text+=$entry$'\n'
  done <<<"$wanted"
  [[ -z $text ]] || write_if_changed "$list" 0644 "# Written by kubeadm-ha when it released this host.
$text"
}

# apt_host_has_source URL: succeeds if the host's own sources name this URL.
apt_host_has_source() {
  grep -qs "^[^#]*${1%/}" /etc/apt/sources.list{,.d/*.{list,sources}}
}

# remove_repository_keys: removes our keys, and the list of publish_repositories, which needs them. A host has that list if it was released
# and taken over again.
remove_repository_keys() {
  rm -f /etc/apt/sources.list.d/kubeadm-ha.list "$KEYRINGS"/kubeadm-ha{,-docker}.asc
}

apt_docker_repository() {
  # shellcheck disable=SC1091
  (. /etc/os-release && echo "https://download.docker.com/linux/$ID $VERSION_CODENAME stable")
}

# apt_add_repository NAME SOURCE COMMAND...: adds the source with the keyring that apt_refresh_keyring gets from the command.
apt_add_repository() {
  apt_refresh_keyring "$1" "${@:3}"
  OUR_APT_ENTRIES+="deb [signed-by=$KEYRINGS/$1.asc] $2"$'\n'
}

# apt_refresh_keyring NAME COMMAND...: fetches a keyring with the command, which gets the file to write as its last argument. That happens
# for each installation, because keys expire. If it fails, the last keyring is used, which may still be valid.
apt_refresh_keyring() {
  local keyring=$KEYRINGS/$1.asc said
  mkdir -p "$KEYRINGS"
  if said=$("${@:2}" "$keyring.new" 2>&1); then
    chmod 0644 "$keyring.new"
    mv -f "$keyring.new" "$keyring"
    return
  fi
  rm -f "$keyring.new"
  [[ -s $keyring ]] || die "the package repository's key cannot be fetched from $said" \
    "let this host reach that address (by a proxy: /etc/environment), or $(mirror_advice)"
  note "the last key is used, because no key can be fetched from $said"
}

# apt_download_key URL FILE: downloads a key, or prints the URL and the reason, and fails.
apt_download_key() {
  local said
  said=$(curl -fsSL --retry 3 --connect-timeout 10 -m 60 -o "$2" "$1" 2>&1) || { printf '%s: %s\n' "$1" "$said" && return 1; }
}

# apt_kubernetes_keyring DOWNLOAD REPOSITORY FILE: writes a keyring for this repository of Kubernetes, the four before it and all later
# ones. DOWNLOAD is a command like apt_download_key. `kubeadm-ha bundle create` runs this function alone, so it calls no other function.
#
# Each minor version has its own repository. All use one key, whose expiry is renewed from time to time. A repository keeps the copy of the
# key that was current at its last release, and apt's two verifiers need different copies:
# - gpgv (Debian 12, Ubuntu) only reads the first copy in a keyring, and reports `EXPKEYSIG` if that copy has expired.
# - sqv (Debian 13) needs the copy that was current when the repository was signed, or reports `No binding signature at time`.
# So the keyring has every copy, the newest first. The loop goes from older repositories to newer ones, and puts each unseen copy in front.
# That order is only right if the first repository has an old copy. Any repository that still gets releases may have the renewed one, so the
# loop begins four minor versions back, where there are no releases any more.
apt_kubernetes_keyring() {
  local download=$1 repository=$2 file=$3 path_part wanted_minor minor said key keys=''
  # The repository …/v1.34/deb/ gives 34.
  path_part=${repository##*/v1.}
  path_part=${path_part%%/*}
  wanted_minor=${path_part//[^0-9]/}
  # The search ends at the first later repository that does not exist. The limit of 30 only keeps the loop from running forever.
  for ((minor = wanted_minor - 4; minor < wanted_minor + 30; minor++)); do
    rm -f "$file"
    if said=$("$download" "${repository%/v1.*}/v1.$minor/deb/Release.key" "$file" 2>&1); then
      key=$(<"$file")
      [[ $keys == *"$key"* ]] || keys=$key$'\n'$keys
    # A repository that does not exist answers with 403 or 404: curl prints "error: 403", and apt "  403  Forbidden". Any other error is
    # fatal, and so is a missing REPOSITORY. A missing earlier repository is skipped.
    elif ((minor == wanted_minor)) || [[ ! $said =~ ("error: "|"  ")40[34] ]]; then
      printf '%s\n' "$said" >&2
      return 1
    elif ((minor > wanted_minor)); then
      break
    fi
  done
  printf '%s' "$keys" >"$file"
}

# apt_write_sources: writes the separate directory of sources for our installations. With a mirror the host's own entries are left out,
# because the host may be unable to reach them.
apt_write_sources() {
  apt_write_entries "$OUR_APT_DIRECTORY" "$OUR_APT_ENTRIES"
  has_package_mirror || apt_copy_host_sources "$OUR_APT_DIRECTORY"
}

# apt_write_entries DIRECTORY ENTRIES: replaces the directory with one that has only these lines `deb …`.
apt_write_entries() {
  rm -rf "$1"
  mkdir "$1"
  printf '%s' "$2" >"$1/kubeadm-ha.list"
}

# apt_copy_host_sources DIRECTORY: leaves out the host's entries for our repositories, because apt refuses two entries of one repository
# with different keys.
apt_copy_host_sources() {
  local file
  for file in /etc/apt/sources.list /etc/apt/sources.list.d/*.{list,sources}; do
    [[ -f $file ]] || continue
    # A `deb` line for Kubernetes or Docker is deleted, and such a paragraph in the format of *.sources is disabled.
    sed -E -e "/^deb.*$APT_UPSTREAM/d" -e "/^URIs:.*$APT_UPSTREAM/a Enabled: no" "$file" >"$1/${file##*/}"
  done
}
