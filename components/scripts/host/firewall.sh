# Names the files that the step configure-firewall writes for the setting `firewall`. The functions here remove the firewall, for the
# preparation and the teardown, and check that its rules are loaded, for `kubeadm-ha status` and the host's metrics.
# Uses host/nftables.sh (drops_packets, unload_table), lib/baseline.sh (BASELINES), lib/commands.sh (attempt), lib/lib.sh (note).

FIREWALL_TABLE='inet kubeadm-ha-firewall'
FIREWALL_RULES=/etc/kubeadm-ha-firewall.nft
# This file admits the hosts that a run is removing, until the end of that run.
FIREWALL_LEAVING=/etc/kubeadm-ha-firewall.leaving.nft
FIREWALL_SERVICE=kubeadm-ha-firewall
FIREWALL_UNIT=/etc/systemd/system/$FIREWALL_SERVICE.service

# remove_firewall: removes the unit and the rules. The rules' file goes last, so that an interrupted removal runs again.
remove_firewall() {
  [[ -f $FIREWALL_RULES ]] || return 0
  note "removing the firewall"
  attempt systemctl disable --now "$FIREWALL_SERVICE"
  rm -rf "$FIREWALL_UNIT" "$FIREWALL_LEAVING" "$BASELINES/firewall"
  unload_table "$FIREWALL_RULES"
}

# firewall_is_missing: succeeds if this host should have the firewall, and the kernel has none of its rules.
firewall_is_missing() {
  [[ -f $FIREWALL_RULES ]] && ! drops_packets "$FIREWALL_TABLE"
}
