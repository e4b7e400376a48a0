// The annotations that an Ingress of our class must not have. The admission policy (ingressPolicies.ts) judges new Ingresses by these
// rules, and components/scripts/addons/ingress.sh judges those that exist, for the run and for `status`.
import { healthIngress, traefikClass } from "../facts/builtInAddons";
import { namespace } from "./parts";
import type { IngressSpec } from "./traefik";

/** A kind of annotation that is refused. The regular expressions must mean the same to CEL's RE2 and to jq's Oniguruma. */
export interface AnnotationRule {
  readonly key: string;
  /** The annotation is refused if its value matches `value`, and does not match `unless`. */
  readonly value: string;
  readonly unless: string;
  /** The namespaces to which the rule does not apply. */
  readonly exempt: readonly string[];
  /** What is wrong, as the end of a sentence whose subject is the annotation. */
  readonly problem: string;
  readonly fix: string;
}

/** Which Ingresses Traefik serves, and what they must not have. */
export interface IngressRules {
  readonly className: string;
  /** Whether Traefik also serves the Ingresses without a class. */
  readonly isDefault: boolean;
  /** The Ingress of the health check, as `namespace/name`. No rule applies to it. */
  readonly own: string;
  readonly annotations: readonly AnnotationRule[];
}

const anything = String.raw`\S`;
const nothing = String.raw`\A\z`;

/** The annotations of ingress-nginx, of Traefik 1, and of the controllers of HAProxy and F5. */
const ofOtherControllers = (names: string): string =>
  String.raw`(?i)\A(([a-z]+\.)?ingress\.kubernetes\.io|haproxy\.org|haproxy-ingress\.github\.io|nginx\.(org|com))/(${names})\z`;

/** Traefik reads the names of its annotations in any case. */
const ofRouter = (name: string): string =>
  String.raw`(?i)\Atraefik\.ingress\.kubernetes\.io/router\.${name}`;

const ignored = "which Traefik ignores, so it serves the Ingress to everybody";
const otherwise = "and remove the annotation, or set spec.ingressClassName to another controller";

const protections = [
  {
    key: ofOtherControllers("auth-(type|url|secret|tls-[a-z-]+)|basic-auth-secret|jwt-key|oauth"),
    value: anything,
    unless: String.raw`\A(none|off|false)\z`,
    problem: `asks for a login or a client certificate, ${ignored}`,
    fix: `let the application or a proxy such as oauth2-proxy check its clients ${otherwise}`,
  },
  {
    key: ofOtherControllers("(white|allow)list-source-range|whitelist|allow-list"),
    value: anything,
    // The load balancers have only IPv4, so this list allows everybody. The Ingresses of cert-manager's solver have it.
    unless: String.raw`(\A|,)\s*0\.0\.0\.0/0\s*(,|\z)`,
    problem: `asks for an allow list, ${ignored}`,
    fix: `let the application check the header X-Real-Ip ${otherwise}`,
  },
  {
    key: ofOtherControllers("(black|deny)list-source-range|blacklist|deny-list"),
    value: anything,
    unless: nothing,
    problem: `asks for a deny list, ${ignored}`,
    fix: `let the application check the header X-Real-Ip ${otherwise}`,
  },
  {
    key: ofOtherControllers("[a-z-]+-snippets?"),
    value: String.raw`\b(deny\s|auth_(basic|request|jwt)\s|ssl_verify_client\s|return\s+40[13]\b)`,
    unless: nothing,
    problem: `restricts access with a snippet, ${ignored}`,
    fix: `let the application check its clients ${otherwise}`,
  },
];

/** A route's rank is the length of its rule, which is at least 9, unless one of these annotations changes the rank or the rule's meaning. */
const ranks = [
  { key: ofRouter("priority"), unless: String.raw`\A(-[0-9]+|[0-9])\z` },
  { key: ofRouter("pathmatcher"), unless: String.raw`\A(Path|PathPrefix)\z` },
  { key: ofRouter("rulesyntax"), unless: String.raw`\A(v3|default)\z` },
];

/** The rules for these settings. */
export function ingressRulesOf(settings: IngressSpec): IngressRules {
  const healthCheck = {
    key: ofRouter("entrypoints"),
    value: "health",
    unless: nothing,
    exempt: [],
    problem: "would replace the health check of the load balancers",
    fix: "name only web and websecure",
  };
  const outranking = ranks.map((rank) => ({
    ...rank,
    value: anything,
    exempt: settings.trustedNamespaces ?? [],
    problem: "can outrank the routes of other namespaces",
    fix: "remove it, since the longer path wins anyway, or add the namespace to ingress.trustedNamespaces",
  }));
  return {
    className: traefikClass,
    isDefault: settings.defaultClass !== false,
    own: `${namespace}/${healthIngress}`,
    annotations: [
      ...protections.map((protection) => ({ ...protection, exempt: [] })),
      healthCheck,
      ...outranking,
    ],
  };
}

/** The parameter `INGRESS_RULES` of the steps; `undefined` without the ingress. */
export function ingressRulesParameter(settings: IngressSpec | undefined): string | undefined {
  return settings?.enabled ? JSON.stringify(ingressRulesOf(settings)) : undefined;
}
