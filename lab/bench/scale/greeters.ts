import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";

/** Ports of 127.0.0.1 that greet like an SSH server and hang up. */
export interface Greeters {
  readonly ports: readonly number[];
  close(): void;
}

/** Opens a free port for each imaginary host: the program waits for a host's greeting before each step. */
export async function openGreeters(count: number): Promise<Greeters> {
  const servers = Array.from({ length: count }, () =>
    createServer((socket) => {
      // The program may reset the connection as soon as it has the greeting.
      socket.on("error", () => undefined).end("SSH-2.0-imaginary\r\n");
    }).listen(0, "127.0.0.1"),
  );
  await Promise.all(servers.map((server) => once(server, "listening")));
  return {
    ports: servers.map((server) => (server.address() as AddressInfo).port),
    close: () => servers.forEach((server) => server.close()),
  };
}
