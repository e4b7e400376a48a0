import { once } from "node:events";
import { createServer, type AddressInfo, type Server } from "node:net";

import { silentHosts } from "../../../components/engine/silentHosts";
import type { ClusterConfig } from "../../../config/clusterConfig";

const mockRun = { isDryRun: false, engine: {} as object | undefined };
jest.mock("@pulumi/pulumi", () => ({
  runtime: { isDryRun: () => mockRun.isDryRun, getEngine: () => mockRun.engine },
}));
jest.setTimeout(30_000);

const servers: Server[] = [];
let connections = 0;

/** Starts a server that greets with this text, and hangs up. */
async function loginAt(greeting: string) {
  const server = createServer((socket) => {
    connections += 1;
    socket.on("error", () => undefined).end(greeting);
  });
  servers.push(server);
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { host: "127.0.0.1", port: (server.address() as AddressInfo).port, user: "root" };
}

const configOf = (logins: object, bastion?: object) =>
  ({
    spec: { ssh: { agent: true } },
    logins: new Map(Object.entries(logins)),
    bastion,
  }) as unknown as ClusterConfig;

beforeEach(() => {
  Object.assign(mockRun, { isDryRun: false, engine: {} });
  connections = 0;
});
afterAll(() => servers.forEach((server) => server.close()));

it("finds the hosts without an SSH server's greeting", async () => {
  const logins = { up: await loginAt("SSH-2.0-test\r\n"), down: await loginAt("") };
  expect([...(await silentHosts(configOf(logins)))]).toEqual(["down"]);
});

it("does not blame a host for a jump host that fails", async () => {
  const config = configOf({ w1: await loginAt("SSH-2.0-test\r\n") }, await loginAt(""));
  expect([...(await silentHosts(config))]).toEqual([]);
  expect(connections).toBe(1);
});

it.each([{ isDryRun: true }, { engine: undefined }])("asks nobody with %j", async (run) => {
  Object.assign(mockRun, run);
  expect([...(await silentHosts(configOf({ down: await loginAt("") })))]).toEqual([]);
  expect(connections).toBe(0);
});
