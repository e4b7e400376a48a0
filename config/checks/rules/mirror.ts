import type { Problem } from "../problem";
import type { Settings } from "./rule";

/** apt accepts a suite with components, or a flat repository without components. */
export function aptProblems({ mirror: { apt } }: Settings<"mirror">): Problem[] {
  if (apt === undefined) return [];
  const { suite, components } = apt;
  const isFlat = suite.endsWith("/");
  if (isFlat !== components.length > 0) return [];
  const message = isFlat
    ? `must be left out: the suite ${suite} ends with a slash, so the repository is flat and has no components`
    : `is missing; the suite ${suite} needs components, such as main (the suite of a flat repository ends with a slash)`;
  return [{ path: "mirror.apt.components", message }];
}
