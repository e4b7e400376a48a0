// Warns of the claims that a restore has brought back without their directories. That is a hook and no step, because only this machine
// reaches all nodes, and because a step would fail the restore for a node that is down.
import * as pulumi from "@pulumi/pulumi";
import { z } from "zod";

import { ignoreFailure } from "../../../config/common/failure";
import { jsonIn } from "../../../config/common/json";
import { volumesDirectoryOf } from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { withSshBefore } from "../../engine/sshHook";
import { stepCall } from "../../programs/stepCommand";
import {
  missingAmong,
  missingVolumeWarnings,
  uncheckedVolumes,
  type MissingVolumes,
} from "../../ssh/missingVolumes";
import { textOverSsh, type SshHosts } from "../../ssh/runOverSsh";
import { hasRestoreEnded } from "../../state/restoreProgress";
import type { Step, Values } from "../../steps/steps";
import type { Cluster } from "./cluster";

const hostnames = z.object({ values: z.array(z.string()) });
const terms = z.tuple([z.object({ matchExpressions: z.tuple([hostnames]) })]);
const boundVolume = z.object({
  spec: z.object({
    local: z.object({ path: z.string() }),
    nodeAffinity: z.object({ required: z.object({ nodeSelectorTerms: terms }) }),
  }),
  status: z.object({ phase: z.literal("Bound") }),
});

/** Returns the options of the step before which the warning is given. Outside a restore, or without `localStorage`, there are none. */
export function warnOfMissingVolumes(cluster: Cluster): pulumi.CustomResourceOptions | undefined {
  const { name, spec, state, first } = cluster;
  const isRestoring = spec.restore !== undefined && !hasRestoreEnded(state, spec.restore);
  if (!isRestoring || volumesDirectoryOf(spec) === undefined) return undefined;
  return withSshBefore(`missing-volumes-${name}`, cluster, async (hosts) => {
    const volumes = await missingInCluster(spec, hosts, first.host.name);
    for (const warning of missingVolumeWarnings(volumes)) await pulumi.log.warn(warning);
  });
}

/** Lets this control plane node list the PersistentVolumes, and asks their nodes for the directories. */
export async function missingInCluster(
  spec: Spec,
  hosts: SshHosts,
  controlPlane: string,
): Promise<MissingVolumes> {
  const run = <S extends Step>(name: string, step: S, values: Values<S>, signal?: AbortSignal) =>
    textOverSsh(hosts, name, {
      ...stepCall({ name, user: hosts.userOf(name) }, step, values),
      signal,
    });
  const API_PATH = "/api/v1/persistentvolumes";
  const printed = await run(controlPlane, "read-object", { API_PATH }).catch(ignoreFailure);
  const { data } = z.object({ items: z.array(z.unknown()) }).safeParse(jsonIn(printed ?? ""));
  if (data === undefined)
    return uncheckedVolumes("the restored claims' directories; run `kubeadm-ha volumes list`");
  const volumes = data.items.flatMap((item) => {
    const volume = boundVolume.safeParse(item).data?.spec;
    if (volume === undefined) return [];
    const [{ values }] = volume.nodeAffinity.required.nodeSelectorTerms[0].matchExpressions;
    return values.map((node) => ({ node, path: volume.local.path }));
  });
  return missingAmong(spec, volumes, (node, values, timeLimit) =>
    run(node, "volume-directories", values, timeLimit),
  );
}
