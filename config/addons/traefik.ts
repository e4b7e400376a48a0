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

/** The directory in Traefik's pod that has the {@link traefikFiles} and the default certificate. */
export const traefikDirectory = "/config";

/** The two phases of Traefik's shutdown. First it fails its health check, but still accepts connections. Then it finishes open requests. */
export const stopSeconds = { accepting: 5, finishing: 30 } as const;

/**
 * The timeouts for Traefik's connections to pods. When a machine loses power, its pods stay in their Services until its Node is NotReady.
 * A short `dialTimeout` lets Traefik try another pod soon. A request on an idle connection to a dead pod is lost, so those close early.
 */
const deadPodTimeouts = { dialTimeout: "500ms", idleConnTimeout: "2s" } as const;

/**
 * The time within which a client must send a whole request. Traefik has only this one limit for headers and body, and it also cuts off
 * the client's side of a gRPC stream. So the limit is long. Slow clients cannot pile up connections, because the load balancers limit the
 * connections of each client. Traefik itself cannot limit a client's connections when they arrive with the PROXY protocol.
 */
const requestReadTimeout = "1h";

/** The first release of Traefik that knows all of {@link traefikArguments}. Traefik does not start with an unknown argument. */
export const firstUsableRelease = "3.7.17";

/** The resources of a Traefik pod, with the defaults for what the user leaves out. Beside etcd, on a control plane node, it gets less. */
export function traefikResources({ resources, pool }: IngressSpec): {
  readonly requests: { readonly cpu: string; readonly memory: string };
  readonly limits: { readonly cpu: string | undefined; readonly memory: string };
} {
  const { requests, limits } = resources ?? {};
  const memory = requests?.memory ?? "100Mi";
  const defaultLimit = pool === undefined && coresOrMibOf(memory) <= 1024 ? "1Gi" : "2Gi";
  return {
    requests: { cpu: requests?.cpu ?? "100m", memory },
    limits: { cpu: limits?.cpu, memory: limits?.memory ?? defaultLimit },
  };
}

/** Converts a quantity of `ingress.resources` into cores or MiB: `500m` is 0.5, `100Mi` is 100, and `2Gi` is 2048. */
export function coresOrMibOf(amount: string): number {
  if (amount.endsWith("m")) return parseFloat(amount) / 1000;
  return parseFloat(amount) * (amount.endsWith("Gi") ? 1024 : 1);
}

/** The setting `ingress`, with what follows from the hosts that have `gone: true`. */
export interface TraefikSettings extends IngressSpec {
  /** The addresses of lost load balancers that Traefik still trusts. Default: none. */
  readonly shutOutBalancers?: readonly string[];
}

/** Traefik's command line. The user's arguments replace those of the same name. */
export function traefikArguments(spec: Spec, settings: TraefikSettings): string[] {
  // Traefik publishes this address in the status of Ingresses and Gateways, in a field that depends on whether it is a name or an IP.
  const host = managedLoadBalancerOf(spec)?.virtualIp ?? endpointOf(spec).host;
  const addressField = isIP(host) === 0 ? "hostname" : "ip";
  // Traefik ignores the case of an argument's name, so the map's keys are in lowercase.
  const args = new Map<string, string>();
  // For example, `add("log.", { level: "WARN" })` sets `--log.level=WARN`, and replaces an earlier argument of that name.
  const add = (
    prefix: string,
    values: Readonly<Record<string, string | number | boolean>>,
  ): void => {
    for (const [name, value] of Object.entries(values))
      args.set((prefix + name).toLowerCase(), `--${prefix}${name}=${value}`);
  };
  add("", { "global.checknewversion": false, "log.level": "WARN" });
  // Many applications read `X_Auth_User` as `X-Auth-User`, so a client could forge the headers that a login or Traefik sets.
  add("global.", { aliasheadersstrategy: "delete" });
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
      "proxyprotocol.trustedips": balancerSources(spec, settings).join(","),
      // This applies the middleware `next-pod`, which retries a request on another pod. `@file` says that `traefikFiles` defines it.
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
      // Only routes in this namespace may refer to other providers. Otherwise any HTTPRoute could lead to Traefik's API, or to the backend
      // of any Ingress.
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
function balancerSources(spec: Spec, { shutOutBalancers = [] }: TraefikSettings): string[] {
  const { cni, podSubnet } = spec.network;
  // While the cluster moves to other load balancers, the former ones still forward connections.
  const formerSpec = specOfSeparateFormer(spec);
  const specs = formerSpec ? [spec, formerSpec] : [spec];
  const hosts = specs.flatMap((settings) => loadBalancerHostsOf(settings));
  const sources = new Set([...hosts.map(({ address }) => address), ...shutOutBalancers]);
  // A load balancer on a control plane node also connects to Traefik on that same node. If Cilium replaces kube-proxy, it connects the
  // socket directly to the pod, and the connection then comes from an address in the pod network.
  const translatesSockets = cni.plugin === "cilium" && cni.replaceKubeProxy;
  if (translatesSockets && specs.some(loadBalancerOnControlPlanes)) sources.add(podSubnet);
  return [...sources].sort();
}

/**
 * The files for Traefik's file provider. Their texts must not depend on any setting, because a changed file also reaches the running pods.
 * Such a pod would stop serving HTTPS if the new file named a certificate that the pod lacks. So the default certificate has its own file,
 * `certificate.yaml`, which only the pods with that certificate mount.
 */
export function traefikFiles(): Record<"middlewares.yaml" | "certificate.yaml", string> {
  const middlewares = {
    // This retries a request on another pod, but only while no pod has got any part of it.
    "next-pod": { retry: { attempts: 10 } },
    // An Ingress gets this redirect with an annotation (httpsRedirect.ts).
    "https-only": { redirectScheme: { scheme: "https", permanent: true } },
    // The health check in ingress.ts passes through the next two middlewares. `not-stopping` asks Traefik's own /ping, which fails during a
    // shutdown. If that succeeds, `to-ping` answers with a redirect, so the check needs no backend.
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
