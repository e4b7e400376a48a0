import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { get } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import path from "node:path";

/** A registry that only takes tokens, as Docker Hub does. */
export interface TokenRegistry {
  /** Its address and port. */
  readonly host: string;
  stop(): void;
}

interface Options {
  readonly address: string;
  /** Has `server.crt` and `server.key`. */
  readonly folder: string;
  /** `user:password` */
  readonly login: string;
  /** The URL of an open registry that has the images. */
  readonly images: string;
}

export async function tokenRegistry(options: Options): Promise<TokenRegistry> {
  const { address, folder, login, images } = options;
  const [cert, key] = ["crt", "key"].map((end) => readFileSync(path.join(folder, `server.${end}`)));
  const scopes = new Map<string, string>();
  const server = createServer({ cert, key }, ({ url = "", method, headers }, response) => {
    const { pathname, searchParams } = new URL(url, "https://registry");
    if (pathname === "/token") {
      if (headers.authorization !== `Basic ${btoa(login)}`) return response.writeHead(401).end();
      const token = randomBytes(24).toString("base64url");
      scopes.set(`Bearer ${token}`, searchParams.getAll("scope").join(" "));
      // It comes in two chunks.
      response.write(`{"token": "${token.slice(0, 16)}`);
      return response.end(`${token.slice(16)}"}`);
    }
    const [, repository] = /^\/v2\/(.+)\/(manifests|blobs)\//.exec(pathname) ?? [];
    const scope = repository === undefined ? "" : `repository:${repository}:pull`;
    if (scopes.get(headers.authorization ?? "")?.includes(scope) !== true) {
      const challenge = `Bearer realm="https://${headers.host}/token",service="the registry"`;
      return response.writeHead(401, { "WWW-Authenticate": challenge }).end();
    }
    if (repository === undefined) return response.end("{}");
    const passed = { method, headers: { accept: headers.accept ?? "*/*" } };
    return get(images + pathname, passed, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
    ).on("error", () => response.destroy());
  });
  await new Promise<void>((resolve, reject) =>
    server.on("error", reject).listen(0, address, resolve),
  );
  return {
    host: `${address}:${(server.address() as AddressInfo).port}`,
    stop: () => server.close().closeAllConnections(),
  };
}
