// Builds a ValidatingAdmissionPolicy with its binding, for the manifests of the built-in add-ons.

/** The `apiVersion` of admission policies. */
export const admissionApi = "admissionregistration.k8s.io/v1";

/** Writes a string or a list as a literal of CEL, which has the same literals as JSON. */
export const celLiteral = (value: string | readonly string[]): string => JSON.stringify(value);

/** The CEL expression for the annotations of `object` or `oldObject`. */
export const annotationsOf = (object: string): string =>
  `${object}.metadata.?annotations.orValue({})`;

/** The same for the class of an Ingress, which is in `spec.ingressClassName`, or in the older annotation. */
export const ingressClassOf = (ingress: string): string =>
  `${ingress}.spec.?ingressClassName.orValue(${annotationsOf(ingress)}[?"kubernetes.io/ingress.class"].orValue(""))`;

/** The resources whose requests an admission policy checks. */
export interface CheckedResources {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
}

/** What an admission policy demands, in the fields of a ValidatingAdmissionPolicy. All expressions are in CEL. */
export interface PolicyRules {
  readonly matchConditions?: readonly { readonly name: string; readonly expression: string }[];
  readonly variables?: readonly { readonly name: string; readonly expression: string }[];
  readonly validations: readonly {
    readonly expression: string;
    readonly message?: string;
    readonly messageExpression?: string;
  }[];
}

/** A policy that refuses to create or update objects, or only warns, and its binding for the whole cluster. It never refuses a deletion. */
export function admissionPolicy(
  nameSuffix: string,
  { apiGroups, resources }: CheckedResources,
  demands: PolicyRules,
  action: "Deny" | "Warn" = "Deny",
): object[] {
  const apiVersion = admissionApi;
  const metadata = { name: `kubeadm-ha-${nameSuffix}` };
  const operations = ["CREATE", "UPDATE"];
  const resourceRules = [{ apiGroups, apiVersions: ["*"], operations, resources }];
  return [
    {
      apiVersion,
      kind: "ValidatingAdmissionPolicy",
      metadata,
      spec: { failurePolicy: "Fail", matchConstraints: { resourceRules }, ...demands },
    },
    {
      apiVersion,
      kind: "ValidatingAdmissionPolicyBinding",
      metadata,
      spec: { policyName: metadata.name, validationActions: [action] },
    },
  ];
}
