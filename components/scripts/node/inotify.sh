# Raises the kernel's limits for watching files, in the step `prepare` and again before each start of the kubelet. The kubelet's service
# loads this file alone in a new shell, so it must not use the functions of other scripts.

INOTIFY_LIMITS=(fs.inotify.max_user_{instances=8192,watches=524288})

# raise_inotify_limits: raises each limit that is too low. With the default of 128 instances, pods fail with "too many open files". A file
# in /etc/sysctl.d would not do, because it would also lower a higher value of the host's owner, or of a large machine's kernel.
raise_inotify_limits() {
  local limit now wanted
  for limit in "${INOTIFY_LIMITS[@]}"; do
    now=$(sysctl -n "${limit%=*}")
    wanted=${limit#*=}
    # Everything but digits is removed, because bash's arithmetic can run a command that is hidden in a text.
    ((${now//[^0-9]/} + 0 >= ${wanted//[^0-9]/})) || sysctl -w "$limit"
  done
}
