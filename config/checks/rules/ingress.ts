// Validation rules for the user's settings of Traefik, the built-in ingress controller, in the section `ingress`.
import { gtr, subset, validRange } from "semver";

import { coresOrMibOf, firstUsableRelease, traefikResources } from "../../addons/traefik";
import { safeReleases } from "../../addons/traefikNginx";
import type { Problem } from "../../common/problem";
import type { Settings } from "./rule";

/**
 * With `ingress.nginxClass`, Traefik also serves the Ingresses that were written for ingress-nginx. {@link refusedArguments} refuses most
 * options below `providers`. The options in this pattern are allowed, because they only change the defaults of nginx's annotations.
 */
const allowedNginxOptions =
  /^providers\.kubernetesingressnginx\.(proxy|clientbody|global|customhttperrors|ipallowliststrategy|upstreamkeepalive)/;

/**
 * Traefik's arguments that would undo what the load balancers, the monitoring or kubeadm-ha's admission policies for Ingresses rely on.
 * Each pattern is tested on the argument's name in lowercase, and the first match gives the reason for the message.
 */
const refusedArguments: readonly (readonly [name: RegExp, why: string])[] = [
  [/^entrypoints\.(?!(web|websecure)\.)/, "only the entry points web and websecure can be changed"],
  [
    /^entrypoints\.\w+\.forwardedheaders\.(insecure|trustedips)/,
    "name the proxies in ingress.trustedProxies instead",
  ],
  [
    /^(ping|entrypoints\.\w+\.(address|asdefault|proxyprotocol|transport\.lifecycle|http\.middlewares|http\.tls$)|entrypoints\.web\.http\.tls)/,
    "the load balancers rely on kubeadm-ha's value",
  ],
  [/^configfile/, "Traefik would then ignore all its other arguments"],
  [/^api\b/, "Traefik's API would show all routes to every pod"],
  [/^certificatesresolvers/, "each pod would ask for its own certificates; use cert-manager"],
  [
    /^metrics\.prometheus(\.(add)?entrypoint|\.manualrouting|$)|\.observability\.metrics$/,
    "the setting monitoring decides that",
  ],
  [
    /^(core\.|providers\.(?!providersthrottleduration|kubernetesingress\.(allowexternalnameservices|strictprefixmatching)$))/,
    "the admission policies only cover the routes that kubeadm-ha lets Traefik read",
  ],
];

/** Refuses the arguments in `extraArgs` that would undo something that kubeadm-ha relies on. */
export function traefikArgumentProblems({ ingress }: Settings<"ingress">): Problem[] {
  if (ingress?.enabled !== true) return [];
  return Object.keys(ingress.extraArgs ?? {}).flatMap((argument) => {
    // Traefik ignores the case of an argument's name.
    const name = argument.toLowerCase();
    if (ingress.nginxClass !== undefined && allowedNginxOptions.test(name)) return [];
    const [, why] = refusedArguments.find(([pattern]) => pattern.test(name)) ?? [];
    if (why === undefined) return [];
    return [{ path: "ingress.extraArgs", message: `${argument} cannot be set: ${why}` }];
  });
}

/** Checks that Traefik's requests for CPU and memory are not above its limits. A value that the user has not set is a default. */
export function traefikResourceProblems({ ingress }: Settings<"ingress">): Problem[] {
  if (ingress?.enabled !== true) return [];
  const { requests, limits } = traefikResources(ingress);
  return (["cpu", "memory"] as const).flatMap((resource) => {
    const request = requests[resource];
    const limit = limits[resource];
    if (limit === undefined || coresOrMibOf(request) <= coresOrMibOf(limit)) return [];
    const message = `the request for ${resource}, ${request}, is above its limit, ${limit}; set both`;
    return [{ path: "ingress.resources", message }];
  });
}

/** Refuses to trust the `X-Forwarded-*` headers of all addresses. */
export function trustedProxyProblems({ ingress }: Settings<"ingress">): Problem[] {
  if (ingress?.enabled !== true) return [];
  if (!ingress.trustedProxies?.some((network) => network.endsWith("/0"))) return [];
  const message =
    "a network with /0 would let every client forge its address; name only your proxies";
  return [{ path: "ingress.trustedProxies", message }];
}

/** Refuses an image of Traefik that would not start, or that is unsafe for the class `nginx`. */
export function traefikImageProblems({ ingress }: Settings<"ingress">): Problem[] {
  if (ingress?.enabled !== true || ingress.image === undefined) return [];
  // The pattern finds the version in the tag of an image such as `traefik:v3.7.23-alpine@sha256:...`. `v3.6` stands for its patch releases.
  const releases = validRange(/:v?(\d+\.\d+(\.\d+)?)[^/:@]*(@|$)/.exec(ingress.image)?.[1]);
  const refusal = (why: string): Problem[] => [
    { path: "ingress.image", message: `${why}; name a newer image, or remove this setting` },
  ];
  if (ingress.nginxClass !== undefined && (releases === null || !subset(releases, safeReleases)))
    return refusal(
      `with ingress.nginxClass, its tag must name a release of Traefik in the range "${safeReleases}", because the others let a client choose which URL a login checks`,
    );
  if (releases !== null && gtr(firstUsableRelease, releases))
    return refusal(
      `Traefik before ${firstUsableRelease} does not start with the argument that drops forged headers such as X_Auth_User`,
    );
  return [];
}
