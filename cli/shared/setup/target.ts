// The hosts that a user names on the command line or in an imported file, before anything has logged in to them.
import { Failure } from "../../../config/common/failure";
import type { Role } from "../../../config/facts/topology";

/** An SSH server as the user names it. The host may be an alias of ssh's configuration. */
export interface Target {
  readonly host: string;
  readonly user?: string | undefined;
  readonly port?: number | undefined;
}

/** A host that `kubeadm-ha init` is to put into the new stack, with what the user has said about it. */
export interface WantedHost {
  readonly target: Target;
  readonly name?: string | undefined;
  /** The cluster address: the address at which the other hosts reach this host. */
  readonly address?: string | undefined;
  /** The network interface that has the cluster address, if `address` is not given. */
  readonly device?: string | undefined;
  readonly keyFile?: string | undefined;
  /** The jump host. A string means that there is a route which Pulumi cannot follow, and names ssh's option for it: `ProxyCommand`, say. */
  readonly jump?: Target | string | undefined;
  readonly role: Role;
  /** Whether a control plane node also runs the users' pods. */
  readonly schedulable?: boolean;
}

/** Reads `[USER@]HOST[:PORT]`; `undefined` if the text is something else. The user's name may contain an `@`. */
export function targetIn(text: string): Target | undefined {
  const [, user, host, port] =
    /^(?:ssh:\/\/)?(?:(\w[\w.@-]*)@)?(\w[\w.-]*)(?::(\d{1,5}))?$/.exec(text) ?? [];
  // Without a port, `Number(port)` is NaN, and both comparisons are false.
  if (host === undefined || Number(port) < 1 || Number(port) > 65535) return undefined;
  return { host, user, port: port === undefined ? undefined : Number(port) };
}

/** Like {@link targetIn}. @throws Failure if the text is something else. */
export function parseTarget(text: string): Target {
  const target = targetIn(text);
  if (target !== undefined) return target;
  // A brace or a comma suggests a list of hosts, such as `192.168.1.{11,12}`, that the shell has not expanded.
  const fix = /[{,]/.test(text)
    ? "write each host as an argument of its own; not every shell expands { }"
    : "write [USER@]ADDRESS[:PORT], such as admin@192.168.1.11; IPv6 is not supported";
  throw new Failure(`${JSON.stringify(text)} is not a host`, fix);
}

/** Names a server in a message, as `[USER@]HOST[:PORT]`. */
export function targetText({ host, user, port = 22 }: Target): string {
  return `${user === undefined ? "" : `${user}@`}${host}${port === 22 ? "" : `:${port}`}`;
}
