// Runs the step `lock-cluster` with the program `ssh`, in the commands and in Pulumi's program alike.
import { execFile, spawnSync } from "node:child_process";

import { etcdMembersOf, loadBalancerHostsOf } from "../../config/facts/topology";
import { loginOf } from "../../config/sources/logins";
import { ownOutput } from "../programs/ownOutput";
import { stepCall } from "../programs/stepCommand";
import { StackAccess, type AccessSettings } from "../ssh/stackAccess";
import type { Values } from "../steps/steps";

type LockRequest = Values<"lock-cluster">;

/** A host that the holder of the lock can ask. */
export interface LockHost {
  readonly name: string;
  /** Only control planes can take the lock. */
  readonly isControlPlane: boolean;
  /** @returns the fields of each line that the step has printed. @throws Error with the reason why it has not run. */
  ask(request: LockRequest): Promise<readonly (readonly string[])[]>;
  /** Asks while the process ends, when nothing can be awaited any more. @returns whether the step has succeeded. */
  askAtOnce(request: LockRequest): boolean;
}

/** How long a host may take, in milliseconds. A holder must reach a second control plane before its Lease expires. */
const timeout = 15_000;

/** The arguments of `ssh` for a host up to the command, and what deletes the files that they name. */
export type Login = () => { readonly args: readonly string[]; readonly remove?: () => void };

/** A host with this login user. */
export function lockHost(
  { name, isControlPlane }: Pick<LockHost, "name" | "isControlPlane">,
  user: string,
  login: Login,
): LockHost {
  const callOf = (request: LockRequest) => stepCall({ name, user }, "lock-cluster", request);
  return {
    name,
    isControlPlane,
    ask: (request) =>
      new Promise((resolve, reject) => {
        const { args, remove } = login();
        const { command, input } = callOf(request);
        const child = execFile("ssh", [...args, command], { timeout }, (error, stdout, stderr) => {
          remove?.();
          const lines = ownOutput(stdout).split("\n");
          if (error === null) return resolve(lines.map((line) => line.split("\t")));
          reject(new Error(stderr.trim().split("\n").at(-1) || "no answer"));
        });
        child.stdin?.on("error", () => undefined).end(input);
      }),
    askAtOnce: (request) => {
      const { args, remove } = login();
      const { command, input } = callOf(request);
      const { status } = spawnSync("ssh", [...args, command], { input, timeout });
      remove?.();
      return status === 0;
    },
  };
}

/**
 * The hosts of a stack that serve the API and may be contacted. What is left on a worker shows in its Node.
 *
 * @param privateKey see `StackAccess`.
 */
export function lockHostsOf(settings: AccessSettings, privateKey: string | undefined): LockHost[] {
  const { spec } = settings;
  const hosts = [...spec.controlPlanes, ...etcdMembersOf(spec), ...loadBalancerHostsOf(spec)];
  const names = new Set(hosts.flatMap(({ name, maintenance }) => (maintenance ? [] : name)));
  return [...names].map((name) => {
    const isControlPlane = spec.controlPlanes.some((node) => node.name === name);
    // A copy of the key lasts for one question, because Ctrl-C ends Pulumi's program before it can delete anything.
    return lockHost({ name, isControlPlane }, loginOf(settings, name).user, () => {
      const access = new StackAccess(settings, privateKey);
      return { args: access.arguments(name), remove: () => access.remove() };
    });
  });
}
