import type { Sdk } from "../support/installedProject";
import { Site } from "../support/site";
import { automation } from "./automation";
import { deletions } from "./deletions";
import { failingSteps } from "./failures";
import { keptState } from "./keptState";
import { olderReleases } from "./olderReleases";
import { partialRuns } from "./partialRuns";
import { editedPrograms } from "./programs";
import { screens } from "./screens";

/** Declares the cases of docs/develop/architecture.md#pulumis-flags for one SDK. Each SDK has a test file, so that Jest runs them side by side. */
export function casesWith(sdk: Sdk): void {
  // Only against a run that hangs: a case takes seconds.
  jest.setTimeout(600_000);
  const site = new Site(sdk);
  const groups = [
    failingSteps,
    partialRuns,
    deletions,
    editedPrograms,
    olderReleases,
    keptState,
    automation,
    screens,
  ];
  for (const declare of groups) declare(site);
}
