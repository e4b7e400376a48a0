// An Ingress with `spec.tls` is to redirect plain HTTP, but Traefik only does that for an Ingress whose annotation names a middleware.
// A redirect of the whole port would break the Ingresses without TLS. So a policy adds the annotation, or warns before Kubernetes 1.36.
// components/scripts/addons/ingress.sh takes care of the Ingresses that exist already.
import { needsLaterVersion } from "../facts/servedKinds";
import {
  admissionApi,
  admissionPolicy,
  annotationsOf,
  celLiteral,
  ingressClassOf,
} from "./admission";
import { allowHttpAnnotation, middlewaresPattern, plainHttpChoices } from "./ingressRules";

/** The kind of the policy that adds the redirect. */
export const redirectPolicyKind = "MutatingAdmissionPolicy";

const middlewares = "traefik.ingress.kubernetes.io/router.middlewares";
const redirect = "https-only@file";

/** This annotation marks a redirect as the policy's. No `kubectl apply` removes what a policy has added, so the policy does that itself. */
const marker = "kubeadm-ha/added-redirect";

const ingresses = { apiGroups: ["networking.k8s.io"], resources: ["ingresses"] };

/**
 * Returns the policy that suits this version of Kubernetes, and its binding.
 *
 * @param classes the classes whose Ingresses need the annotation. The empty string stands for an Ingress without a class.
 */
export function redirectPolicy(version: string, classes: readonly string[]): object[] {
  const choices = plainHttpChoices.map(
    ({ key, value }) =>
      `key.matches(${celLiteral(key)}) && variables.all[key].matches(${celLiteral(value)})`,
  );
  const isOwed = [
    `${ingressClassOf("object")} in ${celLiteral(classes)}`,
    "size(object.spec.?tls.orValue([])) > 0",
    `!variables.all.exists(key, ${choices.join(" || ")})`,
  ];
  const hasMiddlewares = `variables.all.exists(key, key.matches(${celLiteral(middlewaresPattern)}))`;
  const variables = [
    { name: "all", expression: annotationsOf("object") },
    { name: "isOwed", expression: isOwed.join(" && ") },
    { name: "isMissing", expression: `variables.isOwed && !${hasMiddlewares}` },
  ];
  if (!needsLaterVersion(version, admissionApi, redirectPolicyKind)) return mutation(variables);
  const message = `this Ingress has tls, but is also served by plain HTTP; give it the annotation ${middlewares}: ${redirect}, or ${allowHttpAnnotation}: "true"`;
  const validations = [{ expression: "!variables.isMissing", message }];
  return admissionPolicy("plain-http", ingresses, { variables, validations }, "Warn");
}

function mutation(variables: readonly object[]): object[] {
  const pathOf = (key: string): string =>
    celLiteral(`/metadata/annotations/${key.replace("/", "~1")}`);
  const add = (key: string, value: string): string =>
    `JSONPatch{op: "add", path: ${pathOf(key)}, value: ${celLiteral(value)}}`;
  const remove = (key: string): string => `JSONPatch{op: "remove", path: ${pathOf(key)}}`;
  const patchIf = (condition: string, ...operations: string[]): string =>
    `(${condition} ? [${operations.join(", ")}] : [])`;
  const isOutdated = `!variables.isOwed && ${celLiteral(marker)} in variables.all`;
  const isUnchanged = `variables.all[?${celLiteral(middlewares)}].orValue("") == ${celLiteral(redirect)}`;
  const expression = [
    patchIf(
      "variables.isMissing && size(variables.all) == 0",
      'JSONPatch{op: "add", path: "/metadata/annotations", value: {}}',
    ),
    patchIf("variables.isMissing", add(middlewares, redirect), add(marker, "true")),
    patchIf(isOutdated, remove(marker)),
    patchIf(`${isOutdated} && ${isUnchanged}`, remove(middlewares)),
  ].join(" + ");
  // components/scripts/steps/cluster/check-rollback.sh knows this name.
  const metadata = { name: "kubeadm-ha-https-redirect" };
  const resourceRules = [{ ...ingresses, apiVersions: ["*"], operations: ["CREATE", "UPDATE"] }];
  const spec = {
    failurePolicy: "Fail",
    // A webhook may give an Ingress its `tls` after this policy has run.
    reinvocationPolicy: "IfNeeded",
    matchConstraints: { resourceRules },
    variables,
    mutations: [{ patchType: "JSONPatch", jsonPatch: { expression } }],
  };
  const binding = { policyName: metadata.name };
  return [
    { apiVersion: admissionApi, kind: redirectPolicyKind, metadata, spec },
    { apiVersion: admissionApi, kind: `${redirectPolicyKind}Binding`, metadata, spec: binding },
  ];
}
