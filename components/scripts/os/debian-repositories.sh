# apt's repositories and their keys. The rules and the variables of debian.sh apply.
# shellcheck disable=SC2153 # debian.sh sets APT_SOURCES.

# trust_mirror: installs the mirror's key, if the stack has a mirror.
trust_mirror() {
  if [[ -n $APT_SOURCE ]]; then write_if_changed "$KEYRINGS/kubeadm-ha.asc" 0644 "$APT_KEY"; fi
}

# add_repositories CONTAINERD-PACKAGE...: lets the following installations use the repository of Kubernetes, and Docker's for its package.
add_repositories() {
  # install_packages would first finish an interrupted installation, which may need these repositories. So it is called only if necessary.
  [[ -z $(missing_packages curl ca-certificates) ]] || install_packages curl ca-certificates
  apt_add_repository kubeadm-ha "$KUBERNETES_KEY" "$KUBERNETES_REPOSITORY /"
  # A kubelet that is held back comes from the repository of its own minor version, which has the same key.
  [[ -z ${KUBELET_REPOSITORY:-} ]] || REPOSITORIES+="deb [signed-by=$KEYRINGS/kubeadm-ha.asc] $KUBELET_REPOSITORY /"$'\n'
  [[ " $* " == *" containerd.io "* ]] || return 0
  local source
  source=$(apt_docker_repository)
  apt_add_repository kubeadm-ha-docker "${source%% *}/gpg" "$source"
}

# record_containerd_source: keeps the source of containerd.io for `kubeadm-ha maintenance`, because the host's own sources lack it.
record_containerd_source() {
  local keyring=$KEYRINGS/kubeadm-ha-docker.asc
  if [[ $CONTAINERD_PACKAGE == containerd.io && (-n $APT_SOURCE || -f $keyring) ]]; then
    write_if_changed "$CONTAINERD_SOURCE" 0644 "${APT_SOURCE:-deb [signed-by=$keyring] $(apt_docker_repository)}"
  else
    rm -f "$CONTAINERD_SOURCE"
  fi
}

# publish_repositories: adds the sources of Kubernetes and containerd to the host's own, for upgrades without kubeadm-ha. One that the host
# has already is left out, because apt refuses two entries of one repository with different keys.
publish_repositories() {
  local list=/etc/apt/sources.list.d/kubeadm-ha.list entry url wanted=$APT_SOURCE text=''
  [[ ! -f $list ]] || return 0
  if [[ -n $KUBERNETES_REPOSITORY && -f $KEYRINGS/kubeadm-ha.asc ]]; then
    wanted="deb [signed-by=$KEYRINGS/kubeadm-ha.asc] $KUBERNETES_REPOSITORY /"
    # The key is as old as the last installation, and an expired one would fail the host's own updates.
    (PROXY_EXCEPTIONS=localhost use_proxy && apt_renew_key)
  fi
  [[ ! -f $CONTAINERD_SOURCE ]] || wanted+=$'\n'$(<"$CONTAINERD_SOURCE")
  while read -r entry; do
    read -r _ _ url _ <<<"$entry"
    [[ -z $entry || $text == *"$entry"* ]] || grep -qs "^[^#]*${url%/}" /etc/apt/sources.list{,.d/*.{list,sources}} || text+=$entry$'\n'
  done <<<"$wanted"
  [[ -z $text ]] || write_if_changed "$list" 0644 "# Written by kubeadm-ha when it released this host.
$text"
}

# remove_repository_keys: a host that was released and taken over again has a list of sources that needs these keys.
remove_repository_keys() {
  rm -f /etc/apt/sources.list.d/kubeadm-ha.list "$KEYRINGS"/kubeadm-ha{,-docker}.asc
}

apt_docker_repository() {
  # shellcheck disable=SC1091
  (. /etc/os-release && echo "https://download.docker.com/linux/$ID $VERSION_CODENAME stable")
}

# apt_add_repository NAME KEY-URL SOURCE: the key is fetched each time, because such keys expire. If that fails, the last one is used,
# which may still be valid.
apt_add_repository() {
  local keyring=$KEYRINGS/$1.asc said
  mkdir -p "$KEYRINGS"
  if said=$(curl -fsSL --retry 3 --connect-timeout 10 -m 60 -o "$keyring.new" "$2" 2>&1); then
    chmod 0644 "$keyring.new"
    mv -f "$keyring.new" "$keyring"
  elif [[ -s $keyring ]]; then
    note "$2 cannot be fetched, the last key is used: $said"
  else
    die "the package repository's key cannot be fetched from $2: $said" \
      "let this host reach that address (by a proxy: /etc/environment), or $USE_MIRROR"
  fi
  REPOSITORIES+="deb [signed-by=$keyring] $3"$'\n'
}

# apt_renew_key: fetches the key of the newest repository of Kubernetes, which may be newer than any that this release knows. All have the
# same key, but only those with new releases get its later expiry. The last key stays unless the server says where its repositories end.
apt_renew_key() {
  local new=$KEYRINGS/kubeadm-ha.asc.new minor last said
  [[ ${KUBERNETES_KEY:-${KUBERNETES_REPOSITORY:-}} =~ ^(.*/v1\.)([0-9]+)/deb/ ]] || return 0
  local begin=${BASH_REMATCH[1]} first=${BASH_REMATCH[2]}
  for ((minor = first; minor < first + 30; minor++)); do
    said=$(curl -fsSL --connect-timeout 10 -m 60 -o "$new" "$begin$minor/deb/Release.key" 2>&1) || break
    last=$(<"$new")
  done
  rm -f "$new"
  [[ -z ${last:-} || ! $said =~ "error: 40"[34] ]] || write_if_changed "${new%.new}" 0644 "$last"
}

# package_advice < OUTPUT: prints what to do if the package manager has met an expired key, and otherwise nothing.
package_advice() {
  local lines url
  lines=$(grep -E "^[EW]: .*($APT_EXPIRED_KEY)") || return 0
  url=$(grep -m 1 -oE 'https?://\S+' <<<"$lines" | sed -n 1p) || true
  if [[ ! $lines =~ $APT_OF_KUBERNETES ]]; then
    printf 'the signing key of %s has expired: renew it on this host' "${url:-a package source}"
    [[ -z ${APT_SOURCE:-} ]] || printf '%s' "; for the stack's mirror, renew mirror.apt.keyFile, and run \`pulumi up\`"
  elif [[ ($STEP == prepare-* && -z $APT_SOURCE) || ($STEP == stage-conversion && -n $REPOSITORIES) ]]; then
    printf '%s' "the signing key of pkgs.k8s.io has expired, and no renewed one could be fetched from there: check this host's clock, and" \
      " that it reaches pkgs.k8s.io; until Kubernetes publishes a new key, $USE_MIRROR"
  elif [[ $STEP == stage-conversion ]]; then
    printf '%s' "the signing key of Kubernetes has expired in this host's entry for its mirror: give that entry the Release.key of the" \
      " newest minor version, then $RUN_AGAIN"
  elif [[ $STEP == prepare-* ]]; then
    printf 'the signing key of Kubernetes has expired: put the Release.key of its newest minor version into mirror.apt.keyFile'
  else
    printf '%s' "the signing key of pkgs.k8s.io has expired in this host's own sources: delete that entry, which kubeadm-ha does not need" \
      " (\`grep -r pkgs.k8s.io /etc/apt\` finds it), or give it the Release.key of the newest minor version"
  fi
}

# apt_write_sources: writes a separate folder of sources for our installations. The host's own entries for our repositories are left
# out, because apt refuses two entries of one repository with different keys. With a mirror all of the host's entries are left out,
# because it may be unable to reach them.
apt_write_sources() {
  local file
  rm -rf "$APT_SOURCES"
  mkdir "$APT_SOURCES"
  printf '%s' "$REPOSITORIES" >"$APT_SOURCES/kubeadm-ha.list"
  [[ -z $APT_SOURCE ]] || return 0
  for file in /etc/apt/sources.list /etc/apt/sources.list.d/*.{list,sources}; do
    [[ ! -f $file ]] ||
      sed -E -e "/^deb.*$APT_UPSTREAM/d" -e "/^URIs:.*$APT_UPSTREAM/a Enabled: no" "$file" >"$APT_SOURCES/${file##*/}"
  done
}
