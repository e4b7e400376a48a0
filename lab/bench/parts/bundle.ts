import { rmSync } from "node:fs";
import path from "node:path";

import { inLabInternet, labArchiveKey } from "../../../tests/e2e/support/bundle/labInternet";
import { Project } from "../../../tests/e2e/support/suite/project";
import { ensureTestPackages } from "../../../tests/runner/packages";
import { loopbackRegistry } from "../../../tests/support/loopbackRegistry";
import { ensureArtefacts } from "../../build/artefacts";
import { currentVersion } from "../../build/versions";
import { startMirror } from "../../mirror/mirror";
import type { Progress } from "../../output";
import { watchMemory } from "../memory";
import type { PartResult } from "../report";
import type { Shared } from "./shared";

/** Each large image has one layer of this many bytes. */
const layerBytes = 500e6;
const largeImages = ["a", "b", "c", "d"];

/** `kubeadm-ha bundle create` from the lab's server: into an empty folder, again without a change, and with large images. */
export async function bundle(report: Progress, shared: Shared): Promise<PartResult> {
  if (shared.earlier !== undefined) return { measurements: [] };
  await ensureTestPackages(report);
  const needed = { kubernetes: [currentVersion], extras: ["ubuntu-like" as const] };
  await startMirror(await ensureArtefacts(report, needed));
  const project = new Project();
  const registry = await loopbackRegistry(project.home);
  const folder = path.join(project.home, "bundle");
  const keyring = await labArchiveKey();
  const create = async (images: readonly string[] = []): Promise<[number, number]> => {
    const args = [
      ...["--no", "--", "kubeadm-ha", "bundle", "create", folder, "--system=ubuntu-24.04"],
      ...["--settings=site.yaml", `--keyring=${keyring}`],
      ...images.map((name) => `--image=${registry.host}/${name}:1`),
    ];
    const command = await inLabInternet("npx", args);
    const [began, peak] = [performance.now(), watchMemory(50)];
    await project.output(...command).catch((error: unknown) => {
      peak();
      throw error;
    });
    return [(performance.now() - began) / 1000, peak() / 1e6];
  };
  try {
    await project.install();
    const { host, caFile } = registry;
    const settings = {
      kubernetes: { version: currentVersion },
      network: { cni: { plugin: "flannel" } },
      registries: [{ host, caFile }],
    };
    project.write("site.yaml", JSON.stringify(settings));
    const [first, memory] = await create();
    const [second] = await create();
    rmSync(folder, { recursive: true });
    for (const name of largeImages) {
      registry.add(`${name}:1`, ["amd64"], { content: name.repeat(layerBytes) });
    }
    const [, withLarge] = await create(largeImages);
    return {
      measurements: [
        { what: "a new bundle", value: first, unit: "s" },
        { what: "the same bundle again", value: second, unit: "s" },
        { what: "again / new", value: second / first, unit: "×", goal: 0.1 },
        { what: "memory for a new bundle", value: memory, unit: "MB" },
        { what: "memory with 2 GB more of images", value: withLarge, unit: "MB" },
      ],
    };
  } finally {
    registry.stop();
    project.remove();
  }
}
