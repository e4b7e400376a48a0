# The part of the preflight that looks on a new node for the pod network of a previous cluster. Its interfaces would hold addresses and
# ports, and its rules would drop or redirect packets. components/programs/networkVariables.ts appends the variables FORMER_* to this file.
# Uses preflight/preflight-findings.sh (finding).

# check_former_network: reports a few examples of what is left: up to three interfaces (FORMER_LINKS), a file for each pattern of
# FORMER_PATHS, and one iptables chain (FORMER_CHAINS). These are in `found`, and a reboot removes them. `configured` has the network's
# files in /etc/cni/net.d, which the user must delete.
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
