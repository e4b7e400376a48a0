import { connect } from "node:net";
import { setTimeout as pause } from "node:timers/promises";

import type { SshLogin } from "../../config/sources/logins";

/** How long a host may take to answer. */
export interface Patience {
  /** How often it is asked. */
  readonly attempts: number;
  /** Between two attempts, in milliseconds. */
  readonly pause: number;
  /** For one answer, in milliseconds. */
  readonly answer: number;
}

/** A machine may still boot: one that refuses connections gets half a minute, one that does not answer more than two. */
const defaultLimits: Patience = { attempts: 11, pause: 3_000, answer: 10_000 };

/** For how long an SSH server that has answered is not checked again, in milliseconds. */
const resultLifetime = 60_000;

/** The recent checks of one run, by address and port. */
export type Contacts = Map<string, Promise<void>>;

/**
 * Waits until the SSH server at an address answers. The command plugin would wait without a limit for one that accepts a connection
 * and then sends nothing, as on a machine without memory.
 *
 * A server is checked once a minute at most: it logs each connection that ends before a login, and OpenSSH 9.8 rejects clients after
 * fifteen of them in a row (PerSourcePenalties). A jump host is checked once for all hosts behind it.
 *
 * @throws Error whose text {@link connectionFailure} knows.
 */
export function firstContact(
  server: Pick<SshLogin, "host" | "port">,
  contacts: Contacts,
): Promise<void> {
  const key = `${server.host}:${server.port}`;
  const known = contacts.get(key);
  if (known !== undefined) return known;
  const contact = untilItAnswers(server, defaultLimits);
  contacts.set(key, contact);
  const forget = () => setTimeout(() => contacts.delete(key), resultLifetime).unref();
  contact.then(forget, forget);
  return contact;
}

/** Checks an SSH server until it answers. */
export async function untilItAnswers(
  { host, port }: Pick<SshLogin, "host" | "port">,
  { attempts, pause: pauseMilliseconds, answer }: Patience,
): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    const reply = await readGreeting(host, port, answer).catch((error: unknown) => error);
    if (typeof reply === "string" && reply.startsWith("SSH-")) return;
    if (attempt === attempts) {
      throw new Error(`dial tcp ${host}:${port}: ${failureCause(reply)}`);
    }
    await pause(pauseMilliseconds);
  }
}

/** Errors of several addresses of one name have a code, and no text. */
function failureCause(reply: unknown): string {
  if (!(reply instanceof Error)) return `handshake failed: ${String(reply)}`;
  return (reply as NodeJS.ErrnoException).code ?? reply.message;
}

/** The first that a server says; nothing where it hangs up. */
async function readGreeting(host: string, port: number, limit: number): Promise<string> {
  const socket = connect({ host, port });
  socket.setTimeout(limit, () =>
    socket.destroy(new Error(socket.connecting ? "i/o timeout" : "no greeting")),
  );
  for await (const data of socket) return String(data);
  return "";
}
