// Runs the step `lock-cluster` with the program `ssh`, both for the CLI and for the Pulumi program.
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
  /** Only control plane nodes can take the lock. Other hosts are only asked whether a previous holder's step or reboot still runs. */
  readonly isControlPlane: boolean;
  /** Runs the step, and returns the fields of each line that it has printed. Rejects with the reason if the step fails. */
  ask(request: LockRequest): Promise<readonly (readonly string[])[]>;
  /** Runs the step synchronously, and returns whether it succeeded. An exit listener needs this, because it cannot await. */
  askSync(request: LockRequest): boolean;
}

/** How long a request may take, in milliseconds. If a control plane node hangs, the holder must reach another before the Lease ends. */
const timeout = 15_000;

/** Returns the arguments of `ssh` that precede the remote command, and a function that deletes the temporary files they name. */
export type Login = () => { readonly args: readonly string[]; readonly remove?: () => void };

/** Creates a {@link LockHost} that logs in as `user`. */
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
        // If ssh ends before it has read its input, the callback above reports why. So the error of the broken pipe is ignored.
        child.stdin?.on("error", () => undefined).end(input);
      }),
    askSync: (request) => {
      const { args, remove } = login();
      const { command, input } = callOf(request);
      const { status } = spawnSync("ssh", [...args, command], { input, timeout });
      remove?.();
      return status === 0;
    },
  };
}

/**
 * Returns the control plane nodes, etcd hosts and load balancers that are not in maintenance. Workers need not be asked: if a worker's turn
 * is unfinished, its Node object says so, and a control plane node reads that.
 *
 * @param privateKey the text of the SSH key. Default: the contents of `ssh.privateKeyFile`.
 */
export function lockHostsOf(settings: AccessSettings, privateKey: string | undefined): LockHost[] {
  const { spec } = settings;
  const hosts = [...spec.controlPlanes, ...etcdMembersOf(spec), ...loadBalancerHostsOf(spec)];
  // A control plane node can be in all three lists.
  const names = new Set(hosts.flatMap(({ name, maintenance }) => (maintenance ? [] : name)));
  return [...names].map((name) => {
    const isControlPlane = spec.controlPlanes.some((node) => node.name === name);
    // `StackAccess` writes the SSH key to a temporary file. The file exists only during one request, because Ctrl-C ends the Pulumi program
    // before the program can delete anything.
    return lockHost({ name, isControlPlane }, loginOf(settings, name).user, () => {
      const access = new StackAccess(settings, privateKey);
      return { args: access.arguments(name), remove: () => access.remove() };
    });
  });
}
