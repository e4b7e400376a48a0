import { mkdirSync, readFileSync, writeFileSync } from "node:fs";

import yaml from "js-yaml";

import { updateKnownHosts } from "../../hosts/knownHosts";
import { ensureKeyPair } from "../../hosts/ssh";
import { committedStackFile, openLab, type Lab } from "../../lab";
import { readStack } from "../../stack";

const name = "bench-scale";

/** The stack whose hosts do not exist. */
export const imaginaryLab: Lab = openLab(name, `.lab/${name}/Pulumi.${name}.yaml`);

/** How many nodes a stack has, beside its load balancer. */
export interface Size {
  readonly controlPlanes: number;
  readonly workers: number;
}

/** The most control planes that a {@link Size} may have. */
export const mostControlPlanes = 5;

/** How many ports the hosts of a stack with so many workers need. */
export const portsFor = (workers: number): number => 1 + mostControlPlanes + workers;

/** A host's entry in a stack file. */
export interface Entry {
  readonly name: string;
  readonly address: string;
  readonly ssh: { readonly host: string; readonly port: number | undefined };
}

/** The settings that name the hosts. A host has the same address and port in every size, so a larger size only adds hosts. */
export function imaginaryHosts(
  size: Size,
  ports: readonly number[],
): { loadBalancer: { kind: string; hosts: Entry[] }; controlPlanes: Entry[]; workers: Entry[] } {
  const entries = (prefix: string, count: number, first: number): Entry[] =>
    Array.from({ length: count }, (_, i) => ({
      name: `${prefix}${i + 1}`,
      address: `198.18.${64 + Math.floor((first + i) / 250)}.${((first + i) % 250) + 1}`,
      ssh: { host: "127.0.0.1", port: ports[first + i] },
    }));
  return {
    loadBalancer: { kind: "haproxy", hosts: entries("lb", 1, 0) },
    controlPlanes: entries("cp", size.controlPlanes, 1),
    workers: entries("w", size.workers, portsFor(0)),
  };
}

/**
 * Writes the stack file of {@link imaginaryLab}: the settings of the stack `dev`, with imaginary hosts.
 *
 * @param more further settings.
 */
export async function writeImaginaryStack(
  size: Size,
  ports: readonly number[],
  more: object = {},
): Promise<void> {
  const dev = readFileSync(committedStackFile("dev"), "utf8");
  const stack = yaml.load(dev.replaceAll(".lab/dev/", `.lab/${name}/`)) as { config: object };
  // The default subnet has room for 256 nodes only.
  const network = { podSubnet: "10.128.0.0/12", cni: { plugin: "flannel" } };
  const config = { ...stack.config, ...imaginaryHosts(size, ports), network, ...more };
  mkdirSync(imaginaryLab.directory, { recursive: true, mode: 0o700 });
  writeFileSync(imaginaryLab.stackFile, yaml.dump({ ...stack, config }));
  const wanted = readStack(imaginaryLab);
  // Any host key will do, because nothing logs in.
  const key = (await ensureKeyPair(wanted)).split(" ").slice(0, 2).join(" ");
  const known = wanted.hosts.map(({ port }) => ({ port, key }));
  updateKnownHosts(wanted.knownHosts, known, { only: true });
}
