// Parses the private keys and certificates that users supply in the secret `pki`, and refuses keys that Kubernetes cannot use.
import { createPrivateKey, X509Certificate, type KeyObject } from "node:crypto";

/** The value that a PEM text holds, or what is wrong with the text. A `mistake` never quotes the text, which may be a private key. */
export type Parsed<T> = { readonly value: T } | { readonly mistake: string };

const minRsaBits = 2048;
/** OpenSSL's names for P-256, P-384 and P-521. Kubernetes signs with no other curves. */
const curves = ["prime256v1", "secp384r1", "secp521r1"];

/** Parses a text that must have exactly one private key, in PKCS #1, SEC 1 or PKCS #8. The key must be one that Kubernetes can use. */
export function privateKeyIn(text: string): Parsed<KeyObject> {
  if (/BEGIN ENCRYPTED PRIVATE KEY|Proc-Type: *4, *ENCRYPTED/.test(text)) {
    return { mistake: "has a passphrase; set what `openssl pkey -in FILE` prints" };
  }
  const blocks = blocksIn(text, "(?:RSA |EC )?PRIVATE KEY");
  if (blocks.length > 1) return { mistake: "has several private keys; set only one" };
  let key: KeyObject;
  try {
    key = createPrivateKey(blocks[0] ?? "");
  } catch {
    return { mistake: "is no private key in PEM, or a damaged one; set the whole file" };
  }
  const { modulusLength = 0, namedCurve = "" } = key.asymmetricKeyDetails ?? {};
  if (key.asymmetricKeyType === "rsa") {
    if (modulusLength >= minRsaBits) return { value: key };
    return { mistake: `is too weak, with ${modulusLength} bits; use at least ${minRsaBits}` };
  }
  if (!curves.includes(namedCurve)) {
    const kind = namedCurve || key.asymmetricKeyType;
    return { mistake: `is of the kind ${kind}; use RSA, or ECDSA with P-256, P-384 or P-521` };
  }
  // An EC key has two unusual encodings: with the curve's parameters in place of its name, and with a compressed public point. Kubernetes'
  // Go libraries read neither, and such a key would not compare equal to its usual encoding. A round trip through JWK normalizes it.
  return { value: createPrivateKey({ key: key.export({ format: "jwk" }), format: "jwk" }) };
}

/** Returns a key in PEM as kubeadm writes it: PKCS #1 for RSA, and SEC 1 for ECDSA. */
export function privateKeyText(key: KeyObject): string {
  const type = key.asymmetricKeyType === "rsa" ? "pkcs1" : "sec1";
  return key.export({ type, format: "pem" }).toString();
}

/** Parses all certificates in a text, which must have at least one. */
export function certificatesIn(text: string): Parsed<readonly X509Certificate[]> {
  const mistake = "is no certificate in PEM, or a damaged one; set the whole file";
  try {
    const value = blocksIn(text, "CERTIFICATE").map((block) => new X509Certificate(block));
    return value.length > 0 ? { value } : { mistake };
  } catch {
    return { mistake };
  }
}

/** The object identifiers of the extended key usages serverAuth, clientAuth and anyExtendedKeyUsage. */
const usages = { server: "1.3.6.1.5.5.7.3.1", client: "1.3.6.1.5.5.7.3.2", any: "2.5.29.37.0" };

/** Whether a certificate's extended key usages allow all needed usages. A CA's usages also limit every certificate that it issues. */
export function allowsUsages(
  certificate: X509Certificate,
  needed: readonly ("server" | "client")[],
): boolean {
  // Node's `keyUsage` has the extended key usages. Despite its type, it is undefined if there are none, which allows any usage.
  const allowed = (certificate.keyUsage as readonly string[] | undefined) ?? [usages.any];
  return allowed.includes(usages.any) || needed.every((usage) => allowed.includes(usages[usage]));
}

/** Returns the PEM blocks in a text. `label` is a regular expression for the words after BEGIN, such as `CERTIFICATE`. */
function blocksIn(text: string, label: string): readonly string[] {
  return text.match(new RegExp(`-----BEGIN (${label})-----[^-]*-----END \\1-----`, "g")) ?? [];
}
