import { nginxHealthPort } from "../../../config/facts/ports";

/** The path of the health check on a load balancer host. Only root can write it, because keepalived runs it. */
export const loadBalancerCheckFile = "/usr/local/lib/kubeadm-ha/check-load-balancer";

/** The settings that the check depends on. */
export type CheckedLoadBalancer = { readonly virtualIp?: string | undefined } & (
  | { readonly kind: "haproxy"; readonly metrics: { readonly port: number } }
  | { readonly kind: "nginx" }
);

/**
 * A script that succeeds if HAProxy or nginx answers on its host. It does not check the API servers behind it: there are none yet
 * before the cluster is initialized.
 *
 * If the connection is refused, it retries for half a second, in which the service may restart. It waits for an answer for 2 s.
 *
 * @param address the host's own. With a virtual IP, the script also fails as soon as the host has lost that address.
 */
export function loadBalancerCheck(loadBalancer: CheckedLoadBalancer, address: string): string {
  const [port, request] =
    loadBalancer.kind === "haproxy"
      ? [loadBalancer.metrics.port, "  printf 'GET /healthz HTTP/1.0\\r\\n\\r\\n' >&3\n"]
      : [nginxHealthPort, ""];
  const success = loadBalancer.virtualIp === undefined ? "exit 0" : "watch_address";
  return `#!/bin/bash
# Written by kubeadm-ha. Succeeds if the load balancer on this host answers.
if [[ \${1:-} == once ]]; then
  exec 3<>/dev/tcp/127.0.0.1/${port} || exit 1
${request}  while read -r -u 3 line; do [[ $line != ok ]] || exit 0; done
  exit 1
fi
${loadBalancer.virtualIp === undefined ? "" : addressWatch(address)}
for pause in 0.25 0.25 0; do
  timeout 2 "$0" once 2>/dev/null
  case $? in
    0) ${success} ;;
    124) exit 1 ;;
  esac
  sleep "$pause"
done
exit 1
`;
}

/**
 * A standby without its address no longer hears the master, and would take the virtual IP after half a second. keepalived starts the
 * script only once a second, so the script keeps looking for most of that second (docs/develop/design.md#the-virtual-ip).
 */
function addressWatch(address: string): string {
  return `
watch_address() {
  for pause in 0.25 0.25 0.25 0; do
    [[ -n $(ip -4 -oneline address show to ${address}) ]] || exit 1
    [[ $pause == 0 ]] || sleep "$pause"
  done
  exit 0
}
`;
}
