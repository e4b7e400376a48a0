# What the preparation does on a node of a running cluster, once the host has its marker (adoption.sh).
# Uses host/adoption.sh (was_adopted), host/containerd-version.sh (toml_keys), host/kernel.sh (turn_swap_off).
# Uses lib/files.sh (write_if_changed), node/node.sh (joined_before).

# fit_adopted_node: gives a node that was taken over what our joins and preparations would have left on it.
fit_adopted_node() {
  [[ -n ${ADOPT:-} ]] && was_adopted && joined_before || return 0
  # The stack file has taken the place of these settings, so they may be dropped. An empty file means the same as none.
  if [[ ! -f $OUR_KEYS ]]; then
    [[ -f $CONTAINERD_TOML ]] || install -D -m 0644 /dev/null "$CONTAINERD_TOML"
    DRAFT='' write_if_changed "$OUR_KEYS" 0600 "$(toml_keys <"$CONTAINERD_TOML")"
  fi
  # The user may have had these two in the file that gets kubernetes.kubeletArguments.
  add_kubeadm_flag node-ip "$ADDRESS${IPV6_ADDRESS:+,$IPV6_ADDRESS}"
  add_kubeadm_flag hostname-override "$HOST_NAME"
  # Format 1 has commented swap out of /etc/fstab, which today's teardown would not undo.
  if grep -qs '^#kubeadm-ha# ' /etc/fstab; then
    DRAFT='' turn_swap_off
    DRAFT='' write_if_changed /etc/fstab 0644 "$(sed 's/^#kubeadm-ha# //' /etc/fstab)"
  fi
}

# add_kubeadm_flag NAME VALUE: unless the kubelet has it from kubeadm.
add_kubeadm_flag() {
  local text
  text=$(<"$KUBEADM_FLAGS_FILE")
  [[ $text != *"--$1="* ]] || return 0
  DRAFT='' write_if_changed "$KUBEADM_FLAGS_FILE" 0644 "$(sed -E "s/^KUBELET_KUBEADM_ARGS=\"/&--$1=$2 /; s/ \"$/\"/" <<<"$text")"
}
