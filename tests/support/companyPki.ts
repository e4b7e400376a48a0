import { execFileSync } from "node:child_process";

/** A key and its certificate, in PEM. */
export interface Issued {
  readonly key: string;
  readonly certificate: string;
}

/** What openssl prints for an input. */
export function openssl(args: string, input = ""): string {
  return execFileSync("openssl", args.split(" "), { input, encoding: "utf8", stdio: "pipe" });
}

/** In PKCS #8. */
export const rsaKey = (bits = 2048): string => openssl(`genrsa ${bits}`);

/** In SEC 1, after a block with the curve's name. */
export const ecdsaKey = (curve = "prime256v1"): string => openssl(`ecparam -genkey -name ${curve}`);

/** The extensions of a CA. */
export const ofCa = "basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign,cRLSign";

interface Wanted {
  /** Default: a new one, with ECDSA. */
  readonly key?: string;
  /** Default: it signs itself. */
  readonly by?: Issued;
  /** Default: those of a CA. */
  readonly extensions?: string;
  /** Default: five years; with -1 it has expired. */
  readonly days?: number;
}

const script = `signer=(-signkey /dev/fd/3)
  [[ -z $CA ]] || signer=(-CA /dev/fd/4 -CAkey /dev/fd/5)
  openssl req -new -subj "$0" -key <(echo "$KEY") |
    openssl x509 -req -days "$1" -extfile <(echo "$2") "\${signer[@]}" 3<<<"$KEY" 4<<<"$CA" 5<<<"$CA_KEY"`;

/** A certificate that openssl issues. */
export function issue(
  subject: string,
  { key = ecdsaKey(), by, extensions = ofCa, days = 1825 }: Wanted = {},
): Issued {
  const env = { ...process.env, KEY: key, CA: by?.certificate ?? "", CA_KEY: by?.key ?? "" };
  const args = ["-c", script, subject, String(days), extensions];
  return { key, certificate: execFileSync("bash", args, { env, encoding: "utf8", stdio: "pipe" }) };
}

/** A CA as entries of the secret `pki`. */
export function entriesOf(name: string, { key, certificate }: Issued): Record<string, string> {
  return { [`${name}.crt`]: certificate, [`${name}.key`]: key };
}
