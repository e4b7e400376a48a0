# Finishes the work of a dpkg that was interrupted, before a step installs or removes packages. Other scripts reach it through debian.sh.
# Uses lib/commands.sh (attempt, run_or_die), lib/lib.sh (die, note), lib/wait.sh (wait_until), os/debian.sh (apt_retry).

# dpkg_interrupted: succeeds if dpkg was interrupted, by a power failure or because a step was ended. apt refuses to work until dpkg's
# work is finished. It also succeeds while another installation runs, which looks the same.
dpkg_interrupted() {
  compgen -G '/var/lib/dpkg/updates/[0-9]*' >/dev/null || [[ -n $(dpkg_unfinished) ]]
}

# dpkg_unfinished: prints the packages that are neither installed nor removed, one a line.
dpkg_unfinished() {
  dpkg_packages_in '.[UFHWt].|..R'
}

# dpkg_packages_in STATUS: prints the packages whose status, as dpkg abbreviates it, matches a regular expression. It has three characters:
# - what is wanted, such as `i` for install or `h` for hold;
# - the state, such as `U` unpacked, `F` half-configured, `H` half-installed, or `W` and `t` for triggers that have not run;
# - `R` if the package must be installed again, and else a space.
dpkg_packages_in() {
  dpkg-query -W -f '${db:Status-Abbrev}|${Package}\n' | sed -nE "s/^($1)\|//p"
}

# dpkg_finish: lets dpkg configure what was unpacked. It may have to wait: when apt is killed, its dpkg still finishes the current package.
dpkg_finish() {
  note "an installation was interrupted here: finishing it"
  wait_until 1800 "the running installation" dpkg_configure ||
    die "another installation of packages has been running for half an hour" \
      "check which (ps -e | grep dpkg), then try again"
}

# dpkg_configure: configures the unpacked packages, and fails only while another dpkg is running.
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

# dpkg_resume_from DIRECTORY: after an interruption, unpacks the half-unpacked packages again, from the downloads in the directory. apt
# would take them for installed, because they have the wanted version.
dpkg_resume_from() {
  local name
  dpkg_interrupted || return 0
  dpkg_finish
  for name in $(dpkg_half_unpacked); do attempt apt_retry dpkg --unpack "$1/$name"_*.deb; done
}

# dpkg_reinstall_half_unpacked COMMAND...: installs half-unpacked packages again, with a command that installs packages. apt reinstalls
# nothing while dependencies of other packages are missing. So a first call installs those, although it then fails at the half-unpacked
# ones.
dpkg_reinstall_half_unpacked() {
  local half
  mapfile -t half < <(dpkg_half_unpacked)
  ((${#half[@]} > 0)) || return 0
  attempt "$@" --fix-broken
  run_or_die "these packages were half unpacked, and cannot be installed again: ${half[*]}" \
    "install them with apt-get on this host, then $RUN_AGAIN" "$@" --reinstall "${half[@]}"
}
