// Waits for a host's SSH server before Pulumi's command plugin connects. It only reads the server's greeting, and does not log in.
import { connect } from "node:net";
import { setTimeout as pause } from "node:timers/promises";

import type { SshLogin } from "../../config/sources/logins";

/** How long a host may take to answer. */
export interface SshWaitLimits {
  /** The highest number of attempts to connect. */
  readonly attempts: number;
  /** The pause between two attempts, in milliseconds. */
  readonly pause: number;
  /** The time limit for one answer, in milliseconds. */
  readonly answer: number;
}

/** A machine may still be booting. These limits give it half a minute if it refuses connections, and over two minutes if it is silent. */
const defaultLimits: SshWaitLimits = { attempts: 11, pause: 3_000, answer: 10_000 };

/** For how long the result of a check is reused, in milliseconds. */
const resultLifetime = 60_000;

/** The recent checks of one run, by address and port. */
export type RecentContacts = Map<string, Promise<void>>;

/**
 * Waits until the SSH server at an address answers. The command plugin would wait without a limit for a server that accepts a connection
 * and then sends nothing, as on a machine that is out of memory.
 *
 * A server is checked at most once a minute. It logs each connection that ends before a login, and OpenSSH 9.8 rejects a client after
 * fifteen such connections in a row (PerSourcePenalties). For the same reason, all hosts behind a jump host share the jump host's check.
 *
 * @throws Error that connectionFailure.ts turns into a message for the user.
 */
export function firstContact(
  server: Pick<SshLogin, "host" | "port">,
  contacts: RecentContacts,
): Promise<void> {
  // The map has promises, so that steps that begin at the same time share one check, and a failure is reused like a success.
  const key = `${server.host}:${server.port}`;
  const known = contacts.get(key);
  if (known !== undefined) return known;
  const contact = untilItAnswers(server, defaultLimits);
  contacts.set(key, contact);
  // The result is dropped a minute after the check has ended. `unref` keeps that timer from delaying the end of the program.
  const forget = () => setTimeout(() => contacts.delete(key), resultLifetime).unref();
  contact.then(forget, forget);
  return contact;
}

/** Connects to an SSH server until it sends its greeting, and throws after the last attempt. */
export async function untilItAnswers(
  { host, port }: Pick<SshLogin, "host" | "port">,
  { attempts, pause: pauseMilliseconds, answer }: SshWaitLimits,
): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    const reply = await readGreeting(host, port, answer).catch((error: unknown) => error);
    if (typeof reply === "string" && reply.startsWith("SSH-")) return;
    if (attempt === attempts) {
      // The text imitates the error of Pulumi's command plugin, because connectionFailure.ts recognizes a failed connection by "dial tcp".
      throw new Error(`dial tcp ${host}:${port}: ${failureCause(reply)}`);
    }
    await pause(pauseMilliseconds);
  }
}

/**
 * Says why an attempt has failed. `reply` is an error, or a text that is no SSH greeting. An error's code is preferred to its message,
 * because Node.js leaves the message empty if it has tried several addresses of one name.
 */
function failureCause(reply: unknown): string {
  if (!(reply instanceof Error)) return `handshake failed: ${String(reply)}`;
  return (reply as NodeJS.ErrnoException).code ?? reply.message;
}

/** Returns the first text that a server sends, which is empty if the server closes the connection. */
async function readGreeting(host: string, port: number, limit: number): Promise<string> {
  const socket = connect({ host, port });
  socket.setTimeout(limit, () =>
    socket.destroy(new Error(socket.connecting ? "i/o timeout" : "no greeting")),
  );
  // Leaving the loop closes the socket.
  for await (const data of socket) return String(data);
  return "";
}
