# A preflight's search for the pod network of a former cluster, whose interfaces hold addresses and ports, and whose rules and programs
# drop or redirect packets. The arrays FORMER_* are appended to this file (components/programs/networkVariables.ts).
# Uses host/steps/preflight.sh (finding).

check_former_network() {
  local found configured pattern
  found=$(
    ip -brief link show | grep -oE "^($FORMER_LINKS)[@ ]" | tr -d '@ ' | head -n 3 || true
    for pattern in "${FORMER_PATHS[@]}"; do compgen -G "$pattern" | head -n 1 || true; done
    {
      iptables-nft-save || true
      iptables-legacy-save || true
    } 2>/dev/null | grep -oE "^:($FORMER_CHAINS)\S*" | sed -n '1s/:/the iptables chain /p' || true
  )
  configured=$(compgen -G '/etc/cni/net.d/[01]?-*') || true
  [[ -z $found$configured ]] ||
    finding "still has the pod network of a previous cluster${found:+ (${found//$'\n'/, })}; ${configured:+delete ${configured//$'\n'/ }, then }reboot"
}
