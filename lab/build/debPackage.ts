import { chmodSync, copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import path from "node:path";

import { architecture } from "./architecture";
import type { BuildContext } from "./recipe";

/** A Debian package that the lab makes. */
export interface DebPackage {
  readonly name: string;
  /** With the revision. */
  readonly version: string;
  readonly description: string;
  /** Other fields of its control file, such as `Depends`. Empty ones are left out. */
  readonly fields: Readonly<Record<string, string | undefined>>;
  /** Fills the package's root folder; DEBIAN/ is there. */
  readonly files: (root: string) => void;
}

/** Puts a file at a path below a folder, with a mode. */
export function install(from: string, to: string, mode: number): void {
  mkdirSync(path.dirname(to), { recursive: true });
  copyFileSync(from, to);
  chmodSync(to, mode);
}

/** Makes a package in the recipe's folder. */
export async function makeDeb(context: BuildContext, one: DebPackage): Promise<void> {
  const root = path.join(context.scratch, one.name);
  mkdirSync(path.join(root, "DEBIAN"), { recursive: true });
  one.files(root);
  const fields: DebPackage["fields"] = {
    Package: one.name,
    Version: one.version,
    Architecture: architecture(),
    Maintainer: "kubeadm-ha lab <lab@kubeadm-ha.invalid>",
    Section: "admin",
    Priority: "optional",
    ...one.fields,
    Description: `${one.description}\n Built by the lab of kubeadm-ha. Not for production.`,
  };
  const control = Object.entries(fields)
    .filter(([, value]) => value !== undefined && value !== "")
    .map(([key, value]) => `${key}: ${value}\n`);
  writeFileSync(path.join(root, "DEBIAN/control"), control.join(""));
  await packDeb(context, root);
}

/** Packs a folder with DEBIAN/ into the recipe's folder, under the usual name of such a file. */
export async function packDeb(context: BuildContext, root: string): Promise<void> {
  const flags = ["--root-owner-group", "-Zzstd", "-z3"];
  await context.run("dpkg-deb", [...flags, "--build", root, context.out]);
}
