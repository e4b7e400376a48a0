import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";

import { startDamagedMirror, type DamagedMirror } from "../e2e/support/faults/damagedMirror";

/** Large enough to be transferred in several parts. */
const original = Buffer.alloc(300_000, "package");

let source: Server;
let mirror: DamagedMirror;
beforeEach(async () => {
  source = createServer((asked, answer) => {
    answer.setHeader("Content-Length", original.length);
    answer.setHeader("X-Asked", `${asked.method ?? ""} ${asked.url ?? ""}`);
    answer.end(asked.method === "HEAD" ? undefined : original);
  });
  await new Promise<void>((resolve) => source.listen(0, "127.0.0.1", resolve));
  const { port } = source.address() as AddressInfo;
  mirror = await startDamagedMirror(
    { address: "127.0.0.1" },
    { "/apt/": `http://127.0.0.1:${port}` },
  );
});
afterEach(async () => {
  await mirror.close();
  source.closeAllConnections();
  await new Promise((resolve) => source.close(resolve));
});

async function get(path: string): Promise<{ status: number; body: Buffer }> {
  const answer = await fetch(`${mirror.url}${path}`);
  return { status: answer.status, body: Buffer.from(await answer.arrayBuffer()) };
}

describe("a damaged mirror", () => {
  it("serves the files of its source", async () => {
    const { status, body } = await get("/apt/a.deb");
    expect([status, body.equals(original)]).toEqual([200, true]);
    const head = await fetch(`${mirror.url}/apt/a.deb?x=1`, { method: "HEAD" });
    expect(head.headers.get("x-asked")).toBe("HEAD /apt/a.deb?x=1");
    expect(head.headers.get("content-length")).toBe(String(original.length));
    expect(mirror.damaged()).toEqual([]);
  });

  it("serves a corrupt file with its full size and one changed byte", async () => {
    mirror.damage([{ path: /a\.deb$/, damage: "corrupt" }]);
    const { status, body } = await get("/apt/a.deb");
    expect([status, body.length]).toEqual([200, original.length]);
    const other = [...body.keys()].filter((at) => body[at] !== original[at]);
    expect(other).toEqual([original.length / 2]);
    expect((await get("/apt/b.deb")).body.equals(original)).toBe(true);
    expect(mirror.damaged()).toEqual(["/apt/a.deb"]);
  });

  it("answers 404 for missing files and for paths without a source", async () => {
    mirror.damage([{ path: /a\.deb$/, damage: "missing" }]);
    expect((await get("/apt/a.deb")).status).toBe(404);
    expect((await get("/files/x")).status).toBe(404);
    expect(mirror.damaged()).toEqual(["/apt/a.deb"]);
    mirror.damage([]);
    expect((await get("/apt/a.deb")).status).toBe(200);
    expect(mirror.damaged()).toEqual([]);
  });
});
