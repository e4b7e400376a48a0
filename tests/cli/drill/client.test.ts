import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { apiCredentialsOf, Client } from "../../../cli/commands/drill/client";

/**
 * An API that accepts connections with its own certificate only, and records requests and their connections. Like the real one it refuses
 * to apply an object that has not the name in the address.
 */
const folder = mkdtempSync(join(tmpdir(), "kubeadm-ha-drill-"));
const [cert, key] = ["cert", "key"].map((name) => join(folder, name)) as [string, string];
const request = "req -x509 -newkey ed25519 -nodes -subj /CN=a -addext subjectAltName=IP:127.0.0.1";
spawnSync("openssl", [...request.split(" "), "-keyout", key, "-out", cert]);
const pem = { cert: readFileSync(cert), key: readFileSync(key) };
const requests: { readonly line: string; readonly port: number | undefined }[] = [];
let status = 200;
const api = createServer({ ...pem, ca: pem.cert, requestCert: true }, (message, response) => {
  const { method = "", url = "", socket } = message;
  requests.push({ line: `${method} ${url}`, port: socket.remotePort });
  let body = "";
  message.on("data", (part) => (body += String(part)));
  message.on("end", () => {
    const isNamed =
      method !== "PATCH" || body.includes(`"name":"${/([^/?]+)(\?|$)/.exec(url)?.[1]}"`);
    response.writeHead(isNamed ? status : 400).end("{}");
  });
});

beforeAll(() => new Promise<void>((resolve) => api.listen(0, "127.0.0.1", resolve)));
afterAll(() => {
  rmSync(folder, { recursive: true });
  api.close();
});
beforeEach(() => {
  status = 200;
  requests.length = 0;
});

function clientOf(keepAlive: boolean): Client {
  const encoded = { cert: pem.cert.toString("base64"), key: pem.key.toString("base64") };
  const server = `https://127.0.0.1:${(api.address() as AddressInfo).port}`;
  const cluster = { server, "certificate-authority-data": encoded.cert };
  const user = { "client-certificate-data": encoded.cert, "client-key-data": encoded.key };
  const kubeconfig = JSON.stringify({ clusters: [{ cluster }], users: [{ user }] });
  return new Client(apiCredentialsOf(kubeconfig), "a", { keepAlive });
}

async function until(isTrue: () => boolean): Promise<void> {
  while (!isTrue()) await new Promise((resolve) => setTimeout(resolve, 10));
}

it.each([
  ["uses its connection again", true],
  ["opens a connection for each write", false],
])("a client %s", async (_, keepAlive) => {
  const client = clientOf(keepAlive);
  await until(() => requests.length >= 3);
  await client.stop();
  const path = "/api/v1/namespaces/kube-system/configmaps/kubeadm-ha-drill-a";
  expect(requests[0]?.line).toBe(`PATCH ${path}?fieldManager=kubeadm-ha&force=true`);
  expect(requests.at(-1)?.line).toBe(`DELETE ${path}`);
  const ports = new Set(requests.map(({ port }) => port));
  expect(ports.size).toBe(keepAlive ? 1 : requests.length);
});

it("its downtime lasts from the last successful write to the next one", async () => {
  status = 500;
  const client = clientOf(true);
  await until(() => client.problem === "HTTP status 500");
  status = 200;
  await until(() => client.problem === undefined);
  const begin = Date.now();
  status = 503;
  await until(() => Date.now() - begin > 500);
  status = 200;
  const written = requests.length;
  await until(() => requests.length > written + 1);
  const downtime = client.downtimeSince(begin);
  await client.stop();
  expect(downtime).toBeGreaterThan(0.4);
  expect(downtime).toBeLessThan((Date.now() - begin) / 1000);
});
