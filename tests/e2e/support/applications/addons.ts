import path from "node:path";

import { moduleSources } from "../../../../lab/build/goModule";
import {
  cloudNativePgModule,
  cloudNativePgVersion,
} from "../../../../lab/build/recipes/cloudNativePg";
import { checkout } from "../../../../lab/lab";

/** An entry of the stack file's `addons`. */
export interface Addon {
  readonly name: string;
  readonly file: string;
  readonly wait: true;
}

/** The unchanged manifest from the Go module of which the lab has built the images. @param name that of the optional build. */
async function fromModule(name: string, module: string, file: string): Promise<Addon> {
  const sources = await moduleSources(path.join(checkout, "lab/programs", name), module);
  return { name, file: path.join(sources, file), wait: true };
}

/** local-path-provisioner, with the StorageClass `local-path`. It needs the optional build of that name. */
export function localPathAddon(): Promise<Addon> {
  const module = "github.com/rancher/local-path-provisioner";
  return fromModule("local-path", module, "deploy/local-path-storage.yaml");
}

/** CloudNativePG's operator. It needs the optional build `cloudnative-pg`. */
export function cloudNativePgAddon(): Promise<Addon> {
  const file = `releases/cnpg-${cloudNativePgVersion}.yaml`;
  return fromModule("cloudnative-pg", cloudNativePgModule, file);
}
