import { nginxHealthPort } from "../../../config/facts/ports";

/** The path of the health check on a load balancer host. Only root can write it, because keepalived runs it. */
export const loadBalancerCheckFile = "/usr/local/lib/kubeadm-ha/check-load-balancer";

/** The settings that the check depends on. */
export type CheckedLoadBalancer =
  | { readonly kind: "haproxy"; readonly metrics: { readonly port: number } }
  | { readonly kind: "nginx" };

/**
 * A script that succeeds if HAProxy or nginx answers on its host. It does not check the API servers behind it: there are none yet
 * before the cluster is initialized.
 *
 * If the connection is refused, it retries for half a second, in which the service may restart. It waits for an answer for 2 s.
 */
export function loadBalancerCheck(loadBalancer: CheckedLoadBalancer): string {
  const [port, request] =
    loadBalancer.kind === "haproxy"
      ? [loadBalancer.metrics.port, "  printf 'GET /healthz HTTP/1.0\\r\\n\\r\\n' >&3\n"]
      : [nginxHealthPort, ""];
  return `#!/bin/bash
# Written by kubeadm-ha. Succeeds if the load balancer on this host answers.
if [[ \${1:-} == once ]]; then
  exec 3<>/dev/tcp/127.0.0.1/${port} || exit 1
${request}  while read -r -u 3 line; do [[ $line != ok ]] || exit 0; done
  exit 1
fi

for pause in 0.25 0.25 0; do
  timeout 2 "$0" once 2>/dev/null
  case $? in
    0) exit 0 ;;
    124) exit 1 ;;
  esac
  sleep "$pause"
done
exit 1
`;
}
