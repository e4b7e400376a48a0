// `kubeadm-ha bundle push` runs at a site without internet access. The command pushes the images into the site's registry, and says what
// the site's web server and the stack file need.
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

import { dump } from "js-yaml";

import { Failure } from "../../../config/common/failure";
import { absolutePath } from "../../../config/sources/readLocalFile";
import { note } from "../../shared/terminal/print";
import { requireUndamaged } from "./files";
import { pushImages } from "./images/push";
import { keyFileOf, layout, readManifest } from "./manifest";
import { requirePrograms } from "./programs";
import { readBundleSettings, type SourceOptions } from "./source";

/** The options of `kubeadm-ha bundle push`. */
export interface PushOptions extends SourceOptions {
  /** The site's registry. Default: the setting `mirror.images`. */
  readonly registry?: string;
  /** The URL at which the hosts will find the bundle's packages and files. */
  readonly web?: string;
}

/** Pushes the images, copies the key that has signed the packages into the project, and prints the setting `mirror`. @throws Failure */
export async function pushBundle(directory: string, options: PushOptions): Promise<void> {
  const manifest = readManifest(directory);
  const { spec, passwords = {} } = (await readBundleSettings(options)) ?? {};
  const mirrorRegistry = options.registry ?? spec?.mirror.images;
  // Without --web, the URL is the setting `mirror.apt.url` without its ending `/apt`.
  const web = options.web ?? /^(.*)\/apt$/.exec(spec?.mirror.apt?.url ?? "")?.[1];
  if (web === undefined) {
    throw new Failure("the address of the web server is not known", {
      fix: `add --web URL, the address at which the hosts will find the contents of ${path.join(directory, layout.web)}`,
    });
  }
  requirePrograms(["skopeo"]);
  await requireUndamaged(directory, manifest);
  const sources = {
    registries: spec?.registries ?? [],
    mirror: mirrorRegistry ? { images: mirrorRegistry } : {},
  };
  const { pushed, present } = await pushImages(directory, manifest.images, sources, passwords);

  const { suite } = manifest.apt;
  const keyFile = `mirror-${suite}.asc`;
  writeFileSync(absolutePath(keyFile), readFileSync(path.join(directory, keyFileOf(manifest))));
  // For apt, a slash after the suite means a flat repository, which has no components.
  const apt = { url: `${web}/apt`, suite: `${suite}/`, keyFile };
  const notes = [
    `Images pushed: ${pushed}; already there: ${present}. The packages' key is in ${keyFile}.`,
    `Add the contents of ${path.join(directory, layout.web)} to what ${web} serves, and delete nothing there.`,
    "Then give these lines to `kubeadm-ha init --settings`, or put them below `config` in the stack file:",
  ];
  note(notes.join("\n"));
  process.stdout.write(dump({ mirror: { apt, ...sources.mirror, files: `${web}/files` } }));
}
