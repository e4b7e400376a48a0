// Builds the ValidatingAdmissionPolicies that come with Traefik, the ingress controller of the setting `ingress`. They refuse objects that
// Traefik would handle unsafely. For example, an Ingress may ask for a login with an annotation that Traefik ignores, and so be left open.
//
// The policies are written in CEL. There, `object` is the new object, `oldObject` is the stored one or null, and `a.?b.orValue(c)` is
// `a?.b ?? c`. A validation's expression must be true, or else the API refuses the object.
import { nginxAnnotationPrefix, traefikClass } from "../constants/builtInAddons";
import type { IngressSpec } from "../schema/spec";
import { admissionPolicy, annotationsOf, celLiteral, ingressClassOf } from "./admission";
import { redirectPolicy } from "./httpsRedirect";
import { ingressRulesOf, type AnnotationRule } from "./ingressRules";
import { entryPoints, gatewayGroup } from "./traefik";

/** Returns the Kubernetes objects of all policies: each policy, and its binding. */
export function ingressPolicies(settings: IngressSpec, kubernetesVersion: string): object[] {
  const { className, isDefault, own: healthIngress, annotations, nginx } = ingressRulesOf(settings);
  // If Traefik's class is the default, Traefik also serves Ingresses that name no class. The empty string stands for those.
  const classes = isDefault ? [className, ""] : [className];
  const policies = [
    ...annotationPolicy("ingresses", classes, healthIngress, annotations),
    ...secretPolicy(),
    ...redirectPolicy(kubernetesVersion, classes),
  ];
  if (nginx)
    policies.push(
      ...annotationPolicy("nginx-ingresses", [nginx.className], healthIngress, nginx.annotations),
    );
  if (settings.gatewayApi) policies.push(...listenerPolicy(), ...configMapPolicy());
  return policies;
}

/**
 * Refuses Ingresses of these classes with forbidden annotations. An Ingress that is older than the policy may keep such annotations while
 * its routes stay the same. Otherwise every update would be refused, even the removal of a finalizer.
 *
 * @param healthIngress our own Ingress for the health check, as `namespace/name`, which is exempt.
 */
function annotationPolicy(
  nameSuffix: string,
  classes: readonly string[],
  healthIngress: string,
  annotations: readonly AnnotationRule[],
): object[] {
  const hasSameRoutes = `oldObject != null && oldObject.spec == object.spec && ${ingressClassOf("oldObject")} == ${ingressClassOf("object")}`;
  return admissionPolicy(
    nameSuffix,
    // An update of the status can change annotations, too.
    { apiGroups: ["networking.k8s.io"], resources: ["ingresses", "ingresses/status"] },
    {
      matchConditions: [
        {
          name: "served-by-traefik",
          expression: `${ingressClassOf("object")} in ${celLiteral(classes)}`,
        },
        {
          name: "not-the-health-check",
          expression: `request.namespace + "/" + object.metadata.name != ${celLiteral(healthIngress)}`,
        },
      ],
      variables: [
        // `all`: the Ingress's annotations.
        // `kept`: the annotations of the stored Ingress, if its routes are unchanged; otherwise none. These are not checked again.
        // `changed`: the names of the annotations to check, which are new or have another value than in `kept`.
        { name: "all", expression: annotationsOf("object") },
        { name: "kept", expression: `${hasSameRoutes} ? ${annotationsOf("oldObject")} : {}` },
        {
          name: "changed",
          expression:
            "variables.all.filter(key, !(key in variables.kept) || variables.kept[key] != variables.all[key])",
        },
      ],
      validations: annotations.map(validationOf),
    },
  );
}

/** A rule with `onlyWith` only applies to certain Ingresses. These are the conditions for that, in CEL. */
const onlyWithConditions = {
  "default-backend": "has(object.spec.defaultBackend)",
  // The Ingress has a rule whose host is missing or a wildcard.
  "any-host":
    'object.spec.?rules.orValue([]).exists(rule, rule.?host.orValue("*").startsWith("*"))',
  // The Ingress asks for TLS passthrough with the annotation of ingress-nginx.
  passthrough: `variables.all[?"${nginxAnnotationPrefix}ssl-passthrough"].orValue("false") != "false"`,
} as const;

/**
 * Turns a rule into a validation. An Ingress passes if its namespace is `exempt`, if it does not meet the condition `onlyWith`, or if the
 * rule refuses none of its annotations.
 */
function validationOf({ key, value, unless, onlyWith, exempt, problem, fix }: AnnotationRule) {
  const keyMatches = `key.matches(${celLiteral(key)})`;
  const valueMatches = (pattern: string): string =>
    `variables.all[key].matches(${celLiteral(pattern)})`;
  // This lists the new or changed annotations whose name matches `key`, and whose value matches `value` but not `unless`.
  const refusedKeys = `variables.changed.filter(key, ${keyMatches} && ${valueMatches(value)} && !${valueMatches(unless)})`;
  const waysToPass: string[] = [];
  if (exempt.length > 0) waysToPass.push(`request.namespace in ${celLiteral(exempt)}`);
  if (onlyWith !== undefined) waysToPass.push(`!(${onlyWithConditions[onlyWith]})`);
  waysToPass.push(`size(${refusedKeys}) == 0`);
  const advice = celLiteral(` ${problem}; ${fix}`);
  return {
    expression: waysToPass.join(" || "),
    messageExpression: `"the annotation " + ${refusedKeys}[0] + ${advice}`,
  };
}

/** Refuses a Gateway's listener on the health check's port. Traefik would serve that Gateway's routes in place of the health check. */
function listenerPolicy(): object[] {
  const { health, web, websecure } = entryPoints;
  return admissionPolicy(
    "gateways",
    { apiGroups: [gatewayGroup], resources: ["gateways"] },
    {
      matchConditions: [
        {
          name: "served-by-traefik",
          expression: `object.spec.gatewayClassName == ${celLiteral(traefikClass)}`,
        },
        { name: "changed", expression: "oldObject == null || oldObject.spec != object.spec" },
      ],
      validations: [
        {
          expression: `object.spec.listeners.all(listener, listener.port != ${health})`,
          message: `the port ${health} belongs to the health check of the load balancers; use the port ${web} or ${websecure}`,
        },
      ],
    },
  );
}

/**
 * Refuses a Secret or a ConfigMap that has a file's path in place of a certificate or a key. Traefik would read that file in its own pod,
 * and an endless file would kill all of Traefik's pods.
 *
 * @param keys the keys of the object's `data` to check.
 * @param isPath gets the CEL expression for a value, and returns the CEL condition that the value is a path.
 */
function pathPolicy(
  resource: string,
  keys: readonly string[],
  isPath: (value: string) => string,
): object[] {
  // A value that is stored already passes, so that its object can still be updated.
  const isNew = "oldObject == null || oldObject.?data[?key] != object.?data[?key]";
  // Longer values are not searched, because a large bundle of CAs could exceed the API server's cost limit for CEL. No path is that long.
  const isShort = "size(object.data[key]) < 6000";
  const isRefused = ["key in object.data", isShort, `(${isNew})`, isPath("object.data[key]")].join(
    " && ",
  );
  const paths = `${celLiteral(keys)}.filter(key, ${isRefused})`;
  return admissionPolicy(
    `tls-${resource}`,
    { apiGroups: [""], resources: [resource] },
    {
      matchConditions: [{ name: "has-data", expression: "has(object.data)" }],
      validations: [
        {
          expression: `size(${paths}) == 0`,
          messageExpression: `${paths}[0] + " is a path, which Traefik would open in its own pod; give the contents of the file, in PEM"`,
        },
      ],
    },
  );
}

/**
 * The {@link pathPolicy} for Secrets. A value counts as a path if it begins with a slash, a dot or a small letter, contains a slash, and is
 * not PEM. CEL cannot decode base64, so the patterns match the encoded text.
 */
function secretPolicy(): object[] {
  // The first character in base64: `L[g-z0-9+/]` is a dot or a slash, and `[YZa-e]` covers the small letters. "/etc" is "L2V0Yw==".
  const beginsLikePath = "L[g-z0-9+/]|[YZa-e]";
  // base64 writes three bytes as four characters, so a byte is encoded in one of three ways, by its position in the group. The next two
  // patterns have a branch for each position. `(....)*` skips whole groups.
  const hasSlash = "(....)*(L[w-z0-9+/]|.[CSiy][89+/]|..[AEIMQUYcgkosw048]v)";
  // This is "-----B", the start of "-----BEGIN". It is searched anywhere, because PEM may begin with a comment that looks like a path.
  const hasPemHeader = "LS0tLS1C|0tLS0tQk|tLS0tLUJ";
  return pathPolicy(
    "secrets",
    ["tls.crt", "tls.key", "ca.crt"],
    (value) =>
      `${value}.matches("^(${beginsLikePath})") && ${value}.matches("^${hasSlash}") && !${value}.matches("${hasPemHeader}")`,
  );
}

/** The {@link pathPolicy} for ConfigMaps, from which Traefik reads the CA of a BackendTLSPolicy. */
function configMapPolicy(): object[] {
  // A ConfigMap's values are plain text. A value is a path if it is not PEM, and only dots, small letters and digits precede a slash.
  return pathPolicy(
    "configmaps",
    ["ca.crt"],
    (value) => `${value}.matches("^[.a-z0-9]*/") && !${value}.contains("-----BEGIN")`,
  );
}
