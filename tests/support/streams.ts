// Clients for lab/programs/streams behind an ingress controller. All but `ask` throw unless their exchange has ended well.
import { once } from "node:events";
import { request as plainRequest, type ClientRequest, type IncomingMessage } from "node:http";
import { connect } from "node:http2";
import { request as secureRequest } from "node:https";
import type { Socket } from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

/** Where a host name is served. */
export interface Site {
  readonly address: string;
  readonly port: number;
  readonly host: string;
  /** Default: by HTTPS, with any certificate. */
  readonly isPlain?: boolean;
  /** The client's own address. */
  readonly from?: string;
}

function begin(site: Site, method: string, path: string, headers: object = {}): ClientRequest {
  return (site.isPlain ? plainRequest : secureRequest)({
    host: site.address,
    port: site.port,
    localAddress: site.from,
    method,
    path,
    headers: { host: site.host, ...headers },
    agent: false,
    rejectUnauthorized: false,
  });
}

/** An answer. `seen` is the request as the backend has got it, if the answer is the backend's. */
export interface Answer {
  readonly status: number | undefined;
  readonly headers: IncomingMessage["headers"];
  readonly seen?: any;
}

async function answerTo(request: ClientRequest): Promise<Answer> {
  const [answer] = (await once(request, "response")) as [IncomingMessage];
  const body = await text(answer);
  const seen = body.startsWith("{") ? JSON.parse(body) : undefined;
  return { status: answer.statusCode, headers: answer.headers, seen };
}

export function ask(site: Site, path = "/", headers: object = {}, body?: Buffer): Promise<Answer> {
  return answerTo(begin(site, body ? "POST" : "GET", path, headers).end(body));
}

/** Sends 64 KiB a second. */
export async function upload(site: Site, seconds: number): Promise<void> {
  const request = begin(site, "POST", "/", { "content-length": seconds * 65_536 });
  const send = async (): Promise<void> => {
    for (let i = 0; i < seconds && !request.destroyed; i++) {
      request.write(Buffer.alloc(65_536));
      await sleep(1000);
    }
    request.end();
  };
  const [{ status, seen }] = await Promise.all([answerTo(request), send()]);
  if (seen?.bytes !== seconds * 65_536) throw new Error(`the upload has ended with ${status}`);
}

/** A bidirectional call of gRPC: a message and its echo, a silence, another message, and the status. */
export async function grpcStream({ address, port, host }: Site, seconds: number): Promise<void> {
  const options = { servername: host, rejectUnauthorized: false };
  const session = connect(`https://${address}:${port}`, options).on("error", () => undefined);
  try {
    const headers = { ":method": "POST", ":authority": host, ":path": "/echo.Echo/Stream" };
    const call = session.request({
      ...headers,
      "content-type": "application/grpc",
      te: "trailers",
    });
    const message = Buffer.from([0, 0, 0, 0, 2, 8, 1]);
    let [echoed, status]: [number, unknown] = [0, undefined];
    call.on("data", (data: Buffer) => (echoed += data.length));
    call.on("trailers", (trailers) => (status = trailers["grpc-status"]));
    const closed = once(call, "close");
    call.write(message);
    await Promise.race([sleep(seconds * 1000), closed]);
    const early = echoed;
    call.end(message);
    await closed;
    if (early !== message.length || echoed !== 2 * early || status !== "0")
      throw new Error(`the gRPC stream has returned ${early} and ${echoed} bytes, and ${status}`);
  } finally {
    session.destroy();
  }
}

/** A WebSocket that is idle, and then gets an echo. */
export async function idleWebSocket(site: Site, seconds: number): Promise<void> {
  const key = { "sec-websocket-key": "AAAAAAAAAAAAAAAAAAAAAA==", "sec-websocket-version": 13 };
  const request = begin(site, "GET", "/", { connection: "Upgrade", upgrade: "websocket", ...key });
  const refused = answerTo(request).then(({ status }) =>
    Promise.reject(new Error(`got ${status}`)),
  );
  const [, socket] = (await Promise.race([once(request.end(), "upgrade"), refused])) as [
    unknown,
    Socket,
  ];
  const closed = once(socket.resume(), "close").then(() => {
    throw new Error("the WebSocket was closed");
  });
  await Promise.race([sleep(seconds * 1000), closed]);
  socket.write(Buffer.from([0x89, 0x80, 0, 0, 0, 0]));
  await Promise.race([once(socket, "data"), closed]).finally(() => socket.destroy());
}

/** Opens a stream of server-sent events, and returns when its first event has arrived. The last one follows after these seconds. */
export async function openEvents(site: Site, seconds: number): Promise<IncomingMessage> {
  const request = begin(site, "GET", `/?wait=${seconds}s`, { accept: "text/event-stream" }).end();
  const [answer] = (await once(request, "response")) as [IncomingMessage];
  await once(answer, "readable");
  if (String(answer.read()) === "data: first\n\n") return answer;
  throw new Error(`the events have begun with the status ${answer.statusCode}`);
}

/** Two events with a silence between them. */
export async function idleEvents(site: Site, seconds: number): Promise<void> {
  const rest = await text(await openEvents(site, seconds));
  if (rest !== "data: last\n\n") throw new Error("the last event is missing");
}
