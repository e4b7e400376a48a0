// Builds the health check of a load balancer. keepalived runs it every second, and gives the virtual IP up when it fails.
import { apiServerPort, nginxHealthPort } from "../../../config/facts/ports";

/** The path of the health check on a load balancer host. Only root may write the file, because keepalived executes it. */
export const loadBalancerCheckFile = "/usr/local/lib/kubeadm-ha/check-load-balancer";

/** The settings that the check depends on. */
export type CheckedLoadBalancer =
  | { readonly kind: "haproxy"; readonly metrics: { readonly port: number } }
  | { readonly kind: "nginx" };

/** The addresses by which a load balancer finds out whether it should have the virtual IP. */
export interface BalancerNetwork {
  readonly virtualIp: string;
  /** The port on which the load balancers serve the API. */
  readonly port: number;
  /** This host's address. */
  readonly own: string;
  /** The other load balancers. */
  readonly peers: readonly string[];
  readonly apiServers: readonly string[];
}

/**
 * Builds a script that succeeds if HAProxy or nginx answers on its host. It does not need the API servers behind the load balancer,
 * because there are none before the cluster is initialized.
 *
 * The script makes up to three attempts within half a second, so that a quick restart of the service does not fail the check. If the
 * service is silent for 2 s (`read` then returns 142), the check fails without a retry. Only that wait is timed: on an overloaded host,
 * starting a program can take seconds, while the load balancer still serves its clients.
 *
 * With the argument `once`, the script makes a single attempt and nothing else, and the caller sets the time limit.
 *
 * @param network only given if another load balancer can take the virtual IP. The script then also checks the host's network.
 */
export function loadBalancerCheck(
  loadBalancer: CheckedLoadBalancer,
  network?: BalancerNetwork,
): string {
  const isHaproxy = loadBalancer.kind === "haproxy";
  const port = isHaproxy ? loadBalancer.metrics.port : nginxHealthPort;
  // HAProxy answers `ok` to an HTTP request. nginx sends `ok` as soon as the connection is open.
  const request = isHaproxy ? "  printf 'GET /healthz HTTP/1.0\\r\\n\\r\\n' >&3\n" : "";
  return `#!/bin/bash
# Written by kubeadm-ha. Succeeds if the load balancer on this host answers.

# answers [OPTION...]: succeeds if the load balancer sends "ok". The options are those of read.
answers() (
  exec 3<>/dev/tcp/127.0.0.1/${port} || exit 1
${request}  until [[ \${line:-} == ok ]]; do read -r -u 3 "$@" line || exit; done
)

if [[ \${1:-} == once ]]; then
  answers
  exit
fi
${network ? networkCheck(network) : ""}
for pause in 0.25 0.25 0; do
  answers -t 2 2>/dev/null
  case $? in
    0) ${network ? "check_network" : "exit 0"} ;;
    142) exit 1 ;;
  esac
  sleep "$pause"
done
exit 1
`;
}

/**
 * Builds the shell function `check_network`, which exits the script with its result (docs/develop/design.md#the-virtual-ip). It runs two
 * tests at the same time:
 *
 * 1. The test in the background fails if this host has the virtual IP and reaches no API server, while another load balancer reaches one.
 * 2. The other test fails if this host has lost its own address. A standby without its address no longer hears the master, and would
 *    take the virtual IP after three missed VRRP advertisements. keepalived's `track_src_ip` does not prevent that (keepalived#1847).
 *    For three quarters of each second, the loop repeats the test whenever `ip monitor` reports a change, which costs less CPU time than
 *    polling. That is soon enough unless the setting `advertIntervalMs` is below 150.
 */
function networkCheck({ virtualIp, port, own, peers, apiServers }: BalancerNetwork): string {
  // curl expands `{a,b}` in a URL into one request for each address.
  const hosts = (addresses: readonly string[]): string => `{${addresses.toSorted().join()}}`;
  return `
has_address() {
  [[ -n $(ip -4 -oneline address show to "$1") ]]
}

# is_above_zero FIGURE HOSTS: is this figure of curl above zero for one of these hosts? No answer is read, so no certificate is checked.
is_above_zero() {
  [[ $(curl --disable --silent --insecure --noproxy '*' --parallel --parallel-immediate --max-time 0.5 \\
    --output /dev/null --write-out "%{$1}" "https://$2/livez" 2>/dev/null) == *[1-9]* ]]
}

reaches_api_server() {
  is_above_zero num_connects '${hosts(apiServers)}:${apiServerPort}'
}

# Another load balancer gets an answer from an API server, and this one has got no connection to any of them, before and after that.
is_cut_off() {
  ! reaches_api_server && is_above_zero http_code '${hosts(peers)}:${port}' && ! reaches_api_server
}

# A standby without its own address would take the virtual IP sooner than the next run of this script, so this one keeps looking.
check_network() {
  exec 4< <(exec ip -4 -oneline monitor address)
  trap "kill $!" EXIT
  { ! has_address ${virtualIp} || ! is_cut_off; } &
  has_address ${own} || exit 1
  for _ in 1 2 3; do
    if read -r -t 0.25 -u 4; then has_address ${own} || exit 1; fi
  done
  wait $!
  exit
}
`;
}
