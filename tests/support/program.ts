import * as pulumi from "@pulumi/pulumi";

import type { SettingsRecord } from "../../config/settings/settingsRecord";
import { HighlyAvailableCluster } from "../../library";
import { outputsOf } from "./product";
import { projectName, stackName } from "./pulumiConfig";
import { registrations, type Outcome, type Registration } from "./registrations";
import { hostKey } from "./stackFile";

/** A resource of the user's, whose output a preview does not know. */
class Source extends pulumi.CustomResource {
  declare readonly value: pulumi.Output<any>;

  constructor(name: string, wanted: unknown) {
    super("test:index:Source", name, { wanted, value: undefined });
  }
}

/** A value that comes from a new resource with this name. */
export function late<T>(name: string, value: T): pulumi.Output<T> {
  return new Source(name, value).value;
}

/** The same entries, but each one's address, host key and id come from the resources `machine-NAME-…`. */
export function onNewMachines(entries: readonly any[]): any[] {
  return entries.map(({ name, address, ssh }) => ({
    name,
    address: late(`machine-${name}-address`, address),
    machineId: late(`machine-${name}-id`, `id-of-${name}`),
    ...(ssh && { ssh: { hostKey: late(`machine-${name}-key`, `${ssh.hostKey}\n`) } }),
  }));
}

interface Run {
  readonly preview?: boolean;
  /** What the last run has recorded. */
  readonly before?: SettingsRecord;
  /** What the last run that knew all host keys has recorded. */
  readonly trusted?: SettingsRecord;
  /** Further resources in the state. */
  readonly inState?: readonly string[];
  /** The outputs of some of them. */
  readonly outputsInState?: Readonly<Record<string, object>>;
  /** What the program does with its cluster. */
  readonly then?: (cluster: HighlyAvailableCluster) => void;
}

const outcome: Outcome = (registration) => {
  const { type, name, inputs } = registration;
  if (type === "test:index:Source") return { value: inputs["wanted"] };
  return name.endsWith("-host-key")
    ? { stdout: `Welcome\n${hostKey(name)} root@host` }
    : outputsOf(registration);
};

/** Runs a user's program with one cluster, which is called `cluster`. */
export async function runProgram(
  args: () => any,
  { before, trusted, inState = [], outputsInState, then, ...options }: Run = {},
): Promise<readonly Registration[]> {
  process.env["SSH_AUTH_SOCK"] ??= "/nowhere";
  const program = async () => {
    const cluster = new HighlyAvailableCluster("cluster", args());
    then?.(cluster);
    await (cluster as any).getData();
  };
  const { resources } = await registrations(program, outcome, {
    ...{ project: projectName, stack: stackName, ...options },
    inState: [
      ...inState,
      ...(before ? ["cluster-settings"] : []),
      ...(trusted ? ["cluster-trusted-keys"] : []),
    ],
    outputsInState: {
      ...outputsInState,
      "cluster-settings": { settings: JSON.stringify(before) },
      "cluster-trusted-keys": { settings: JSON.stringify(trusted) },
    },
  });
  return resources;
}
