# Loads the host's firewall (the setting `firewall`) in one transaction, now and at each boot. RULES is the text for nftables, and HOSTS are
# the addresses that the firewall admits.
#
# A host that is being removed is no longer in HOSTS, but must stay admitted until it is drained. So the step runs twice. The first time,
# such a "leaving" host stays admitted. The second time, at the end of the run, DISMISS is set, and the admission ends after GRACE.
# Uses host/firewall.sh (FIREWALL_LEAVING, FIREWALL_RULES, FIREWALL_SERVICE, FIREWALL_TABLE, FIREWALL_UNIT), host/nftables.sh (keep_loaded).
# Uses lib/baseline.sh (add_to_baseline, without_baseline), lib/commands.sh (run_logged, run_or_die), lib/files.sh (write_if_changed).
# Uses lib/reload.sh (write_unit).
: "${HOST_NAME:?}" "${RULES:?}" "${HOSTS?}" "${DISMISS:=}"

# GRACE covers the time after all steps until Pulumi erases a removed host. Until then, a removed load balancer may forward connections.
GRACE=2m

main() {
  local wanted leaving
  wanted=$(admissions)
  # `leaving` gets the lines of the present files that admit a host which is no longer wanted. grep fails if there are none.
  leaving=$(grep -hs '^add element ' "$FIREWALL_RULES" "$FIREWALL_LEAVING" | grep -vxFf <(echo "$wanted") | sort -u) || true
  run_or_die "nftables rejects the firewall's rules; nothing was changed" \
    "use a kernel with nftables' modules nft_ct and nft_fib_inet, or set firewall: { enabled: false }" \
    nft --check -f - <<<"$RULES$wanted"
  # The leaving hosts get a file of their own, which the rules include. It is temporary.
  [[ -z $leaving ]] || without_baseline write_if_changed "$FIREWALL_LEAVING" 0644 "$leaving"
  # The include uses a pattern, because nft accepts a pattern that matches nothing, but not the name of a missing file.
  write_if_changed "$FIREWALL_RULES" 0644 "$RULES$wanted
include \"${FIREWALL_LEAVING%.nft}*.nft\""
  if [[ -z $leaving || -n $DISMISS ]]; then rm -f "$FIREWALL_LEAVING"; fi
  # With DISMISS, the leaving hosts are in no file any more. Their lines become `{ ADDRESS timeout 2m }`, are loaded below, and then expire.
  [[ -z $DISMISS ]] || leaving=${leaving// \}/ timeout $GRACE \}}

  write_unit "$FIREWALL_UNIT" < <(firewall_unit)
  keep_loaded "$FIREWALL_RULES"
  systemctl is-enabled -q "$FIREWALL_SERVICE" || run_logged systemctl enable "$FIREWALL_SERVICE"
  # Flushed rules only come back while the service is active (host/flushed-rules.sh).
  run_logged systemctl start "$FIREWALL_SERVICE"
  add_to_baseline enabled "$FIREWALL_SERVICE"
  run_or_die "nftables does not load the firewall's rules" "" nft -f - <<<"include \"$FIREWALL_RULES\"
$leaving"
  add_to_baseline nftables "$FIREWALL_TABLE"
}

# admissions: prints an nftables statement for each of the HOSTS, which adds the address to the set of admitted hosts.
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
