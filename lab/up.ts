import { renameSync, writeFileSync } from "node:fs";
import path from "node:path";

import { ensureArtefacts, ensureHostImages } from "./build/artefacts";
import { ubuntuLike } from "./build/systems";
import { Failure } from "./failure";
import { ensureHosts, surplusHosts } from "./hosts/fleet";
import { removeHost } from "./hosts/machine";
import type { Lab } from "./lab";
import { startMirror } from "./mirror/mirror";
import type { Progress } from "./output";
import { pulumi, pulumiUp } from "./pulumi";
import { readStack, type Stack } from "./stack";
import { alone } from "./stackLock";
import { dropState, stateResources } from "./state";
import { toolchainRecipes } from "./toolchain/environment";
import { chosenInternet, prepareUpstream, setUpstream } from "./upstream";

/** Options of {@link startLab}. */
export interface UpOptions {
  /** Whether to build nothing: hosts have internet access, and the installed Pulumi is used. Default: false. */
  readonly upstream?: boolean;
  /** Whether to replace hosts of this stack that another checkout has created. Default: false. */
  readonly takeOver?: boolean;
}

/**
 * Builds what is missing, starts the mirror and the hosts, and runs `pulumi up`. Only does what is still missing.
 *
 * @throws Failure with the problem; the failed step was reported.
 */
export async function startLab(lab: Lab, options: UpOptions, report: Progress): Promise<void> {
  // First, because a mistake in the stack file must be reported before anything is built.
  readStack(lab);
  await alone(lab, report, async () => {
    await prepareHosts(lab, options, report);
    await report.step("pulumi up", (note) => pulumiUp(lab, note));
    await removeSurplus(lab, report);
    await saveKubeconfig(lab);
  });
}

/**
 * The part of {@link startLab} before `pulumi up`: builds, mirror and hosts. If all hosts had to be created, the stack's state is
 * deleted, because its machines are gone.
 */
export async function prepareHosts(lab: Lab, options: UpOptions, report: Progress): Promise<void> {
  const { upstream = false, takeOver = false } = options;
  const internet = upstream ? chosenInternet() : undefined;
  if (internet === "real") await prepareUpstream();
  else await ensureMirror(readStack(lab), report);
  setUpstream(lab, internet);
  const stack = readStack(lab);
  if (internet === "real" && stack.hosts.some(({ system }) => system === ubuntuLike)) {
    throw new Failure(
      `${ubuntuLike.name} needs the lab's own packages: name another system in machines.yaml, or leave out --upstream`,
    );
  }
  const images = await ensureHostImages(stack.hosts, report);
  const wanted = stack.hosts.length;
  const created = await report.step(
    "hosts",
    (note) => ensureHosts(lab, stack, { images, egress: internet === "real", takeOver }, note),
    ({ length }) => `${wanted} answer by SSH${length === 0 ? "" : `, ${length} of them new`}`,
  );
  if (created.length === wanted && stateResources(lab) > 0) {
    dropState(lab);
    report.line(`Pulumi's state of ${lab.stack}: deleted, because its machines are gone`);
  }
}

async function ensureMirror({ kubernetes, extras }: Stack, report: Progress): Promise<void> {
  const built = report.phases.length;
  const parts = await ensureArtefacts(report, {
    further: toolchainRecipes(),
    kubernetes: kubernetes === undefined ? [] : [kubernetes],
    extras,
  });
  if (report.phases.length === built) report.line("builds: all are in the cache");
  await report.step("mirror", () => startMirror(parts));
}

/** Removes hosts that are not in the stack file any more. Not earlier, because Pulumi had to clean them. */
async function removeSurplus(lab: Lab, report: Progress): Promise<void> {
  const surplus = await surplusHosts(lab, readStack(lab));
  if (surplus.length === 0) return;
  await report.step("hosts that are not in the stack file", async () => {
    await Promise.all(surplus.map(removeHost));
    return `${surplus.map((host) => host.host).join(", ")} removed`;
  });
}

/** Saves the administrator's kubeconfig for the user's programs. Only the user can read it. */
async function saveKubeconfig(lab: Lab): Promise<void> {
  const output = await pulumi(lab, ["stack", "output", "--show-secrets", "kubeconfig"]);
  if (output.code !== 0) return;
  const file = path.join(lab.directory, "kubeconfig");
  writeFileSync(`${file}.new`, output.stdout, { mode: 0o600 });
  renameSync(`${file}.new`, file);
}
