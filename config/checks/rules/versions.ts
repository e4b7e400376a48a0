import { minor as minorOf } from "semver";

import type { Problem } from "../problem";
import { supportedMinors } from "../../facts/versions";
import type { Settings } from "./rule";

/** The Kubernetes version is supported. */
export function kubernetesVersionProblems({
  kubernetes: { version },
}: Settings<"kubernetes">): Problem[] {
  const minor = minorOf(version);
  const { lowest, highest } = supportedMinors;
  if (minor >= lowest && minor <= highest) return [];
  const message = `${version} is not supported; choose a version from 1.${lowest} to 1.${highest}`;
  return [{ path: "kubernetes.version", message }];
}
