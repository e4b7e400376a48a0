import { readFileSync } from "node:fs";

import { shortestKey } from "../../../config/sources/sshPrivateKey";
import { stateOf } from "../../support/plans";
import { plan, type Plan } from "../../support/product";
import { openSshKeyFile } from "../../support/sshKey";
import { hostKey, stackFile } from "../../support/stackFile";

const privateKeyFile = openSshKeyFile();
const given = readFileSync(privateKeyFile, "utf8");
const bastion = { host: "jump.example.com", hostKey: hostKey("jump") };
const file = (workers: number) =>
  stackFile({ controlPlanes: 1, workers }, { ssh: { user: "admin", privateKeyFile, bastion } });

/** The keys in all connections, also in those to the jump host. */
const keysIn = ({ resources }: Plan): Set<unknown> =>
  new Set(
    resources
      .flatMap(({ inputs }): any => inputs["connection"] ?? [])
      .flatMap((connection) => [connection.privateKey, connection.proxy.privateKey]),
  );

let created: Plan;
beforeAll(async () => (created = await plan(file(1))));

it("a new cluster has the SSH key in its shortest format, in this run and in the next", async () => {
  const short = new Set([shortestKey(given)]);
  expect(short).not.toContain(given);
  expect(keysIn(created)).toEqual(short);
  expect(keysIn(await plan(file(2), { state: stateOf(created) }))).toEqual(short);
});

it("a cluster of an earlier release keeps OpenSSH's format, so that no step runs again", async () => {
  const state = stateOf(created);
  for (const step of Object.values(state))
    step.connection = { ...step.connection, privateKey: given };
  expect(keysIn(await plan(file(2), { state }))).toEqual(new Set([given]));
});
