import { hookEvents, hooksOf, objectsOf, type Addon } from "../../config/sources/addons";
import { withoutSecretData, type ManifestObject } from "../../config/sources/manifest";
import { yamlDocuments } from "../text/yaml";

/**
 * What a preview and the plain state show of an add-on: its objects, and a chart's hooks by event, all without the values of Secrets.
 *
 * @param addon of a chart, the rendering with stand-ins for its secret values.
 */
export function previewOf(addon: Addon): Readonly<Record<string, string>> {
  const { namespace, release } = addon;
  const textOf = (objects: readonly ManifestObject[]): string =>
    yamlDocuments(objects.map(({ value }) => withoutSecretData(value)));
  const events = hookEvents.filter((event) => release?.hooks[event] !== undefined);
  return {
    manifest: textOf(objectsOf(addon)),
    ...(namespace !== undefined && { namespace }),
    ...Object.fromEntries(events.map((event) => [event, textOf(hooksOf(addon, event))])),
  };
}
