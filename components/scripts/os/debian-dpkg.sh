# Finishes the work of a dpkg that was interrupted, before a step installs or removes packages. Other scripts reach it through debian.sh.
# Uses lib/commands.sh (RUN_AGAIN, attempt, run_or_die), lib/lib.sh (die, note), lib/wait.sh (wait_until), os/debian.sh (apt_retry).

# dpkg_interrupted: succeeds if dpkg was interrupted, by a power failure or because a step was ended. apt refuses to work until dpkg's
# work is finished. It also succeeds while another installation runs, which looks the same.
dpkg_interrupted() {
  # The numbered files are dpkg's journal, which is empty after a complete run.
  compgen -G '/var/lib/dpkg/updates/[0-9]*' >/dev/null || [[ -n $(dpkg_unfinished) ]]
}

# dpkg_unfinished: prints the packages whose installation or removal is incomplete, one a line. The next function explains the pattern.
dpkg_unfinished() {
  dpkg_packages_in '.[UFHWt].|..R'
}

# dpkg_packages_in STATUS: prints the packages whose status matches the regular expression STATUS. dpkg's status has three characters:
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

# dpkg_configure: configures the unpacked packages. It only fails while another dpkg holds the lock, so that wait_until repeats it. Other
# errors are ignored here, because half-unpacked packages are only repaired afterwards.
dpkg_configure() {
  local said
  said=$(dpkg --configure -a --force-confdef --force-confold 2>&1) || true
  printf '%s\n' "$said"
  # The message says "locked by another process". Since dpkg 1.22.7, it names that process in the middle, hence the second `*`.
  [[ $said != *"locked by "*" process"* ]]
}

# dpkg_half_unpacked: prints the packages that are wanted (`i` or `h`), but are half-installed (`H`) or must be installed again (`R`).
dpkg_half_unpacked() {
  dpkg_packages_in '[ih](H.|.R)'
}

# dpkg_resume_from DIRECTORY: after an interruption, unpacks the half-unpacked packages again, from the .deb files in the directory. This
# calls dpkg itself: apt would skip these packages, because they already have the wanted version.
dpkg_resume_from() {
  local name
  dpkg_interrupted || return 0
  dpkg_finish
  for name in $(dpkg_half_unpacked); do attempt apt_retry dpkg --unpack "$1/$name"_*.deb; done
}

# dpkg_reinstall_half_unpacked COMMAND...: installs the half-unpacked packages again. COMMAND is a form of `apt-get install`.
dpkg_reinstall_half_unpacked() {
  local half
  mapfile -t half < <(dpkg_half_unpacked)
  ((${#half[@]} > 0)) || return 0
  # apt reinstalls nothing while other packages lack dependencies, so this call installs those first. It is expected to fail afterwards, at
  # the half-unpacked packages.
  attempt "$@" --fix-broken
  run_or_die "these packages were half unpacked, and cannot be installed again: ${half[*]}" \
    "install them with apt-get on this host, then $RUN_AGAIN" "$@" --reinstall "${half[@]}"
}
