import { once } from "node:events";
import { createConnection, createServer, type AddressInfo, type Server } from "node:net";

import { afterEach, describe, expect, test } from "@jest/globals";

import { eventually } from "../e2e/support/eventually";
import { changedBetween } from "../e2e/support/hosts/footprint";
import { forwardTo, greeting, holdUnauthenticated } from "../e2e/support/faults/loopback";
import { failureOf } from "../e2e/support/messages/stepFailure";

describe("the failure of a step in Pulumi's output", () => {
  const output = [
    "Diagnostics:",
    "  command:remote:Command (cp1-join):",
    "    error: Process exited with status 1:",
    "    cp1: join: `kubeadm join` failed:",
    "        first line",
    "        last line",
    "      fix: see the log",
    "    w2: join: a message without a fix",
    "    error: w1: preflight: the host at 127.0.0.1:2921 does not answer",
    "      fix: check that the host is up",
  ].join("\n");

  test("has the step, the problem and the fix", () => {
    expect(failureOf(output, "w1")).toEqual({
      step: "preflight",
      what: "the host at 127.0.0.1:2921 does not answer",
      fix: "check that the host is up",
    });
    expect(failureOf(output, "cp1")).toMatchObject({ step: "join", fix: "see the log" });
  });

  test.each(["w3", "w2", "p1"])("must name the host and have a fix: %s", (host) => {
    expect(() => failureOf(output, host)).toThrow(`no failure with a fix was reported for ${host}`);
  });
});

test("changed is what is new, missing or different", () => {
  const before = { "w1 same": "1", "w1 other": "1", "w1 gone": "1" };
  const after = { "w1 same": "1", "w1 other": "2", "w1 new": "1" };
  expect(changedBetween(before, after)).toEqual(["w1 gone", "w1 new", "w1 other"]);
  expect(changedBetween(before, { ...before })).toEqual([]);
});

describe("connections on the loopback", () => {
  let server: Server | undefined;
  afterEach(() => {
    server?.close();
  });

  /** A server that sends a greeting, then everything that it receives. */
  async function serve(sent: string): Promise<number> {
    server = createServer((socket) => {
      socket.on("error", () => undefined).write(sent);
      socket.pipe(socket);
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    return (server.address() as AddressInfo).port;
  }
  const open = (): Promise<number> =>
    new Promise((resolve) => server?.getConnections((_, count) => resolve(count)));

  test("are forwarded through another port, in both directions, until it is closed", async () => {
    const forwarder = await forwardTo(await serve("hello "));
    const client = createConnection({ host: "127.0.0.1", port: forwarder.port });
    client.write("you");
    let received = "";
    for await (const bytes of client as AsyncIterable<Buffer>) {
      received += bytes.toString();
      if (received === "hello you") break;
    }
    await forwarder.close();
    expect(await greeting(forwarder.port)).toBe("");
    expect(forwarder.port).toBeGreaterThanOrEqual(1024);
  });

  test("are held open until they are closed", async () => {
    const held = await holdUnauthenticated(await serve("SSH-2.0-x\r\n"));
    expect(await open()).toBe(1);
    await held.close();
    await eventually(5, async () => expect(await open()).toBe(0));
  });

  test("that are rejected are reported with the server's text", async () => {
    const port = await serve("Exceeded MaxStartups\r\n");
    await expect(holdUnauthenticated(port)).rejects.toThrow('but "Exceeded MaxStartups"');
  });
});
