// Describes the files that kube-apiserver parses when it starts, so that config/checks/apiServerFileProblems.ts can refuse a file that
// would stop it. The descriptions are from the module k8s.io/apiserver of each minor version (pkg/apis/apiserver/), and
// tests/validation/apiServerFiles.test.ts compares them with real API servers.
import type { Tree } from "../common/tree";

/** The last minor version of Kubernetes whose sources were read for this file: 38 means 1.38. A later version may accept more. */
export const apiServerFilesKnownUpTo = 38;

/** Names, each with the first minor version of Kubernetes that has it: 34 means 1.34, and 0 means all versions. */
export type FirstMinors = Readonly<Record<string, number>>;

/** What the API server demands of the file that one of its arguments names. Without a `kind`, the file only has to be YAML. */
export interface ApiServerFile {
  /** The `kind` that the file must have. */
  readonly kind?: string;
  /** The accepted values of `apiVersion`. */
  readonly apiVersions?: FirstMinors;
  /** The first minor version that checks the `apiVersion`. Default: all versions check it. */
  readonly versionedFrom?: number;
  /** The names of the known fields, in one flat list for all levels of nesting. */
  readonly fields?: FirstMinors;
  /** The first minor version that refuses unknown fields. */
  readonly strictFrom?: number;
  /** A field whose content is not checked, so that any names may occur below it. */
  readonly opaque?: string;
  /** The name of a field that must be a list with at least one item. */
  readonly list?: string;
  /** The fields whose URLs must have HTTPS. The paths have no indexes: `jwt.issuer.url` stands for `jwt[0].issuer.url`, and so on. */
  readonly httpsUrls?: readonly string[];
  /** The API server does not start if it gets this file together with one of these arguments. */
  readonly excludes?: RegExp;
  /** Maps a field to an argument. The API server does not start if the file has the field and the argument is set, too. */
  readonly excludesWith?: Readonly<Record<string, string>>;
  /** A second argument that must be set, or the API server does not read the file. */
  readonly readWith?: string;
  /** Recognizes an older or shorter form of the file, which the API server accepts without this `kind`. That form is not checked. */
  readonly hasOtherForm?: (content: Tree) => boolean;
}

/** Takes names that are separated by white space, and marks each as known to all versions. */
const inAllVersions = (names: string): FirstMinors =>
  Object.fromEntries(names.split(/\s+/).map((name) => [name, 0]));

const configGroup = "apiserver.config.k8s.io";

/** The apiVersions of a kind whose `v1` exists from this minor version on. */
const stableFrom = (minor: number): FirstMinors => ({
  [`${configGroup}/v1`]: minor,
  ...inAllVersions(`${configGroup}/v1beta1 ${configGroup}/v1alpha1`),
});

/** The files, by the name of the API server's argument that points to each. */
export const apiServerFiles: Readonly<Record<string, ApiServerFile>> = {
  "authentication-config": {
    kind: "AuthenticationConfiguration",
    apiVersions: stableFrom(34),
    strictFrom: 0,
    fields: {
      ...inAllVersions(`jwt issuer url discoveryURL certificateAuthority audiences audienceMatchPolicy
        claimValidationRules claim requiredValue expression message claimMappings username groups
        uid prefix extra key valueExpression userValidationRules enabled conditions path`),
      anonymous: 32,
      egressSelectorType: 34,
    },
    httpsUrls: ["jwt.issuer.url", "jwt.issuer.discoveryURL"],
    excludes: /^oidc-/,
    excludesWith: { anonymous: "anonymous-auth" },
  },
  "authorization-config": {
    kind: "AuthorizationConfiguration",
    apiVersions: stableFrom(32),
    strictFrom: 0,
    fields: {
      ...inAllVersions(`authorizers type name webhook authorizedTTL unauthorizedTTL timeout failurePolicy
        subjectAccessReviewVersion matchConditionSubjectAccessReviewVersion connectionInfo
        kubeConfigFile matchConditions expression`),
      cacheAuthorizedRequests: 34,
      cacheUnauthorizedRequests: 34,
      conditionsReview: 38,
    },
    opaque: "conditionsReview",
    list: "authorizers",
    excludes: /^authorization-(mode$|webhook-)/,
  },
  "admission-control-config-file": {
    kind: "AdmissionConfiguration",
    apiVersions: inAllVersions(`${configGroup}/v1 apiserver.k8s.io/v1alpha1`),
    strictFrom: 32,
    fields: inAllVersions("plugins name path configuration"),
    opaque: "configuration",
    hasOtherForm: (content) => "imagePolicy" in content || "podNodeSelectorPluginConfig" in content,
  },
  "audit-policy-file": {
    kind: "Policy",
    apiVersions: inAllVersions("audit.k8s.io/v1"),
    list: "rules",
    hasOtherForm: ({ apiVersion, kind }) => apiVersion === "audit.k8s.io/v1" && !kind,
  },
  "encryption-provider-config": {
    kind: "EncryptionConfiguration",
    apiVersions: inAllVersions(`${configGroup}/v1`),
    strictFrom: 31,
    fields: inAllVersions(`resources providers aesgcm aescbc secretbox identity kms keys name secret
      cachesize endpoint timeout`),
    list: "resources",
    hasOtherForm: ({ apiVersion, kind }) => apiVersion === "v1" && kind === "EncryptionConfig",
  },
  "egress-selector-config-file": {
    kind: "EgressSelectorConfiguration",
    apiVersions: inAllVersions("apiserver.k8s.io/v1beta1 apiserver.k8s.io/v1alpha1"),
    versionedFrom: 32,
    strictFrom: 32,
    fields: {
      ...inAllVersions(`egressSelections name connection proxyProtocol transport tcp uds url udsName
        tlsConfig caBundle clientKey clientCert`),
      tlsServerName: 36,
    },
  },
  "tracing-config-file": {
    kind: "TracingConfiguration",
    apiVersions: stableFrom(34),
    strictFrom: 32,
    fields: inAllVersions("endpoint samplingRatePerMillion"),
    hasOtherForm: ({ apiVersion, kind }) => !apiVersion || !kind,
  },
  "storage-compression-config": {},
  "audit-webhook-config-file": { readWith: "audit-policy-file" },
  "authentication-token-webhook-config-file": {},
  "authorization-webhook-config-file": {},
};

/** Maps a field to its feature gate. With that gate on, the field can be used as alpha, one minor version earlier than `fields` says. */
export const alphaGates: Readonly<Record<string, string>> = {
  anonymous: "AnonymousAuthConfigurableEndpoints",
};
