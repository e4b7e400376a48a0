// Works out which CAs get a new certificate for their present key. Outside a rotation, every other change of the secret `pki`, in which
// the user can provide keys, is refused.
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

/** Compares the secret `pki` with the cluster's newest keys, accepts renewed certificates in it, and applies `keys.extensions`. */
export function withRenewals(state: KeyState, former: FormerKeys, asked: AskedKeys): KeyOutcome {
  const { spec, given } = asked;
  // The user raises the counter `keys.extensions` to get new certificates for the generated CAs.
  const extensions = spec.keys?.extensions ?? 0;
  if (extensions < state.extensions) return [loweredCounterRefusal("extensions", state.extensions)];
  const isCounterRaised = extensions > state.extensions;
  // Each change of keys has a number, its stage. A CA with a new certificate records the stage of this change.
  const nextStage = former.state.stage + 1;
  const refusals: Objection[] = [];
  const versions = { ...state.versions };
  for (const name of ownKeyNames.filter((keyName) => isManaged(keyName, asked))) {
    // During a rotation (`replacement`), the secret `pki` must have the new key.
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
    // A generated CA gets a certificate with an extension. A CA of the user's gets one if the secret has another certificate for it.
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
  if (isRotationUnderWay(state.replacement) || isRotationUnderWay(former.state.replacement)) {
    const fix = "revert keys.extensions and the certificates in pki until the phase drop has ended";
    return [{ problem: "no CA can be extended during a key rotation", fix }];
  }
  return { ...state, stage: nextStage, versions, extensions };
}

function isRenewed({ publicPart }: GivenKey, current: string | undefined): boolean {
  if (typeof publicPart !== "string" || current === undefined) return false;
  return certificateDigest(publicPart) !== certificateDigest(current);
}

/** Checks a key of the secret `pki` against `current`, which is the certificate or the public key that the cluster has. */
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
  // `version.given` is set if the cluster's key has come from the secret, which must then keep it.
  if (key === undefined) return version.given ? aboutFile("key", keyMistakes.removed) : undefined;
  const { publicPart } = key;
  // The public part is no text if a preview does not know it.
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

/** Returns a CA's subject and key identifier, by which its certificates name it. Node.js has no field for the identifier. */
function subjectAndKeyIdOf(certificate: string): string {
  const { subject, raw: der } = new X509Certificate(certificate);
  // These bytes are the OID of the extension with the identifier, 2.5.29.14, and the tag of its value. The value's length follows.
  const prefix = Buffer.from("0603551d0e04", "hex");
  const prefixAt = der.indexOf(prefix);
  if (prefixAt === -1) return `${subject} `;
  const lengthAt = prefixAt + prefix.length;
  return `${subject} ${der.toString("hex", lengthAt, lengthAt + 1 + der.readUInt8(lengthAt))}`;
}
