# What the preparation and the teardown of a host share: interrupted installations of packages.

# dpkg_interrupted: was dpkg interrupted (power failure, or a step that was ended)? apt refuses to work until its work is finished. It
# looks the same while another installation runs.
dpkg_interrupted() {
  compgen -G '/var/lib/dpkg/updates/[0-9]*' >/dev/null || [[ -n $(unfinished_packages) ]]
}

# unfinished_packages: what is neither installed nor removed, a name a line.
unfinished_packages() {
  packages_in '.[UFHWt].|..R'
}

# packages_in STATUS: the names of those whose status, as dpkg abbreviates it, matches a regular expression.
packages_in() {
  dpkg-query -W -f '${db:Status-Abbrev}|${Package}\n' | sed -nE "s/^($1)\|//p"
}

# finish_packages: lets dpkg configure what was unpacked. If apt was ended, its dpkg still finishes the current package, and nobody else
# can install anything before that.
finish_packages() {
  note "an installation was interrupted here: finishing it"
  wait_until 1800 "the running installation" configure_packages ||
    die "another installation of packages has been running for half an hour" \
      "check which (ps -e | grep dpkg), then try again"
}

# configure_packages: succeeds, whatever the result, unless another dpkg is running.
configure_packages() {
  local said
  said=$(dpkg --configure -a --force-confdef --force-confold 2>&1) || true
  printf '%s\n' "$said"
  # It names the other process since 1.22.7.
  [[ $said != *"locked by "*" process"* ]]
}

# reinstall_half_unpacked COMMAND...: what the end of dpkg left half unpacked, with a command that installs packages. Without names it fails at
# them, but installs what others need; with names it first demands that.
reinstall_half_unpacked() {
  local half
  mapfile -t half < <(packages_in '[ih](H.|.R)')
  ((${#half[@]} > 0)) || return 0
  attempt "$@" --fix-broken
  run_or_die "these packages were half unpacked, and cannot be installed again: ${half[*]}" \
    "install them with apt-get on this host, then $RUN_AGAIN" "$@" --reinstall "${half[@]}"
}

# brought PACKAGE...: have our steps installed one of them?
brought() {
  grep -qsxFf <(printf '%s\n' "$@") "$STATE/packages"
}
