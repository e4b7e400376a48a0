import { once } from "node:events";
import { createServer, type ServerHttp2Session } from "node:http2";
import type { AddressInfo } from "node:net";
import { setTimeout } from "node:timers/promises";

import * as pulumi from "@pulumi/pulumi";

import { whenEngineEnds } from "../../../components/engine/engineEnd";

it("notices by the SDK's own client that the engine has ended, and not before", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  pulumi.runtime.resetOptions("project", "stack", 1, address, address, false, "organization");
  const engine = pulumi.runtime.getEngine()!;
  const act = jest.fn();
  const ended = new Promise((resolve) => whenEngineEnds(engine, act.mockImplementation(resolve)));

  const [session] = (await once(server, "session")) as [ServerHttp2Session];
  await setTimeout(1200);
  expect(act).not.toHaveBeenCalled();

  server.close();
  session.destroy();
  await ended;
  expect(act).toHaveBeenCalledTimes(1);
}, 30_000);
