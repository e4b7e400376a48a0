import { minor } from "semver";

import { proposedVersion } from "../../../cli/init/options";
import { lowestContainerdFor } from "../../../config/facts/containerd";
import { newestReleasedMinor } from "../../../config/facts/versions";

it("Kubernetes needs containerd 2 from 1.38 on", () => {
  expect(["1.37.9", "1.38.0"].map(lowestContainerdFor)).toEqual([undefined, "2.0"]);
});

it("init proposes a released version that also runs on Debian's containerd", () => {
  expect(minor(proposedVersion)).toBeLessThanOrEqual(newestReleasedMinor);
  expect(lowestContainerdFor(proposedVersion)).toBeUndefined();
});
