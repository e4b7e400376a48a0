// What a stack has. A Command's outputs repeat the input of its last run that succeeded, so the state tells what was applied, step by
// step, and not what was only asked for. That also holds for the state of an earlier release.
// The commands read states too, so this file must not load Pulumi's library.
import type { SshLogin } from "../../config/facts/logins";
import type { Role } from "../../config/facts/topology";
import { pinsIn, recordIn, type SettingsRecord } from "../../config/sources/settingsRecord";
import { readAssignments } from "../steps/assignments";
import type { RunRecord, Runs } from "./unfinished";

/** The parameters of a step, by name. */
export type Parameters = Readonly<Record<string, string | undefined>>;

/** The outputs of a resource. */
export type Outputs = Readonly<Record<string, unknown>>;

/** The outputs of a stack's resources, by their logical names. */
export type Resources = ReadonlyMap<string, Outputs>;

/** A host that the stack cleans when its entry leaves the stack file. */
export interface StackHost {
  readonly name: string;
  readonly role: Role;
  /** Whether it has joined Kubernetes or etcd, or serves as a load balancer. */
  readonly isMember: boolean;
  /** The machine that has joined under this name; `undefined` if none has. */
  readonly machine: KnownMachine | undefined;
}

/** What tells a machine from another one under the same name. */
export interface KnownMachine {
  readonly address: string | undefined;
  readonly generation: number;
  readonly machineId: string | undefined;
  readonly hostKey: string | undefined;
}

/** What the resource of a cluster's id keeps: the digests of given keys by their files' names, `clusterId` and `etcd`. */
export type Identity = Readonly<Record<string, string>>;

/**
 * What the runs so far have done to one cluster. Resources and steps go by their logical names without the cluster's, such as
 * `cp1-update`.
 */
export interface StackState {
  /** The name of the cluster's component. */
  readonly cluster: string;
  readonly hosts: readonly StackHost[];
  /** `undefined` for a stack that has no cluster yet. */
  readonly identity: Identity | undefined;
  /** The machines and settings of the last run. */
  readonly settings: SettingsRecord | undefined;
  /** The record that pins the host keys. */
  readonly pins: SettingsRecord | undefined;
  /** The `KeyState` in JSON, with the private keys of the secret `pki`. */
  readonly keyRecord: string | undefined;
  readonly runs: Runs;
  /** Whether the state has this resource, of a type that {@link isRemembered}. */
  has(resource: string): boolean;
  /** The parameters with which a step last succeeded; `undefined` if it never has. */
  applied(step: string): Parameters | undefined;
  /** The parameters that the state has of a step, also if it waits for the end of its host's maintenance. */
  registered(step: string): Parameters | undefined;
  /** What a step with a public output printed at its last success; empty if it never has succeeded. */
  printed(step: string): string;
  /** How a step logged in. */
  login(step: string): SshLogin | undefined;
  /** The certificate of a generated CA, or the public half of a generated key of the service accounts (PEM). */
  publicPart(resource: string): string | undefined;
}

const rememberedTypes =
  /^(command:remote:\w+|kubeadm-ha:index:(Settings|Manifests|Run|ClusterPki))$|:(RandomId|RandomPassword|SelfSignedCert)$/;

/** Whether later runs read such a resource of a cluster. Others, such as a CA's key, may have the same logical name as one of these. */
export function isRemembered({ type, name }: { type: string; name: string }): boolean {
  return (
    rememberedTypes.test(type) ||
    (type.endsWith(":PrivateKey") && /-service-account(-\d+)?$/.test(name))
  );
}

/**
 * Reads a cluster's part of a state.
 *
 * @param cluster the name of the cluster's component.
 * @param resources those that {@link isRemembered}. They may include those of other clusters.
 */
export function stackState(cluster: string, resources: Resources): StackState {
  const outputs = (resource: string): Outputs | undefined =>
    resources.get(`${cluster}-${resource}`);
  const text = (resource: string, output: string): string | undefined => {
    const value = outputs(resource)?.[output];
    return typeof value === "string" ? value : undefined;
  };
  const read = new Map<string, Parameters>();
  const registered = (step: string): Parameters | undefined => {
    const stdin = text(step, "stdin");
    if (stdin !== undefined && !read.has(step)) read.set(step, parametersIn(stdin));
    return read.get(step);
  };
  const run = (point: keyof Runs): RunRecord | undefined => {
    const record = text(`run-${point}`, "record");
    return record === undefined ? undefined : (JSON.parse(record) as RunRecord);
  };
  const id = outputs("id");
  const steps: Steps = {
    has: (resource) => outputs(resource) !== undefined,
    registered,
    // The Commands of a host in maintenance are registered without `create`, and have not run.
    applied: (step) => (outputs(step)?.["create"] === undefined ? undefined : registered(step)),
    login: (step) => {
      const connection = outputs(step)?.["connection"] as SshLogin | undefined;
      if (connection === undefined) return undefined;
      const { host, port, user, hostKey } = connection;
      return { host, port, user, hostKey };
    },
  };
  const names = [...resources.keys()]
    .filter((name) => name.startsWith(`${cluster}-`) && name.endsWith("-teardown"))
    .map((name) => name.slice(`${cluster}-`.length, -"-teardown".length));
  return {
    ...steps,
    cluster,
    hosts: names.flatMap((name) => hostIn(steps, name) ?? []),
    identity: id && ((id["keepers"] ?? {}) as Identity),
    settings: recordIn(outputs),
    pins: pinsIn(outputs),
    keyRecord: text("pki", "keys"),
    runs: { begun: run("begun"), ended: run("ended") },
    printed: (step) => text(step, "stdout") ?? "",
    publicPart: (resource) => text(resource, "certPem") ?? text(resource, "publicKeyPem"),
  };
}

type Steps = Pick<StackState, "has" | "registered" | "applied" | "login">;

/** A preflight's parameters follow the lines that call sudo. */
function parametersIn(stdin: string): Parameters {
  return readAssignments(stdin.slice(Math.max(0, stdin.search(/^[A-Z0-9_]+='/m))));
}

function hostIn(steps: Steps, name: string): StackHost | undefined {
  const { HOST_NAME, ROLE } = steps.registered(`${name}-teardown`) ?? {};
  // The name of another cluster in the same stack may begin with this one's.
  if (HOST_NAME !== name) return undefined;
  // A host that was given up as lost has kept only its teardown, which never runs.
  if (!steps.has(`${name}-preflight`)) return undefined;
  const join = `${name}-${ROLE === "load-balancer" ? "configure" : "join"}`;
  const joined = steps.applied(join);
  const machine = joined && {
    address: joined["ADDRESS"],
    generation: Number(joined["GENERATION"]),
    machineId: joined["MACHINE"],
    hostKey: steps.login(join)?.hostKey,
  };
  return { name, role: ROLE as Role, isMember: joined !== undefined, machine };
}
