# System updates on Debian and Ubuntu. The step `prepare` exempts the cluster's services from automatic updates (unattended-upgrades) and
# from automatic restarts (needrestart). `kubeadm-ha maintenance` finds and installs the updates instead, on one host at a time.
# Uses lib/commands.sh (RUN_AGAIN, attempt, run_or_die), lib/files.sh (write_if_changed), lib/lib.sh (LOG, as_number).
# Uses lib/proxy.sh (use_proxy), os/debian-dpkg.sh (dpkg_finish, dpkg_interrupted, dpkg_reinstall_half_unpacked, dpkg_unfinished).
# Uses os/debian-repositories.sh (apt_host_has_source, containerd_source), os/debian.sh (APT_GET, CONTAINERD_SOURCE, apt_retry).

# These two files have the exemptions. They are written even if unattended-upgrades or needrestart is only installed later.
# Their names sort last, so that an earlier file that sets the whole list of exemptions cannot drop our entries.
APT_EXEMPTIONS=/etc/apt/apt.conf.d/99zz-kubeadm-ha
NEEDRESTART_EXEMPTIONS=/etc/needrestart/conf.d/zz-kubeadm-ha.conf
# The cache of apt_upgradable. Its first line is the time at which apt's files last changed, and the other lines are package names.
APT_ANSWER=/run/kubeadm-ha/upgradable

# apt_patterns_of SERVICE...: prints the packages whose update replaces or restarts these services. unattended-upgrades takes each line
# as a regular expression for the beginning of a name.
apt_patterns_of() {
  local service
  for service; do
    case $service in
      # runc is no daemon, so its update restarts nothing, and each new container gets its fixes at once.
      containerd) printf '%s\n' 'containerd$' 'containerd.io$' ;;
      nginx) printf '%s\n' 'nginx$' nginx- libnginx-mod- ;;
      # An etcd host that was adopted may have its etcd from this package, whose update restarts etcd.service.
      etcd) printf '%s\n' 'etcd-server$' ;;
      haproxy | keepalived | nftables) printf '%s$\n' "$service" ;;
    esac
  done
}

# exempt_from_automatic_updates SERVICE...: keeps the system from replacing or restarting these services.
exempt_from_automatic_updates() {
  local services
  write_if_changed "$APT_EXEMPTIONS" 0644 "// Written by kubeadm-ha. \`kubeadm-ha maintenance\` updates these packages, on one host at a time.
Unattended-Upgrade::Package-Blacklist {
$(apt_patterns_of "$@" | sed 's/.*/  "&";/')
};"
  services=$(tr ' ' '|' <<<"$*")
  write_if_changed "$NEEDRESTART_EXEMPTIONS" 0644 "# Written by kubeadm-ha. \`kubeadm-ha maintenance\` restarts these services, on one host at a time.
\$nrconf{override_rc}{qr(^($services)(\\.service)?\$)} = 0;
# These end by themselves, and a restart would interrupt their work.
\$nrconf{override_rc}{qr(^kubeadm-ha-(backup|renew-certificates)\\.service\$)} = 0;"
}

# allow_automatic_updates: undoes exempt_from_automatic_updates.
allow_automatic_updates() {
  rm -f "$APT_EXEMPTIONS" "$NEEDRESTART_EXEMPTIONS"
  # rmdir only removes empty directories, so they stay if needrestart is installed.
  rmdir /etc/needrestart{/conf.d,} 2>/dev/null || true
}

# exempted_updates SECONDS: prints the exempted packages that have an update in the host's package lists, one a line. The lists are not
# refreshed. Fails if apt does not answer within SECONDS. With 0 seconds, apt is not asked, and only an up-to-date cache can answer.
exempted_updates() {
  local patterns names
  [[ -f $APT_EXEMPTIONS ]] || return 0
  # sed turns each line `  "PATTERN";` of the file into `^PATTERN`.
  patterns=$(sed -nE 's/^ *"(.*)";$/^\1/p' "$APT_EXEMPTIONS")
  names=$(apt_upgradable "$1") || return 1
  # Without patterns, `^$` matches no name.
  grep -E "${patterns:-^$}" <<<"$names" | grep . || true
}

# apt_upgradable SECONDS: prints the packages that `apt-get upgrade` would replace, which leaves out held packages and phased updates.
# apt needs about a second for that, so it is only asked again when its files have changed.
apt_upgradable() {
  local changed said
  changed=$(find /var/lib/dpkg/status /var/lib/apt/lists /etc/apt -printf '%C@\n' 2>/dev/null | sort -n | tail -n 1) || true
  if [[ ! -f $APT_ANSWER || $(head -n 1 "$APT_ANSWER") != "$changed" ]]; then
    # With 0 seconds the caller only accepts the cache, which is outdated here.
    (($(as_number "$1") > 0)) || return 1
    said=$(timeout "$1" apt-get -q -o APT::Get::Upgrade-Allow-New=true upgrade --simulate 2>>"$LOG") || return 1
    # An update is a line `Inst NAME [OLD-VERSION] …`. A new package has no old version.
    write_if_changed "$APT_ANSWER" 0644 "$changed
$(awk '$1 == "Inst" && $3 ~ /^\[/ { print $2 }' <<<"$said" | sort)"
  fi
  tail -n +2 "$APT_ANSWER"
}

# unfinished_updates: prints the packages whose installation or removal is incomplete, one a line. Steps call it to be independent of dpkg.
unfinished_updates() {
  dpkg_unfinished
}

# install_updates_of PACKAGE...: updates only these packages, and what their new versions need.
install_updates_of() {
  run_or_die "the updates of $* cannot be installed" "try \`apt-get install --only-upgrade $*\` on this host, then $RUN_AGAIN" \
    apt_retry apt_of_host install --only-upgrade --no-remove "$@"
}

# refresh_package_lists: runs `apt-get update`, and ends the step if one of the host's sources does not answer.
refresh_package_lists() {
  run_or_die "the package lists cannot be updated" \
    "correct this host's own package sources (/etc/apt), or remove those that it cannot reach: without any, it only reboots and restarts" \
    apt_retry apt_of_host update --error-on=any
}

# pending_updates: prints a line for each package that has an update, or whose installation was interrupted.
pending_updates() {
  apt_of_host upgrade --simulate 2>>"$LOG" | awk '$1 == "Inst"' && dpkg_unfinished
}

# finish_interrupted_updates: completes an installation that was interrupted, if there is one.
finish_interrupted_updates() {
  dpkg_interrupted || return 0
  dpkg_finish
  dpkg_reinstall_half_unpacked apt_retry apt_of_host install
}

# install_updates: removes old kernels, and installs all updates, except for packages on hold, such as the kubelet.
install_updates() {
  # Each new kernel is another package, so a small /boot would be full one day. The pattern selects the linux-* packages that apt considers
  # no longer needed (`?garbage`). apt keeps the running kernel and the newest.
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
  local url list=sources.list
  (
    # debian.sh suspends needrestart while kubeadm-ha installs its own packages. Here needrestart should restart the updated services.
    unset NEEDRESTART_SUSPEND
    use_proxy
    # CONTAINERD_SOURCE has the line `deb OPTIONS URL …` from which we have installed containerd.io. It goes into a temporary copy of
    # sources.list, unless the host has that URL already: apt refuses two entries of one repository with different keys.
    if read -r _ _ url _ 2>/dev/null <"$CONTAINERD_SOURCE" && ! apt_host_has_source "$url"; then
      list=/run/kubeadm-ha/sources.list
      write_if_changed $list 0644 "$(containerd_source | cat - /etc/apt/sources.list 2>/dev/null || true)"
    fi
    "${APT_GET[@]}" -o "Dir::Etc::sourcelist=$list" -o Dir::Etc::sourceparts=sources.list.d \
      -o APT::Get::Upgrade-Allow-New=true "$@"
  )
}
