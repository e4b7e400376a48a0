// Traefik's command line and configuration files, for the setting `ingress` (docs/develop/design.md#forwarded-ports).
import { isIP } from "node:net";

import { traefikClass } from "../constants/builtInAddons";
import { specOfSeparateFormer } from "../facts/formerLoadBalancer";
import {
  endpointOf,
  loadBalancerHostsOf,
  loadBalancerOnControlPlanes,
  managedLoadBalancerOf,
} from "../facts/topology";
import type { IngressSpec, Spec } from "../schema/spec";
import { namespace } from "./parts";
import { nginxProviderOptions } from "./traefikNginx";

/** The API group of the Gateway API. */
export const gatewayGroup = "gateway.networking.k8s.io";

/** Traefik's ports inside its pod. A Gateway's listeners must name these numbers, so HTTP and HTTPS have their usual ports. */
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

/**
 * Traefik has one time limit for a request's headers and its body, which also ends the client's half of a gRPC stream. A long limit is
 * safe, because the load balancers limit the connections of each client. Traefik could not do that: behind the PROXY protocol, it has no
 * limit of connections for a source.
 */
const requestReadTimeout = "1h";

/** The resources of a Traefik pod, with the defaults for what the user leaves out. */
export function traefikResources({ resources }: IngressSpec): {
  readonly requests: { readonly cpu: string; readonly memory: string };
  readonly limits: { readonly cpu: string | undefined; readonly memory: string };
} {
  const { requests, limits } = resources ?? {};
  return {
    requests: { cpu: requests?.cpu ?? "100m", memory: requests?.memory ?? "100Mi" },
    limits: { cpu: limits?.cpu, memory: limits?.memory ?? "2Gi" },
  };
}

/** Converts a quantity of `ingress.resources` into cores or MiB: `500m` is 0.5, `100Mi` is 100, and `2Gi` is 2048. */
export function coresOrMibOf(amount: string): number {
  if (amount.endsWith("m")) return parseFloat(amount) / 1000;
  return parseFloat(amount) * (amount.endsWith("Gi") ? 1024 : 1);
}

/** Traefik's command line. The user's arguments replace those of the same name. */
export function traefikArguments(spec: Spec, settings: IngressSpec): string[] {
  // Traefik publishes this address in the status of Ingresses and Gateways, in a field that depends on whether it is a name or an IP.
  const host = managedLoadBalancerOf(spec)?.virtualIp ?? endpointOf(spec).host;
  const addressField = isIP(host) === 0 ? "hostname" : "ip";
  // Traefik ignores the case of an argument's name, so the map's keys are in lowercase.
  const args = new Map<string, string>();
  const add = (
    prefix: string,
    values: Readonly<Record<string, string | number | boolean>>,
  ): void => {
    for (const [name, value] of Object.entries(values))
      args.set((prefix + name).toLowerCase(), `--${prefix}${name}=${value}`);
  };
  add("", { "global.checknewversion": false, "log.level": "WARN" });
  for (const [name, port] of Object.entries(entryPoints))
    add(`entrypoints.${name}.`, {
      address: `:${port}`,
      "transport.lifecycle.requestacceptgracetimeout": `${stopSeconds.accepting}s`,
      "transport.lifecycle.gracetimeout": `${stopSeconds.finishing}s`,
    });
  const proxies = settings.trustedProxies?.join(",");
  for (const name of ["web", "websecure"])
    add(`entrypoints.${name}.`, {
      asdefault: true,
      // The load balancers pass the client's address on with the PROXY protocol, which Traefik only believes from these sources.
      "proxyprotocol.trustedips": balancerSources(spec).join(","),
      // `@file` refers to a definition in `traefikFiles`.
      "http.middlewares": "next-pod@file",
      "transport.respondingtimeouts.readtimeout": requestReadTimeout,
      ...(proxies && { "forwardedheaders.trustedips": proxies }),
    });
  add("", { "entrypoints.websecure.http.tls": true, "ping.entrypoint": "health" });
  add("serverstransport.forwardingtimeouts.", {
    dialtimeout: deadPodTimeouts.dialTimeout,
    idleconntimeout: deadPodTimeouts.idleConnTimeout,
  });
  add("providers.", { providersthrottleduration: "200ms", "file.directory": traefikDirectory });
  add("providers.kubernetesingress.", {
    allowemptyservices: true,
    [`ingressendpoint.${addressField}`]: host,
    // Without this argument, Traefik also serves the Ingresses that have no class.
    ...(settings.defaultClass === false && { ingressclass: traefikClass }),
  });
  if (settings.gatewayApi)
    add("providers.kubernetesgateway.", {
      [`statusaddress.${addressField}`]: host,
      // Otherwise an HTTPRoute's backend could be Traefik's own API, or the backend of any Ingress.
      crossprovidernamespaces: namespace,
    });
  if (settings.nginxClass !== undefined)
    add("providers.kubernetesingressnginx.", nginxProviderOptions(settings, host));
  // Metrics have no label for the Service, because those names would tell everybody who reaches this port what runs in the cluster.
  if (spec.monitoring !== undefined)
    add("metrics.prometheus.", { entrypoint: "health", addserviceslabels: false });
  add("", settings.extraArgs ?? {});
  return [...args.values()];
}

/** The addresses from which the load balancers' connections arrive. */
function balancerSources(spec: Spec): string[] {
  const { cni, podSubnet } = spec.network;
  // While the cluster moves to other load balancers, the former ones still forward connections.
  const specs = [spec, specOfSeparateFormer(spec) ?? spec];
  const hosts = specs.flatMap((settings) => loadBalancerHostsOf(settings));
  const sources = new Set(hosts.map(({ address }) => address));
  // Without kube-proxy, Cilium connects a socket directly to the pod behind its own node's host port, from an address in the pod network.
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
    // This retries a request on another pod, but only while no pod has got any part of it.
    "next-pod": { retry: { attempts: 10 } },
    // An Ingress can ask for this redirect with an annotation.
    "https-only": { redirectScheme: { scheme: "https", permanent: true } },
    // The health check (ingress.ts) uses the next two. The first passes only while Traefik's own /ping succeeds, which fails in a shutdown.
    // The second then answers with a redirect, so the check needs no backend.
    "not-stopping": {
      forwardAuth: {
        address: `http://127.0.0.1:${entryPoints.health}/ping`,
        maxResponseBodySize: 1024,
        trustForwardHeader: false,
      },
    },
    "to-ping": { redirectRegex: { regex: "^.*$", replacement: "/ping" } },
  };
  // A busy connection of HTTP/2 is never idle, so only a ping shows that its pod has died. The transport `ping-pods` sends pings. A Service
  // must ask for it with an annotation, because gRPC servers by default close a connection that gets frequent pings.
  const forwardingTimeouts = { ...deadPodTimeouts, readIdleTimeout: "2s", pingTimeout: "2s" };
  const serversTransports = {
    "ping-pods": { forwardingTimeouts, maxIdleConnsPerHost: 200 },
    // This transport is for a backend whose certificate no CA has issued, or does not name the pod's address.
    "any-certificate": {
      forwardingTimeouts: deadPodTimeouts,
      maxIdleConnsPerHost: 200,
      insecureSkipVerify: true,
    },
  };
  const files = { certFile: `${traefikDirectory}/tls.crt`, keyFile: `${traefikDirectory}/tls.key` };
  const tls = { stores: { default: { defaultCertificate: files } } };
  return {
    "middlewares.yaml": JSON.stringify({ http: { middlewares, serversTransports } }, null, 2),
    "certificate.yaml": JSON.stringify({ tls }, null, 2),
  };
}
