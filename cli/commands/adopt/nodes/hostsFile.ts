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
 * @param registry the registry's host as it stands in the names of images, such as docker.io.
 */
export function mirrorsInFile(registry: string, text: string): readonly string[] | undefined {
  const { server, host, ...rest } = tomlTree(text) ?? {};
  // `server` is where containerd goes after the mirrors, and must be the registry's own URL (`originOf`). `host` has a table per mirror.
  const fallsBackToRegistry = server === undefined || server === originOf(registry);
  if (!fallsBackToRegistry || !isTree(host) || Object.keys(rest).length > 0) return undefined;
  const apiRoots = Object.entries(host).map(([url, table]) => {
    const { capabilities = ["pull", "resolve"], override_path, ...others } = asTree(table);
    const canPullAndResolve = ["pull", "resolve"].every(
      (capability) => Array.isArray(capabilities) && capabilities.includes(capability),
    );
    // The setting `registries` cannot express a mirror with fewer capabilities, or with a further option such as a CA or `skip_verify`.
    if (!canPullAndResolve || Object.values(others).some(Boolean)) return undefined;
    const root = url.replace(/\/+$/, "");
    // As in containerd, /v2 is added to the URL, unless it is there already or `override_path` is set.
    return override_path === true || root.endsWith("/v2") ? root : `${root}/v2`;
  });
  return mirrorsAt(apiRoots);
}

/**
 * Turns the roots of registry APIs into mirrors: https://mirror.example/v2 becomes https://mirror.example. The result is `undefined` if
 * the list is empty, or if a stack file cannot express one of the mirrors.
 *
 * @param apis each mirror's API root, or `undefined` for a mirror with options that a stack file cannot express.
 */
export function mirrorsAt(apis: readonly (string | undefined)[]): readonly string[] | undefined {
  const mirrors = apis.flatMap((api = "") => {
    const [server, path] = splitUrl(api);
    const url = path === "/v2" ? server : api;
    // A run turns the URL back into an API root with `registryApiOf`. The URL is only usable if that gives the original root.
    return httpUrl.safeParse(url).success && registryApiOf(url) === api ? [url] : [];
  });
  return mirrors.length > 0 && mirrors.length === apis.length ? mirrors : undefined;
}
