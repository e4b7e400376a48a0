# Raises the kernel's limits for watching files. The preparation does so, and the kubelet's service loads this file alone at each start.

INOTIFY_LIMITS=(fs.inotify.max_user_{instances=8192,watches=524288})

# raise_inotify_limits: raises each limit that is too low. With the default of 128 instances, pods fail with "too many open files". A file
# in /etc/sysctl.d would not do, because it would also lower a higher value of the host's owner, or of a large machine's kernel.
raise_inotify_limits() {
  local limit now wanted
  for limit in "${INOTIFY_LIMITS[@]}"; do
    now=$(sysctl -n "${limit%=*}")
    wanted=${limit#*=}
    # Only digits enter the arithmetic, which would run a command in any other text.
    ((${now//[^0-9]/} + 0 >= ${wanted//[^0-9]/})) || sysctl -w "$limit"
  done
}
