// Reads the mirrors in containerd's certs.d/REGISTRY/hosts.toml, so that `kubeadm-ha adopt` can put them into the setting `registries`.
import { asTree, isTree } from "../../../../config/common/tree";
import { registryApiOf, originOf, splitUrl } from "../../../../config/facts/registries";
import { httpUrl } from "../../../../config/schema/values";
import { tomlTree } from "./containerdDump";

/** The name of containerd's directory for all registries that have no directory of their own. */
export const anyRegistry = "_default";

/**
 * Returns the mirrors in a `hosts.toml`; `undefined` if it has none, or has anything that the setting `registries` cannot express.
 *
 * @param registry the registry's host, as the names of images have it.
 */
export function mirrorsInFile(registry: string, text: string): readonly string[] | undefined {
  const { server, host, ...rest } = tomlTree(text) ?? {};
  // `server` is where containerd goes after the mirrors, and must be the registry itself. `host` has one table for each mirror.
  const fallsBackToRegistry = server === undefined || server === originOf(registry);
  if (!fallsBackToRegistry || !isTree(host) || Object.keys(rest).length > 0) return undefined;
  const apis = Object.entries(host).map(([url, table]) => {
    const { capabilities = ["pull", "resolve"], override_path, ...others } = asTree(table);
    const canPullAndResolve = ["pull", "resolve"].every(
      (capability) => Array.isArray(capabilities) && capabilities.includes(capability),
    );
    // A mirror must serve both, and have no further option, such as a CA or `skip_verify`.
    if (!canPullAndResolve || Object.values(others).some(Boolean)) return undefined;
    const root = url.replace(/\/+$/, "");
    // As in containerd, /v2 is added to the URL, unless it is there already or `override_path` is set.
    return override_path === true || root.endsWith("/v2") ? root : `${root}/v2`;
  });
  return mirrorsAt(apis);
}

/**
 * Turns the roots of registry APIs into mirrors: https://mirror.example/v2 becomes https://mirror.example. The result is `undefined` if
 * the list is empty, or if a stack file cannot name one of the mirrors.
 */
export function mirrorsAt(apis: readonly (string | undefined)[]): readonly string[] | undefined {
  const mirrors = apis.flatMap((api = "") => {
    const [server, path] = splitUrl(api);
    const url = path === "/v2" ? server : api;
    // The mirror's URL must lead to the same API again when a run writes the file.
    return httpUrl.safeParse(url).success && registryApiOf(url) === api ? [url] : [];
  });
  return mirrors.length > 0 && mirrors.length === apis.length ? mirrors : undefined;
}
