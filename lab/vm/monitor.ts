import { createConnection } from "node:net";

import { Failure } from "../failure";

/** QEMU's monitor prints this when it greets a client, and again when a command has ended. */
const prompt = "(qemu) ";

/** Runs a command in the monitor that QEMU serves at a Unix socket. @throws Failure if the command fails. */
export async function runInMonitor(socket: string, command: string): Promise<void> {
  const connection = createConnection(socket).setEncoding("utf8");
  connection.write(`${command}\n`);
  let printed = "";
  for await (const text of connection) {
    printed += String(text);
    if (printed.split(prompt).length < 3) continue;
    const error = /^Error: .*/m.exec(printed);
    if (error === null) return;
    throw new Failure(`QEMU's monitor: ${command}: ${error[0]}`);
  }
  throw new Failure(`QEMU's monitor has closed the connection during ${command}`);
}
