import { readFileSync } from "node:fs";
import path from "node:path";

import yaml from "js-yaml";
import { z } from "zod";

import type { Extra } from "./build/extras";
import { Failure } from "./failure";
import type { Lab } from "./lab";
import { debianByDefault, machineOf, readMachines, type Machine, type Machines } from "./machines";
import { egressAllowed, upstreamOf } from "./upstream";

/** The role of a host. */
export type Role = "balancer" | "etcd" | "controlPlane" | "worker";

/** A host of the stack file. */
export interface WantedHost extends Machine {
  readonly name: string;
  /** Its address in the lab's network. */
  readonly address: string;
  /** In a stack with dual stack, the nodes have one, and the first load balancer, which is their router. */
  readonly ipv6Address?: string;
  /** The port on 127.0.0.1 on which its SSH is published. */
  readonly port: number;
  readonly role: Role;
}

/** The part of a stack file that the lab uses. */
export interface Stack {
  readonly hosts: readonly WantedHost[];
  /** The login user. */
  readonly user: string;
  /** Absolute path of the private key; the public key has the suffix ".pub". */
  readonly privateKeyFile: string;
  /** Absolute path of the known_hosts file. */
  readonly knownHosts: string;
  /** Whether the hosts have no internet access: if the stack file has a mirror. */
  readonly airGapped: boolean;
  /** The version of Kubernetes, if the stack file has one. */
  readonly kubernetes: string | undefined;
  /** The optional builds that its settings and its hosts' systems need. */
  readonly extras: readonly Extra[];
}

const host = z.object({
  name: z.string().regex(/^[a-z][a-z0-9-]{0,40}$/, "must be a host name in lower case"),
  address: z
    .string()
    .regex(/^198\.18\.\d{1,3}\.\d{1,3}$/, "must be an address in the lab's network, 198.18.0.0/16"),
  ipv6Address: z
    .string()
    .regex(
      /^fd00:198:18::[0-9a-f]{1,4}(:[0-9a-f]{1,4})?$/,
      "must be an address in the lab's network, such as fd00:198:18::4:11",
    )
    .optional(),
  ssh: z.object(
    {
      host: z.literal("127.0.0.1", "must be 127.0.0.1: the lab publishes SSH on the loopback only"),
      port: z.int().min(1024).max(65535),
    },
    "must have host 127.0.0.1 and a port, like all hosts of the lab",
  ),
  gone: z.boolean().default(false),
});
const hosts = z.array(host).default([]);

const keys = z.object({
  ssh: z.object({
    user: z.string(),
    privateKeyFile: z.string(),
    knownHosts: z.string(),
  }),
  loadBalancer: z.object({ hosts }).optional(),
  formerLoadBalancer: z.object({ hosts }).optional(),
  etcd: z.object({ hosts }).optional(),
  controlPlanes: hosts,
  workers: hosts,
  mirror: z.unknown().optional(),
  // The product reports a mistake in these.
  kubernetes: z.object({ version: z.string() }).optional().catch(undefined),
  network: z
    .object({ cni: z.object({ plugin: z.string() }) })
    .optional()
    .catch(undefined),
  metricsServer: z.unknown().optional(),
  ingress: z.unknown().optional(),
  localStorage: z.unknown().optional(),
  containerd: z.object({ package: z.string() }).optional().catch(undefined),
});

/** Keys may have the project's prefix, which Pulumi adds. */
const config = z
  .record(z.string(), z.unknown())
  .transform((all) =>
    Object.fromEntries(
      Object.entries(all).map(([key, value]) => [key.replace(/^kubeadm-ha:/, ""), value]),
    ),
  )
  .pipe(keys);

/** Addresses of the lab itself. Its network, 198.18.0.0/15, is reserved for tests. */
export const reserved = { gateway: "198.18.0.1", mirrors: "198.18.255." };

/**
 * Reads the hosts of a stack file and their SSH connections, without hosts that are marked as `gone`.
 *
 * @throws Failure if the file is missing or invalid, or contains hosts that are not the lab's, because the lab must never change a real
 *   host. The message contains all problems.
 */
export function readStack(lab: Lab): Stack {
  const name = path.relative(lab.root, lab.stackFile);
  let text: string;
  try {
    text = readFileSync(lab.stackFile, "utf8");
  } catch {
    throw new Failure(`${name}: there is no such stack file`);
  }
  const machines = readMachines(lab);
  // With internet access, the imitated Ubuntu would install the real Ubuntu's packages on Debian.
  const stack = parseStack(
    text,
    name,
    lab.root,
    egressAllowed(lab) ? debianByDefault(machines) : machines,
  );
  // With --upstream the mirror is not used.
  return { ...stack, airGapped: stack.airGapped && upstreamOf(lab) === undefined };
}

/**
 * The pure part of {@link readStack}.
 *
 * @param name the file's name in messages.
 * @param root the folder for relative paths in the file.
 * @param machines the kinds of machines. Default: the same for all hosts.
 */
export function parseStack(
  text: string,
  name: string,
  root: string,
  machines: Machines = {},
): Stack {
  let document: unknown;
  try {
    document = yaml.load(text);
  } catch (error) {
    const reason = error instanceof yaml.YAMLException ? error.reason : String(error);
    throw new Failure(`${name}: is not valid YAML: ${reason}`);
  }
  const parsed = z.object({ config }).safeParse(document);
  if (!parsed.success) {
    const findings = parsed.error.issues.map(
      (issue) => `${name}: ${describePath(issue.path)}: ${issue.message}`,
    );
    throw new Failure(findings.join("\n"));
  }
  const { ssh, loadBalancer, etcd, controlPlanes, workers, mirror, kubernetes } =
    parsed.data.config;
  const of = (role: Role, list: readonly z.output<typeof host>[] = []): WantedHost[] =>
    list
      .filter((h) => !h.gone)
      .map((h) => ({
        ...{ name: h.name, address: h.address, port: h.ssh.port, role },
        ...(h.ipv6Address !== undefined && { ipv6Address: h.ipv6Address }),
        ...machineOf(h.name, machines),
      }));
  const wanted = [
    ...of("balancer", loadBalancer?.hosts),
    ...of("balancer", parsed.data.config.formerLoadBalancer?.hosts),
    ...of("etcd", etcd?.hosts),
    ...of("controlPlane", controlPlanes),
    ...of("worker", workers),
  ];
  refuseConflicts(wanted, name);
  return {
    hosts: withRouter(wanted, name),
    user: ssh.user,
    privateKeyFile: path.resolve(root, ssh.privateKeyFile),
    knownHosts: path.resolve(root, ssh.knownHosts),
    airGapped: mirror !== undefined,
    kubernetes: kubernetes?.version,
    extras: [...extrasOf(parsed.data.config), ...systemsOf(wanted)],
  };
}

/** The IPv6 address that goes with an address of the lab: fd00:198:18::4:11 for 198.18.4.11. */
export function ipv6Of(address: string): string {
  return `fd00:198:18::${address.split(".").slice(2).join(":")}`;
}

/** If nodes have IPv6 addresses, the first load balancer gets one, too. */
function withRouter(wanted: readonly WantedHost[], name: string): readonly WantedHost[] {
  if (wanted.every(({ ipv6Address }) => ipv6Address === undefined)) return wanted;
  const router = wanted.find(({ role }) => role === "balancer");
  if (router === undefined) {
    throw new Failure(
      `${name}: hosts with an ipv6Address need a host in loadBalancer.hosts, which the lab makes their router`,
    );
  }
  return wanted.map((one) => (one === router ? { ...one, ipv6Address: ipv6Of(one.address) } : one));
}

/** Whether a switch is true or has settings. `pulumi config set` writes a string. */
function isOn(value: unknown): boolean {
  return Boolean(value) && value !== "false";
}

function extrasOf(settings: z.output<typeof keys>): Extra[] {
  const { network, metricsServer, ingress, localStorage, containerd } = settings;
  const extras: Extra[] = [];
  if ((network?.cni.plugin ?? "cilium") === "cilium") extras.push("cilium");
  if (isOn(metricsServer)) extras.push("metrics-server");
  if (isOn(ingress) || isOn(localStorage)) extras.push("firstApplication");
  if (containerd?.package === "containerd.io") extras.push("containerd.io");
  return extras;
}

function systemsOf(wanted: readonly WantedHost[]): Extra[] {
  const optional = ["debian13", "ubuntu-like"] as const;
  return optional.filter((name) => wanted.some(({ system }) => system.name === name));
}

/** The path as text, such as "workers[0].ssh". */
function describePath(keys: readonly PropertyKey[]): string {
  const text = keys.map((key) => (typeof key === "number" ? `[${key}]` : `.${String(key)}`));
  return text.join("").replace(/^\.(config\.)?/, "");
}

function refuseConflicts(wanted: readonly WantedHost[], name: string): void {
  for (const key of ["name", "address", "port"] as const) {
    const seen = new Map<string | number, string>();
    for (const one of wanted) {
      const first = seen.get(one[key]);
      if (first !== undefined) {
        throw new Failure(`${name}: ${first} and ${one.name} have the same ${key}, ${one[key]}`);
      }
      seen.set(one[key], one.name);
    }
  }
  for (const one of wanted) {
    if (one.address === reserved.gateway || one.address.startsWith(reserved.mirrors)) {
      throw new Failure(`${name}: ${one.name}: ${one.address} is reserved for the lab itself`);
    }
  }
}

/** The host with a name. @throws Failure that lists the stack's hosts if there is none. */
export function hostNamed(stack: Stack, name: string, lab: Lab): WantedHost {
  const found = stack.hosts.find((h) => h.name === name);
  if (found !== undefined) return found;
  const known = stack.hosts.map((h) => h.name).join(", ");
  throw new Failure(`the stack ${lab.stack} has no host ${name}; its hosts are ${known}`);
}
