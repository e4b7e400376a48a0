# What the steps that change their host share beside lib.sh: the host's lock, waits with a limit, files that are replaced as a whole,
# commands whose errors are reported.

LOCK=/run/kubeadm-ha/lock
# The end of a fix. Steps that Pulumi does not run have another command.
RUN_AGAIN="run \`pulumi up\` again"
ETCD_IS_FULL="etcd is out of space (alarm NOSPACE): follow \"No space left\" in docs/etcd.md (delete what fills it,\
 compact, defragment every member, disarm the alarm), then $RUN_AGAIN"

# Steps talk to the cluster, which an HTTP proxy cannot reach; on some systems sudo passes on the one of /etc/environment.
unset {http,https,all,no}_proxy {HTTP,HTTPS,ALL,NO}_PROXY

# take_lock: only one step at a time works on a host, also after a lost connection. The step's log begins afterwards: before, it may
# belong to the same step, which still runs.
take_lock() {
  install -d -m 0700 "$LOG_DIRECTORY" "${LOCK%/*}"
  exec 9<>"$LOCK"
  if [[ ${TAKE_OVER:-no} == yes ]]; then end_lock_holder; fi
  flock -w 600 9 || die "another step has been running on this host for ten minutes" \
    "wait until it ends (journalctl -t kubeadm-ha shows it), then $RUN_AGAIN"
  printf '%s\n' "$$" >"$LOCK"
  LOG=$LOG_DIRECTORY/$STEP.log
  : >"$LOG"
}

# wait_until SECONDS WHAT COMMAND...: retries until the command succeeds.
wait_until() {
  local limit=$1 what=$2 begin=$SECONDS
  shift 2
  until "$@" >>"$LOG" 2>&1; do
    ((SECONDS - begin < limit)) || return 1
    sleep 0.3
  done
  waited "$begin" "$what"
}

# waited BEGIN WHAT: notes a long wait.
waited() {
  ((SECONDS - $1 < 2)) || note "waited $((SECONDS - $1)) s for $2"
}

# run_logged COMMAND...: with its output in the step's log. If it fails, the step ends with the last lines of that output.
run_logged() {
  run_or_die "" "" "$@"
}

# attempt COMMAND...: continues if it fails.
attempt() {
  "$@" >>"$LOG" 2>&1 || note "\`${*:1:3}\` failed; continuing"
}

# run_or_die WHAT FIX COMMAND...: the same with a message that explains the failure.
run_or_die() {
  local what=$1 advice=$2 lines said
  shift 2
  lines=$(wc -l <"$LOG")
  if "$@" >>"$LOG" 2>&1; then return; fi
  what=${what:-"\`$(cut -c 1-120 <<<"$*")\` failed"}
  said=$(tail -n "+$((lines + 1))" "$LOG" | error_lines | cut -c 1-400 | sed 's/^/    /')
  if [[ $said =~ "database space exceeded"|NOSPACE ]]; then advice=$ETCD_IS_FULL; fi
  die "$what:
$said" "${advice:+$advice; }the whole output is in $LOG on the host"
}

# error_lines < OUTPUT: at most 15. The last lines that are marked as errors come first in the choice, then the output's end, then the lines
# around the errors. kubeadm's table of the system's features and apt's hashes are left out.
error_lines() {
  sed -E 's/\x1b\[[0-9;]*[A-Za-z]//g; /^$|^(OS|KERNEL_VERSION|(CGROUPS|CONFIG)_\w+): |^ +- (SHA|MD5|Filesize)/d' | awk '
    function take(i) { if (i in line && !(i in taken) && count++ < 15) taken[i] }
    { line[NR] = $0 }
    /^[ \t]*(\[(ERROR|ALERT)|[Ee]rror[: ]|[Ff]atal|panic:|E: |dpkg: error)/ { errors[++n] = NR }
    END {
      take(NR)
      for (e = n; e; e--) take(errors[e])
      for (i = 1; i < (n ? 3 : 15); i++) take(NR - i)
      for (i = 1; i < 5; i++) for (e = n; e; e--) { take(errors[e] + i); take(errors[e] - i) }
      for (i = 1; i <= NR; i++) if (i in taken) print line[i]
    }'
}

# write_file PATH MODE [COMMAND...] < TEXT: replaces the file as a whole or not at all, also when the power fails. Returns 1 if the file
# already had this text. The command runs before the old text is replaced.
write_file() {
  local path=$1 mode=$2 temporary
  mkdir -p "${path%/*}"
  # Callers test the return status, which disables `set -e` here: failures are handled explicitly.
  if ! { temporary=$(mktemp "$path.XXXXXX") && cat >"$temporary" && chmod "$mode" "$temporary"; }; then
    [[ -z $temporary ]] || rm -f "$temporary"
    die "cannot write $path"
  fi
  if cmp -s "$temporary" "$path"; then
    chmod "$mode" "$path"
    rm -f "$temporary"
    return 1
  fi
  if ! { sync -d "$temporary" && "${@:3}" && mv -f "$temporary" "$path"; }; then
    rm -f "$temporary"
    die "cannot write $path"
  fi
}

# write_if_changed PATH MODE TEXT
write_if_changed() {
  write_file "$1" "$2" <<<"${3%$'\n'}" || true
}

# contains FILE TEXT: and nothing else?
contains() {
  cmp -s - "$1" <<<"${2%$'\n'}"
}

# is_ours FILE: does it exist, and is it one that we have written?
is_ours() {
  grep -qs 'Written by kubeadm-ha' "$1"
}

# keep_original FILE: for the teardown. Once, and never a file of ours.
keep_original() {
  if [[ ! -f $1 || -f $1.before-kubeadm-ha ]] || is_ours "$1"; then return; fi
  cp -p "$1" "$1.before-kubeadm-ha"
}

# return_original FILE: as it was before, if there was one.
return_original() {
  if [[ -f $1.before-kubeadm-ha ]]; then
    mv -f "$1.before-kubeadm-ha" "$1"
  elif is_ours "$1"; then
    rm -f "$1"
  fi
}

# write_hosts_entries TEXT: the stack's names, as one marked block of /etc/hosts.
write_hosts_entries() {
  write_block /etc/hosts "$1"
  # With this setting cloud-init writes /etc/hosts at each boot, from a template.
  if grep -q manage_etc_hosts /etc/hosts; then write_block /etc/cloud/templates/hosts.debian.tmpl "$1"; fi
}

# write_block FILE TEXT: if the file exists.
write_block() {
  local text
  [[ -f $1 ]] || return 0
  text=$(sed '/^# begin kubeadm-ha$/,/^# end kubeadm-ha$/d' "$1")
  [[ -z $2 ]] || text+=$'\n# begin kubeadm-ha\n'"${2%$'\n'}"$'\n# end kubeadm-ha'
  # Written in place: in a container /etc/hosts is a mount point, which nothing can be renamed over.
  [[ $text == "$(cat "$1")" ]] || printf '%s\n' "$text" >"$1"
}
