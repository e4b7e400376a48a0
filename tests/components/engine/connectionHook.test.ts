import { createServer, type AddressInfo } from "node:net";

import type { ErrorHook, ResourceHook } from "@pulumi/pulumi";

import { ConnectionHooks } from "../../../components/engine/connectionHook";
import { registrations } from "../../support/registrations";

const server = createServer((client) => client.end("SSH-2.0-OpenSSH_10.0p2\r\n"));
let before: (name: string) => Promise<void>;
let onError: (name: string, ...errors: string[]) => Promise<boolean>;

beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const login = { host: "127.0.0.1", port, user: "admin", hostKey: undefined };
  const { result } = await registrations(
    () => {
      const hooks = new ConnectionHooks("c");
      hooks.of("w2-join", { host: { name: "w2", login, usesAgent: true }, step: "join" }, false);
      return hooks.of("w1-join", { host: { name: "w1", login }, step: "join" }, false);
    },
    () => ({}),
    { project: "project", stack: "stack" },
  );
  const [contact] = result.beforeCreate as [ResourceHook];
  const [failure] = result.onError as [ErrorHook];
  const about = { urn: "", id: "", type: "" };
  before = async (name) => contact.callback({ ...about, name });
  onError = async (name, ...errors) =>
    failure.callback({ ...about, name, failedOperation: "create", errors });
});
afterAll(() => new Promise((resolve) => server.close(resolve)));

const disconnected = "after 0 failed attempts: ssh: handshake failed: EOF";
const refused = "after 0 failed attempts: ssh: handshake failed: ssh: unable to authenticate, …";

it("a connection is retried for a minute if nothing has run yet, but a refused login is not", async () => {
  const printed = jest.spyOn(console, "error").mockImplementation();
  await before("w1-join");
  await expect(onError("w1-join", disconnected)).resolves.toBe(true);
  await expect(onError("w1-join", refused, disconnected)).resolves.toBe(false);
  expect(printed.mock.calls.join()).toContain("w1: join: the host at 127.0.0.1");
  const now = Date.now();
  const clock = jest.spyOn(Date, "now").mockReturnValue(now + 60_000);
  await expect(onError("w1-join", disconnected)).resolves.toBe(false);
  clock.mockRestore();
  printed.mockRestore();
});

it("a step that logs in with the SSH agent does not begin without one", async () => {
  const environment = jest.replaceProperty(process, "env", {});
  await expect(before("w2-join")).rejects.toThrow(
    /^w2: join: ssh.agent is set, but no SSH agent is running .*\n {2}fix: /,
  );
  await expect(before("w1-join")).resolves.toBeUndefined();
  environment.replaceValue({ SSH_AUTH_SOCK: "agent" });
  await expect(before("w2-join")).resolves.toBeUndefined();
  environment.restore();
});
