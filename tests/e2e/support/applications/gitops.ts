// An add-on whose Deployment a GitOps controller keeps up to date.
import { readFileSync } from "node:fs";
import path from "node:path";

import type { Suite } from "../suite/suite";

/** The add-on's file. Its Deployment `gitops` has one replica of the release v1. */
export const gitopsFile: string = path.join(__dirname, "../../addons/addon-gitops.yaml");

/** The text of {@link gitopsFile}. */
export const gitopsManifest: string = readFileSync(gitopsFile, "utf8").replace(/^#.*\n/gm, "");

/** Applies a manifest as Flux does. Default: the Deployment `gitops` with three replicas of the release v2. */
export async function playFlux(
  suite: Suite,
  input: string = gitopsManifest
    .replace("value: v1", "value: v2")
    .replace("replicas: 1", "replicas: 3"),
): Promise<void> {
  const apply = "apply --server-side --force-conflicts --field-manager=kustomize-controller -f -";
  await suite.kubectl(apply, { input });
}

/** The replicas and the release of the Deployment `gitops`, such as "3 v2". */
export function gitopsState(suite: Suite): Promise<string> {
  return suite.kubectl("get deployment gitops -o jsonpath='{.spec.replicas} {..env[0].value}'");
}
