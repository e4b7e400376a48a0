// Ingresses for the tests of the setting `ingress`.
import { readFileSync } from "node:fs";
import path from "node:path";

/** A manifest of the directory `ingresses`. */
export function unsafeManifest(name: "health" | "protected"): string {
  return readFileSync(path.join(__dirname, "ingresses", `${name}.yaml`), "utf8");
}

/** An Ingress for the host NAME.example.com, in JSON. Its backend is the Service of the manual's first application. */
export function ingressOf(
  name: string,
  annotations: Readonly<Record<string, string>> = {},
  ingressClassName?: string,
): string {
  const backend = { service: { name: "hello", port: { number: 8080 } } };
  const http = { paths: [{ path: "/", pathType: "Prefix", backend }] };
  return JSON.stringify({
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { name, annotations },
    spec: { ingressClassName, rules: [{ host: `${name}.example.com`, http }] },
  });
}

/** Stand-ins for the CRDs of the Gateway API that Traefik watches. */
export function gatewayCrds(versions: Readonly<Record<string, string>> = {}): string {
  const plurals = {
    BackendTLSPolicy: "backendtlspolicies",
    GatewayClass: "gatewayclasses",
    Gateway: "gateways",
    GRPCRoute: "grpcroutes",
    HTTPRoute: "httproutes",
    ReferenceGrant: "referencegrants",
    TLSRoute: "tlsroutes",
  };
  const schema =
    "{ openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }";
  const crds = Object.entries(plurals).map(
    ([kind, plural]) => `---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: ${plural}.gateway.networking.k8s.io, annotations: { api-approved.kubernetes.io: unapproved } }
spec:
  group: gateway.networking.k8s.io
  scope: ${kind === "GatewayClass" ? "Cluster" : "Namespaced"}
  names: { kind: ${kind}, plural: ${plural} }
  versions:
    - { name: ${versions[kind] ?? "v1"}, served: true, storage: true, schema: ${schema} }
    - { name: v1beta1, served: ${kind === "ReferenceGrant"}, storage: false, schema: ${schema} }
`,
  );
  return crds.join("");
}
