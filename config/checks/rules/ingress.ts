// The rules for the user's own settings of Traefik.
import { coerce, lt } from "semver";

import { numberOf, traefikResources } from "../../addons/traefik";
import { firstSafeRelease } from "../../addons/traefikNginx";
import type { Problem } from "../../common/problem";
import type { Settings } from "./rule";

/** The options of the provider for the class `nginx` that only change defaults of its annotations. */
const nginxDefaults =
  /^providers\.kubernetesingressnginx\.(proxy|clientbody|global|customhttperrors|ipallowliststrategy|upstreamkeepalive)/;

/** The arguments that would undo what the load balancers, the admission policies or the monitoring rely on. The first match counts. */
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

/** Traefik's further arguments undo nothing, its resources fit together, and its image is safe for the class `nginx`. */
export function traefikProblems({ ingress }: Settings<"ingress">): Problem[] {
  if (ingress?.enabled !== true) return [];
  const { extraArgs = {}, image, nginxClass } = ingress;
  const problems: Problem[] = [];
  for (const given of Object.keys(extraArgs)) {
    // Traefik reads its arguments in any case.
    const name = given.toLowerCase();
    if (nginxClass !== undefined && nginxDefaults.test(name)) continue;
    const [, why] = refusedArguments.find(([pattern]) => pattern.test(name)) ?? [];
    if (why !== undefined)
      problems.push({ path: "ingress.extraArgs", message: `${given} cannot be set: ${why}` });
  }
  const { requests, limits } = traefikResources(ingress);
  for (const resource of ["cpu", "memory"] as const) {
    const request = requests[resource];
    const limit = limits[resource];
    if (limit === undefined || numberOf(request) <= numberOf(limit)) continue;
    const message = `the request for ${resource}, ${request}, is above its limit, ${limit}; set both`;
    problems.push({ path: "ingress.resources", message });
  }
  if (ingress.trustedProxies?.some((network) => network.endsWith("/0")))
    problems.push({
      path: "ingress.trustedProxies",
      message: "a network with /0 would let every client forge its address; name only your proxies",
    });
  if (nginxClass === undefined || image === undefined) return problems;
  const release = coerce(/:(v?\d+\.\d+\.\d+)[^/:@]*(@|$)/.exec(image)?.[1]);
  if (release === null || lt(release, firstSafeRelease))
    problems.push({
      path: "ingress.image",
      message: `with ingress.nginxClass, its tag must name Traefik ${firstSafeRelease} or later, because an older release serves an Ingress without its login if the login's Secret is missing`,
    });
  return problems;
}
