// Finds the hosts whose SSH servers do not answer, so that a run can postpone work that these hosts can do later.
import { execFile } from "node:child_process";

import * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../config/clusterConfig";
import { loginOf } from "../../config/sources/logins";
import { StackAccess } from "../ssh/stackAccess";
import { untilItAnswers } from "./firstContact";
import { valueIfKnown } from "./settle";

/** A host gets about ten seconds. */
const limits = { attempts: 2, pause: 1_000, answer: 5_000 };

/** How many hosts are asked at once. By default, a jump host's sshd rejects some connections while ten others have not logged in yet. */
const atOnce = { direct: 100, byJumpHost: 8 };

/** Returns the names of those hosts in `config.logins` that do not answer. A preview asks nobody. */
export async function silentHosts(config: ClusterConfig): Promise<ReadonlySet<string>> {
  const silent = new Set<string>();
  // Tests with mocks have no engine.
  if (pulumi.runtime.isDryRun() || pulumi.runtime.getEngine() === undefined) return silent;
  const isDirect = config.bastion === undefined;
  const isSilent = isDirect ? isSilentDirectly : isSilentBehindJumpHost;
  // All loops take their names from this one iterator.
  const names = config.logins.keys();
  const askInTurn = async (): Promise<void> => {
    for (const name of names) if (await isSilent(name, config)) silent.add(name);
  };
  await Promise.all(
    Array.from({ length: isDirect ? atOnce.direct : atOnce.byJumpHost }, askInTurn),
  );
  return silent;
}

function isSilentDirectly(name: string, config: ClusterConfig): Promise<boolean> {
  return untilItAnswers(loginOf(config, name), limits).then(
    () => false,
    () => true,
  );
}

/** Only the jump host can try the connection. A failed login is an answer, which the host's steps will explain. */
async function isSilentBehindJumpHost(name: string, config: ClusterConfig): Promise<boolean> {
  const access = new StackAccess(config, await valueIfKnown(config.sshPrivateKey));
  // These are the messages of `ssh` if the jump host cannot connect, and if the host sends no greeting within `ConnectTimeout`.
  const silence = /stdio forwarding failed|timed out during banner exchange/;
  return new Promise<boolean>((resolve) => {
    execFile("ssh", [...access.arguments(name), "true"], { timeout: 30_000 }, (error, _, stderr) =>
      resolve(error !== null && (error.killed === true || silence.test(stderr))),
    ).stdin?.end();
  }).finally(() => access.remove());
}
