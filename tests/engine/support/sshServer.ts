import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

import type * as ssh2 from "ssh2";

/** The library `ssh2`: see `installedProject`. */
export type Ssh2 = typeof ssh2;

/** What a command leaves. */
export interface Answer {
  readonly status: number;
  readonly printed: string;
}

/** How a server behaves. */
export interface Behavior {
  acceptsLogin(): boolean;
  answer(command: string, input: string): Answer | Promise<Answer>;
}

/** A server on a free port of the loopback address. */
export interface SshServer {
  readonly port: number;
  /** In the format of known_hosts. */
  readonly hostKey: string;
  close(): void;
}

/** Starts an SSH server that runs nothing and stores nothing: a function answers its commands, and uploads are dropped. */
export async function startSshServer(
  { Server, utils }: Ssh2,
  behavior: Behavior,
): Promise<SshServer> {
  const key = readableKeyPair(utils);
  const clients = new Set<ssh2.Connection>();
  const server = new Server({ hostKeys: [key.private] }, (client) => {
    clients.add(client);
    // The program hangs up as soon as it has the greeting, and the plugin never says goodbye.
    client.on("error", () => undefined).on("close", () => clients.delete(client));
    client.on("authentication", (login) =>
      login.method === "publickey" && behavior.acceptsLogin()
        ? login.accept()
        : login.reject(["publickey"]),
    );
    client.on("session", (open) => {
      const session = open();
      session.on("sftp", (accept) => dropUploads(accept(), utils));
      session.on("exec", (accept, _reject, { command }) => {
        const channel = accept();
        void text(channel.iterator({ destroyOnReturn: false })).then(async (input) => {
          const { status, printed } = await behavior.answer(command, input);
          channel.write(printed);
          channel.exit(status);
          channel.end();
        });
      });
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    hostKey: key.public,
    close: () => {
      clients.forEach((client) => client.end());
      server.close();
    },
  };
}

/** One of 256 keys begins with a zero, which ssh2 may drop. It then cannot read that key. */
function readableKeyPair(utils: Ssh2["utils"]): ssh2.utils.KeyPairReturn {
  const pair = utils.generateKeyPairSync("ed25519");
  return utils.parseKey(pair.private) instanceof Error ? readableKeyPair(utils) : pair;
}

function dropUploads(sftp: ssh2.SFTPWrapper, utils: Ssh2["utils"]): void {
  const { OK, NO_SUCH_FILE } = utils.sftp.STATUS_CODE;
  for (const request of ["STAT", "LSTAT"]) {
    sftp.on(request, (id: number) => sftp.status(id, NO_SUCH_FILE));
  }
  for (const request of ["MKDIR", "WRITE", "CLOSE"]) {
    sftp.on(request, (id: number) => sftp.status(id, OK));
  }
  sftp.on("OPEN", (id: number) => sftp.handle(id, Buffer.from("upload")));
  sftp.on("end", () => sftp.end());
}
