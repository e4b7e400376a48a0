import { execFileSync } from "node:child_process";

/** A key and its certificate, both PEM. */
export interface KeyPair {
  readonly key: string;
  readonly certificate: string;
}

/** A new key with a certificate: that of a CA, or one that this CA has issued. */
export function keyPair(name: string, ca?: KeyPair): KeyPair {
  const signed = ca === undefined ? "" : '-CA <(echo "$CA") -CAkey <(echo "$CA")';
  const create = `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout - -days 400 -subj "/CN=$0" ${signed} 2>/dev/null`;
  const env = { ...process.env, CA: `${ca?.key}${ca?.certificate}` };
  const text = execFileSync("bash", ["-c", create, name], { encoding: "utf8", env });
  const at = text.indexOf("-----BEGIN CERTIFICATE");
  return { key: text.slice(0, at), certificate: text.slice(at) };
}
