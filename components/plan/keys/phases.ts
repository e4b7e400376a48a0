// Takes a rotation of keys from one phase to the next, or back. Each phase is one run: in `trust` hosts accept the old and the new keys,
// in `switch` they sign with the new keys, and `drop` removes the old keys.
//
//   none ⇄ trust ⇄ switch → drop
//
// The user names the phase in `keys.replace.phase`. The functions here return the next state of the keys, or the reasons for a refusal.
import type { GivenKey } from "../../../config/clusterConfig";
import type { Objection } from "../../../config/common/failure";
import {
  keysInWords,
  replaceableKeys,
  replacementPhases,
  type ReplaceableKey,
  type ReplacementPhase,
} from "../../../config/constants/keys";
import { ownKeyNames, pkiPathOf, type OwnKeyName } from "../../../config/sources/ownKeys";
import {
  isRotationUnderWay,
  type KeyState,
  type KeyVersion,
  type Replacement,
} from "../../state/keyState";
import {
  isManaged,
  publicPartOf,
  type AskedKeys,
  type FormerKeys,
  type KeyOutcome,
} from "./inputs";
import { publicKeyDigest } from "./keyDigests";

const phases = ["none", ...replacementPhases] as const;

/** Applies `keys.replace`. Only hosts in neighboring phases work together, so each phase must reach all hosts before another one begins. */
export function withPhase(state: KeyState, former: FormerKeys, asked: AskedKeys): KeyOutcome {
  const { replacement } = state;
  const wanted = asked.spec.keys?.replace;
  const managed = replaceableKeys.filter((key) => isManaged(key, asked));
  // These are the keys to rotate: those in `only`, or else all. Filtering the constant gives a fixed order, so `join()` can compare lists.
  const keys = replaceableKeys.filter((key) => (wanted?.only ?? managed).includes(key));
  const unmanaged = keys.filter((key) => !managed.includes(key));
  if (unmanaged.length > 0) {
    const problem = `keys.replace.only: kubeadm-ha does not manage ${keysInWords(unmanaged)} in this cluster`;
    const fix = `remove ${unmanaged.join(" and ")} from the list; kubeadm-ha/docs/operate/replacing-keys.md says how to rotate a key that you manage yourself`;
    return [{ problem, fix }];
  }

  // No rotation is in the phase `trust` or `switch`, so the stack file can only begin one.
  if (!isRotationUnderWay(replacement)) {
    if (wanted === undefined) return state;
    const hasSameKeys = keys.join() === replacement?.keys.join();
    // The user may leave `phase: drop` in the stack file after the rotation has finished.
    const namesFinishedRotation =
      wanted.phase === "drop" && replacement?.phase === "drop" && hasSameKeys;
    if (namesFinishedRotation) return state;
    if (wanted.phase !== "trust") return [notBegunRefusal(wanted.phase, replacement)];
    if (!former.hasEnded) return [unfinishedRefusal(replacement)];
    return beginRotation(state, keys, former, asked);
  }

  // A rotation is under way, and its list of keys cannot change. Only an explicit list is compared, because the default list may have grown
  // since the phase `trust`, for example when the encryption of Secrets was turned on.
  if (wanted?.only !== undefined && keys.join() !== replacement.keys.join()) {
    const problem = `keys.replace.only: the rotation of ${keysInWords(replacement.keys)} is under way, and its list cannot change`;
    return [{ problem, fix: `set keys.replace.only to [${replacement.keys.join(", ")}]` }];
  }
  const phase = wanted?.phase ?? "none";
  if (phase === replacement.phase) return state;
  const position = phases.indexOf(replacement.phase);
  const neighbors = [phases[position + 1], phases[position - 1]];
  // A phase that has not reached all hosts can only be finished, or taken back to the phase that the rotation came `from`.
  const allowed = former.hasEnded ? neighbors : [replacement.from];
  return allowed.includes(phase)
    ? enterPhase(state, replacement, phase, former)
    : [skippedPhaseRefusal(replacement, former.hasEnded)];
}

/** Begins a rotation with the phase `trust`. It refuses a new key that the cluster has, or has had. */
function beginRotation(
  state: KeyState,
  keys: readonly ReplaceableKey[],
  former: FormerKeys,
  { given }: AskedKeys,
): KeyOutcome {
  const providableNames = ownKeyNames.filter((name) => keys.includes(name));
  const usedDigests = [
    ...state.dropped,
    ...ownKeyNames.map((name) => presentKeyDigest(name, state, former)),
  ];
  const reused = providableNames.filter((name) => {
    const publicPart = given.get(name)?.publicPart;
    return typeof publicPart === "string" && usedDigests.includes(publicKeyDigest(publicPart));
  });
  if (reused.length > 0) {
    return reused.map((name) => ({
      problem: `${pkiPathOf(`${name}.key`)} is a key that the cluster has or has had, so it cannot be the new key`,
      fix: "set the new key, a CA with its certificate; or remove these entries from pki, and kubeadm-ha generates one",
    }));
  }
  const stage = state.stage + 1;
  // A key's generation is a number in the names of its Pulumi resources, so a new key needs one that no key has had. The stage only grows,
  // and the first keys have generation 1 in stage 0, so `stage + 1` is such a number.
  const newVersionOf = (key: GivenKey | undefined): KeyVersion => ({
    generation: stage + 1,
    ...(key && { given: key }),
  });
  const next = Object.fromEntries(
    providableNames.map((name) => [name, newVersionOf(given.get(name))]),
  );
  const { added, writer } = state.secretKeys;
  return {
    ...state,
    stage,
    replacement: { keys, phase: "trust", from: "none", next },
    secretKeys: { added: keys.includes("encryption") ? added + 1 : added, writer },
  };
}

/** Moves a rotation that is under way to a neighboring phase. The phase `drop` completes the rotation, and `none` calls it off. */
function enterPhase(
  state: KeyState,
  replacement: Replacement,
  phase: Replacement["phase"],
  former: FormerKeys,
): KeyState {
  const { keys, next } = replacement;
  const { added } = state.secretKeys;
  // The newest key for Secrets (`added`) encrypts from the phase `switch` on. Until then, the key before it is the `writer`. Every API
  // server can decrypt with that previous key, even if it comes from a rotation that was called off.
  const writer = phase === "switch" || phase === "drop" ? added : added - 1;
  const inPhase = {
    ...state,
    stage: state.stage + 1,
    replacement: { keys, phase, from: replacement.phase, next },
    ...(keys.includes("encryption") && { secretKeys: { added, writer } }),
  };
  if (isRotationUnderWay(inPhase.replacement)) return inPhase;

  // The rotation is over, so `next`, which had the new keys, is emptied. If the rotation was called off, those keys are never used.
  const ended = { ...inPhase, replacement: { keys, phase, from: replacement.phase, next: {} } };
  if (phase === "none") return ended;

  // In `drop`, the new keys become the cluster's keys. The digests of the old keys are kept, so that no rotation brings them back.
  const replacedNames = ownKeyNames.filter((name) => name in next);
  const oldDigests = replacedNames.flatMap((name) => presentKeyDigest(name, state, former) ?? []);
  return {
    ...ended,
    versions: { ...state.versions, ...next },
    dropped: [...state.dropped, ...oldDigests],
  };
}

/** The digest of the public key that the cluster has under this name; `undefined` if that key is not known. */
function presentKeyDigest(
  name: OwnKeyName,
  state: KeyState,
  former: FormerKeys,
): string | undefined {
  const publicPart = publicPartOf(name, state.versions[name], former);
  return publicPart === undefined ? undefined : publicKeyDigest(publicPart);
}

function notBegunRefusal(phase: ReplacementPhase, last: Replacement | undefined): Objection {
  const dropped = last?.phase === "drop" ? ", and dropped keys cannot come back" : "";
  return {
    problem: `keys.replace.phase is ${phase}, but no such rotation is under way${dropped}`,
    fix: "remove keys.replace, or begin a rotation with the phase trust",
  };
}

function unfinishedRefusal(last: Replacement | undefined): Objection {
  const instead = last?.phase === "drop" ? "with the phase drop" : "without keys.replace";
  return {
    problem: "a rotation cannot begin, because the last change of keys has not ended",
    fix: `first run \`pulumi up\` ${instead}`,
  };
}

function skippedPhaseRefusal({ keys, phase }: Replacement, hasEnded: boolean): Objection {
  const following = phases[phases.indexOf(phase) + 1];
  return {
    problem: `the rotation of ${keysInWords(keys)} is in the phase ${phase}${hasEnded ? "" : ", which has not ended"}, and no phase can be left out`,
    fix: `set keys.replace.phase to ${hasEnded ? following : phase}; to call the rotation off, go back by one phase in each run, and remove keys.replace last`,
  };
}
