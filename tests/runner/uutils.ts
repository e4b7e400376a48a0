// Repeats a part of the scripts' tests with the coreutils of uutils, which Ubuntu 26.04 has.
import { ensure } from "../../lab/build/recipe";
import { uutils } from "../../lab/build/recipes/uutils";
import { ensureSystemPackages } from "../../lab/build/systemPackages";
import { lines } from "../../lab/output";
import { runJest } from "./jest";
import type { Outcome } from "./recap";
import type { Request } from "./scenarioLayer";
import { lastStart } from "./timedLayers";

/** These files reach the scripts that read dates, disks and sizes, where uutils differs most from GNU. */
const files = [
  "tests/scripts/coreutils.test.ts",
  "tests/scripts/control-plane/kubeadmCertificates.test.ts",
  "tests/scripts/repair/diagnose.test.ts",
];

/** Runs the layer. @throws Failure if uutils cannot be downloaded. */
export async function testWithUutils(
  request: Request,
  taken: ReadonlyMap<string, number>,
): Promise<Outcome> {
  const report = lines();
  await ensureSystemPackages(report, ["mmdebstrap", "debian-archive-keyring"]);
  const folder = (await ensure([uutils], report)).get(uutils.name);
  if (folder === undefined) throw new Error(`${uutils.name} is not built`);
  return runJest(files, lastStart(request, taken), { KUBEADM_HA_UUTILS: folder });
}
