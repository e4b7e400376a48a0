import { existsSync, readFileSync } from "node:fs";
import path from "node:path";

import yaml from "js-yaml";
import { z } from "zod";

import { allSystems, systems, ubuntuLike, type System } from "./build/systems";
import { Failure } from "./failure";
import type { Lab } from "./lab";

/** The kind of machine of a host. This is not in the stack file, because the product does not provision machines. */
export interface Machine {
  readonly system: System;
  /** Whether it has a second network card, which has the default route. Hosts cannot reach each other through it. */
  readonly secondCard: boolean;
}

const names = allSystems.map(({ name }) => name);

const schema = z.record(
  z.string(),
  z.strictObject({ system: z.enum(names), secondCard: z.boolean() }).partial(),
);

/** The contents of a machines file, by host name; `default` applies to all other hosts. */
export type Machines = z.infer<typeof schema>;

/** The optional machines file of a stack: `.lab/<stack>/machines.yaml`. */
export function machinesFile(lab: Lab): string {
  return path.join(lab.directory, "machines.yaml");
}

/** Reads {@link machinesFile}. @throws Failure if it is invalid. */
export function readMachines(lab: Lab): Machines {
  const file = machinesFile(lab);
  if (!existsSync(file)) return {};
  const parsed = schema.safeParse(yaml.load(readFileSync(file, "utf8")) ?? {});
  if (parsed.success) return parsed.data;
  throw new Failure(`${path.relative(lab.root, file)}: ${z.prettifyError(parsed.error)}`);
}

/** The machine for a host. Default: the system that imitates Ubuntu, with one card. */
export function machineOf(host: string, machines: Machines): Machine {
  const { system, secondCard = false } = { ...machines["default"], ...machines[host] };
  return { system: allSystems.find(({ name }) => name === system) ?? ubuntuLike, secondCard };
}

/** The same machines, with Debian 12 where they name no system. */
export function debianByDefault(machines: Machines): Machines {
  return { ...machines, default: { system: systems[0].name, ...machines["default"] } };
}
