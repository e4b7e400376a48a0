// Implements `ssh.trustOnFirstUse`: a Command reads the host key of each new machine. The key is then "pinned": it is stored, and all later
// connections require it.
//
// The resource `StoredSettings` stores the pinned keys in Pulumi's state. The Command's output is no safe place for them, because
// `pulumi up --replace` would make the Command read and accept another key.
import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";

import type { ClusterConfig } from "../../../config/clusterConfig";
import { hostEntriesOf } from "../../../config/facts/topology";
import { withPinnedKeys } from "../../../config/settings/settingsRecord";
import type { SshLogin } from "../../../config/sources/logins";
import { machineInput, type StepTarget } from "../../engine/command";
import { connectionOf } from "../../engine/connection";
import { hostKeyFile, readHostKey } from "../../engine/hostCommands";
import { placeholderWordFor } from "../../engine/placeholders";
import { runError } from "../../engine/plainError";
import { settle } from "../../engine/settle";
import type { StackState } from "../../state/state";
import { targetOf } from "./hostArgs";
import { StoredSettings } from "./settings";

/** The retries take about a minute. A machine that is seconds old may refuse logins until cloud-init has installed the key. */
const retriesOfFirstLogin = 20;

/** Adds the host keys that earlier runs have pinned, if the stack file has `ssh.trustOnFirstUse`. */
export function withStoredHostKeys(state: StackState, config: ClusterConfig): ClusterConfig {
  return withPinnedKeys(config, state.pins);
}

/**
 * With `ssh.trustOnFirstUse`, reads the host keys that are not known yet, and pins all keys in the state.
 *
 * @param storedConfig the configuration with the keys of earlier runs, from {@link withStoredHostKeys}.
 * @returns the configuration with the new keys too.
 */
export async function trustNewHostKeys(
  state: StackState,
  storedConfig: ClusterConfig,
  parent: pulumi.Resource,
): Promise<ClusterConfig> {
  const { spec, bastion: jumpLogin } = storedConfig;
  if (!spec.ssh.trustOnFirstUse) return storedConfig;
  // The jump host (`bastion`) comes first, because the connections to the hosts go through it and need its key.
  // Its Command is named `jump_host`, which cannot collide with a host's name: those have no underscores.
  const bastion =
    jumpLogin &&
    (await loginWithHostKey(state, "jump_host", jumpHostTarget(storedConfig, jumpLogin), parent));
  const config = { ...storedConfig, bastion };
  const logins = hostEntriesOf(spec).map(async (entry) => {
    const { name } = entry.host;
    const target = targetOf({ ...entry, config }, retriesOfFirstLogin);
    return [name, await loginWithHostKey(state, name, target, parent)] as const;
  });
  const withAllKeys = {
    ...config,
    logins: new Map([...config.logins, ...(await Promise.all(logins))]),
  };
  // Creating this resource pins the keys.
  new StoredSettings(state.cluster, "trusted-keys", withAllKeys, { parent });
  return withAllKeys;
}

/** Describes the jump host as if it were the only host of a stack without a jump host, so that a Command can connect to it directly. */
function jumpHostTarget(config: ClusterConfig, login: SshLogin): StepTarget {
  const name = "ssh.bastion";
  const direct = { ...config, logins: new Map([[name, login]]), bastion: undefined };
  const connection = connectionOf(direct, name, retriesOfFirstLogin);
  const host = { name, login, usesAgent: config.spec.ssh.agent };
  // The jump host has no entry in the stack file's lists of hosts. So it has no role, a fixed generation, and is never in maintenance.
  return { connection, host, roles: [], generation: 1, isOutOfReach: false };
}

/** Returns the login with its host key. If the key is not known yet, a Command reads it. @param host a host's name, or `jump_host`. */
async function loginWithHostKey(
  state: StackState,
  host: string,
  target: StepTarget,
  parent: pulumi.Resource,
): Promise<SshLogin> {
  const name = `${state.cluster}-${host}-host-key`;
  const { login } = target.host;
  if (login.hostKey !== undefined || target.isOutOfReach) {
    // A Command from an earlier run is still declared, or Pulumi would show its deletion in a run that should change nothing. Its output
    // is not used, even if the Command is replaced.
    if (state.has(`${host}-host-key`))
      readHostKey(name, target, { parent, dependsOn: [], options: { ignoreChanges: ["*"] } });
    return login;
  }
  const keyReader = readHostKey(name, target, { parent, dependsOn: [] });
  const { stdout } = keyReader;
  const { known } = await settle(stdout);
  // A preview runs no Command, so a placeholder stands in for the key.
  if (known === undefined && pulumi.runtime.isDryRun()) {
    return { ...login, hostKey: `ssh-ed25519 ${placeholderWordFor(stdout)}` };
  }
  const hostKey = /^ssh-ed25519 [A-Za-z0-9+/=]+/m.exec(known?.value ?? "")?.[0];
  const isUsable = hostKey !== undefined && !(await isOfPreviousMachine(keyReader, target));
  if (isUsable) return { ...login, hostKey };
  throw runError(
    `${target.host.name}: its host key could not be read from ${hostKeyFile}; nothing was changed`,
    "run `pulumi up` without --target, or set the host's `hostKey`",
  );
}

/**
 * Whether the Command's output is from the machine that had this host's name before. That happens if `--target` leaves the Command out,
 * because it then keeps its old outputs. The previous machine's key must not be pinned for the new machine.
 */
async function isOfPreviousMachine(
  keyReader: remote.Command,
  target: StepTarget,
): Promise<boolean> {
  const { host, port } = target.host.login;
  const { known } = await settle(pulumi.all([keyReader.stdin, keyReader.connection]));
  if (known === undefined) return false;
  const [stdin, connection] = known.value;
  // These outputs repeat the inputs of the Command's last run. `stdin` has the text of `machineInput`, which identifies the machine.
  return stdin !== machineInput(target) || connection.host !== host || connection.port !== port;
}
