import { renderCharts, type RenderedCharts } from "../../../config/charts/renderCharts";
import type { Spec } from "../../../config/schema/spec";
import type { RegistryPasswords } from "../../../config/sources/registryPasswords";

/**
 * Renders the stack's Helm charts, so that the images in them can be listed. Secret values are replaced with stand-ins, because a list of
 * downloads must not have any secret.
 *
 * @param fileName where the settings are, for messages.
 * @throws Failure
 */
export function chartsWithoutSecrets(
  spec: Spec,
  fileName: string,
  passwords: RegistryPasswords,
): RenderedCharts {
  return renderCharts(spec, { fileName, passwords, secrets: undefined });
}
