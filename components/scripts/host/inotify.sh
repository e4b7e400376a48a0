# The kernel's limits for watching files. The kubelet's service loads this file alone.

INOTIFY_LIMITS=(fs.inotify.max_user_{instances=8192,watches=524288})

# raise_inotify_limits: with the default of 128 instances, pods fail with "too many open files". A file in /etc/sysctl.d would lower
# what the host's owner, or the kernel of a large machine, has set higher.
raise_inotify_limits() {
  local limit now wanted
  for limit in "${INOTIFY_LIMITS[@]}"; do
    now=$(sysctl -n "${limit%=*}")
    wanted=${limit#*=}
    ((${now//[^0-9]/} + 0 >= ${wanted//[^0-9]/})) || sysctl -w "$limit"
  done
}
