// Files for the API server. Unit tests check our verdict on them, and the layer `validation` that of the real API servers.
import { apiServerFileProblems } from "../../config/checks/apiServerFileProblems";
import { specOf } from "./spec";
import { stackFile } from "./stackFile";

/** A file that an argument of the API server names. */
export interface FileCase {
  readonly title: string;
  readonly argument: string;
  readonly text: string;
  /** Further arguments. */
  readonly args?: Readonly<Record<string, string>>;
  /** The first and the last minor version that start with it; none if no version does. */
  readonly minors?: readonly [number, number];
  /** What we say to the other versions. */
  readonly message?: string;
}

const group = "apiserver.config.k8s.io";
const all = [30, 38] as const;
const head = (apiVersion: string, kind: string) => `apiVersion: ${apiVersion}\nkind: ${kind}\n`;
const authentication = (version = "v1beta1") =>
  head(`${group}/${version}`, "AuthenticationConfiguration");
const jwt = (issuer: string) =>
  `jwt:\n  - issuer: { ${issuer}, audiences: [a] }\n    claimMappings: { username: { claim: sub, prefix: "" } }\n`;
const https = 'url: "https://127.0.0.1:1"';
const anonymous = `${authentication()}anonymous: { enabled: true }\n`;
const authorization = (version: string) =>
  `${head(`${group}/${version}`, "AuthorizationConfiguration")}authorizers: [{ type: RBAC, name: rbac }]\n`;
const policy = head("audit.k8s.io/v1", "Policy");
const rules = "rules: [{ level: Metadata }]\n";
const resources = "resources: [{ resources: [secrets], providers: [{ identity: {} }] }]\n";
const encryption = head(`${group}/v1`, "EncryptionConfiguration") + resources;
const admission = head(`${group}/v1`, "AdmissionConfiguration");
const selections = "egressSelections: [{ name: cluster, connection: { proxyProtocol: Direct } }]\n";
const egress = (apiVersion: string) => head(apiVersion, "EgressSelectorConfiguration") + selections;
const endpoint = 'endpoint: "127.0.0.1:1"\n';
const tracing = (version: string) => head(`${group}/${version}`, "TracingConfiguration") + endpoint;
const unknown = "an unknown field note at the top";

type Row = readonly [string, string, FileCase["minors"], string?, FileCase["args"]?];

// prettier-ignore
const rows: Readonly<Record<string, readonly Row[]>> = {
  "authentication-config": [
    ["v1", authentication("v1") + jwt(https), [34, 38], `write \`apiVersion: ${group}/v1beta1\``],
    ["v1alpha1, with a tag and a second document", `# a\n---\n${authentication("v1alpha1")}${jwt(`url: !a "HTTPS://127.0.0.1:1"`)}---\n[`, all],
    ["anonymous", anonymous, [32, 38], "has anonymous only from 1.32 on"],
    ["anonymous with its gate", anonymous, [31, 38], "has anonymous only from", { "feature-gates": "AnonymousAuthConfigurableEndpoints=true" }],
    ["anonymous-auth beside anonymous", anonymous, undefined, "anonymous", { "anonymous-auth": "true" }],
    ["anonymous-auth alone", authentication(), all, "", { "anonymous-auth": "true" }],
    ["oidc-*", authentication(), undefined, "oidc-client-id beside authentication-config", { "oidc-client-id": "a" }],
    ["HTTP", authentication() + jwt('url: "http://127.0.0.1:1"'), undefined, "jwt[0].issuer.url must begin with https://"],
    ["a misspelled field", authentication() + jwt(`${https}, discoveryUrl: a`), undefined, "discoveryUrl in jwt[0].issuer; did you mean discoveryURL?"],
    ["a key twice", `${authentication()}jwt: []\njwt: []\n`, undefined, "its line 4: duplicated mapping key"],
    ["broken YAML", `${authentication()}jwt: [`, undefined, "it is not valid YAML"],
    ["another kind", policy + rules, undefined, "it needs `kind: AuthenticationConfiguration`"],
  ],
  "authorization-config": [
    ["v1", authorization("v1"), [32, 38], "does not know its apiVersion"],
    ["authorization-mode", authorization("v1beta1"), undefined, "authorization-mode beside", { "authorization-mode": "RBAC" }],
    ["no authorizers", head(`${group}/v1beta1`, "AuthorizationConfiguration"), undefined, "a list `authorizers`"],
  ],
  "admission-control-config-file": [
    ["the older group", `${head("apiserver.k8s.io/v1alpha1", "AdmissionConfiguration")}plugins: [{ name: A, configuration: { any: 1 } }]\n`, all],
    ["the form without a kind", "podNodeSelectorPluginConfig: { clusterDefaultNodeSelector: a=b }\n", all],
    ["an unknown field", `${admission}note: a\n`, [30, 31], unknown],
  ],
  "audit-policy-file": [
    ["an unknown field, and a key twice", `${policy}note: a\n${rules}${rules}`, all],
    ["no kind", `apiVersion: audit.k8s.io/v1\n${rules}`, all],
    ["JSON with tabs and capitals", '{\n\t"APIVersion": "audit.k8s.io/v1",\n\t"Kind": "Policy",\n\t"rules": [{"level": "None"}]\n}', all],
    ["v1beta1", head("audit.k8s.io/v1beta1", "Policy") + rules, undefined, "write `apiVersion: audit.k8s.io/v1`"],
    ["no rules", policy, undefined, "a list `rules`"],
  ],
  "encryption-provider-config": [
    ["the older kind", head("v1", "EncryptionConfig") + resources, all],
    ["an unknown field", `${encryption}note: a\n`, [30, 30], unknown],
  ],
  "egress-selector-config-file": [
    ["an unknown field", `${egress("apiserver.k8s.io/v1beta1")}note: a\n`, [30, 31], unknown],
    ["the other group", egress(`${group}/v1beta1`), [30, 31], "write `apiVersion: apiserver.k8s.io/v1beta1`"],
  ],
  "tracing-config-file": [
    ["v1", tracing("v1"), [34, 38], "does not know its apiVersion"],
    ["no kind", `apiVersion: ${group}/v1beta1\n${endpoint}`, all],
    ["an unknown field", `${tracing("v1beta1")}note: a\n`, [30, 31], unknown],
  ],
  "authentication-token-webhook-config-file": [["broken YAML", "clusters: [", undefined, "not valid YAML"]],
  "audit-webhook-config-file": [["broken YAML, without a policy", "clusters: [", all]],
};

/** All cases. */
export const fileCases: readonly FileCase[] = Object.entries(rows).flatMap(([argument, list]) =>
  list.map(([title, text, minors, message, args]) => ({
    argument,
    title,
    text,
    minors,
    message,
    args,
  })),
);

/** Whether the API server of this minor version starts with a file. */
export function startsWith({ minors }: FileCase, minor: number): boolean {
  return minors !== undefined && minors[0] <= minor && minor <= minors[1];
}

/** Our problems with a file, as lines. The arguments are added after the validation, so a version need not know all of them. */
export function problemsWith(
  { argument, text, args }: Pick<FileCase, "argument" | "text" | "args">,
  version: string,
  { isSecret = false, allowUnknownKeys = [] as string[] } = {},
): string[] {
  const spec = specOf(stackFile({}, { kubernetes: { version: "1.37.2", allowUnknownKeys } }));
  const extraArgs = { ...args, [argument]: "/etc/kubernetes/files/a.yaml" };
  const [files, secretFiles] = isSecret ? [{}, { "a.yaml": text }] : [{ "a.yaml": text }, {}];
  const kubernetes = { ...spec.kubernetes, version, files, cluster: { apiServer: { extraArgs } } };
  return apiServerFileProblems({ ...spec, kubernetes }, secretFiles).map(
    ({ path, message }) => `${path}: ${message}`,
  );
}
