# Everything about apt, dpkg and the paths of Debian and Ubuntu. Other scripts use only the variables up to PACKAGE_NOISE and the
# functions whose names do not begin with apt_ or dpkg_, so the file of another family of Linux has to define just these.
# A package is given as NAME, or as NAME=VERSION with the version of its program, such as kubelet=1.37.2.

# The kubelet's unit reads the user's arguments from this file.
KUBELET_ARGUMENTS_FILE=/etc/default/kubelet
# cloud-init may write /etc/hosts from this template.
HOSTS_TEMPLATE=/etc/cloud/templates/hosts.debian.tmpl
# What a user does whose host cannot reach a repository.
USE_MIRROR="set mirror.apt"
SEE_GAPS="; \`kubeadm-ha plan --live\` lists all that the mirror lacks"
# These regular expressions are for error_lines: how an error of the package manager begins, and which of its lines explain nothing.
PACKAGE_ERROR='E: |dpkg: error'
PACKAGE_NOISE='^ +- (SHA|MD5|Filesize)'

# needrestart would restart the kubelet after each installation.
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1

KEYRINGS=/etc/apt/keyrings
APT_SOURCES=$STATE/sources.list.d
# This file has the entry of apt's source list that containerd.io comes from.
CONTAINERD_SOURCE=$STATE/containerd.list
SEE_SOURCE="check that the package source answers and has all files ($APT_SOURCES on the host), then $RUN_AGAIN${APT_SOURCE:+$SEE_GAPS}"
# How apt reports an expired key, with gpgv and with Debian 13's sqv; and what its messages have of the source of Kubernetes.
APT_EXPIRED_KEY='EXPKEYSIG|KEYEXPIRED|Expired on '
APT_OF_KUBERNETES='(pkgs|packages)\.k8s\.io|isv:kubernetes'
# The repositories that add_repositories adds.
APT_UPSTREAM='(pkgs\.k8s\.io|download\.docker\.com)'
# These entries of apt's source list are either a mirror, which is used alone, or what is needed beside the host's own entries.
REPOSITORIES=${APT_SOURCE:-}

# Package archives are not kept. An existing configuration file stays as it is, because dpkg would ask and get no answer.
APT=(apt-get -q -y -o DPkg::Lock::Timeout=1800 -o Acquire::Retries=3 -o APT::Get::List-Cleanup=0
  -o APT::Keep-Downloaded-Packages=false -o Dir::Etc::sourcelist=/dev/null -o "Dir::Etc::sourceparts=$APT_SOURCES"
  -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold)

# --- Questions of the preflight. It gets only the functions that it calls, so these use nothing else of this file.

# is_supported_system "ID VERSION_ID": takes the values of /etc/os-release.
is_supported_system() {
  case $1 in
    "debian 12" | "debian 13" | "ubuntu 22.04" | "ubuntu 24.04" | "ubuntu 26.04") ;;
    *) return 1 ;;
  esac
}

supported_systems() {
  printf 'Debian 12 and 13, Ubuntu 22.04, 24.04 and 26.04'
}

# distributions_containerd "ID VERSION_ID": prints the version of the package containerd, where updates do not change that.
distributions_containerd() {
  case $1 in
    "debian 12") printf 1.6 ;;
    "debian 13") printf 1.7 ;;
  esac
}

# is_installed PATTERN: succeeds if a package with such a name is installed.
is_installed() {
  grep -qx installed <(dpkg-query -W -f '${db:Status-Status}\n' "$1" 2>/dev/null)
}

# is_as_packaged FILE PACKAGE: succeeds if the configuration file is still the one that the package has brought.
is_as_packaged() {
  [[ $(dpkg-query -W -f '${Conffiles}' "$2" 2>&1) == *"$(md5sum <"$1" | cut -c 1-32)"* ]]
}

# removal_command PACKAGE: prints the command with which a user removes it.
removal_command() {
  printf 'apt-get purge %s' "$1"
}

# --- Questions of `kubeadm-ha adopt`. They write nothing, not even apt's cache.

# package_sources: prints the lines of the host's own sources.
package_sources() {
  grep -hs '^[^#]' /etc/apt/sources.list{,.d/*.{list,sources}}
}

# package_origins NAME: prints a line for each version of the package, with its source.
package_origins() {
  apt-cache -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= madison "$1"
}

# newest_offered NAME: prints the newest version of the package's program that the host's lists have, or nothing.
newest_offered() {
  package_origins "$1" 2>/dev/null | awk -F ' *[|] *' '{ sub(/^[0-9]+:/, "", $2); sub(/[-~+].*/, "", $2); print $2 }' | sort -V | tail -n 1 || true
}

# package_keys: prints the path and the content of each key that a source names. A key may be binary, so it is in base64.
package_keys() {
  local file
  for file in $(package_sources | grep -oiP 'signed-by(=|: *)\K/[^] ,]+' | sort -u); do
    echo "$file $(base64 -w 0 "$file")"
  done
}

# is_mirrored NAME: succeeds if one of the host's own sources has the package, and is not the repository of Kubernetes or Docker.
is_mirrored() {
  grep -qvE "$APT_UPSTREAM" <(package_origins "$1" 2>/dev/null)
}

# package_of FILE: prints the name of the package that has brought the file, or nothing. dpkg may know it with or without /usr.
package_of() {
  dpkg-query --search "${1#/usr}" "/usr${1#/usr}" 2>/dev/null | sed -nE '/^[^ ]+[:,] /{s/[:,].*//p;q}' || true
}

# --- Repositories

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

# --- Installing

# install_packages PACKAGE...: installs those that are missing, and adds everything that comes with them to OUR_PACKAGES.
install_packages() {
  local missing
  if dpkg_interrupted; then
    dpkg_finish
    dpkg_reinstall_half_unpacked apt_install
    run_or_die "an installation that was interrupted here cannot be finished" "$SEE_SOURCE" apt_install --fix-broken
  fi
  mapfile -t missing < <(missing_packages "$@")
  ((${#missing[@]} > 0)) || return 0
  note "installing ${missing[*]}"
  run_or_die "not all of these can be installed: ${missing[*]}" "$SEE_SOURCE" apt_install "${missing[@]}"
}

# missing_packages PACKAGE...: prints those that are not installed, one a line, as the package manager names them.
missing_packages() {
  local package status version
  for package; do
    read -r status version < <(dpkg-query -W -f '${db:Status-Status} ${Version}\n' "${package%%=*}" 2>/dev/null || echo none)
    if [[ $package == *=* ]]; then
      # A package's version is that of its program, a hyphen and a revision.
      [[ $version == "${package#*=}"-* ]] || status=other
      package+='-*'
    fi
    [[ $status == installed ]] || printf '%s\n' "$package"
  done
}

# installed_version NAME: prints the version of the package's program, or nothing if it is not installed.
installed_version() {
  dpkg-query -W -f '${db:Status-Status} ${Version}\n' "$1" 2>/dev/null | sed -nE 's/^installed ([^-]*).*/\1/p' || true
}

# download_packages FOLDER PACKAGE...: downloads those that are missing, for install_downloads.
download_packages() {
  local missing
  mapfile -t missing < <(missing_packages "${@:2}")
  ((${#missing[@]} > 0)) || return 0
  note "downloading ${missing[*]}"
  mkdir -p "$1/partial"
  run_or_die "not all of these can be downloaded: ${missing[*]}" "$SEE_SOURCE" \
    apt_install -o "Dir::Cache::archives=$1" --allow-change-held-packages --download-only "${missing[@]}"
}

# has_downloads FOLDER
has_downloads() {
  compgen -G "$1/*.deb" >/dev/null
}

# install_downloads FOLDER: also replaces packages that are on hold.
install_downloads() {
  dpkg_resume_from "$1"
  run_logged "${APT[@]}" install --no-install-recommends --no-remove --allow-downgrades --allow-change-held-packages "$1"/*.deb
}

# download_replacement FOLDER NAME...: downloads packages for replace_with_downloads, also those that are installed, or that conflict with
# installed ones. They do not count as OUR_PACKAGES yet.
download_replacement() {
  local name
  note "downloading ${*:2}"
  mkdir -p "$1/partial"
  OUR_PACKAGES=/dev/null run_or_die "not all of these can be downloaded: ${*:2}" "$SEE_SOURCE" \
    apt_install -o "Dir::Cache::archives=$1" -o APT::Get::Remove=true --download-only --reinstall "${@:2}"
  # apt only remarks on an installed package that no source has.
  for name in "${@:2}"; do
    grep -qxF "$name" <(downloaded_names "$1") || die "no package source has $name" "$SEE_SOURCE"
  done
}

# downloaded_names FOLDER: prints the names of its packages, one a line.
downloaded_names() {
  find "$1" -maxdepth 1 -name '*.deb' -printf '%f\n' | cut -d _ -f 1
}

# downloaded_version FOLDER NAME: prints the version of the package's program, or nothing if the folder lacks the package.
downloaded_version() {
  find "$1" -maxdepth 1 -name "$2_*.deb" -printf '%f\n' | sed -E 's/^[^_]*_([0-9]+%3a)?([^-_]*).*/\2/'
}

# packages_replaced_by NAME: prints the packages that its installation would remove, one a line.
packages_replaced_by() {
  "${APT[@]}" --simulate install --no-install-recommends "$1" 2>>"$LOG" | awk '$1 == "Remv" { print $2 }'
}

# replace_with_downloads FOLDER: installs its packages, and removes those that conflict with them.
replace_with_downloads() {
  dpkg_resume_from "$1"
  "${APT[@]}" -o "Dir::Cache::archives=$1" install --no-install-recommends --allow-downgrades "$1"/*.deb
}

# purge_removed NAME...: deletes what is left of those packages that were removed.
purge_removed() {
  local name
  for name; do
    ! grep -qxF "$name" <(dpkg_packages_in '.c.') || attempt apt_retry dpkg --purge "$name"
  done
}

# hold_packages NAME...: keeps the operating system's updates from changing them.
hold_packages() {
  run_logged apt_retry apt-mark hold "$@"
}

# decompress_zstd FILE: replaces the file by its content. apt can do that on every host.
decompress_zstd() {
  mv "$1" "$1.zst" && /usr/lib/apt/apt-helper cat-file "$1.zst" >"$1" && rm "$1.zst"
}

# unit_files_of PACKAGE...: prints the paths of their services and drop-ins for systemd.
unit_files_of() {
  dpkg-query --listfiles "$@" | grep -E '^/.*/systemd/system/.*\.(service|conf)$'
}

# override_mode MODE FILE: gives a package's file this mode, which it keeps when the package is upgraded.
override_mode() {
  run_logged dpkg-statoverride --force-statoverride-add --update --add root root "$1" "$2"
}

# has_overridden_mode FILE
has_overridden_mode() {
  dpkg-statoverride --list "$1" >>"$LOG" 2>&1
}

# forget_mode MODE FILE: undoes override_mode. dpkg does not know the former mode any more.
forget_mode() {
  attempt dpkg-statoverride --remove "$2"
  [[ ! -f $2 ]] || chmod "$1" "$2"
}

# is_held NAME: asks dpkg, because apt-mark would write apt's cache.
is_held() {
  grep -qxF "$1" <(dpkg_packages_in 'h..')
}

# unhold_packages NAME...: succeeds even if they are unknown.
unhold_packages() {
  apt_retry apt-mark unhold "$@" >>"$LOG" 2>&1 || true
}

# apt_install ARGUMENT...: runs `apt-get install` with retries.
apt_install() {
  apt_retry apt_install_once "$@"
}

apt_install_once() {
  local complaints install=(install --no-install-recommends --no-remove --allow-downgrades "$@")
  apt_write_sources
  # The lists are updated first, because the server may no longer have the packages of older lists.
  complaints=$("${APT[@]}" update 2>&1 | grep '^[EW]: ') || true
  # The record is written first, because the installation may be interrupted. A package with a version in brackets was there before.
  "${APT[@]}" --simulate "${install[@]}" 2>/dev/null |
    awk '$1 == "Inst" && $3 !~ /^\[/ { print $2 }' >>"$OUR_PACKAGES" || true
  "${APT[@]}" "${install[@]}" && return
  # apt_retry tries again with the renewed key.
  if grep -qE "($APT_OF_KUBERNETES).*($APT_EXPIRED_KEY)" <<<"$complaints"; then apt_renew_key; fi
  # If a source does not answer, apt only reports here that it does not know its packages.
  printf '%s\n' "$complaints"
  return 1
}

# apt_retry COMMAND...: repeats a command while it meets a lock, and twice after other failures, because a server may fail now and
# then. After a boot apt-daily holds locks; apt waits only for some of them, and apt-mark for none.
apt_retry() {
  local begin=$SECONDS tries=1 said
  until said=$("$@" 2>&1); do
    if [[ $said =~ "E: Could not get lock"|"E: Unable to acquire"|"locked by" ]]; then
      ((SECONDS - begin < ${APT_SECONDS:-1800}))
    else
      [[ $1 != apt-mark ]] && ((tries++ < 3))
    fi || {
      printf '%s\n' "$said"
      return 1
    }
    # This note stays out of the log, whose last lines become the message if all retries fail.
    LOG=/dev/null note "apt is retried: $(grep -m 1 '^E: ' <<<"$said" || true)"
    sleep 5
  done
  printf '%s\n' "$said"
}

# --- Removing

# remove_packages: removes OUR_PACKAGES, except those that something else on the host needs now. apt works that out once they are
# marked as automatically installed. A package that another one merely recommends, as perl does netbase, is removed.
remove_packages() {
  [[ -s $OUR_PACKAGES ]] || return 0
  local mark ours unneeded unfinished apt=(apt-get -q -y -o DPkg::Lock::Timeout=300)
  apt+=(-o APT::AutoRemove::SuggestsImportant=false -o APT::AutoRemove::RecommendsImportant=false)
  mapfile -t ours < <(sort -u "$OUR_PACKAGES")
  if dpkg_interrupted; then
    dpkg_finish
    # Nothing needs a half-installed package, and apt would complete it first.
    mapfile -t unfinished < <(dpkg_unfinished | grep -xFf "$OUR_PACKAGES" || true)
    ((${#unfinished[@]} == 0)) || attempt dpkg --purge --force-depends --force-remove-reinstreq "${unfinished[@]}"
  fi
  for mark in unhold auto; do
    APT_SECONDS=300 apt_retry apt-mark "$mark" "${ours[@]}" >>"$LOG" 2>&1 || note "\`apt-mark $mark\` failed; continuing"
  done
  mapfile -t unneeded < <("${apt[@]}" --simulate autoremove 2>>"$LOG" | awk '/^Remv / { print $2 }' |
    grep -xFf <(printf '%s\n' "${ours[@]}") || true)
  ((${#unneeded[@]} == 0)) || attempt "${apt[@]}" purge "${unneeded[@]}"
}

# --- Updates of the operating system

# refresh_package_lists: ends the step if one of the host's sources does not answer.
refresh_package_lists() {
  run_or_die "the package lists cannot be updated" \
    "correct this host's own package sources (/etc/apt), or remove those that it cannot reach: without any, it only reboots and restarts" \
    apt_retry apt_of_host update --error-on=any
}

# pending_updates: prints a line for each package that has an update, or whose installation was interrupted.
pending_updates() {
  apt_of_host upgrade --simulate 2>>"$LOG" | awk '$1 == "Inst"' && dpkg_unfinished
}

# finish_interrupted_updates: does nothing if no installation was interrupted.
finish_interrupted_updates() {
  dpkg_interrupted || return 0
  dpkg_finish
  dpkg_reinstall_half_unpacked apt_retry apt_of_host install
}

# install_updates: leaves the packages that are on hold, such as the kubelet, as they are.
install_updates() {
  # Each new kernel is another package, so a small /boot would be full one day. apt keeps the running kernel and the newest.
  attempt apt_of_host purge '?and(?garbage,?name(^linux-))'
  run_or_die "the operating system's updates cannot be installed" "try \`apt-get upgrade\` on this host, then $RUN_AGAIN" \
    apt_retry apt_of_host upgrade
}

# reboot_needed: succeeds if the system asks for a reboot, or if a kernel was installed since the last boot, which Debian itself does
# not report.
reboot_needed() {
  local booted
  booted=$(awk '$1 == "btime" { print $2 }' /proc/stat)
  [[ -e /run/reboot-required || -n $(find /boot -maxdepth 1 -name 'vmlinuz-*' -newerct "@$booted" 2>/dev/null || true) ]]
}

# apt_of_host ARGUMENT...: runs apt-get with the host's own package sources, the source of containerd.io, and the host's HTTP proxy.
apt_of_host() {
  (
    unset NEEDRESTART_SUSPEND
    PROXY_EXCEPTIONS=localhost use_proxy
    list=sources.list
    # apt refuses two entries of one repository with different keys.
    if read -r _ _ url _ 2>/dev/null <"$CONTAINERD_SOURCE" &&
      ! grep -qs "^[^#]*${url%/}" /etc/apt/sources.list{,.d/*.{list,sources}}; then
      list=/run/kubeadm-ha/sources.list
      write_if_changed $list 0644 "$(cat "$CONTAINERD_SOURCE" /etc/apt/sources.list 2>/dev/null || true)"
    fi
    "${APT[@]}" -o "Dir::Etc::sourcelist=$list" -o Dir::Etc::sourceparts=sources.list.d \
      -o APT::Get::Upgrade-Allow-New=true "$@"
  )
}

# --- Interrupted installations

# dpkg_interrupted: succeeds if dpkg was interrupted, by a power failure or because a step was ended. apt refuses to work until dpkg's
# work is finished. It also succeeds while another installation runs, which looks the same.
dpkg_interrupted() {
  compgen -G '/var/lib/dpkg/updates/[0-9]*' >/dev/null || [[ -n $(dpkg_unfinished) ]]
}

# dpkg_unfinished: prints the packages that are neither installed nor removed, one a line.
dpkg_unfinished() {
  dpkg_packages_in '.[UFHWt].|..R'
}

# dpkg_packages_in STATUS: prints the packages whose status, as dpkg abbreviates it, matches a regular expression.
dpkg_packages_in() {
  dpkg-query -W -f '${db:Status-Abbrev}|${Package}\n' | sed -nE "s/^($1)\|//p"
}

# dpkg_finish: lets dpkg configure what was unpacked. It may have to wait: when apt is ended, its dpkg still finishes the current package.
dpkg_finish() {
  note "an installation was interrupted here: finishing it"
  wait_until 1800 "the running installation" dpkg_configure ||
    die "another installation of packages has been running for half an hour" \
      "check which (ps -e | grep dpkg), then try again"
}

# dpkg_configure: fails only while another dpkg is running.
dpkg_configure() {
  local said
  said=$(dpkg --configure -a --force-confdef --force-confold 2>&1) || true
  printf '%s\n' "$said"
  # Since 1.22.7, dpkg names the other process in the middle of this message.
  [[ $said != *"locked by "*" process"* ]]
}

dpkg_half_unpacked() {
  dpkg_packages_in '[ih](H.|.R)'
}

# dpkg_resume_from FOLDER: after an interruption, unpacks those of its packages again that are half unpacked. apt would take them for
# installed, because they have the wanted version.
dpkg_resume_from() {
  local name
  dpkg_interrupted || return 0
  dpkg_finish
  for name in $(dpkg_half_unpacked); do attempt apt_retry dpkg --unpack "$1/$name"_*.deb; done
}

# dpkg_reinstall_half_unpacked COMMAND...: installs half-unpacked packages again, with a command that installs packages. apt reinstalls
# nothing while dependencies of other packages are missing. So a first call installs those, although it then fails at the half-unpacked ones.
dpkg_reinstall_half_unpacked() {
  local half
  mapfile -t half < <(dpkg_half_unpacked)
  ((${#half[@]} > 0)) || return 0
  attempt "$@" --fix-broken
  run_or_die "these packages were half unpacked, and cannot be installed again: ${half[*]}" \
    "install them with apt-get on this host, then $RUN_AGAIN" "$@" --reinstall "${half[@]}"
}
