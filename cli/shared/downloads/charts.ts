import { renderCharts, type RenderedCharts } from "../../../config/charts/renderCharts";
import type { Spec } from "../../../config/schema/spec";
import type { RegistryPasswords } from "../../../config/sources/registryPasswords";

/**
 * Renders the charts with stand-ins for their secret values, which a list of downloads must not have.
 *
 * @param fileName where the settings are, for messages.
 * @throws Failure
 */
export function shownCharts(
  spec: Spec,
  fileName: string,
  passwords: RegistryPasswords,
): RenderedCharts {
  return renderCharts(spec, { fileName, passwords, secrets: undefined });
}
