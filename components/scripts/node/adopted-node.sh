# Fits a node that another installer has set up to kubeadm-ha. The step prepare-node calls this after adoption.sh has taken the host over.
# Uses containerd/containerd-version.sh (CONTAINERD_TOML, toml_keys), host/adoptee.sh (is_listed_for_adoption).
# Uses host/adoption.sh (was_adopted), host/membership.sh (joined_before), lib/baseline.sh (without_baseline).
# Uses lib/files.sh (write_if_changed), lib/paths.sh (OUR_KEYS), node/kernel.sh (turn_swap_off), node/kubelet.sh (KUBEADM_FLAGS_FILE).

# fit_adopted_node IPV6-ADDRESS: gives an adopted node the files and kubelet flags that it would have if kubeadm-ha had set it up.
fit_adopted_node() {
  if ! is_listed_for_adoption || ! was_adopted || ! joined_before; then return 0; fi
  # A run only drops a setting from containerd's config.toml if the file OUR_KEYS lists it (containerd.sh). The stack file is to replace all
  # settings of the other installer, so they all go into that list. A missing config.toml is created empty, which means the same.
  if [[ ! -f $OUR_KEYS ]]; then
    [[ -f $CONTAINERD_TOML ]] || install -D -m 0644 /dev/null "$CONTAINERD_TOML"
    without_baseline write_if_changed "$OUR_KEYS" 0600 "$(toml_keys <"$CONTAINERD_TOML")"
  fi
  # The user may have had these two flags in /etc/default/kubelet, which kubernetes.kubeletArguments replaces.
  add_kubeadm_flag node-ip "$ADDRESS${1:+,$1}"
  add_kubeadm_flag hostname-override "$HOST_NAME"
  # A host from kubeadm-ha 0.1.0 has its swap commented out in /etc/fstab, which the teardown would not undo. So those lines are
  # uncommented, and turn_swap_off keeps swap off by masking swap.target.
  if grep -qs '^#kubeadm-ha# ' /etc/fstab; then
    without_baseline turn_swap_off
    without_baseline write_if_changed /etc/fstab 0644 "$(sed 's/^#kubeadm-ha# //' /etc/fstab)"
  fi
}

# add_kubeadm_flag NAME VALUE: adds --NAME=VALUE to the kubelet's flags that kubeadm has written, unless they have that flag already.
add_kubeadm_flag() {
  local text
  text=$(<"$KUBEADM_FLAGS_FILE")
  [[ $text != *"--$1="* ]] || return 0
  # sed puts the flag after the opening quote, and removes the space that is left before the closing quote if there was no other flag.
  without_baseline write_if_changed "$KUBEADM_FLAGS_FILE" 0644 "$(sed -E "s/^KUBELET_KUBEADM_ARGS=\"/&--$1=$2 /; s/ \"$/\"/" <<<"$text")"
}
