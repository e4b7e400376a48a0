// The last phase of a run: it records in Pulumi's state that the run has ended, and builds the cluster's outputs.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { z } from "zod";

import type { Dependencies } from "../../engine/command";
import { ledgerOf } from "../../engine/hooks";
import { isMocked } from "../../engine/isMocked";
import { throwPlainly } from "../../engine/plainError";
import { outputOf } from "../../engine/printed";
import { holderVariable } from "../../lock/holder";
import type { Health } from "../../state/outputs";
import { clusterAddressesOf, inventoryOf } from "../hosts/inventory";
import { ClusterPki } from "../pki/clusterPki";
import type { Run } from "./beginRun";
import type { ClusterOutputs } from "./clusterOutputs";
import { markEnd } from "./runRecords";

/**
 * Records that the run has ended, and releases the lock that keeps other operations away from the cluster.
 *
 * @param verifyCommand the Command of the step `verify`, which runs the smoke test.
 * @param lastSteps the steps that the record of the end waits for.
 */
export function endRun(
  { parent, config, state, plan, lock }: Run,
  pki: ClusterPki,
  verifyCommand: remote.Command,
  lastSteps: Dependencies,
): ClusterOutputs {
  // A rejection fails the program, which keeps Pulumi from deleting anything.
  const allStepsDone = ledgerOf(parent).close().catch(throwPlainly);
  // The record and the lock only need to know whether all steps are done. The error itself reaches Pulumi through the output `health`.
  const hasEnded = allStepsDone.catch(() => false);
  const end = markEnd(state, plan.ended, {
    parent,
    after: lastSteps,
    hasEnded,
    protect: config.spec.protect,
  });
  // After a complete run, the lock is released when Pulumi has registered the record of the end.
  void hasEnded.then((isComplete) => {
    if (!isComplete) return;
    lock?.endsWith(end);
    // A command that drives the run has the lock, and names the next step itself.
    const isByHand = !process.env[holderVariable] && !pulumi.runtime.isDryRun() && !isMocked();
    if (isByHand && plan.hasWork) void pulumi.log.info(plan.closing);
  });
  return {
    ...clusterAddressesOf(config),
    inventory: inventoryOf(config),
    // The kubeconfig waits for the smoke test, because whatever uses the kubeconfig needs a cluster that works.
    kubeconfig: pulumi.all([pki.kubeconfig, verifyCommand.id]).apply(([text]) => text),
    health: pulumi.output(allStepsDone).apply(() => outputOf(verifyCommand).apply(parseHealth)),
    monitoring: pki.monitoringAccess,
  };
}

const healthSchema = z.strictObject({
  nodes: z.int(),
  controlPlanes: z.int(),
  etcdMembers: z.int(),
  podNetwork: z.boolean(),
  verifiedAt: z.iso.datetime(),
  unavailable: z.array(z.string()),
  notChecked: z.array(z.string()).exactOptional(),
});

/**
 * Reads what the step `verify` has printed: a line of JSON, and then warnings.
 *
 * @throws Error for any other text, because the result becomes a public output of the stack.
 */
export function parseHealth(printed: string): Health {
  const parsed = healthSchema.safeParse(JSON.parse(/^\{.*/.exec(printed)?.[0] ?? "null"));
  if (!parsed.success) throw new Error("the verify step printed something else than its summary");
  return parsed.data;
}
