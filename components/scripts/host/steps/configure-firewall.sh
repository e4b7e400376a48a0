# Loads the RULES of the setting `firewall` in one transaction, now and at each boot. HOSTS are the addresses that the firewall admits.
# A host that has left HOSTS stays admitted, because it has yet to be drained. At its end the run repeats this step with DISMISS, and such
# a host is then only admitted for the GRACE time.
# Uses host/nftables.sh (keep_loaded), lib/baseline.sh (to_baseline), lib/commands.sh (run_logged, run_or_die).
# Uses lib/files.sh (write_if_changed), lib/reload.sh (write_unit).
: "${HOST_NAME:?}" "${RULES:?}" "${HOSTS?}" "${DISMISS:=}"

# Pulumi erases a removed host after all steps. Until then a removed load balancer may still forward connections.
GRACE=2m

main() {
  local wanted leaving
  wanted=$(admissions)
  # `leaving` gets the admissions that the present files have, and that are no longer wanted. They are kept in a second file,
  # FIREWALL_LEAVING, which the rules include. DRAFT='' keeps that file out of the step's baseline.
  leaving=$(grep -hs '^add element ' "$FIREWALL_RULES" "$FIREWALL_LEAVING" | grep -vxFf <(echo "$wanted") | sort -u) || true
  run_or_die "nftables rejects the firewall's rules; nothing was changed" "use a kernel with nftables' modules nft_ct and nft_fib_inet" \
    nft --check -f - <<<"$RULES$wanted"
  [[ -z $leaving ]] || DRAFT='' write_if_changed "$FIREWALL_LEAVING" 0644 "$leaving"
  # The include uses a pattern, because nft accepts a pattern that matches nothing, but not the name of a missing file.
  write_if_changed "$FIREWALL_RULES" 0644 "$RULES$wanted
include \"${FIREWALL_LEAVING%.nft}*.nft\""
  if [[ -z $leaving || -n $DISMISS ]]; then rm -f "$FIREWALL_LEAVING"; fi
  # With DISMISS these hosts are in no file any more. They are loaded once more below, as `{ ADDRESS timeout 2m }`, and then expire.
  [[ -z $DISMISS ]] || leaving=${leaving// \}/ timeout $GRACE \}}

  write_unit "$FIREWALL_UNIT" < <(firewall_unit)
  keep_loaded "$FIREWALL_RULES"
  systemctl is-enabled -q "$FIREWALL_SERVICE" || run_logged systemctl enable --now "$FIREWALL_SERVICE"
  to_baseline enabled "$FIREWALL_SERVICE"
  run_or_die "nftables does not load the firewall's rules" "" nft -f - <<<"include \"$FIREWALL_RULES\"
$leaving"
  to_baseline nftables "$FIREWALL_TABLE"
}

# admissions: prints a statement of nftables for each of the HOSTS.
admissions() {
  local address family
  for address in $HOSTS; do
    family=ip
    [[ $address != *:* ]] || family=ip6
    printf 'add element %s hosts_%s { %s }\n' "$FIREWALL_TABLE" "$family" "$address"
  done
}

# firewall_unit: prints a systemd unit that loads the rules before the network is up, and so before the kubelet and etcd start.
firewall_unit() {
  cat <<UNIT
# Written by kubeadm-ha.
[Unit]
Description=Firewall for the ports of the Kubernetes cluster
DefaultDependencies=no
Wants=network-pre.target
Before=network-pre.target sysinit.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/sbin/nft -f $FIREWALL_RULES

[Install]
WantedBy=sysinit.target
UNIT
}
