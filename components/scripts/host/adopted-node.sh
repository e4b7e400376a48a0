# Fits a node that another installer has set up to kubeadm-ha. The step prepare-node calls this after adoption.sh has taken the host over.
# Uses host/adoption.sh (was_adopted), host/containerd-version.sh (toml_keys), host/kernel.sh (turn_swap_off).
# Uses lib/files.sh (write_if_changed), node/node.sh (joined_before).

# fit_adopted_node: gives an adopted node the files and kubelet flags that it would have if kubeadm-ha had prepared and joined it.
fit_adopted_node() {
  # ADOPT is only set for a host that the stack file lists under `adopt`. Below, DRAFT='' keeps a file out of this step's baseline.
  if [[ -z ${ADOPT:-} ]] || ! was_adopted || ! joined_before; then return 0; fi
  # The file OUR_KEYS lists the settings of containerd that a run may drop (containerd.sh). The present settings go there, because the
  # stack file replaces them. An empty config.toml means the same as none.
  if [[ ! -f $OUR_KEYS ]]; then
    [[ -f $CONTAINERD_TOML ]] || install -D -m 0644 /dev/null "$CONTAINERD_TOML"
    DRAFT='' write_if_changed "$OUR_KEYS" 0600 "$(toml_keys <"$CONTAINERD_TOML")"
  fi
  # The user may have had these two flags in /etc/default/kubelet, which kubernetes.kubeletArguments replaces.
  add_kubeadm_flag node-ip "$ADDRESS${IPV6_ADDRESS:+,$IPV6_ADDRESS}"
  add_kubeadm_flag hostname-override "$HOST_NAME"
  # The first format of kubeadm-ha (first-format.sh) commented swap out of /etc/fstab, which today's teardown would not undo. So
  # turn_swap_off masks swap.target instead, and the lines of /etc/fstab are uncommented.
  if grep -qs '^#kubeadm-ha# ' /etc/fstab; then
    DRAFT='' turn_swap_off
    DRAFT='' write_if_changed /etc/fstab 0644 "$(sed 's/^#kubeadm-ha# //' /etc/fstab)"
  fi
}

# add_kubeadm_flag NAME VALUE: adds --NAME=VALUE to the kubelet's flags that kubeadm has written, unless they have that flag already.
add_kubeadm_flag() {
  local text
  text=$(<"$KUBEADM_FLAGS_FILE")
  [[ $text != *"--$1="* ]] || return 0
  # sed puts the flag after the opening quote, and removes the space that is left before the closing quote if there was no other flag.
  DRAFT='' write_if_changed "$KUBEADM_FLAGS_FILE" 0644 "$(sed -E "s/^KUBELET_KUBEADM_ARGS=\"/&--$1=$2 /; s/ \"$/\"/" <<<"$text")"
}
