// Reads from Pulumi's state what earlier runs have done to a cluster. Each step is a remote Command, whose outputs repeat the input of its
// last success. So `state.applied("cp1-update")?.KUBERNETES_VERSION` is the version that cp1 has really got, even after a failed run or a
// run of an earlier release. The CLI reads states too, so this file must not load Pulumi's library.
import type { Role } from "../../config/facts/topology";
import {
  pinsIn,
  recordIn,
  type RecordedMachine,
  type SettingsRecord,
} from "../../config/settings/settingsRecord";
import type { SshLogin } from "../../config/sources/logins";
import type { CommandName, ParameterName, Step, StepNamed } from "../steps/steps";
import { readAssignments } from "../text/assignments";
import type { Surroundings } from "./surroundings";

/** The parameters with which the step `S` has run. Any may be missing, because an earlier release may have run the step. */
export type Applied<S extends Step> = Readonly<Partial<Record<ParameterName<S>, string>>>;

/** The parameters of a node's update. */
export type NodeUpdate = Applied<"update-control-plane" | "update-worker">;

/** Reads the parameters of the step with this name. The name, such as `cp1-update`, decides the type of the result. */
type ParameterReader = <Name extends CommandName>(
  command: Name,
) => Applied<StepNamed<Name>> | undefined;

/** The outputs of a resource. */
export type Outputs = Readonly<Record<string, unknown>>;

/** The outputs of a stack's resources, by their logical names. */
export type Resources = ReadonlyMap<string, Outputs>;

/**
 * Lets the user undo a failed run by reverting the stack file. Pulumi would see no change then, so the next run must force the steps of
 * half-changed parts to run again (plan/unfinished.ts). A "part" is a host (by its name), the cluster as a whole, or the add-ons.
 */
export interface RunRecord {
  /** For each part, a digest of the settings that the run was to apply to it. */
  readonly asked: Readonly<Record<string, string>>;
  /** For each part that had to be repeated, a number that its steps get as a parameter. A new number makes them run again. */
  readonly repeats: Readonly<Record<string, number>>;
  /** The highest number in `repeats` so far. */
  readonly count: number;
}

/** The records of the last run that has begun to change hosts, and of the last run that has ended. Earlier releases have neither. */
export interface Runs {
  readonly begun: RunRecord | undefined;
  readonly ended: RunRecord | undefined;
}

/** A host that the state knows. The stack erases such a host when its entry leaves the stack file. */
export interface StackHost {
  readonly name: string;
  readonly role: Role;
  /** Whether the host has joined Kubernetes or etcd, or serves as a load balancer. */
  readonly isMember: boolean;
  /** The machine that has joined under this name; `undefined` if none has. */
  readonly machine: KnownMachine | undefined;
}

/** What distinguishes a machine from another machine under the same host name. */
export interface KnownMachine {
  readonly address: string | undefined;
  /** The entry's `generation`, which the user raises after reinstalling the machine. */
  readonly generation: number;
  readonly machineId: string | undefined;
  readonly hostKey: string | undefined;
}

/**
 * What cannot change in a cluster: `clusterId`, `etcd`, and the digest of each key that the user has provided, by file name. The state has
 * these values in the `keepers` (an arbitrary map of inputs) of the cluster's RandomId resource, which is named `id`.
 */
export type Identity = Readonly<Record<string, string>>;

/**
 * What the runs so far have done to one cluster. Resources and steps go by their logical names without the cluster's prefix, such as
 * `cp1-update`.
 */
export interface StackState {
  /** The name of the cluster's component. */
  readonly cluster: string;
  readonly hosts: readonly StackHost[];
  /** The cluster's identity; `undefined` for a stack that has no cluster yet. */
  readonly identity: Identity | undefined;
  /** The machines and settings of the last run. If the state lacks that record, the machines are read from the steps' parameters. */
  readonly settings: SettingsRecord | undefined;
  /** The record with the SSH host keys that were learned with `ssh.trustOnFirstUse`, and that later runs require. Default: `settings`. */
  readonly pins: SettingsRecord | undefined;
  /** The JSON of the `KeyState`, which tracks the changes of the cluster's keys. It includes the private keys of the secret `pki`. */
  readonly keyRecord: string | undefined;
  /**
   * The number of the stack's newest kubeconfig. The user raises the setting `keys.credentials` to replace the kubeconfig.
   * `undefined` if the stack has no numbered kubeconfig, and so none that can be revoked.
   */
  readonly credentials: number | undefined;
  /**
   * Whether the steps' connections have the SSH private key in OpenSSH's format. New clusters get the key in a shorter format. A cluster
   * that has OpenSSH's format keeps it, because a changed connection would run all steps again.
   */
  readonly hasOpenSshKey: boolean;
  /** The records from which a run learns that the run before it did not finish. */
  readonly runs: Runs;
  /** The stack's resources outside of the cluster. {@link stackState} leaves this empty, for its caller to fill. */
  readonly surroundings: Surroundings;
  /** Whether the state has this resource. Only resources that pass {@link isRemembered} are found. */
  has(resource: string): boolean;
  /** The parameters with which a step last succeeded; `undefined` if it never has. */
  readonly applied: ParameterReader;
  /** Like `applied`, but also for a step that is registered and has not run, because its host is in maintenance. */
  readonly registered: ParameterReader;
  /** What a step with a public output printed at its last success; empty if it never has succeeded. */
  printed(step: CommandName): string;
  /** The SSH address, port, user and host key of a step's connection. */
  login(step: CommandName): SshLogin | undefined;
  /** The certificate of a generated CA, or the public half of a generated key of the service accounts (PEM). */
  publicPart(resource: string): string | undefined;
  /** What the state has of the stack's other clusters. */
  otherClusters(): StackState[];
}

/** The types that later runs read: remote Commands and uploads, four types of our own, and generated ids, passwords and CA certificates. */
const rememberedTypes =
  /^(command:remote:\w+|kubeadm-ha:index:(Settings|Manifests|Run|ClusterPki))$|:(RandomId|RandomPassword|SelfSignedCert)$/;

/**
 * Whether later runs read this resource. Only such resources may be passed to {@link stackState}, which finds resources by their logical
 * names: a resource of another type, such as a CA's private key, can have the same name.
 */
export function isRemembered({ type, name }: { type: string; name: string }): boolean {
  return (
    rememberedTypes.test(type) ||
    // Of the private keys, only those of the service accounts and of the stack's kubeconfigs are read.
    (type.endsWith(":PrivateKey") && /-(service-account(-\d+)?|kubeconfig-\d+)$/.test(name))
  );
}

/**
 * Reads a cluster's part of a state.
 *
 * @param cluster the name of the cluster's component.
 * @param resources the resources that pass {@link isRemembered}. They may include resources of other clusters.
 */
export function stackState(cluster: string, resources: Resources): StackState {
  const outputs = (resource: string): Outputs | undefined =>
    resources.get(`${cluster}-${resource}`);
  const textOutput = (resource: string, output: string): string | undefined => {
    const value = outputs(resource)?.[output];
    return typeof value === "string" ? value : undefined;
  };
  // `registered` parses each step only once, and caches the result here.
  const parsedSteps = new Map<string, Applied<Step>>();
  // A step's parameters are the lines `NAME='value'` of its Command's standard input.
  const registered = (step: string): Applied<Step> | undefined => {
    const stdin = textOutput(step, "stdin");
    if (stdin !== undefined && !parsedSteps.has(step)) parsedSteps.set(step, parametersIn(stdin));
    return parsedSteps.get(step);
  };
  // The Commands of a host in maintenance are registered without a command line (`create`).
  const hasRun = (step: string): boolean => outputs(step)?.["create"] !== undefined;
  // The records are the outputs of the resources `run-begun` and `run-ended`.
  const runRecord = (point: keyof Runs): RunRecord | undefined => {
    const record = textOutput(`run-${point}`, "record");
    return record === undefined ? undefined : (JSON.parse(record) as RunRecord);
  };
  const connection = (step: string): Connection | undefined =>
    outputs(step)?.["connection"] as Connection | undefined;
  const idOutputs = outputs("id");
  const steps: StepReader = {
    has: (resource) => outputs(resource) !== undefined,
    registered,
    applied: (step) => (hasRun(step) ? registered(step) : undefined),
    login: (step) => loginIn(connection(step)),
  };
  const names = [...resources.keys()];
  const unprefixedNames = names.flatMap((name) =>
    name.startsWith(`${cluster}-`) ? name.slice(`${cluster}-`.length) : [],
  );
  // Every host has a resource `NAME-teardown`, so these resources give the hosts' names.
  const hosts = capturedParts(unprefixedNames, /^(.+)-teardown$/).flatMap(
    (name) => hostIn(steps, name) ?? [],
  );
  const kubeconfigNumbers = capturedParts(unprefixedNames, /^kubeconfig-(\d+)$/).map(Number);
  // This is the fallback for a state in which `recordIn` finds no stored record of the settings.
  const settingsFromSteps = (): SettingsRecord | undefined => {
    const [anyHost] = hosts;
    if (anyHost === undefined) return undefined;
    // All hosts use the same jump host.
    const bastion = loginIn(connection(`${anyHost.name}-preflight`)?.proxy);
    return { name: cluster, machines: machinesIn(steps, hosts), bastion };
  };
  const settings = recordIn(outputs) ?? settingsFromSteps();
  return {
    ...steps,
    cluster,
    hosts,
    identity: idOutputs && ((idOutputs["keepers"] ?? {}) as Identity),
    settings,
    pins: pinsIn(outputs) ?? settings,
    keyRecord: textOutput("pki", "keys"),
    credentials: kubeconfigNumbers.length > 0 ? Math.max(...kubeconfigNumbers) : undefined,
    hasOpenSshKey: hosts.some(({ name }) =>
      /BEGIN OPENSSH/.test(connection(`${name}-preflight`)?.privateKey ?? ""),
    ),
    runs: { begun: runRecord("begun"), ended: runRecord("ended") },
    surroundings: { kubernetesProviders: [] },
    printed: (step) => textOutput(step, "stdout") ?? "",
    publicPart: (resource) =>
      textOutput(resource, "certPem") ?? textOutput(resource, "publicKeyPem"),
    otherClusters: () =>
      // Every cluster has a resource `NAME-pki`.
      capturedParts(names, /^(.+)-pki$/)
        .filter((name) => name !== cluster)
        .map((name) => stackState(name, resources)),
  };
}

type StepReader = Pick<StackState, "has" | "registered" | "applied" | "login">;

/** A Command's connection, which also has the private key. */
type Connection = SshLogin & { readonly proxy?: SshLogin; readonly privateKey?: string };

function loginIn(connection: SshLogin | undefined): SshLogin | undefined {
  if (connection === undefined) return undefined;
  const { host, port, user, hostKey } = connection;
  return { host, port, user, hostKey };
}

/** Returns the text of the pattern's first capture group, for each name that matches. */
function capturedParts(names: readonly string[], pattern: RegExp): string[] {
  return names.flatMap((name) => pattern.exec(name)?.[1] ?? []);
}

/** Parses the assignments in a Command's standard input. A preflight's input begins with lines that call sudo, which are skipped. */
function parametersIn(stdin: string): Applied<Step> {
  const firstAssignment = Math.max(0, stdin.search(/^[A-Z0-9_]+='/m));
  return readAssignments(stdin.slice(firstAssignment));
}

/** Describes the host behind a resource `NAME-teardown`; `undefined` if that is not a present host of this cluster. */
function hostIn(steps: StepReader, name: string): StackHost | undefined {
  const { HOST_NAME, ROLE } = steps.registered(`${name}-teardown`) ?? {};
  // The name of another cluster may begin with this one's: for the cluster `a`, the host `w1` of the cluster `a-b` looks like `b-w1`.
  if (HOST_NAME !== name) return undefined;
  // A host with `gone: true` has no preflight any more. Its teardown is still in the state, but never runs.
  if (!steps.has(`${name}-preflight`)) return undefined;
  // A load balancer joins nothing, so its step `configure` makes it a member.
  const join = `${name}-${ROLE === "load-balancer" ? "configure" : "join"}` as const;
  const joined = steps.applied(join);
  const machine = joined && {
    address: joined.ADDRESS,
    generation: Number(joined.GENERATION),
    machineId: joined.MACHINE,
    hostKey: steps.login(join)?.hostKey,
  };
  return { name, role: ROLE as Role, isMember: joined !== undefined, machine };
}

/** Describes the machines as their last preflights found them. */
function machinesIn(steps: StepReader, hosts: readonly StackHost[]): RecordedMachine[] {
  const hasExistingEtcd = steps.registered("init")?.ETCD_TOPOLOGY === "existing";
  const isStacked = !hasExistingEtcd && !hosts.some(({ role }) => role === "etcd");
  return hosts.flatMap(({ name, role }) => {
    const { ADDRESS: address, GENERATION, MACHINE } = steps.registered(`${name}-preflight`) ?? {};
    const login = steps.login(`${name}-preflight`);
    if (address === undefined || login === undefined) return [];
    const hasEtcd = role === "etcd" || (role === "control-plane" && isStacked);
    const generation = Number(GENERATION ?? 1);
    return [{ name, address, machineId: MACHINE, generation, hasEtcd, login }];
  });
}
