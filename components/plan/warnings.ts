// The plan's general warnings; those about a single subject are in actions/. Each has a problem and its fix, and none stops the run.
import { minor } from "semver";

import { podNetworkWarnings, versionWarnings } from "../../config/checks/versionWarnings";
import type { Objection } from "../../config/common/failure";
import { authorityNames, pkiPathOf } from "../../config/sources/ownKeys";
import { certificateIn } from "../state/certificateLifetime";
import { certificateSuffix, generatedNames, keysInUse } from "../state/keyState";
import type { Situation } from "./situation";
import { formatList } from "./words";

/** Warns of the sections `restore`, `adopt` and `keys.replace` when they have done their work. */
export function finishedSections({ state, wanted, isRestoring }: Situation): Objection[] {
  const fix = (section: string): string => `remove the section \`${section}\` from the stack file`;
  const restore = {
    problem: "the restore has ended",
    fix: fix("restore"),
  };
  const adopt = {
    problem:
      "the takeover has ended; left in the stack file, it can run again, for example in a stack that has lost its state",
    fix: fix("adopt"),
  };
  const replace = {
    problem: "the key rotation has ended",
    fix: fix("keys.replace"),
  };
  // With equal stages this run changes no key. `drop` is the last phase of a rotation.
  const { former, next, hasEnded } = wanted.keys;
  const hasRotated = next.replacement?.phase === "drop" && next.stage === former.stage && hasEnded;
  // A takeover has ended when a smoke test (`verify`) has passed.
  const hasAdopted = wanted.spec.adopt !== undefined && state.applied("verify") !== undefined;
  const warnings: Objection[] = [];
  if (wanted.spec.restore !== undefined && !isRestoring) warnings.push(restore);
  if (hasAdopted) warnings.push(adopt);
  if (wanted.spec.keys?.replace?.phase === "drop" && hasRotated) warnings.push(replace);
  return warnings;
}

/** Warns if a host was in maintenance when its entry left the stack file. The host may be down, but the run must reach it to erase it. */
export function removedInMaintenance({ state, erasedHosts }: Situation): Objection[] {
  const inMaintenance = (state.applied("reconcile-members")?.NODES_IN_MAINTENANCE ?? "").split(" ");
  return erasedHosts
    .filter(({ name }) => inMaintenance.includes(name))
    .map(({ name }) => ({
      problem: `${name} was in maintenance, and the run will fail at its end if it cannot reach ${name} to erase it`,
      fix: `if ${name} stays down, put its entry back with \`gone: true\` in place of \`maintenance: true\``,
    }));
}

/** Warns if a host leaves while another of its role comes. That may be an overwritten entry of a dead host, which the run cannot erase. */
export function overwrittenEntries({ erasedHosts, addedHosts }: Situation): Objection[] {
  const names = erasedHosts
    .filter(({ role, isMember }) => isMember && addedHosts.some((added) => added.role === role))
    .map(({ name }) => name);
  if (names.length === 0) return [];
  const host = names.length === 1 ? names[0] : "HOST";
  return [
    {
      problem: `the run must reach ${formatList(names)}, and fails if a host that it erases is dead`,
      fix: `if ${host} is dead, undo this edit, and run \`kubeadm-ha replace ${host} --with LOGIN\``,
    },
  ];
}

/** Warns if the state has lost its record of the last run. Without that record, no run knows which steps have failed halfway. */
export function lostRunRecords({ state }: Situation): Objection[] {
  // Each run leaves one record when it begins (the resource `run-begun`), and another when it ends. If there is any trace of a run, the
  // record of its beginning must be readable.
  const { begun, ended } = state.runs;
  const hasEverBegun = state.has("run-begun") || ended !== undefined;
  const hasLostRecord = hasEverBegun && begun === undefined;
  if (!hasLostRecord) return [];
  const problem =
    "the state has lost its record of the last run; if that run has failed, hosts may keep a part of its changes";
  return [{ problem, fix: "run `kubeadm-ha drift` after this run" }];
}

/** Warns for as long as the stack file has `kubernetes.rollout.emergency`. */
export function emergencyWarnings({ wanted }: Situation): Objection[] {
  const problem = "this run does not wait for applications, and may leave them without a Ready pod";
  const fix =
    "remove `kubernetes.rollout.emergency` from the stack file when the emergency is over";
  return wanted.spec.kubernetes.rollout.emergency === true ? [{ problem, fix }] : [];
}

/** Warns of CAs in their last year. A generated CA that this run creates or extends is not in the state yet, and needs no warning. */
export function expiringAuthorities({ state, wanted }: Situation): Objection[] {
  const inAYear = wanted.now.getTime() + 365 * 24 * 3_600_000;
  const keys = wanted.keys.next;
  return authorityNames.flatMap((name) => {
    const { newest } = keysInUse(keys, name);
    const pem =
      newest.given?.publicPart ??
      state.publicPart(generatedNames[name] + certificateSuffix(newest));
    const certificate = typeof pem === "string" ? certificateIn(pem) : undefined;
    if (certificate === undefined || certificate.validToDate.getTime() >= inAYear) return [];
    const [subject, fix] = newest.given
      ? [pkiPathOf(`${name}.crt`), "set a renewed certificate for the same key"]
      : [`the generated CA ${name}`, `set keys.extensions to ${keys.extensions + 1}`];
    return {
      problem: `${subject} expires on ${certificate.validTo}, and the cluster stops working then`,
      fix: `${fix} (kubeadm-ha/docs/operate/replacing-keys.md#extend-the-cas)`,
    };
  });
}

/** Warns of a version or a setting whose support ends soon or has ended, or that kubeadm-ha does not know. */
export function agingWarnings({ wanted }: Situation): Objection[] {
  return versionWarnings(wanted.spec, wanted.now);
}

/** Warns before a cluster gets a minor version that its pod network is not tested with. Later runs do not repeat the warning. */
export function untestedNetwork({ state, wanted: { spec } }: Situation): Objection[] {
  // This is the version with which the cluster last passed its smoke test.
  const verified = state.applied("verify")?.KUBERNETES_VERSION;
  const runsThisMinorAlready =
    verified !== undefined && minor(verified) === minor(spec.kubernetes.version);
  return runsThisMinorAlready ? [] : podNetworkWarnings(spec);
}
