// The annotations that an Ingress must not have if Traefik serves it, mostly protections that Traefik would silently ignore. The admission
// policy (ingressPolicies.ts) checks new Ingresses against these rules. components/scripts/addons/ingress.sh checks the existing
// Ingresses, for `pulumi up` and for `kubeadm-ha status`.
import { healthIngress, nginxAnnotationPrefix, traefikClass } from "../constants/builtInAddons";
import type { IngressSpec } from "../schema/spec";
import { namespace } from "./parts";
import { nginxClass, nginxController } from "./traefikNginx";

/**
 * A kind of refused annotation. Its patterns are regular expressions, and must mean the same to three readers: the admission policy (RE2),
 * ingress.sh (jq's Oniguruma), and cli/commands/plan/ingresses.ts.
 */
export interface AnnotationRule {
  /** The pattern of the annotation's name. */
  readonly key: string;
  /** The annotation is refused if its value matches `value`, and does not match `unless`. */
  readonly value: string;
  readonly unless: string;
  /** Limits the rule to an Ingress with `spec.defaultBackend`, with a host that is missing or a wildcard, or with `ssl-passthrough`. */
  readonly onlyWith?: "default-backend" | "any-host" | "passthrough";
  /** The namespaces to which the rule does not apply. */
  readonly exempt: readonly string[];
  /** What is wrong. It continues a sentence about the annotation, as in "... asks for a deny list". */
  readonly problem: string;
  readonly fix: string;
}

/** Which Ingresses Traefik serves, and what they must not have. */
export interface IngressRules {
  readonly className: string;
  /** Whether Traefik also serves the Ingresses without a class. */
  readonly isDefault: boolean;
  /** kubeadm-ha's own Ingress, which answers the load balancers' health check, as `namespace/name`. No rule applies to it. */
  readonly own: string;
  readonly annotations: readonly AnnotationRule[];
  /** The annotations with which an Ingress of Traefik's class decides for itself about plain HTTP. */
  readonly httpChoices: readonly Pick<AnnotationRule, "key" | "value">[];
  /** The rules for the class of ingress-nginx, if Traefik also serves that class. */
  readonly nginx?: {
    readonly className: string;
    /** The controller's name in the IngressClass that Traefik's add-on creates. With `needsClass`, the add-on creates none. */
    readonly controller: string;
    /** True if Traefik runs beside ingress-nginx. The IngressClass must then come from ingress-nginx. */
    readonly needsClass: boolean;
    readonly annotations: readonly AnnotationRule[];
  };
}

// The usual patterns for a rule's `value` and `unless`. `\A` and `\z` are the start and the end of a text, so `noException` only matches
// the empty value, which `anyValue` never matches.
const anyValue = String.raw`\S`;
const noException = String.raw`\A\z`;

/** The prefixes of the annotations of Traefik 1, and of the controllers of HAProxy and F5. */
const otherControllers = String.raw`(haproxy\.)?ingress\.kubernetes\.io|haproxy\.org|haproxy-ingress\.github\.io|nginx\.(org|com)`;

/** The prefixes of {@link otherControllers}, and those of ingress-nginx and its relatives. */
const allControllers = String.raw`([a-z]+\.)?ingress\.kubernetes\.io|haproxy\.org|haproxy-ingress\.github\.io|nginx\.(org|com)`;

/** The pattern for one of Traefik's annotations `router.NAME`. It ignores case, as Traefik does. */
const routerAnnotation = (name: string): string =>
  String.raw`(?i)\Atraefik\.ingress\.kubernetes\.io/router\.${name}`;

/** With this annotation set to "true", an Ingress with `spec.tls` is also served by plain HTTP. */
export const allowHttpAnnotation = "kubeadm-ha/allow-http";

/** The pattern for the annotation that names an Ingress's middlewares, such as the redirect to HTTPS. */
export const middlewaresPattern = routerAnnotation(String.raw`middlewares\z`);

/** The annotations with which an Ingress asks for plain HTTP, or is only served on one of the two ports. */
export const plainHttpChoices: IngressRules["httpChoices"] = [
  { key: String.raw`\A${allowHttpAnnotation}\z`, value: String.raw`\Atrue\z` },
  {
    key: String.raw`\A(nginx\.)?ingress\.kubernetes\.io/ssl-redirect\z`,
    value: String.raw`\Afalse\z`,
  },
  { key: routerAnnotation(String.raw`tls\z`), value: String.raw`\Atrue\z` },
  { key: routerAnnotation(String.raw`entrypoints\z`), value: String.raw`\A[^,]+\z` },
];

const ignoredByTraefik = "which Traefik ignores, so it serves the Ingress to everybody";
/** The end of a rule's `fix`. */
const removalAdvice =
  "and remove the annotation, or set spec.ingressClassName to another controller";

/** Returns the rules against protections that Traefik ignores. @param prefixes a pattern for the part of a name before the slash. */
function ignoredProtections(prefixes: string): AnnotationRule[] {
  const keyOf = (names: string): string => String.raw`(?i)\A(${prefixes})/(${names})\z`;
  const protections = [
    {
      key: keyOf("auth-(type|url|secret|tls-[a-z-]+)|basic-auth-secret|jwt-key|oauth"),
      value: anyValue,
      unless: String.raw`\A(none|off|false)\z`,
      problem: `asks for a login or a client certificate, ${ignoredByTraefik}`,
      fix: `let the application or a proxy such as oauth2-proxy check its clients ${removalAdvice}`,
    },
    {
      key: keyOf("(white|allow)list-source-range|whitelist|allow-list"),
      value: anyValue,
      // A list with 0.0.0.0/0 protects nothing, because the load balancers have only IPv4. cert-manager's solver has such a list.
      unless: String.raw`(\A|,)\s*0\.0\.0\.0/0\s*(,|\z)`,
      problem: `asks for an allow list, ${ignoredByTraefik}`,
      fix: `let the application check the header X-Real-Ip ${removalAdvice}`,
    },
    {
      key: keyOf("(black|deny)list-source-range|blacklist|deny-list"),
      value: anyValue,
      unless: noException,
      problem: `asks for a deny list, ${ignoredByTraefik}`,
      fix: `let the application check the header X-Real-Ip ${removalAdvice}`,
    },
    {
      key: keyOf("[a-z-]+-snippets?"),
      value: String.raw`\b(deny\s|auth_(basic|request|jwt)\s|ssl_verify_client\s|return\s+40[13]\b)`,
      unless: noException,
      problem: `restricts access with a snippet, ${ignoredByTraefik}`,
      fix: `let the application check its clients ${removalAdvice}`,
    },
  ];
  return protections.map((protection) => ({ ...protection, exempt: [] }));
}

/** The pattern for annotations of ingress-nginx. @param names a pattern for the part of a name after the slash. */
const nginxAnnotation = (names: string): string =>
  String.raw`\A${nginxAnnotationPrefix.replaceAll(".", "\\.")}(${names})\z`;

/** The rules for the class of ingress-nginx. Traefik's provider for that class honors logins and allow lists, under their usual names. */
function nginxRules({ trustedNamespaces = [] }: IngressSpec): AnnotationRule[] {
  const defaults = { value: anyValue, unless: noException, exempt: [] };
  // Traefik honors these annotations, except in the two cases with `onlyWith` below.
  const loginOrAllowList = nginxAnnotation("auth-(type|url)|(white|allow)list-source-range");
  // A route that outranks the others gets their requests (see `rankAnnotations`). Only trusted namespaces may have such a route.
  const outranking = {
    exempt: trustedNamespaces,
    problem: "can outrank the routes of all hosts",
    fix: "name each host without a wildcard, or add the namespace to ingress.trustedNamespaces",
  };
  return [
    ...ignoredProtections(otherControllers),
    {
      ...defaults,
      key: nginxAnnotation("denylist-source-range"),
      problem: `asks for a deny list, ${ignoredByTraefik}`,
      fix: `let the application check the header X-Real-Ip ${removalAdvice}`,
    },
    {
      ...defaults,
      key: nginxAnnotation("auth-tls-[a-z-]+"),
      unless: String.raw`\A(off|false)\z`,
      problem:
        "asks for a client certificate, which Traefik drops if another Ingress names the same host",
      fix: `let the application check its clients behind ssl-passthrough ${removalAdvice}`,
    },
    {
      ...defaults,
      key: nginxAnnotation("enable-modsecurity|enable-owasp-core-rules"),
      unless: String.raw`\Afalse\z`,
      problem: `asks for a web application firewall, ${ignoredByTraefik}`,
      fix: `put such a firewall in front of the application ${removalAdvice}`,
    },
    {
      ...defaults,
      key: nginxAnnotation("[a-z]+-snippet"),
      problem:
        "has a snippet, for which Traefik leaves the Ingress out, so another route could get its requests",
      fix: `do the snippet's work with other annotations or in the application ${removalAdvice}`,
    },
    {
      ...defaults,
      key: loginOrAllowList,
      onlyWith: "default-backend",
      problem: "may not protect the Ingress's spec.defaultBackend",
      fix: "make that backend a rule with the path /",
    },
    {
      ...defaults,
      key: loginOrAllowList,
      onlyWith: "passthrough",
      problem:
        "protects nothing beside ssl-passthrough, because Traefik then passes each connection on",
      fix: "replace ssl-passthrough with backend-protocol: HTTPS",
    },
    // An alias with `*` is a wildcard, and an alias with `~` is a regular expression.
    { ...defaults, ...outranking, key: nginxAnnotation("server-alias"), value: "[*~]" },
    // These annotations are only refused on a route that matches many hosts, because its host is missing or a wildcard.
    {
      ...defaults,
      ...outranking,
      key: nginxAnnotation("use-regex|rewrite-target|server-alias|canary-by-[a-z-]+"),
      unless: String.raw`\Afalse\z`,
      onlyWith: "any-host",
    },
  ];
}

/**
 * When several routes match a request, Traefik takes the route with the highest rank. That is normally the length of the route's rule,
 * which is at least 9. These annotations change the rank or the rule's meaning. `unless` has the harmless values, such as a priority
 * of at most 9.
 */
const rankAnnotations = [
  { key: routerAnnotation("priority"), unless: String.raw`\A(-[0-9]+|[0-9])\z` },
  { key: routerAnnotation("pathmatcher"), unless: String.raw`\A(Path|PathPrefix)\z` },
  { key: routerAnnotation("rulesyntax"), unless: String.raw`\A(v3|default)\z` },
];

/** Returns all rules for the section `ingress`. */
export function ingressRulesOf(settings: IngressSpec): IngressRules {
  // `health` is Traefik's entry point for the load balancers' health check. No user's Ingress may listen there.
  const healthCheck = {
    key: routerAnnotation("entrypoints"),
    value: "health",
    unless: noException,
    exempt: [],
    problem: "would replace the health check of the load balancers",
    fix: "name only web and websecure",
  };
  const outranking = rankAnnotations.map((rank) => ({
    ...rank,
    value: anyValue,
    exempt: settings.trustedNamespaces ?? [],
    problem: "can outrank the routes of other namespaces",
    fix: "remove it, since the longer path wins anyway, or add the namespace to ingress.trustedNamespaces",
  }));
  return {
    className: traefikClass,
    isDefault: settings.defaultClass !== false,
    own: `${namespace}/${healthIngress}`,
    annotations: [...ignoredProtections(allControllers), healthCheck, ...outranking],
    httpChoices: [...plainHttpChoices, { key: middlewaresPattern, value: "" }],
    ...(settings.nginxClass && {
      nginx: {
        className: nginxClass,
        controller: nginxController,
        needsClass: settings.nginxClass === "beside",
        annotations: nginxRules(settings),
      },
    }),
  };
}

/** The parameter `INGRESS_RULES` of the steps; `undefined` without the ingress. */
export function ingressRulesParameter(settings: IngressSpec | undefined): string | undefined {
  return settings?.enabled ? JSON.stringify(ingressRulesOf(settings)) : undefined;
}
