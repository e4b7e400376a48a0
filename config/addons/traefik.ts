// Traefik's own configuration (docs/develop/design.md#forwarded-ports).
import { isIP } from "node:net";

import { traefikClass } from "../facts/builtInAddons";
import { specOfSeparateFormer } from "../facts/formerLoadBalancer";
import {
  endpointOf,
  loadBalancerHostsOf,
  loadBalancerOnControlPlanes,
  managedLoadBalancerOf,
} from "../facts/topology";
import type { Spec } from "../schema/spec";
import { namespace } from "./parts";

/** The settings of the ingress controller. */
export type IngressSpec = NonNullable<Spec["ingress"]>;

/** The API group of the Gateway API. */
export const gatewayGroup = "gateway.networking.k8s.io";

/** The ports in the pod. A Gateway's listeners must name them, so the first two are the usual ones. */
export const entryPoints = { web: 80, websecure: 443, health: 8081 } as const;

/** Where the pod has {@link traefikFiles}, and the default certificate. */
export const traefikDirectory = "/config";

/** How long a stopping Traefik fails its health check and still accepts connections, and how long it then waits for open requests. */
export const stopSeconds = { accepting: 5, finishing: 30 } as const;

/**
 * The pods of a machine without power stay in their Services until its node is NotReady. Traefik tries another pod if it cannot connect,
 * but loses the request that it sends on an idle connection to such a pod.
 */
const deadPodTimeouts = { dialTimeout: "500ms", idleConnTimeout: "2s" } as const;

/** Traefik's command line. */
export function traefikArguments(spec: Spec, settings: IngressSpec): string[] {
  const trusted = balancerSources(spec).join(",");
  const host = managedLoadBalancerOf(spec)?.virtualIp ?? endpointOf(spec).host;
  const published = `${isIP(host) === 0 ? "hostname" : "ip"}=${host}`;
  const args = [
    "--global.checknewversion=false",
    "--log.level=WARN",
    ...Object.entries(entryPoints).flatMap(([name, port]) => [
      `--entrypoints.${name}.address=:${port}`,
      `--entrypoints.${name}.transport.lifecycle.requestacceptgracetimeout=${stopSeconds.accepting}s`,
      `--entrypoints.${name}.transport.lifecycle.gracetimeout=${stopSeconds.finishing}s`,
    ]),
    ...["web", "websecure"].flatMap((name) => [
      `--entrypoints.${name}.asdefault=true`,
      `--entrypoints.${name}.proxyprotocol.trustedips=${trusted}`,
      `--entrypoints.${name}.http.middlewares=next-pod@file`,
    ]),
    "--entrypoints.websecure.http.tls=true",
    "--ping.entrypoint=health",
    `--serverstransport.forwardingtimeouts.dialtimeout=${deadPodTimeouts.dialTimeout}`,
    `--serverstransport.forwardingtimeouts.idleconntimeout=${deadPodTimeouts.idleConnTimeout}`,
    "--providers.providersthrottleduration=200ms",
    `--providers.file.directory=${traefikDirectory}`,
    "--providers.kubernetesingress.allowemptyservices=true",
    `--providers.kubernetesingress.ingressendpoint.${published}`,
  ];
  // Without this argument, Traefik also serves the Ingresses that have no class.
  if (settings.defaultClass === false)
    args.push(`--providers.kubernetesingress.ingressclass=${traefikClass}`);
  if (settings.gatewayApi)
    args.push(
      `--providers.kubernetesgateway.statusaddress.${published}`,
      // Otherwise an HTTPRoute's backend could be Traefik's own API, or the backend of any Ingress.
      `--providers.kubernetesgateway.crossprovidernamespaces=${namespace}`,
    );
  return args;
}

/** The addresses from which the load balancers' connections arrive. */
function balancerSources(spec: Spec): string[] {
  const { cni, podSubnet } = spec.network;
  const specs = [spec, specOfSeparateFormer(spec) ?? spec];
  const hosts = specs.flatMap((one) => loadBalancerHostsOf(one));
  const sources = new Set(hosts.map(({ address }) => address));
  // Cilium then connects a socket directly to the pod behind its own node's host port, from the node's address in the pod network.
  const translatesSockets = cni.plugin === "cilium" && cni.replaceKubeProxy;
  if (translatesSockets && specs.some(loadBalancerOnControlPlanes)) sources.add(podSubnet);
  return [...sources].sort();
}

/**
 * The files for Traefik's file provider. They depend on no setting, because running pods get a changed file too, and serve no HTTPS if
 * it names a certificate that they lack. Only a pod with a default certificate mounts `certificate.yaml`.
 */
export function traefikFiles(): Record<"middlewares.yaml" | "certificate.yaml", string> {
  const middlewares = {
    // Traefik only tries again while no pod has got any part of the request.
    "next-pod": { retry: { attempts: 10 } },
    "https-only": { redirectScheme: { scheme: "https", permanent: true } },
    "not-stopping": {
      forwardAuth: {
        address: `http://127.0.0.1:${entryPoints.health}/ping`,
        maxResponseBodySize: 1024,
        trustForwardHeader: false,
      },
    },
    "to-ping": { redirectRegex: { regex: "^.*$", replacement: "/ping" } },
  };
  // A busy connection of HTTP/2 is never idle, so only a ping shows that its pod has died. A Service must ask for this transport, because
  // gRPC servers by default close a connection that gets frequent pings.
  const forwardingTimeouts = { ...deadPodTimeouts, readIdleTimeout: "2s", pingTimeout: "2s" };
  const serversTransports = { "ping-pods": { forwardingTimeouts, maxIdleConnsPerHost: 200 } };
  const files = { certFile: `${traefikDirectory}/tls.crt`, keyFile: `${traefikDirectory}/tls.key` };
  const tls = { stores: { default: { defaultCertificate: files } } };
  return {
    "middlewares.yaml": JSON.stringify({ http: { middlewares, serversTransports } }, null, 2),
    "certificate.yaml": JSON.stringify({ tls }, null, 2),
  };
}
