import { ingressRulesParameter } from "../../../config/addons/ingressRules";
import { nodesOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import type { AddonContents } from "../../../config/sources/addonContents";
import type { AddonSummary } from "../../state/addonSummaries";
import type { BuiltParameters } from "../../steps/steps";
import { yamlDocuments } from "../../text/yaml";
import { metricsServerManifest } from "./metricsServer";

/**
 * Builds the parameters of the step `apply-manifests`, for the run and for the plan.
 *
 * @param metricsServer renders metrics-server's manifest for a number of nodes. In a run it returns an Output, because of the certificate.
 */
export function manifestParameters<T>(
  spec: Spec,
  addons: readonly AddonSummary[],
  metricsServer: (nodes: number) => T,
): BuiltParameters<"apply-manifests", T | "", "METRICS_SERVER"> {
  return {
    METRICS_SERVER: spec.metricsServer ? metricsServer(nodesOf(spec).length) : "",
    ADDONS: JSON.stringify(addons),
    MAY_DELETE: spec.addonsMayDelete.join("\n"),
    INGRESS_RULES: ingressRulesParameter(spec.ingress),
  };
}

/** Builds the manifest of metrics-server for a preview or a plan, which do not have its certificate. */
export function metricsServerWithoutKeys(nodes: number): string {
  return metricsServerManifest(nodes, { caCertificate: "", certificate: "", key: "" });
}

/** Returns what `pulumi preview` and the unencrypted state show of an add-on: its objects, and a chart's hooks by event. */
export function previewOf(
  { shown }: AddonContents,
  namespace?: string,
): Readonly<Record<string, string>> {
  const texts = Object.entries(shown).map(
    ([part, objects]) => [part, yamlDocuments(objects)] as const,
  );
  return { ...Object.fromEntries(texts), ...(namespace !== undefined && { namespace }) };
}
