import { generateKeyPairSync, sign } from "node:crypto";

import { shellQuote } from "../../components/text/assignments";
import { issue, ofCa } from "./companyPki";

/** What an ID token says. */
export type Claims = Readonly<Record<string, unknown>>;

/** An OpenID Connect provider, as far as an API server uses one. */
export interface OidcProvider {
  readonly url: string;
  /** Bash that writes its files into the current folder. */
  readonly install: string;
  /** The command that serves its discovery document and its public key, from the folder `site` among those files. */
  readonly serve: string;
  /** An ID token with these claims, which is valid for an hour unless they say otherwise. */
  token(claims: Claims): string;
  /** Settings of the manual or the example, with this provider and its CA in place of login.example.com. */
  trustedIn(settings: string): string;
}

const port = 8444;

/** A provider with new keys, for a machine with this address. */
export function oidcProvider(address: string): OidcProvider {
  const url = `https://${address}:${port}`;
  const server = issue("/CN=issuer", { extensions: `${ofCa}\nsubjectAltName=IP:${address}` });
  const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const key = { ...publicKey.export({ format: "jwk" }), kid: "1", alg: "RS256", use: "sig" };
  const discovery = { issuer: url, jwks_uri: `${url}/keys` };
  const files = {
    ...server,
    "site/.well-known/openid-configuration": JSON.stringify(discovery),
    "site/keys": JSON.stringify({ keys: [key] }),
  };
  const encoded = (part: object): string => Buffer.from(JSON.stringify(part)).toString("base64url");
  return {
    url,
    install: [
      "mkdir -p site/.well-known",
      ...Object.entries(files).map(([name, text]) => `echo ${shellQuote(text)} >${name}`),
    ].join("\n"),
    serve: `openssl s_server -quiet -WWW -accept ${port} -cert ../certificate -key ../key`,
    token(claims) {
      const exp = Math.floor(Date.now() / 1000) + 3600;
      const text = `${encoded({ alg: "RS256", kid: key.kid })}.${encoded({ iss: url, exp, ...claims })}`;
      return `${text}.${sign("sha256", Buffer.from(text), privateKey).toString("base64url")}`;
    },
    trustedIn: (settings) =>
      settings.replace(
        /( +)url: https:\/\/login\.example\.com/,
        `$1url: ${url}\n$1certificateAuthority: ${JSON.stringify(server.certificate)}`,
      ),
  };
}

/**
 * Bash that puts a stand-in for kubelogin on the PATH, in the current folder. It answers kubectl with the token in $ID_TOKEN, if it is
 * called as the manual says.
 */
export const installKubelogin = `cat >kubectl-oidc_login <<'END'
#!/bin/bash
[[ $* == "get-token --oidc-issuer-url=https://login.example.com --oidc-client-id=kubernetes "* ]] || exit 1
echo '{"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential", "status": {"token": "'"$ID_TOKEN"'"}}'
END
chmod +x kubectl-oidc_login
PATH=$PWD:$PATH`;
