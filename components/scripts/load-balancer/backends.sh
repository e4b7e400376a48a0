# Checks the API servers behind a load balancer, from that host. The load balancer's steps and `kubeadm-ha status` use this.
# Uses lib/lib.sh (PKI).

# ready ADDRESS PORT: succeeds if an API server of this cluster says there that it is ready, and otherwise prints the reason on
# standard error. Every API server's certificate has the name "kubernetes".
ready() {
  curl -sS -f -o /dev/null -m 5 --noproxy '*' --cacert "$PKI/ca.crt" --connect-to "::$1:$2" https://kubernetes/readyz
}

# any_ready ADDRESSES: succeeds if one of these API servers is ready.
any_ready() {
  local address
  for address in $1; do
    if ready "$address" 6443; then return; fi
  done
  return 1
}

# backends_in < CONFIGURATION: prints `name address` for each API server in a configuration of HAProxy or nginx.
backends_in() {
  # HAProxy has `server NAME ADDRESS:6443 check …`, and nginx has `server ADDRESS:6443 … # NAME`.
  sed -nE 's/^ *server (\S+) ([0-9.]+):6443 check.*/\1 \2/p; s/^ *server ([0-9.]+):6443 .*# (\S+)$/\2 \1/p'
}

# server_states BACKEND: prints a line such as `cp1 UP` for each server that HAProxy checks in this backend of its configuration.
server_states() {
  # HAProxy's statistics are in CSV, and their first line names the columns. The row `BACKEND` is the summary of the whole backend.
  socat -T "${READ_SECONDS:-2}" stdio /run/haproxy.sock <<<'show stat' | awk -F, -v backend="$1" '
    NR == 1 { for (i = 1; i <= NF; i++) if ($i == "status") column = i; next }
    $1 == backend && $2 != "BACKEND" && $column != "no check" { print $2, $column }'
}
