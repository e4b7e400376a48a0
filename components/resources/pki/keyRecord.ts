// Writes the key record, a `KeyState` among the outputs of `ClusterPki`, reads it in the next run, and refuses runs that would corrupt it.
//
// The steps that carry a change to the hosts have the record's `stage` as their parameter KEYS_STAGE.
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

import type { ClusterConfig } from "../../../config/clusterConfig";
import type { OwnKeyName } from "../../../config/sources/ownKeys";
import { runWithoutTargetFix } from "../../engine/ledger";
import { runError } from "../../engine/plainError";
import { settle } from "../../engine/settle";
import type { FormerKeys } from "../../plan/keys/inputs";
import { keyChangeOf, type KeyChange } from "../../plan/keys/keyChange";
import {
  certificateSuffix,
  generatedNames,
  type KeyState,
  type KeyVersion,
} from "../../state/keyState";
import type { StackState } from "../../state/state";
import { checkedGivenKeys } from "./identity";

/** Returns the record as JSON in an Output. It is secret, because it contains the private keys that the user supplies in `pki`. */
export function keyRecordOf(state: KeyState): pulumi.Output<string> {
  return pulumi.secret(pulumi.output(state as object).apply((known) => JSON.stringify(known)));
}

/**
 * Compares the record with the stack file, and returns what this run does to the cluster's keys.
 *
 * @param encryptsSecrets whether the API servers encrypt Secrets in etcd.
 * @throws RunError if the keys have changed and the record is lost. Also if there is no record, and the user's keys in `pki` are not those
 *   with which the cluster was created.
 */
export function keyChangeIn(
  stack: StackState,
  config: Pick<ClusterConfig, "spec" | "pki">,
  encryptsSecrets: boolean,
): KeyChange {
  const { spec, pki: given = new Map<OwnKeyName, never>() } = config;
  // `identity` is in the state once the first run has created the cluster id and the first keys.
  const hasFirstKeys = stack.identity !== undefined;
  const recorded = hasFirstKeys ? recordedState(stack) : undefined;
  refuseLostRecord(stack, recorded);
  const keyState = recorded ?? initialKeyState(stack, config, hasFirstKeys);
  // `keys-changed` is the last step of a change of keys, so its stage is the one that all hosts have reached.
  const endedStage = Number(stack.registered("keys-changed")?.KEYS_STAGE ?? 0);
  const generatedPublicPart: FormerKeys["generated"] = (name, version) =>
    stack.publicPart(generatedNames[name] + certificateSuffix(version));
  const former = {
    state: keyState,
    hasEnded: endedStage === keyState.stage,
    generated: generatedPublicPart,
  };
  const hasPassedSmokeTest = stack.has("verify");
  if (spec.keys?.replace !== undefined && !hasPassedSmokeTest) {
    const problem = "keys.replace is for a running cluster, and this stack has none yet";
    const refusals = [{ problem, fix: "remove keys.replace until `pulumi up` has succeeded" }];
    return { former: keyState, next: keyState, hasEnded: true, refusals };
  }
  // A new cluster simply gets its first keys. There is nothing to change yet.
  if (!hasFirstKeys) return { former: keyState, next: keyState, hasEnded: true, refusals: [] };
  return keyChangeOf(former, { spec, given, encryptsSecrets });
}

function recordedState({ keyRecord: text }: StackState): KeyState | undefined {
  if (text === undefined) return undefined;
  // The state is read in plain text, so the private keys must be marked as secrets again.
  const withSecrets = (key: string, value: unknown): unknown =>
    key === "privateKey" ? pulumi.secret(value) : value;
  return JSON.parse(text, withSecrets) as KeyState;
}

/**
 * Refuses the run if the keys have changed and the record does not say so. A run of kubeadm-ha 0.7.0 or earlier drops the record. A run of
 * 0.8.0 or 0.9.0 after that writes a new record at stage 0. In both cases, the state still has a step with a later stage than the record's.
 * Going on would generate the first keys anew, and delete the present keys.
 */
function refuseLostRecord(stack: StackState, recorded: KeyState | undefined): void {
  const stages = (["publish-keys", "keys-changed"] as const).map((step) =>
    Number(stack.applied(step)?.KEYS_STAGE ?? 0),
  );
  if (Math.max(...stages) <= (recorded?.stage ?? 0)) return;
  throw runError(
    `The keys of the cluster ${stack.cluster} were rotated or extended, but the state has lost its record of that, probably in a run of an older kubeadm-ha; nothing was changed`,
    "import a state from before that run with `pulumi stack import`, or rebuild the state from the hosts (kubeadm-ha/docs/operate/updating.md#older-versions). Do not run `pulumi destroy`, which would erase the cluster",
  );
}

/** Returns the record for a new cluster, or for a cluster that has its first keys and no record of them. */
function initialKeyState(
  stack: StackState,
  { spec, pki }: Pick<ClusterConfig, "spec" | "pki">,
  hasFirstKeys: boolean,
): KeyState {
  const givenKeys = checkedGivenKeys(stack, pki);
  const firstVersionOf = (name: OwnKeyName): KeyVersion => {
    const given = givenKeys.get(name);
    return { generation: 1, ...(given && { given }) };
  };
  // A new cluster begins with the stack file's counters `keys.credentials` and `keys.extensions`. An existing cluster ignores them here, so
  // that a higher counter in the stack file is seen as a change.
  const counters = hasFirstKeys ? undefined : spec.keys;
  return {
    stage: 0,
    versions: {
      ca: firstVersionOf("ca"),
      "front-proxy-ca": firstVersionOf("front-proxy-ca"),
      "etcd/ca": firstVersionOf("etcd/ca"),
      sa: firstVersionOf("sa"),
    },
    // No rotation has added a key for encrypting Secrets yet, so the first key encrypts.
    secretKeys: { added: 0, writer: 0 },
    credentials: counters?.credentials ?? stack.credentials ?? 1,
    extensions: counters?.extensions ?? 0,
    // In a cluster from before version 0.8.0, the user's kubeconfig has the same certificate as the hosts' steps. Such a stack is
    // initialized, but its state has no counter of credentials.
    sharesKubeconfig: stack.has("init") && stack.credentials === undefined,
    dropped: [],
  };
}

/**
 * Stops a change of keys in a run that leaves the cluster's resources out, such as `refresh --run-program`, or `up` with a `--target` that
 * names something else. Pulumi would save the new key record even in such a run, and the record cannot be taken back.
 *
 * To detect such a run, each change first registers a new dummy resource, the gate, and checks that Pulumi has really created it.
 *
 * @throws RunError if Pulumi has left that resource out.
 */
export async function passKeyGate(
  state: StackState,
  { former, next }: KeyChange,
  parent: pulumi.Resource,
): Promise<void> {
  const name = `key-change-${next.stage}-${next.credentials}`;
  const changesKeys = next.stage !== former.stage || next.credentials !== former.credentials;
  // The gate stays until the next change, so that the next run has nothing to delete.
  if (!changesKeys && !state.has(name)) return;
  const gate = new random.RandomId(
    `${state.cluster}-${name}`,
    { byteLength: 4 },
    { parent, protect: false },
  );
  // The gate's random value stays unknown if Pulumi has not created the resource. A preview creates nothing, so it is not checked.
  if (pulumi.runtime.isDryRun()) return;
  const wasCreated = (await settle(gate.hex)).known !== undefined;
  if (wasCreated) return;
  throw runError(
    "the settings change the cluster's keys, and this run leaves the cluster out; nothing was changed",
    runWithoutTargetFix,
  );
}
