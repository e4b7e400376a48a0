# The base of every step: how a step runs, logs and fails. A step is a script that Pulumi, a kubeadm-ha command or a timer runs as root on a
# host. The script names its parameters (: "${NAME:?}") and defines `main`, which run_step calls.
# Uses lib/baseline.sh (begin_baseline, save_baseline), lib/lock.sh (take_lock).
# Reads the parameters BASELINE, FILE_STARTS.

set -Eeuo pipefail

# STATE is the directory of kubeadm-ha's data on this host, and LIBRARY that of its programs.
STATE=/var/lib/kubeadm-ha
LIBRARY=/usr/local/lib/kubeadm-ha
SCRIPTS=$LIBRARY/scripts
LOG_DIRECTORY=/var/log/kubeadm-ha
# take_lock points LOG at the step's log file. A step without the lock has no log.
# Exception for LOG: nearly every command writes to it, and a step that deletes its log must close it first.
LOG=/dev/null
# This file says which cluster owns the host, and under which name and role.
MARKER=$STATE/marker
PKI=$STATE/pki
export LC_ALL=C
# Steps talk to the cluster, which an HTTP proxy cannot reach. On some systems sudo passes on the proxy of /etc/environment.
unset {http,https,all,no}_proxy {HTTP,HTTPS,ALL,NO}_PROXY

# Exception for HOST_NAME: it, ADDRESS, ROLE and CLUSTER_ID say which host this is, and so have one value for all that runs here.
# Exception for ADDRESS: see HOST_NAME.
# Exception for ROLE: see HOST_NAME.
# Exception for CLUSTER_ID: see HOST_NAME.
# Exception for KUBERNETES_VERSION: it and ETCD_TOPOLOGY say what kind of cluster this is, which nearly every part of a node must know.
# Exception for ETCD_TOPOLOGY: see KUBERNETES_VERSION.
# Exception for READ_SECONDS: it is the time limit of every single reading of `status`, down to the requests of curl and etcdctl.
# Exception for STEP: every message names the step that runs.
STEP=${STEP:-step}
# Exception for WITHOUT_LOCK: a step that sets it to `yes` need not bring lock.sh.
WITHOUT_LOCK=${WITHOUT_LOCK:-no}
# Exception for AFTER_FAILURE: a step names its own function here, which `die` runs last.
AFTER_FAILURE=''
AT_END=:
# ctr 2 would repeat its deprecation warnings at every call, where they hide its errors.
export CONTAINERD_SUPPRESS_DEPRECATION_WARNINGS=true
# kubectl would otherwise leave its discovery cache in root's home.
export KUBECACHEDIR=/run/kubeadm-ha/kubectl

# run_step STEP: runs the step's function main. Unless WITHOUT_LOCK is `yes`, it first takes the host's lock, and opens the step's log.
# A step with the parameter BASELINE also records what it writes, under that name, for `kubeadm-ha drift` (baseline.sh).
run_step() {
  STEP=$1
  trap 'unexpected "$LINENO" "$BASH_COMMAND"' ERR
  trap 'die "stopped: it reached its time limit, or somebody ended it"' TERM INT HUP
  umask 022
  [[ $WITHOUT_LOCK == yes ]] || take_lock
  note "begin"
  [[ -z ${BASELINE:-} ]] || begin_baseline
  # Bash may be reading this script from standard input, so main must not consume that input.
  main </dev/null
  [[ -z ${BASELINE:-} ]] || save_baseline "$BASELINE"
  "$AT_END"
  note "end"
}

# at_end FUNCTION: chooses what runs after a main that has succeeded, in place of an earlier choice. `:` does nothing.
at_end() {
  AT_END=$1
}

# print_text TEXT: safely prints a message that may quote the cluster, another program or a user's command. Control characters become `?`,
# except tabs and line breaks. The bytes C2 80 to C2 9F are the further control characters of UTF-8. Pulumi would turn a tag `<{%…%}>`
# into a color, so such tags are broken too.
print_text() {
  local text=${1//$'\r\n'/$'\n'}
  text=${text//[$'\x01'-$'\x08\x0b'-$'\x1f\x7f']/?}
  text=${text//$'\xc2'[$'\x80'-$'\x9f']/?}
  printf '%s\n' "${text//'<{%'/'<{?'}"
}

# as_number [TEXT]: prints the text, or else the standard input, if that is a whole number or empty. Otherwise it fails, and prints a `?`,
# which no arithmetic accepts. Without this check, bash's arithmetic would run the command in a text such as `x[$(command)]`.
as_number() {
  local text=${1-} pattern='^[[:space:]]*(-?[0-9]+)?[[:space:]]*$'
  (($# > 0)) || read -rd '' text || true
  if [[ $text =~ $pattern ]]; then
    printf '%s' "${BASH_REMATCH[1]}"
  else
    text=${text:0:80}
    print_text "${HOST_NAME:-this host}: $STEP: expected a whole number, but got: ${text//$'\n'/ }" >&2
    printf '?'
    return 1
  fi
}

# note TEXT: writes to the host's journal (journalctl -t kubeadm-ha) and the step's log. The text must never contain a secret.
note() {
  logger -t kubeadm-ha -- "$STEP: $*" || true
  { printf '%(%T)T ' -1 && print_text "$*"; } >>"$LOG"
}

# warn WHAT FIX: prints a warning as one line, with a tab before the fix. `warningHook` finds such lines in the step's output, and shows
# them in Pulumi, unless that output is secret.
warn() {
  print_text "warning $HOST_NAME: $STEP: ${1//[$'\t\n']/ }"$'\t'"${2//[$'\t\n']/ }"
}

# not_checked WHAT FIX: warns that a check could not run. Where data or the API are at risk, `cannot_check` ends the step instead.
not_checked() {
  warn "not checked: $1" "$2"
}

# die WHAT [FIX]: ends the step with a message that names the host. The message also names any full file system, whatever has failed,
# because a program that cannot write often cannot say so either.
die() {
  trap - ERR TERM INT HUP
  local full
  full=$(full_file_systems)
  {
    print_text "${HOST_NAME:-$(uname -n)}: $STEP: $1"
    [[ -z $full ]] || printf '  no space left on device: %s\n' "${full//$'\n'/, }"
    # A program may also run out of space on a file system that is not quite full.
    if [[ -n $full || $1 == *"o space left on device"* ]]; then
      print_text "  fix: make room there, then try again${2:+. If that was not the reason: $2}"
    else
      print_text "  fix: ${2:-see $LOG_DIRECTORY/$STEP.log and journalctl -t kubeadm-ha on the host, then try again}"
    fi
  } >&2
  logger --size 16KiB -t kubeadm-ha -- "$STEP: failed: $1" || true
  # A `die` in a subshell only ends that subshell, so only the step's own process runs AFTER_FAILURE.
  [[ -z $AFTER_FAILURE || $BASHPID != "$$" ]] || "$AFTER_FAILURE" >>"$LOG" 2>&1 || true
  exit 1
}

# full_file_systems: prints a line for each file system that steps or their programs write to, and that has less than a MiB or no
# inode left.
full_file_systems() {
  # awk skips the heading and repeated mount points. A file system without a fixed number of inodes reports 0 as its total.
  timeout 5 df -k --output=target,avail,itotal,iavail / /boot /run /tmp /var{,/log,/log/kubeadm-ha} \
    /var/lib/{kubeadm-ha,kubelet,containerd,etcd} 2>/dev/null | awk '
    NR == 1 || seen[$1]++ { next }
    $2 < 1024 { print $1 " (" $2 " KiB free)"; next }
    $3 > 0 && $4 == 0 { print $1 " (no inodes free)" }' || true
}

# unexpected LINE COMMAND: reports a failed command, its place in the repository, such as `node.sh:12`, and the functions around it. The
# command's variables are not expanded, because they may be secret.
unexpected() {
  local line start place="in ${FUNCNAME[1]}"
  line=$(as_number "$1")
  [[ ${BASH_SOURCE[1]:-} != *.sh ]] || place="at ${BASH_SOURCE[1]##*/}:$line"
  # If several files were joined into one script, FILE_STARTS has `LINE FILE` for each of them (components/programs/bundle.ts). The loop
  # finds the last file that begins before the failed line. A minified script has no such list, so its message only names the function.
  for start in "${FILE_STARTS[@]}"; do
    ((line <= $(as_number "${start% *}"))) || place="at ${start#* }:$((line - $(as_number "${start% *}")))"
  done
  die "failed $place: ${2%%$'\n'*} (${FUNCNAME[*]:1})"
}

# owner: prints `CLUSTER-ID NAME ROLE` from the file MARKER, which has a line KEY=VALUE for each. It prints nothing without that file.
owner() {
  [[ ! -f $MARKER ]] || sed 's/.*=//' "$MARKER" | xargs
}

# is_worker: succeeds on a worker. Not every step has the parameter ROLE, and a new host has no marker yet.
is_worker() {
  [[ ${ROLE:-$(owner)} == *worker ]]
}
