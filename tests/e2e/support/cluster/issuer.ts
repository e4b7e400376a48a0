import { generateKeyPairSync, sign } from "node:crypto";

import type { Suite } from "../suite/suite";

/** An OpenID Connect provider, as far as an API server uses one. */
export interface Issuer {
  readonly url: string;
  /** The certificate of its server in PEM, which is its own CA. */
  readonly certificate: string;
  /** An ID token with these claims, which is valid for an hour unless they say otherwise. */
  token(claims: Readonly<Record<string, unknown>>): string;
}

const port = 8444;

/** Serves the discovery document and the public key of a new provider from a host, until that is stopped. */
export async function startIssuer(suite: Suite, host: string): Promise<Issuer> {
  const address = suite.addressOf(host);
  const url = `https://${address}:${port}`;
  const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const key = { ...publicKey.export({ format: "jwk" }), kid: "1", alg: "RS256", use: "sig" };
  const documents = {
    ".well-known/openid-configuration": { issuer: url, jwks_uri: `${url}/keys` },
    keys: { keys: [key] },
  };
  for (const [name, document] of Object.entries(documents)) {
    const write = `install -D -m 644 /dev/stdin /run/issuer/site/${name}`;
    await suite.outputOf(host, write, JSON.stringify(document));
  }
  const certificate = await suite.outputOf(
    host,
    `set -e; cd /run/issuer
    openssl req -x509 -newkey rsa:2048 -noenc -days 1 -subj /CN=issuer -addext subjectAltName=IP:${address} -keyout key -out certificate
    systemd-run --quiet --unit issuer --working-directory site openssl s_server -quiet -WWW -accept ${port} -cert ../certificate -key ../key
    cat certificate`,
  );
  const encoded = (part: object): string => Buffer.from(JSON.stringify(part)).toString("base64url");
  return {
    url,
    certificate,
    token(claims) {
      const exp = Math.floor(Date.now() / 1000) + 3600;
      const text = `${encoded({ alg: "RS256", kid: key.kid })}.${encoded({ iss: url, exp, ...claims })}`;
      return `${text}.${sign("sha256", Buffer.from(text), privateKey).toString("base64url")}`;
    },
  };
}
