# Compares this host with its baselines, for `kubeadm-ha drift`, and changes nothing. A baseline is a step's record of what it has set up,
# with lines `KIND NAME VALUE`. The function `compare_KIND NAME VALUE COPY` checks each line. COPY is the path of the baseline's copy of the
# file NAME, which only exists for a file that is not secret.
# The step prints these lines, with tabs between the columns (cli/shared/drift/hostAnswer.ts):
# - `maintenance`, and nothing else, while `kubeadm-ha maintenance` has taken the host out of service;
# - `baseline NAME`, before the differences from that baseline;
# - `differs KIND NAME EXPECTED FOUND [DIFF]`, with the diff in Base64;
# - `added-settings`, if somebody has added keys to containerd's configuration, which the step `prepare` would then refuse to overwrite.
# Uses containerd/containerd-version.sh (CONTAINERD_TOML), containerd/containerd.sh (lost_settings).
# Uses containerd/drop-ins.sh (drop_in_problem), control-plane/running-pods.sh (second_manifests), host/maintenance.sh (IN_MAINTENANCE).
# Uses host/nftables.sh (drops_packets), lib/baseline.sh (BASELINES, access_of, diff_from, digest_of, is_public).
# Uses lib/lib.sh (LOG, MARKER, WITHOUT_LOCK, as_number, die, owner), lib/lock.sh (HOST_LOCK), lib/wait.sh (wait_until).
# Uses node/kernel.sh (feature_present, read_sysctl), node/key-files.sh (mode_of_copy).
# Uses os/debian.sh (installed_version, is_held, missing_packages).
: "${HOST_NAME:?}" "${CLUSTER_ID:?}"

# The step changes nothing, so it does not take the host's exclusive lock as other steps do. wait_for_quiet takes that lock in shared mode.
export WITHOUT_LOCK=yes

main() {
  local list baseline kind name value
  [[ $(owner) == "$CLUSTER_ID $HOST_NAME "* ]] || die "this machine is not the one that the stack has prepared: $MARKER differs" \
    "check its address; for another machine see kubeadm-ha/docs/repair/replacing-hosts.md"
  if [[ -e $IN_MAINTENANCE ]]; then
    echo maintenance
    return
  fi
  wait_for_quiet
  # Each baseline is a directory below BASELINES, such as `update`, whose file `list` has the lines to check.
  for list in "$BASELINES"/*/list; do
    [[ -f $list ]] || continue
    baseline=${list%/list}
    printf 'baseline\t%s\n' "${baseline##*/}"
    while IFS=$'\t' read -r kind name value; do
      "compare_$kind" "$name" "$value" "$baseline/texts$name" </dev/null
    done <"$list"
    if [[ $list == "$BASELINES/update/list" && $(owner) == *" control-plane" ]]; then report_second_manifests; fi
  done
}

# wait_for_quiet: waits until the host has booted and no step runs, because until then differences are normal. The shared lock then keeps
# other steps from beginning.
wait_for_quiet() {
  local later="try again when that has ended"
  wait_until 60 "the boot" has_booted || die "the host is still starting" "$later; \`systemctl list-jobs\` shows what it waits for"
  # This timer exists while `kubeadm-ha drill` has caused a fault here on purpose.
  ! systemctl is-active -q kubeadm-ha-end-drill.timer || die "a drill is under way" "$later"
  [[ -e $HOST_LOCK ]] || return 0
  exec 9<"$HOST_LOCK"
  wait_until 60 "another step" flock --shared --nonblock 9 || die "another step is changing this host" "$later"
}

has_booted() {
  [[ $(systemctl is-system-running || true) != @(initializing|starting) ]]
}

# differs KIND NAME EXPECTED FOUND [DIFF]: prints one difference.
differs() {
  local IFS=$'\t'
  printf 'differs\t%s\n' "$*"
}

# report_second_manifests: reports stray copies of static pod manifests. No baseline can list the files that must not exist.
report_second_manifests() {
  local pod file
  while IFS=$'\t' read -r pod file; do differs manifest "$file" absent "a second manifest of $pod"; done < <(second_manifests)
}

# compare_file PATH 'MODE OWNER DIGEST' COPY: compares a file's access (its mode and owner) and its contents. A diff is only shown if it
# cannot reveal a secret.
compare_file() {
  local access=${2% *} digest=${2##* } now text=$3
  if [[ ! -f $1 ]]; then
    differs file "$1" present missing
    return
  fi
  now=$(access_of "$1")
  [[ $now == "$access" ]] || differs mode "$1" "$access" "$now"
  # The baseline has no copy of a secret file, so only the digest is compared.
  if [[ ! -f $text ]]; then
    [[ $(digest_of "$1") == "$digest" ]] || differs file "$1" unchanged changed
  # No diff is shown for a link, which may lead to any file. Nor is one shown if all users could read the file and no longer can, because
  # somebody may have put a secret into it.
  elif [[ -L $1 ]] || { is_public "$access" && ! is_public "$now"; }; then
    cmp -s "$text" "$1" || differs file "$1" unchanged changed
  else
    compare_text "$1" "$text" "$1"
  fi
}

# compare_wanted_file PATH 'MODE OWNER DIGEST' COPY: works like compare_file. The kind only differs in how it was recorded: the step
# update-static-pods takes the mode and the digest from its parameters, and not from the file on the host.
compare_wanted_file() {
  compare_file "$@"
}

# compare_text PATH COPY FILE: compares FILE with the baseline's copy of PATH. The diff is cut after a thousand lines.
compare_text() {
  local lines
  lines=$(diff_from "$2" "$3") || differs file "$1" unchanged changed "$(sed '1001s/.*/…/; 1002,$d' <<<"$lines" | base64 -w 0)"
}

# compare_block PATH _ COPY: compares only our marked block, in a file such as /etc/hosts.
compare_block() {
  # A missing file is no difference, because the preparation would not create it.
  [[ ! -f $1 ]] || compare_text "$1" "$3" <(sed -n '/^# begin kubeadm-ha$/,/^# end kubeadm-ha$/p' "$1")
}

# compare_copy PATH ORIGINAL COPY: compares the copy of a key or a certificate with its original. Another baseline checks the original.
compare_copy() {
  [[ ! -f $2 ]] || compare_file "$1" "$(mode_of_copy "$1") root:root $(digest_of "$2")" "$3"
}

# compare_mode PATH 'MODE OWNER': compares only the access, and skips a missing path.
compare_mode() {
  local now
  now=$(access_of "$1" 2>>"$LOG") || return 0
  [[ $now == "$2" ]] || differs mode "$1" "$2" "$now"
}

# compare_credential PATH: only checks that a credential still exists.
compare_credential() {
  [[ -e $1 ]] || differs credential "$1" present missing
}

# compare_folder PATH DIGEST: compares the digest of a whole directory.
compare_folder() {
  [[ $(digest_of "$1") == "$2" ]] || differs file "$1" unchanged changed
}

# compare_containerd_keys PATH _ COPY: reports if containerd's config.toml has keys that somebody else has added.
compare_containerd_keys() {
  [[ ! -f $1 || -z $(lost_settings "$(<"$3")") ]] || echo added-settings
}

# compare_drop_ins DIRECTORY: reports drop-ins that undo our settings of containerd.
compare_drop_ins() {
  local problem
  [[ -f $CONTAINERD_TOML ]] || return 0
  problem=$(drop_in_problem "$(<"$CONTAINERD_TOML")")
  [[ -z $problem ]] || differs drop-in "$1" harmless "$problem"
}

# compare_package NAME [VERSION]: reports a package that is missing, or has another version.
compare_package() {
  local version
  [[ -n $(missing_packages "$1${2:+=$2}") ]] || return 0
  version=$(installed_version "$1")
  differs package "$1" "${2:-installed}" "${version:-missing}"
}

# compare_hold PACKAGE: reports a package that apt no longer holds at its version.
compare_hold() {
  is_held "$1" || differs hold "$1" held "not held"
}

# compare_sysctl NAME VALUE: reports a sysctl with another value.
compare_sysctl() {
  local now
  now=$(read_sysctl "$1") || true
  [[ $now == "$2" ]] || differs sysctl "$1" "$2" "${now:-missing}"
}

# compare_limit NAME LOWEST: reports a sysctl that is below the lowest value.
compare_limit() {
  local now
  now=$(sysctl -n "$1" | as_number)
  ((now >= $(as_number "$2"))) || differs sysctl "$1" "at least $2" "$now"
}

# compare_module NAME: reports a kernel module that is missing.
compare_module() {
  feature_present "$1" || differs module "$1" loaded "not loaded"
}

# compare_swap TARGET: reports if systemd's swap target is not masked, or swap is on.
compare_swap() {
  local now
  now=$(systemctl is-enabled "$1" 2>>"$LOG") || true
  [[ $now == masked ]] || differs unit "$1" masked "${now:-missing}"
  [[ $(wc -l </proc/swaps) -le 1 ]] || differs swap swap off on
}

compare_enabled() {
  local now
  now=$(systemctl is-enabled "$1" 2>>"$LOG") || true
  [[ $now == enabled ]] || differs unit "$1" enabled "${now:-missing}"
}

compare_active() {
  local now
  now=$(systemctl is-active "$1" 2>>"$LOG") || true
  [[ $now == @(active|reloading) ]] || differs unit "$1" active "${now:-missing}"
}

# compare_nftables 'FAMILY TABLE': reports a table whose rules are not loaded.
compare_nftables() {
  drops_packets "$1" || differs nftables "$1" loaded "not loaded"
}
