# What the steps of `npm run maintenance` share: how far a host's maintenance is, and what its operating system needs.

RUN_MAINTENANCE_AGAIN="run \`npm run maintenance\` again"

# There while this host is out of service for its maintenance; contains whether `--reboot always` is the reason.
IN_MAINTENANCE=$STATE/maintenance
# The entry for apt that containerd.io comes from.
CONTAINERD_SOURCE=$STATE/containerd.list
# In memory, so a reboot deletes them: `--reboot always` has still to reboot this host; it is going down.
REBOOT_ASKED=/run/kubeadm-ha/reboot-asked
REBOOTING=/run/kubeadm-ha/rebooting

# going_down: prints that this host is about to reboot, if it is.
going_down() {
  [[ -e $REBOOTING ]] && printf 'rebooting\n'
}

# reboot_needed: does the system say so, or was a kernel installed since the last boot? Debian itself does not report new kernels.
reboot_needed() {
  local booted
  booted=$(awk '$1 == "btime" { print $2 }' /proc/stat)
  [[ -e /run/reboot-required || -n $(find /boot -maxdepth 1 -name 'vmlinuz-*' -newerct "@$booted" 2>/dev/null || true) ]]
}

# host_apt ARGUMENT...: apt-get with the host's own package sources, that of containerd.io, and its HTTP proxy. `upgrade` leaves held packages, such as the
# kubelet, as they are.
host_apt() {
  (
    unset NEEDRESTART_SUSPEND
    PROXY_EXCEPTIONS=localhost use_proxy
    list=sources.list
    # apt refuses two entries of one repository with different keys.
    if read -r _ _ url _ 2>/dev/null <"$CONTAINERD_SOURCE" &&
      ! grep -qs "^[^#]*${url%/}" /etc/apt/sources.list{,.d/*.{list,sources}}; then
      list=/run/kubeadm-ha/sources.list
      write_if_changed $list 0644 "$(cat "$CONTAINERD_SOURCE" /etc/apt/sources.list 2>/dev/null || true)"
    fi
    "${APT[@]}" -o "Dir::Etc::sourcelist=$list" -o Dir::Etc::sourceparts=sources.list.d \
      -o APT::Get::Upgrade-Allow-New=true "$@"
  )
}
