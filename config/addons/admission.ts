// Builds a ValidatingAdmissionPolicy with its binding, for the manifests of the built-in add-ons.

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

/** A policy that refuses to create or update objects, and its binding for the whole cluster. It never refuses a deletion. */
export function admissionPolicy(
  nameSuffix: string,
  { apiGroups, resources }: CheckedResources,
  demands: PolicyRules,
): object[] {
  const apiVersion = "admissionregistration.k8s.io/v1";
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
      spec: { policyName: metadata.name, validationActions: ["Deny"] },
    },
  ];
}
