// With `ingress.nginxClass`, Traefik also serves the Ingresses that were written for ingress-nginx. This file has the options of Traefik's
// provider for them, and says for each annotation how Traefik's behavior differs (docs/start/ingress-nginx.md).
//
// A provider is the part of Traefik that turns Kubernetes objects into routes. Traefik has one provider for its own class, and another for
// the class `nginx`. Snippets of nginx's configuration stay off, because Traefik implements only some of nginx's directives.
//
// An annotation that this file does not list is reported as ignored, even if a newer Traefik has learned it.
import { idleSecondsOf } from "../facts/forwardedPorts";
import type { IngressSpec } from "../schema/spec";

/** The IngressClass of ingress-nginx. */
export const nginxClass = "nginx";

/** The value of `spec.controller` in ingress-nginx's IngressClass, unless the user has changed it in the chart. */
export const nginxController = "k8s.io/ingress-nginx";

/** The safe releases of Traefik, as a range of semver. The others pass a client's own `X-Original-URL` on to the server of `auth-url`. */
export const safeReleases = "~3.7.23 || >=3.8.3";

/**
 * Returns the options of Traefik's provider for the class `nginx`. The caller adds the provider's prefix to their names.
 *
 * @param statusAddress the address that Traefik writes into the status of Ingresses.
 */
export function nginxProviderOptions(
  settings: IngressSpec,
  statusAddress: string,
): Record<string, string | number | boolean> {
  return {
    // A cluster may have a second class with ingress-nginx's controller, for an internal network, which Traefik must not serve. So the
    // provider selects by the class's name, and gets a controller name that no class has.
    ingressclass: nginxClass,
    ingressclassbyname: true,
    controllerclass: "kubeadm-ha/none",
    // Routes go on the entry points for HTTP and HTTPS only. By default, the provider would also put them on the port of the health check.
    httpentrypoint: "web",
    httpsentrypoint: "websecure",
    // These timeouts are in whole seconds. The two short ones are for pods that have died, like `deadPodTimeouts` in traefik.ts.
    proxyconnecttimeout: 1,
    proxyreadtimeout: idleSecondsOf(settings),
    proxysendtimeout: idleSecondsOf(settings),
    upstreamkeepalivetimeout: 2,
    // The provider's own retries are off. Its three tries would replace the ten of our retry middleware (traefik.ts), and all three can hit
    // a pod that has just gone.
    proxynextupstream: "off",
    // A Service of the type ExternalName gets no requests.
    disablesvcexternalname: true,
    // Strict validation would skip an Ingress that has a dot in a path. Its requests would then go to an Ingress with a shorter path, which
    // may ask for no login.
    strictvalidatepathtype: false,
    // With `instead`, Traefik has replaced ingress-nginx. With `beside`, ingress-nginx still runs, and writes the Ingresses' status itself.
    ...(settings.nginxClass === "instead" && { publishstatusaddress: statusAddress }),
  };
}

/** Says how Traefik treats an annotation differently, in words that follow its name, such as "is ignored"; `undefined` if it does not. */
type AnnotationCheck = (value: string, ingress: NginxIngress) => string | undefined;

/** What the check of an annotation needs to know about its Ingress. */
export interface NginxIngress {
  readonly namespace: string;
  /** The annotations of ingress-nginx, by their names without the prefix `nginx.ingress.kubernetes.io/`. */
  readonly annotations: ReadonlyMap<string, string>;
  /** Whether the stack file has `trustedProxies`, which means that requests come through a proxy in front of the cluster. */
  readonly isBehindProxies: boolean;
}

const noDifference: AnnotationCheck = () => undefined;

/** The annotations that Traefik handles as ingress-nginx documents them. */
const asDocumented = `affinity affinity-canary-behavior app-root auth-method auth-realm auth-response-headers auth-secret-type auth-signin
  auth-type auth-url canary canary-by-cookie canary-by-header canary-by-header-pattern canary-by-header-value canary-weight
  canary-weight-total client-body-buffer-size cors-allow-credentials cors-allow-headers cors-allow-methods cors-allow-origin
  cors-expose-headers cors-max-age default-backend enable-access-log enable-cors enable-global-auth force-ssl-redirect
  from-to-www-redirect limit-burst-multiplier permanent-redirect permanent-redirect-code proxy-buffer-size proxy-buffering
  proxy-buffers-number proxy-connect-timeout proxy-max-temp-file-size proxy-next-upstream proxy-next-upstream-timeout
  proxy-next-upstream-tries proxy-read-timeout proxy-request-buffering proxy-send-timeout proxy-ssl-name proxy-ssl-server-name
  proxy-ssl-verify rewrite-target server-alias service-upstream session-cookie-domain session-cookie-expires session-cookie-max-age
  session-cookie-name session-cookie-path session-cookie-samesite session-cookie-secure ssl-redirect temporal-redirect
  temporal-redirect-code upstream-hash-by upstream-vhost use-regex x-forwarded-prefix`;

const secretInSameNamespace: AnnotationCheck = (value, { namespace }) =>
  value.includes("/") && !value.startsWith(`${namespace}/`)
    ? "names a Secret of another namespace, which Traefik does not read, so the Ingress does not work"
    : undefined;

const allowList: AnnotationCheck = (_, { isBehindProxies }) =>
  isBehindProxies
    ? "is compared with the address of the proxy in front, so it lets all or none of that proxy's clients in"
    : undefined;

const rateLimit: AnnotationCheck = () =>
  "is counted by each pod of Traefik, and answered with 429 instead of 503";

const checksByAnnotation = new Map<string, AnnotationCheck>([
  ...asDocumented.split(/\s+/).map((name) => [name, noDifference] as const),
  ...Object.entries<AnnotationCheck>({
    "allowlist-source-range": allowList,
    "whitelist-source-range": allowList,
    "auth-secret": secretInSameNamespace,
    // Unlike `auth-secret`, this annotation must name the namespace.
    "proxy-ssl-secret": (value, { namespace }) =>
      value.startsWith(`${namespace}/`)
        ? undefined
        : `does not begin with ${namespace}/, so Traefik leaves the Ingress out`,
    "ssl-passthrough": (value) =>
      value === "false"
        ? undefined
        : "always takes effect, while ingress-nginx needs a flag for it",
    "limit-connections": rateLimit,
    "limit-rpm": rateLimit,
    "limit-rps": rateLimit,
    "backend-protocol": (value) =>
      /^(HTTP|GRPC)S?$/i.test(value)
        ? undefined
        : "names a protocol that Traefik replaces with HTTP",
    "custom-headers": () =>
      "makes the Ingress answer 503, unless Traefik is told to allow these headers",
    "custom-http-errors": (_, { annotations }) =>
      annotations.has("default-backend")
        ? undefined
        : "is ignored without the annotation default-backend",
    "proxy-body-size": (value, { annotations }) =>
      value === "0" || annotations.get("proxy-request-buffering") === "on"
        ? undefined
        : 'sets no limit without the annotation proxy-request-buffering: "on"',
    "proxy-http-version": (value) => (value === "1.1" ? undefined : "is ignored"),
  }),
]);

/** How Traefik differs from ingress-nginx for one of its annotations, as the end of a sentence; `undefined` if it does not. */
export function differenceOf(name: string, ingress: NginxIngress): string | undefined {
  const check = checksByAnnotation.get(name);
  return check === undefined ? "is ignored" : check(ingress.annotations.get(name) ?? "", ingress);
}
