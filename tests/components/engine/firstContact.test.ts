import { createServer, type AddressInfo, type Server, type Socket } from "node:net";

import { connectionFailure, isRetryable } from "../../../components/engine/connectionFailure";
import { firstContact, untilItAnswers } from "../../../components/engine/firstContact";

const greeting = "SSH-2.0-OpenSSH_10.0p2 Debian-7\r\n";
const patience = { attempts: 3, pause: 10, answer: 300 };
const servers: { server: Server; sockets: Set<Socket> }[] = [];

/** A server on the loopback interface. @param accept what it does with its nth client. */
async function serve(accept: (client: Socket, nth: number) => void, port = 0) {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    socket.on("error", () => undefined);
    sockets.add(socket);
    accept(socket, sockets.size);
  });
  servers.push({ server, sockets });
  await new Promise<void>((resolve) => server.listen(port, "127.0.0.1", resolve));
  const login = { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
  return { login, clients: () => sockets.size };
}

afterEach(async () => {
  for (const { server, sockets } of servers.splice(0)) {
    for (const socket of sockets) socket.destroy();
    await new Promise((resolve) => server.close(resolve));
  }
});

/** The message of a run about a host that it cannot reach. */
async function messageAbout(login: { host: string; port: number }): Promise<string> {
  const error = await untilItAnswers(login, patience).then(
    () => "it answers",
    (reason: unknown) => String(reason),
  );
  const host = { name: "w1", login: { ...login, user: "admin", hostKey: undefined } };
  return connectionFailure(host, "preflight", error) ?? error;
}

it("an SSH server that answers gets one connection", async () => {
  const { login, clients } = await serve((client) => client.write(greeting));
  await expect(untilItAnswers(login, patience)).resolves.toBeUndefined();
  expect(clients()).toBe(1);
});

it("a server that accepts connections and stays silent is reported after the last attempt", async () => {
  const { login, clients } = await serve(() => undefined);
  expect(await messageAbout(login)).toMatch(
    /^w1: preflight: the host at 127.* accepts connections, and its SSH server does not answer\n {2}fix: .*out of memory.* run `pulumi up` again$/,
  );
  expect(clients()).toBe(3);
});

it.each(["Exceeded MaxStartups\r\n", "Not allowed at this time\r\n", ""])(
  "a server that closes connections before the login is retried, and then reported: %j",
  async (text) => {
    const { login, clients } = await serve((client) => client.end(text));
    expect(await messageAbout(login)).toMatch(/closes connections before the login\n.*MaxStartups/);
    expect(clients()).toBe(3);
  },
);

it("a server that accepts a later attempt is used", async () => {
  const { login } = await serve((client, nth) => client.end(nth < 3 ? "" : greeting));
  await expect(untilItAnswers(login, patience)).resolves.toBeUndefined();
});

it("a run waits for a host that still boots", async () => {
  const { login } = await serve(() => undefined);
  const [{ server } = { server: createServer() }] = servers.splice(0);
  await new Promise((resolve) => server.close(resolve));
  const contact = untilItAnswers(login, { ...patience, attempts: 100 });
  await new Promise((resolve) => setTimeout(resolve, 100));
  await serve((client) => client.write(greeting), login.port);
  await expect(contact).resolves.toBeUndefined();
});

it.each(["127.0.0.1", "localhost"])("a refused connection is reported: %s", async (host) => {
  expect(await messageAbout({ host, port: 1 })).toMatch(
    /nothing accepts SSH connections: the host at/,
  );
});

it("a name that cannot be resolved is reported", async () => {
  expect(await messageAbout({ host: "w1.invalid", port: 22 })).toMatch(/cannot be resolved/);
});

it("a jump host gets one connection for all hosts behind it", async () => {
  const { login, clients } = await serve((client) => client.write(greeting));
  const contacts = new Map();
  await Promise.all([firstContact(login, contacts), firstContact(login, contacts)]);
  await firstContact(login, contacts);
  expect(clients()).toBe(1);
});

it.each([
  [true, "after 0 failed attempts: ssh: handshake failed: EOF"],
  [true, "proxy: after 0 failed attempts: ssh: rejected: connect failed (Connection refused)"],
  // fail2ban counts each of these.
  [false, "after 0 failed attempts: ssh: handshake failed: ssh: unable to authenticate, …"],
  [false, "after 0 failed attempts: ssh: handshake failed: ssh: host key mismatch"],
  // In these cases a step has begun.
  [false, "wait: remote command exited without exit status or exit signal"],
  [false, 'Process exited with status 1: running "…":\nafter 3 failed attempts: given up'],
])("whether a connection is retried: %j after %j", (isRetried, error) => {
  expect(isRetryable(error)).toBe(isRetried);
});
