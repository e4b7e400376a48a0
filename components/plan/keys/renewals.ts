// Works out which CAs are renewed: they keep their key, and get a new certificate. Settings and messages call that extending a CA.
// For the CAs that the stack has generated, the user raises the counter `keys.extensions`, which has nothing to do with X.509 extensions.
// For a CA that the user provides ("gives") in the secret `pki`, the user puts a new certificate there.
// Any other change of `pki` is refused here, because it needs a rotation (phases.ts).
import { X509Certificate } from "node:crypto";

import type { GivenKey } from "../../../config/clusterConfig";
import type { Objection } from "../../../config/common/failure";
import { ownKeyNames, pkiPathOf, type OwnKeyName } from "../../../config/sources/ownKeys";
import { isRotationUnderWay, type KeyState, type KeyVersion } from "../../state/keyState";
import {
  isManaged,
  keyMistakes,
  loweredCounterRefusal,
  publicPartOf,
  type AskedKeys,
  type FormerKeys,
  type KeyOutcome,
} from "./inputs";
import { certificateDigest, publicKeyDigest } from "./keyDigests";

/**
 * Returns the state of the keys with the renewals applied, or else the reasons why the run is refused.
 *
 * @param state the cluster's keys, with this run's phase of a rotation already applied.
 */
export function withRenewals(state: KeyState, former: FormerKeys, asked: AskedKeys): KeyOutcome {
  const { spec, given } = asked;
  const counter = spec.keys?.extensions ?? 0;
  if (counter < state.extensions) return [loweredCounterRefusal("extensions", state.extensions)];
  const isCounterRaised = counter > state.extensions;
  // The new stage gives the Pulumi resource of a renewed CA's certificate a new name.
  const nextStage = former.state.stage + 1;
  const refusals: Objection[] = [];
  const versions = { ...state.versions };
  for (const name of ownKeyNames.filter((keyName) => isManaged(keyName, asked))) {
    // The secret `pki` is compared with the key's newest version. During a rotation, that is the rotation's new key.
    const newest = state.replacement?.next[name] ?? state.versions[name];
    const presentPublicPart = publicPartOf(name, newest, former);
    const givenKey = given.get(name);
    const mistake = mistakeIn(name, givenKey, newest, presentPublicPart);
    if (mistake) {
      refusals.push(mistake);
      continue;
    }
    // The service accounts' key has no certificate.
    if (name === "sa") continue;
    // A generated CA is renewed if the counter was raised. A given CA is renewed if the secret has another certificate than the cluster.
    const getsCertificate =
      givenKey === undefined ? isCounterRaised : isRenewed(givenKey, presentPublicPart);
    if (getsCertificate)
      versions[name] = { ...newest, renewal: nextStage, ...(givenKey && { given: givenKey }) };
  }
  if (refusals.length > 0) return refusals;
  const renewsNoCa = ownKeyNames.every((name) => versions[name] === state.versions[name]);
  if (renewsNoCa) {
    if (!isCounterRaised) return state;
    const problem = "keys.extensions only extends generated CAs, and all CAs are in the secret pki";
    const fix = `revert keys.extensions to ${state.extensions}, and set renewed certificates in pki (kubeadm-ha/docs/operate/replacing-keys.md)`;
    return [{ problem, fix }];
  }
  // `state` shows a rotation that this run begins or continues. Only `former` shows one that this run ends with `drop`, or calls off.
  if (isRotationUnderWay(state.replacement) || hasUnfinishedRotation(former)) {
    const fix = "revert keys.extensions and the certificates in pki until the phase drop has ended";
    return [{ problem: "no CA can be extended during a key rotation", fix }];
  }
  return { ...state, stage: nextStage, versions, extensions: counter };
}

/** Whether earlier runs have left a rotation between two phases, or have failed in its last phase. */
function hasUnfinishedRotation({ state, hasEnded }: FormerKeys): boolean {
  if (isRotationUnderWay(state.replacement)) return true;
  // The state keeps a finished rotation. So the change that has failed may also be a later renewal, which another renewal may correct.
  const lastChangeIsRenewal = ownKeyNames.some(
    (name) => state.versions[name].renewal === state.stage,
  );
  return !hasEnded && state.replacement !== undefined && !lastChangeIsRenewal;
}

function isRenewed({ publicPart }: GivenKey, current: string | undefined): boolean {
  if (typeof publicPart !== "string" || current === undefined) return false;
  return certificateDigest(publicPart) !== certificateDigest(current);
}

/**
 * Checks that the secret `pki` has neither added, removed nor changed a key, and that a new certificate can stand in for the old one.
 *
 * @param key the key in the secret; `undefined` if the secret has none of this name.
 * @param version the cluster's newest version of this key.
 * @param current the certificate of that version, or for `sa` its public key.
 */
function mistakeIn(
  name: OwnKeyName,
  key: GivenKey | undefined,
  version: KeyVersion,
  current: string | undefined,
): Objection | undefined {
  const aboutFile = (ending: string, { problem, fix }: Objection): Objection => ({
    problem: `${pkiPathOf(`${name}.${ending}`)}: ${problem}`,
    fix,
  });
  if (key === undefined) return version.given ? aboutFile("key", keyMistakes.removed) : undefined;
  const { publicPart } = key;
  if (typeof publicPart !== "string") return aboutFile("key", keyMistakes.unknown);
  if (current === undefined || publicKeyDigest(current) !== publicKeyDigest(publicPart)) {
    return aboutFile("key", version.given ? keyMistakes.changed : keyMistakes.added);
  }
  if (name === "sa" || subjectAndKeyIdOf(current) === subjectAndKeyIdOf(publicPart))
    return undefined;
  return aboutFile("crt", {
    problem:
      "has another subject or key identifier than the cluster's CA, so the certificates that the CA has issued would become invalid",
    fix: "renew the certificate with the same subject and the same subject key identifier",
  });
}

/** Returns a CA's subject and key identifier. The certificates that the CA has issued refer to it by these two values. */
function subjectAndKeyIdOf(certificate: string): string {
  const { subject, raw: der } = new X509Certificate(certificate);
  // Node.js has no field for the identifier, so it is searched for in the DER bytes. `prefix` is the OID of its X.509 extension, 2.5.29.14,
  // and the tag of the value. One byte with the value's length follows, and then the value.
  const prefix = Buffer.from("0603551d0e04", "hex");
  const prefixAt = der.indexOf(prefix);
  if (prefixAt === -1) return `${subject} `;
  const lengthAt = prefixAt + prefix.length;
  return `${subject} ${der.toString("hex", lengthAt, lengthAt + 1 + der.readUInt8(lengthAt))}`;
}
