# Finds, installs, repairs and removes packages on Debian and Ubuntu, for all steps. Only this file and debian-*.sh know apt and dpkg.
# A port to another family of Linux has to define what other scripts use of these files: a few variables, and the functions whose names do
# not begin with apt_ or dpkg_.
# A package is given as NAME, or as NAME=VERSION with the version of its program, such as kubelet=1.37.2.
# Uses lib/commands.sh (RUN_AGAIN, attempt, find_causes_with, run_logged, run_or_die), lib/lib.sh (LOG, STATE, as_number, die, note).
# Uses os/debian-advice.sh (package_advice, source_advice).
# Uses os/debian-dpkg.sh (dpkg_finish, dpkg_interrupted, dpkg_packages_in, dpkg_reinstall_half_unpacked, dpkg_resume_from, dpkg_unfinished).
# Uses os/debian-repositories.sh (apt_write_sources), os/packages.sh (OUR_PACKAGES, without_owning_packages).

# The kubelet's unit reads the user's arguments from this file.
KUBELET_ARGUMENTS_FILE=/etc/default/kubelet
# cloud-init may write /etc/hosts from this template.
HOSTS_TEMPLATE=/etc/cloud/templates/hosts.debian.tmpl

find_causes_with package_advice
# needrestart would restart the kubelet after each installation.
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1

# Our installations read their sources from this directory, and not from /etc/apt. apt_write_sources fills it.
OUR_APT_DIRECTORY=$STATE/sources.list.d
# This file has the entry of apt's source list that containerd.io comes from.
CONTAINERD_SOURCE=$STATE/containerd.list
# This pattern matches the repositories of Kubernetes and Docker.
APT_UPSTREAM='(pkgs\.k8s\.io|download\.docker\.com)'

# Package archives are not kept. An existing configuration file stays as it is, because dpkg would ask and get no answer.
APT_GET=(apt-get -q -y -o DPkg::Lock::Timeout=1800 -o Acquire::Retries=3 -o APT::Get::List-Cleanup=0
  -o APT::Keep-Downloaded-Packages=false -o Dir::Etc::sourcelist=/dev/null -o "Dir::Etc::sourceparts=$OUR_APT_DIRECTORY"
  -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold)

# --- Questions of the preflight. The preflight is sent only the functions that it calls, so these must use nothing else of this file.

# is_supported_system "ID VERSION_ID": succeeds if kubeadm-ha supports the system with these values in /etc/os-release.
is_supported_system() {
  case $1 in
    "debian 12" | "debian 13" | "ubuntu 22.04" | "ubuntu 24.04" | "ubuntu 26.04") ;;
    *) return 1 ;;
  esac
}

supported_systems() {
  printf 'Debian 12 and 13, Ubuntu 22.04, 24.04 and 26.04'
}

# distributions_containerd "ID VERSION_ID": prints the minor version of the distribution's package containerd. It prints nothing for a
# system whose updates can change that version.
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
  # The second column is a version such as 1:1.7.24~ds1-1, which loses its epoch and everything after the program's version.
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

# --- Installing

# install_packages PACKAGE...: installs the missing packages. Everything that comes with them is added to OUR_PACKAGES.
install_packages() {
  apt_install_missing apt_install "$(source_advice)" "$@"
}

# install_by_exact_names FIX NAME...: like install_packages, for names that a user has written. FIX is the advice for a wrong name.
install_by_exact_names() {
  apt_install_missing apt_install_exactly "$1; otherwise $(source_advice)" "${@:2}"
}

# apt_install_missing INSTALL FIX PACKAGE...: finishes an interrupted installation, and gives the missing packages to the function INSTALL.
apt_install_missing() {
  local install=$1 fix=$2 missing
  if dpkg_interrupted; then
    dpkg_finish
    dpkg_reinstall_half_unpacked "$install"
    run_or_die "an installation that was interrupted here cannot be finished" "$fix" "$install" --fix-broken
  fi
  mapfile -t missing < <(missing_packages "${@:3}")
  ((${#missing[@]} > 0)) || return 0
  note "installing ${missing[*]}"
  run_or_die "not all of these can be installed: ${missing[*]}" "$fix" "$install" "${missing[@]}"
}

# missing_packages PACKAGE...: prints the packages that are not installed, one a line, as the package manager names them.
missing_packages() {
  local package status version
  for package; do
    read -r status version < <(dpkg-query -W -f '${db:Status-Status} ${Version}\n' "${package%%=*}" 2>/dev/null || echo none)
    if [[ $package == *=* ]]; then
      # A package's version is that of its program, a hyphen and a revision. So kubelet=1.37.2 is printed as kubelet=1.37.2-*.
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

# download_packages DIRECTORY PACKAGE...: downloads the missing packages into the directory, for install_downloads.
download_packages() {
  local missing
  mapfile -t missing < <(missing_packages "${@:2}")
  ((${#missing[@]} > 0)) || return 0
  note "downloading ${missing[*]}"
  mkdir -p "$1/partial"
  run_or_die "not all of these can be downloaded: ${missing[*]}" "$(source_advice)" \
    apt_install -o "Dir::Cache::archives=$1" --allow-change-held-packages --download-only "${missing[@]}"
}

# has_downloads DIRECTORY: succeeds if the directory has a package.
has_downloads() {
  compgen -G "$1/*.deb" >/dev/null
}

# install_downloads DIRECTORY: installs the directory's packages, even in place of packages that are on hold.
install_downloads() {
  dpkg_resume_from "$1"
  run_logged "${APT_GET[@]}" install --no-install-recommends --no-remove --allow-downgrades --allow-change-held-packages "$1"/*.deb
}

# download_replacement DIRECTORY NAME...: downloads packages for replace_with_downloads, even if they are installed, or conflict with
# installed packages. They do not count as OUR_PACKAGES yet.
download_replacement() {
  local name
  note "downloading ${*:2}"
  mkdir -p "$1/partial"
  # APT::Get::Remove overrides apt_install's --no-remove, with which apt would refuse a conflicting package. A download removes nothing.
  without_owning_packages run_or_die "not all of these can be downloaded: ${*:2}" "$(source_advice)" \
    apt_install -o "Dir::Cache::archives=$1" -o APT::Get::Remove=true --download-only --reinstall "${@:2}"
  # apt does not fail for an installed package that no source has.
  for name in "${@:2}"; do
    grep -qxF "$name" <(downloaded_names "$1") || die "no package source has $name" "$(source_advice)"
  done
}

# downloaded_names DIRECTORY: prints the names of the directory's packages, one a line.
downloaded_names() {
  find "$1" -maxdepth 1 -name '*.deb' -printf '%f\n' | cut -d _ -f 1
}

# downloaded_version DIRECTORY NAME: prints the version of the package's program, or nothing if the directory lacks the package.
downloaded_version() {
  # The file is called NAME_VERSION-REVISION_ARCHITECTURE.deb, with an epoch written as `1%3a`.
  find "$1" -maxdepth 1 -name "$2_*.deb" -printf '%f\n' | sed -E 's/^[^_]*_([0-9]+%3a)?([^-_]*).*/\2/'
}

# packages_replaced_by NAME: prints the packages that its installation would remove, one a line.
packages_replaced_by() {
  "${APT_GET[@]}" --simulate install --no-install-recommends "$1" 2>>"$LOG" | awk '$1 == "Remv" { print $2 }'
}

# replace_with_downloads DIRECTORY: installs the directory's packages, and removes the packages that conflict with them.
replace_with_downloads() {
  dpkg_resume_from "$1"
  "${APT_GET[@]}" -o "Dir::Cache::archives=$1" install --no-install-recommends --allow-downgrades "$1"/*.deb
}

# purge_removed NAME...: deletes the configuration files of each of these packages that has been removed.
purge_removed() {
  local name
  for name; do
    # The pattern matches dpkg's three-letter status. A `c` in the middle means that only the configuration files are left.
    ! grep -qxF "$name" <(dpkg_packages_in '.c.') || attempt apt_retry dpkg --purge "$name"
  done
}

# keep_dependencies PACKAGE NAME...: marks each NAME that the package depends on as installed by hand, so that no `apt autoremove` takes it.
keep_dependencies() {
  local names
  mapfile -t names < <(dpkg-query -W -f '${Depends} ${Recommends}' "$1" 2>/dev/null | tr -s ' ,' '\n' | grep -xFf <(printf '%s\n' "${@:2}") || true)
  ((${#names[@]} == 0)) || run_logged apt_retry apt-mark manual "${names[@]}"
}

# hold_packages NAME...: keeps the operating system's updates from changing them.
hold_packages() {
  run_logged apt_retry apt-mark hold "$@"
}

# decompress_zstd FILE: decompresses the file in place. It uses apt's helper, because every host has that.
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

# has_overridden_mode FILE: succeeds if dpkg has an override for the file's mode.
has_overridden_mode() {
  dpkg-statoverride --list "$1" >>"$LOG" 2>&1
}

# forget_mode MODE FILE: undoes override_mode, and gives the file this mode, because dpkg does not know the previous mode any more.
forget_mode() {
  attempt dpkg-statoverride --remove "$2"
  [[ ! -f $2 ]] || chmod "$1" "$2"
}

# is_held NAME: succeeds if the package is on hold. It asks dpkg, because apt-mark would write apt's cache.
is_held() {
  grep -qxF "$1" <(dpkg_packages_in 'h..')
}

# unhold_packages NAME...: takes the packages off hold, and succeeds even if they are unknown.
unhold_packages() {
  apt_retry apt-mark unhold "$@" >>"$LOG" 2>&1 || true
}

# apt_install ARGUMENT...: runs `apt-get install` with retries.
apt_install() {
  apt_retry apt_install_once "$@"
}

# Without Pattern-Only, apt-get would take an unknown name with a dot or a plus for a regular expression, and install all that match.
apt_install_exactly() {
  apt_install -o APT::Cmd::Pattern-Only=true "$@"
}

# apt_install_once ARGUMENT...: updates the package lists, adds the new packages to OUR_PACKAGES, and installs them.
apt_install_once() {
  local update_errors install=(install --no-install-recommends --no-remove --allow-downgrades "$@")
  apt_write_sources
  # The lists are updated first, because the server may no longer have the packages of older lists.
  update_errors=$("${APT_GET[@]}" update 2>&1 | grep '^[EW]: ') || true
  # The new packages are recorded first, because the installation may be interrupted. The simulation prints `Inst NAME …` for each
  # package. If an old version in brackets follows the name, the package is only updated, and so is not ours.
  "${APT_GET[@]}" --simulate "${install[@]}" 2>/dev/null |
    awk '$1 == "Inst" && $3 !~ /^\[/ { print $2 }' >>"$OUR_PACKAGES" || true
  "${APT_GET[@]}" "${install[@]}" && return
  # If a source does not answer, the installation only reports unknown packages. The update's errors have the cause.
  printf '%s\n' "$update_errors"
  return 1
}

# apt_retry COMMAND...: runs the command with retries, and waits half an hour for a lock.
apt_retry() {
  apt_retry_for 1800 "$@"
}

# apt_retry_for SECONDS COMMAND...: runs the command, and prints the output of its last try. The command is repeated in two cases:
# - While it meets a lock, for up to SECONDS. After a boot apt-daily holds locks; apt waits only for some, and apt-mark for none.
# - Up to twice after any other error, because a server may fail now and then. This leaves out apt-mark, which asks no server.
apt_retry_for() {
  local limit=$1 begin=$SECONDS tries=1 said may_retry
  shift
  until said=$("$@" 2>&1); do
    may_retry=no
    if [[ $said =~ "E: Could not get lock"|"E: Unable to acquire"|"locked by" ]]; then
      if ((SECONDS - begin < $(as_number "$limit"))); then may_retry=yes; fi
    elif [[ $1 != apt-mark ]] && ((tries++ < 3)); then
      may_retry=yes
    fi
    if [[ $may_retry == no ]]; then
      printf '%s\n' "$said"
      return 1
    fi
    # This note stays out of the log, whose last lines become the message if all retries fail.
    LOG=/dev/null note "apt is retried: $(grep -m 1 '^E: ' <<<"$said" || true)"
    sleep 5
  done
  printf '%s\n' "$said"
}

# --- Repairing

# differs_from_package FILE: succeeds if a package has brought the file, and the file is missing or has other contents now.
differs_from_package() {
  local package
  package=$(package_of "$1")
  # dpkg prints `missing`, or a 5 in the third place for another checksum.
  [[ -n $package ]] && grep -qxF "$1" <(dpkg --verify "$package" | awk '/^(missing|..5)/ { print $2 }')
}

# unpack_installed_version DIRECTORY NAME: downloads the installed version of a package, and unpacks its files below the directory.
unpack_installed_version() {
  local version
  version=$(dpkg-query -W -f '${Version}' "$2")
  mkdir -p "$1/partial"
  run_or_die "$2 $version cannot be downloaded" "$(source_advice)" \
    apt_install -o "Dir::Cache::archives=$1" --allow-change-held-packages --download-only --reinstall "$2=$version"
  # apt does not fail for an installed package that no source has.
  has_downloads "$1" || die "no package source has $2 $version, so its binary stays corrupt" \
    "let the source offer that version again, or install a newer one with \`sudo apt-get install $2\` on this host, then $RUN_AGAIN"
  run_logged dpkg-deb --extract "$1/$2"_*.deb "$1"
}

# --- Removing

# remove_packages: removes OUR_PACKAGES, except those that something else on the host needs now. It marks them as automatically installed,
# and asks apt which of them `autoremove` would take. A package that another one merely recommends, as perl does netbase, is removed.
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
    apt_retry_for 300 apt-mark "$mark" "${ours[@]}" >>"$LOG" 2>&1 || note "\`apt-mark $mark\` failed; continuing"
  done
  mapfile -t unneeded < <("${apt[@]}" --simulate autoremove 2>>"$LOG" | awk '/^Remv / { print $2 }' |
    grep -xFf <(printf '%s\n' "${ours[@]}") || true)
  ((${#unneeded[@]} == 0)) || attempt "${apt[@]}" purge "${unneeded[@]}"
}
