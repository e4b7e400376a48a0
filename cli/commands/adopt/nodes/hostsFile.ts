import { asTree, isTree } from "../../../../config/common/tree";
import { apiOf, originOf, splitUrl } from "../../../../config/facts/registries";
import { httpUrl } from "../../../../config/schema/values";
import { tomlTree } from "./containerdDump";

/** The folder for all registries that have none of their own. */
export const anyRegistry = "_default";

/**
 * The mirrors with which `registries` means the same as this `hosts.toml`; `undefined` if it has anything else, or no mirror.
 *
 * @param registry as it is in the names of images.
 */
export function mirrorsInFile(registry: string, text: string): readonly string[] | undefined {
  const { server, host, ...rest } = tomlTree(text) ?? {};
  const isOrigin = server === undefined || server === originOf(registry);
  if (!isOrigin || !isTree(host) || Object.keys(rest).length > 0) return undefined;
  const apis = Object.entries(host).map(([url, table]) => {
    const { capabilities = ["pull", "resolve"], override_path, ...others } = asTree(table);
    const serves = ["pull", "resolve"].every(
      (capability) => Array.isArray(capabilities) && capabilities.includes(capability),
    );
    if (!serves || Object.values(others).some(Boolean)) return undefined;
    const root = url.replace(/\/+$/, "");
    return override_path === true || root.endsWith("/v2") ? root : `${root}/v2`;
  });
  return mirrorsAt(apis);
}

/** The mirrors whose APIs have these roots; `undefined` if there is none, or one that a stack file cannot name. */
export function mirrorsAt(apis: readonly (string | undefined)[]): readonly string[] | undefined {
  const mirrors = apis.flatMap((api = "") => {
    const [server, path] = splitUrl(api);
    const url = path === "/v2" ? server : api;
    return httpUrl.safeParse(url).success && apiOf(url) === api ? [url] : [];
  });
  return mirrors.length > 0 && mirrors.length === apis.length ? mirrors : undefined;
}
