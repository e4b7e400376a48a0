# Reads the log files of steps, containers and nginx, for `kubeadm-ha logs` and `support`. That needs neither a kubelet nor an API server.

# containerd writes each line of a container as `TIME stdout F TEXT` or the like. This sed program turns that into `TIME TEXT`.
export WITHOUT_STREAM='s/^([^ ]+) std(out|err) [FP] /\1 /'

# log_lines PATTERN LINES [SECONDS]: prints the last lines of these files, and of their rotated files that are not compressed. LINES may be
# `all`. Files and lines that are older than the seconds are left out; a line without a date has the date of the line before it.
log_lines() {
  local since=''
  [[ -z ${3:-} ]] || since=$(date -d "$3 seconds ago" +%FT%T)
  # The files are joined in the order of their age. awk rewrites a date at the start of a line, such as nginx's 2027/01/04 03:00:00, as
  # 2027-01-04T03:00:00, and compares it as text. For `all`, tail gets +1, which means from the first line.
  # shellcheck disable=SC2086 # a pattern
  find $1* -maxdepth 0 -type f ! -name '*.gz' ! -name '*.tmp' ${since:+-newermt "$since"} -printf '%T@ %p\n' 2>/dev/null |
    sort -n | cut -d ' ' -f 2- | xargs -rd '\n' cat -- | awk -v since="$since" '
    /^[0-9][0-9][0-9][0-9].[0-9][0-9].[0-9][0-9].[0-9][0-9]:/ {
      is_old = substr($0, 1, 4) "-" substr($0, 6, 2) "-" substr($0, 9, 2) "T" substr($0, 12, 8) < since
    }
    !is_old' | tail -n "${2/all/+1}" | sed -E "$WITHOUT_STREAM"
}
