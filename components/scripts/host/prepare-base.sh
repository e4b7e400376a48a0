# What the preparation of every host begins with: its owner, our scripts, names in /etc/hosts, the HTTP proxy, packages.

KEYRINGS=/etc/apt/keyrings
APT_SOURCES=$STATE/sources.list.d
SEE_SOURCE="check that the package source answers and has all files ($APT_SOURCES on the host), then $RUN_AGAIN"
# Entries of apt's source list: a mirror, which is used alone; else what is needed beside the host's own.
REPOSITORIES=${APT_SOURCE:-}

# Package archives are not kept. An existing configuration file stays as it is: dpkg would ask, and get no answer.
APT=(apt-get -q -y -o DPkg::Lock::Timeout=1800 -o Acquire::Retries=3 -o APT::Get::List-Cleanup=0
  -o APT::Keep-Downloaded-Packages=false -o Dir::Etc::sourcelist=/dev/null -o "Dir::Etc::sourceparts=$APT_SOURCES"
  -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold)

prepare_base() {
  : "${HOST_NAME:?}" "${ROLE:?}" "${CLUSTER_ID:?}" "${HOSTS_ENTRIES?}" "${PROXY_EXCEPTIONS:?}"
  : "${APT_SOURCE?}" "${APT_KEY?}"
  refuse_another_owner
  wait_for_cloud_init
  # From the marker on the teardown cleans this host, by the scripts that are there before.
  install_scripts
  install -d -m 0700 "$STATE"
  write_if_changed "$MARKER" 0600 "cluster=$CLUSTER_ID
name=$HOST_NAME
role=$ROLE"
  # From here on only a host that leaves the stack is cleaned (launch/claim.sh).
  [[ -f $STATE/claim ]] || : >"$STATE/claim"
  write_hosts_entries "$HOSTS_ENTRIES"
  use_proxy
  if [[ -n $APT_SOURCE ]]; then write_if_changed "$KEYRINGS/kubeadm-ha.asc" 0644 "$APT_KEY"; fi
}

# install_scripts: those that this step came with (launch/install.sh); all of them or none.
install_scripts() {
  local new=$SCRIPTS.new old=$SCRIPTS.old
  rm -rf "$new" "$old"
  mkdir -p "$LIBRARY"
  cp -r "$NEW_SCRIPTS" "$new"
  chmod 0755 "$new/run"
  if diff -rq "$new" "$SCRIPTS" >>"$LOG" 2>&1; then
    rm -rf "$new"
    return
  fi
  sync -f "$new"
  # Deleting them takes longer than two renames, and an interruption would leave some.
  [[ ! -e $SCRIPTS ]] || mv -T "$SCRIPTS" "$old"
  mv -T "$new" "$SCRIPTS"
  rm -rf "$old"
}

refuse_another_owner() {
  local owner
  owner=$(owner)
  [[ -z $owner || $owner == "$CLUSTER_ID $HOST_NAME $ROLE" ]] || die "this machine already has an owner: $owner" \
    "remove that entry in one \`pulumi up\`, add this one in the next"
}

# On a machine's first boot SSH already answers while cloud-init installs packages and writes /etc/hosts. If cloud-init was installed
# after the boot, it does not run before the next one, and `--wait` would not end.
wait_for_cloud_init() {
  [[ -e /run/cloud-init/enabled ]] || return 0
  local begin=$SECONDS
  # Its exit status says whether cloud-init has failed, which does not matter here.
  timeout 300 cloud-init status --wait >>"$LOG" 2>&1 || true
  waited "$begin" cloud-init
}

# use_proxy: apt, curl and containerd use the HTTP proxy of /etc/environment, which sudo has dropped. Some programs only know the
# variables in lowercase.
use_proxy() {
  local name value
  while IFS='=' read -r name value; do
    export "${name,,}=${value//[\"\']/}"
  done < <(sed -nE 's/^(export +)?((https?|no)_proxy=)/\2/Ip' /etc/environment 2>/dev/null || true)
  export no_proxy="${no_proxy:+$no_proxy,}$PROXY_EXCEPTIONS"
}

# packages NAME[=VERSION]...: installs those that are missing, and records for the teardown everything that came with them.
packages() {
  local missing
  if dpkg_interrupted; then
    finish_packages
    reinstall_half_unpacked install_packages
    run_or_die "an installation that was interrupted here cannot be finished" "$SEE_SOURCE" install_packages --fix-broken
  fi
  mapfile -t missing < <(missing "$@")
  ((${#missing[@]} > 0)) || return 0
  note "installing ${missing[*]}"
  run_or_die "not all of these can be installed: ${missing[*]}" "$SEE_SOURCE" install_packages "${missing[@]}"
}

# packages_without_start SERVICES NAME[=VERSION]...: the same for packages of services, which Debian would start with the package's own
# configuration. A service has the name of its package.
packages_without_start() {
  local service services
  read -ra services <<<"$1"
  for service in "${services[@]}"; do
    [[ -z $(missing "$service") ]] || run_logged systemctl mask --runtime "$service"
  done
  packages "${@:2}"
  [[ -z $1 ]] || run_logged systemctl unmask --runtime "${services[@]}"
}

# missing NAME[=VERSION-*]...: those that are not installed, a line each.
missing() {
  local package status version wanted
  for package; do
    read -r status version < <(dpkg-query -W -f '${db:Status-Status} ${Version}\n' "${package%%=*}" 2>/dev/null || echo none)
    wanted=${package#*=}
    if [[ $package == *=* && $version != "${wanted%\*}"* ]]; then status=other; fi
    [[ $status == installed ]] || printf '%s\n' "$package"
  done
}

# install_packages ARGUMENT...: `apt-get install`, with retries.
install_packages() {
  retry_apt install_once "$@"
}

# retry_apt COMMAND...: apt-daily holds locks after a boot, for some of which apt does not wait, and apt-mark for none; and a server may
# fail once.
retry_apt() {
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
    # Not into the log, whose last lines are the message if all retries fail.
    LOG=/dev/null note "apt is retried: $(grep -m 1 '^E: ' <<<"$said" || true)"
    sleep 5
  done
  printf '%s\n' "$said"
}

install_once() {
  local complaints install=(install --no-install-recommends --no-remove --allow-downgrades "$@")
  write_sources
  # Packages of older lists may have been removed.
  complaints=$("${APT[@]}" update 2>&1 | grep '^[EW]: ') || true
  # For the teardown, before the installation, which may be interrupted. A package with a version in brackets was there before.
  "${APT[@]}" --simulate "${install[@]}" 2>/dev/null |
    awk '$1 == "Inst" && $3 !~ /^\[/ { print $2 }' >>"$STATE/packages" || true
  "${APT[@]}" "${install[@]}" && return
  # If a source does not answer, apt only reports here that it does not know its packages.
  printf '%s\n' "$complaints"
  return 1
}

# write_sources: a separate folder of apt sources for our installations. The host's own entries for our repositories are left out: apt
# refuses two entries of one repository with different keys. With a mirror all are left out: the host may be unable to reach them.
write_sources() {
  local file ours='(pkgs\.k8s\.io|download\.docker\.com)'
  rm -rf "$APT_SOURCES"
  mkdir "$APT_SOURCES"
  printf '%s' "$REPOSITORIES" >"$APT_SOURCES/kubeadm-ha.list"
  [[ -z $APT_SOURCE ]] || return 0
  for file in /etc/apt/sources.list /etc/apt/sources.list.d/*.{list,sources}; do
    [[ ! -f $file ]] ||
      sed -E -e "/^deb.*$ours/d" -e "/^URIs:.*$ours/a Enabled: no" "$file" >"$APT_SOURCES/${file##*/}"
  done
}
