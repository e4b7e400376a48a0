import { setTimeout } from "node:timers/promises";

import * as pulumi from "@pulumi/pulumi";

import { isOfFirstFormat, nameIn } from "../urns";
import { isMocked } from "./isMocked";

let existing: ReadonlySet<string> = new Set();
let byName: ReadonlyMap<string, Outputs> = new Map();

/** The outputs of a resource. */
type Outputs = Readonly<Record<string, unknown>>;

/** What the engine says of a stack's resources, by URN. */
type State = Readonly<Record<string, { readonly outputs?: Outputs }>>;

/** The URNs of a cluster's steps, settings, records of runs, manifests, id, record of keys, generated CAs, and keys for Secrets and service accounts. Another resource may have the same logical name. */
const ownUrn =
  /:HighlyAvailableCluster\$(.*\$)?(command:remote:\w+|random:index\/randomPassword:RandomPassword|kubeadm-ha:index:(Settings|Manifests|Run|ClusterPki))::|:ClusterPki\$[^$]*:(RandomId::|SelfSignedCert::|PrivateKey::.*-service-account(-\d+)?$)/;

const firstFormatRefusal =
  "The stack's state is that of kubeadm-ha 0.1.0; nothing was changed\n" +
  '  fix: follow "From version 0.1.0" in kubeadm-ha/docs/updating.md. Do not run `pulumi destroy`, which would erase the cluster';

/**
 * Reads which resources the stack has already. Before any is registered: a hook that waits for
 * the engine occupies one of its parallel operations, and when hooks occupy all of them, none is ever answered.
 *
 * @throws RunError for a state of format 1, whose teardowns this run would delete, and so run. Pulumi deletes nothing after a program has failed.
 */
export async function readExistingResources(): Promise<void> {
  const state = isMocked() ? {} : await readState(stackName());
  if (Object.keys(state).some(isOfFirstFormat)) throw new pulumi.RunError(firstFormatRefusal);
  existing = new Set(Object.keys(state));
  const own = Object.entries(state).filter(([urn]) => ownUrn.test(urn));
  byName = new Map(own.map(([urn, { outputs = {} }]) => [nameIn(urn), outputs]));
}

/** Whether the stack's state has such a resource with this logical name, as it was when this run began. */
export function isInState(name: string): boolean {
  return byName.has(name);
}

/** The outputs that such a resource had then. */
export function outputsInState(name: string): Outputs | undefined {
  return byName.get(name);
}

/** The outputs of all such resources, by their logical names. */
export function resourcesInState(): ReadonlyMap<string, Outputs> {
  return byName;
}

/**
 * Why a resource must not be replaced.
 * `identity`: the cluster's keys, CAs and id are created once; new ones would break a running cluster.
 * `record`: see `RecordKeeper`.
 * `maintenance`: nothing may contact the host. Its claim would be released and not renewed, and the former teardown would clean the host.
 */
export type KeptFor = "identity" | "record" | "maintenance";

const hooks = new Map<KeptFor, pulumi.ResourceHook>();

/**
 * The hook of resources that must not be replaced. Pulumi ignores every change of their inputs, but not `--replace` and `pulumi state
 * taint`. The hook refuses them in the preview already, before a host is contacted.
 */
export function refuseReplacementHook(reason: KeptFor): pulumi.ResourceHook {
  const hook =
    hooks.get(reason) ??
    new pulumi.ResourceHook(
      `kubeadm-ha-keep-${reason}`,
      ({ urn }) => {
        if (existing.has(urn)) throw new Error(refusal(urn, reason));
      },
      { onDryRun: true },
    );
  hooks.set(reason, hook);
  return hook;
}

/** The message for a resource that is about to be replaced. */
export function refusal(urn: string, reason: KeptFor): string {
  const name = nameIn(urn);
  const explained = {
    identity:
      "is part of the cluster's identity and cannot be replaced: no node would accept the new one; nothing was changed\n" +
      "  fix: to run all steps again, only replace Commands: pulumi up --replace '**Command::*'; to replace keys, follow kubeadm-ha/docs/replacing-keys.md",
    record:
      "keeps what later runs must know about the cluster, and cannot be replaced; nothing was changed\n" +
      "  fix: to run all steps again, only replace Commands: pulumi up --replace '**Command::*'",
    maintenance:
      "belongs to a host with `maintenance: true` or `gone: true`, whose steps cannot run again; nothing was changed\n" +
      "  fix: if the host is back, remove `maintenance: true`; or replace the Commands of other hosts only: pulumi up --replace '**Command::*-HOST-*'",
  };
  return `${name} ${explained[reason]}\n  (if it was marked by \`pulumi state taint\`: pulumi state untaint '${urn}')`;
}

function stackName(): string {
  const [organization, stack] = [pulumi.getOrganization(), pulumi.getStack()];
  // A file or object store has one organization, and an old one takes no other name than the stack's.
  return organization === "organization"
    ? stack
    : `${organization}/${pulumi.getProject()}/${stack}`;
}

/** The engine's function that lists a stack's resources is not public, and there is no other. So a later Pulumi may not have it. */
function unreadableState(error: unknown): string {
  const cause = error instanceof Error ? error.message : String(error);
  return (
    `Pulumi does not say which resources the stack has; nothing was changed: ${cause}\n` +
    "  fix: check that `pulumi stack export` works, and try again; if this began with an update of Pulumi, use version 3.259.0"
  );
}

/** At the start of a run the engine writes the state, and a file that is half written cannot be read: this is retried for two seconds. */
async function readState(stackName: string, tries = 20): Promise<State> {
  try {
    const answer: unknown = await pulumi.runtime.invoke("pulumi:pulumi:readStackResourceOutputs", {
      stackName,
    });
    return (answer as { readonly outputs: State }).outputs;
  } catch (error) {
    if (tries === 1 || !String(error).includes("failed to load checkpoint")) {
      throw new pulumi.RunError(unreadableState(error));
    }
    await setTimeout(100);
    return readState(stackName, tries - 1);
  }
}
