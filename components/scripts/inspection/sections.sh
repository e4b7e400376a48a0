# Lets a step that only reads a host print several named outputs, each after a line with the record separator (\036) and the name. The steps
# of `kubeadm-ha support` and `adopt` use this. Unlike other steps they go on after an error, and need nothing that a run installs.

# shellcheck disable=SC2034 # The steps use it.
STATE_FOLDER=/var/lib/kubeadm-ha
set +Eeuo pipefail
export LC_ALL=C SYSTEMD_PAGER='' SYSTEMD_COLORS=0
# The cluster cannot be reached through an HTTP proxy.
unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY

# section NAME COMMAND...: prints one named output, such as a file of the support archive (cli/shared/hosts/sections.ts reads it). Each
# COMMAND is a line of shell. It may take 15 seconds, and the last two MiB of its output are kept. Once the step has run for 90 seconds, no
# more commands are started, so that a slow host still answers.
section() {
  local line
  printf '\036%s\n' "$1"
  for line in "${@:2}"; do
    # With several commands, each output gets its command as a heading.
    (($# == 2)) || printf '\n$ %s\n' "$line"
    if ((SECONDS >= 90)); then
      printf '(left out: the time for this host was over)\n'
      continue
    fi
    timeout --kill-after=1 15 bash -c "$line" </dev/null 2>&1 | tail -c 2M | tr -d '\000\036'
    # `timeout` exits with 124, or with 137 if it had to kill the command.
    ((PIPESTATUS[0] != 124 && PIPESTATUS[0] != 137)) || printf '(ended after 15 s)\n'
  done
}

# part NAME COMMAND...: prints a named output for a program to read. Unlike `section`, it runs one command, drops errors, and cuts nothing.
part() {
  printf '\036%s\n' "$1"
  "${@:2}" 2>/dev/null || true
}
