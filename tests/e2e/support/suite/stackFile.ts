import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";

import yaml from "js-yaml";

import { currentVersion } from "../../../../lab/build/versions";
import { committedStackFile } from "../../../../lab/lab";

/** A host's entry in a stack file. */
export interface HostEntry {
  name: string;
  address: string;
  ssh: { host: string; port: number };
  [key: string]: unknown;
}

/** The part of a stack file that scenarios edit. */
export interface StackFile {
  config: {
    "kubeadm-ha:loadBalancer": { kind: string; hosts?: HostEntry[]; [key: string]: unknown };
    "kubeadm-ha:etcd": { topology: string; hosts?: HostEntry[]; [key: string]: unknown };
    "kubeadm-ha:controlPlanes": HostEntry[];
    "kubeadm-ha:workers": HostEntry[];
    [key: string]: unknown;
  };
}

/** A change of a stack file, like a user's edit. */
export type Edit = (stack: StackFile) => void;

/** Adds settings to the stack file's `kubernetes`. */
export function kubernetes(more: Readonly<Record<string, unknown>>): Edit {
  return ({ config }) => {
    const settings = config["kubeadm-ha:kubernetes"] as Record<string, unknown>;
    const kubelet = { ...(settings["kubelet"] as object), ...(more["kubelet"] as object) };
    Object.assign(settings, more, { kubelet });
  };
}

/** Adds settings to the stack file's `network`. */
export function networkSettings(more: Readonly<Record<string, unknown>>): Edit {
  return ({ config }) => Object.assign(config["kubeadm-ha:network"] as object, more);
}

/** The origin of a scenario's stack file: a committed one, with other addresses and ports. */
export interface Origin {
  /** The stack's name. */
  readonly stack: string;
  /** The committed stack file's stack. */
  readonly from: string;
  /** The first three parts of the hosts' addresses: in the committed file, and in the scenario's. */
  readonly network: readonly [committed: string, own: string];
  /** The first two digits of the hosts' SSH ports, likewise. */
  readonly ports: readonly [committed: string, own: string];
  /** Whether the cluster has the committed file's version of Kubernetes. Default: false. */
  readonly keepsVersion?: boolean;
}

/** A committed stack file with the scenario's addresses, ports and key files, and with the project's prefix. */
export function moved(text: string, { stack, from, network, ports }: Origin): StackFile {
  const own = text
    .replaceAll(`${network[0]}.`, `${network[1]}.`)
    .replace(new RegExp(`\\bport: ${ports[0]}(\\d\\d)\\b`, "g"), `port: ${ports[1]}$1`)
    .replaceAll(`.lab/${from}/`, `.lab/${stack}/`);
  return yaml.load(own.replace(/^ {2}(?=\w+:( |$))/gm, "  kubeadm-ha:")) as StackFile;
}

/**
 * The scenario's copy of the committed stack file. So scenarios test the same file that new users start with, but on the lab's
 * {@link currentVersion} of Kubernetes.
 *
 * @param file the committed stack file. Default: today's.
 */
export function committed(origin: Origin, file = committedStackFile(origin.from)): StackFile {
  const stack = moved(readFileSync(file, "utf8"), origin);
  if (origin.keepsVersion === true) return stack;
  const settings = stack.config["kubeadm-ha:kubernetes"] as Record<string, unknown>;
  settings["version"] = currentVersion;
  // Only older versions need this setting.
  delete settings["kubeProxy"];
  return stack;
}

/** A host in the scenario's network. @param last the last part of its address, and the last digits of its port. */
export function hostEntry(origin: Origin, name: string, last: number): HostEntry {
  const port = Number(`${origin.ports[1]}${String(last).padStart(2, "0")}`);
  return { name, address: `${origin.network[1]}.${last}`, ssh: { host: "127.0.0.1", port } };
}

/** Writes a stack file. */
export function save(file: string, stack: StackFile): void {
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, yaml.dump(stack, { noRefs: true, lineWidth: -1 }));
}

/** Reads a stack file that {@link save} has written. */
export function read(file: string): StackFile {
  return yaml.load(readFileSync(file, "utf8")) as StackFile;
}
