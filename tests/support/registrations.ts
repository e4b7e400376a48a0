import * as pulumi from "@pulumi/pulumi";
import { MockMonitor } from "@pulumi/pulumi/runtime/mocks";

/** A resource as the program registers it with the engine. */
export interface Registration {
  readonly urn: string;
  readonly type: string;
  readonly name: string;
  /** False for components. */
  readonly custom: boolean;
  /** The parent's URN; empty where the parent is the stack. */
  readonly parent: string;
  /** URNs of the resources that it depends on, by `dependsOn` or by its inputs. */
  readonly dependencies: readonly string[];
  /** The inputs, with secrets unwrapped. */
  readonly inputs: Readonly<Record<string, unknown>>;
  /** Names of the inputs that are secret as a whole. */
  readonly secretInputs: readonly string[];
  readonly options: {
    readonly ignoreChanges: readonly string[];
    readonly additionalSecretOutputs: readonly string[];
    readonly replaceOnChanges: readonly string[];
    readonly deleteBeforeReplace: boolean;
    readonly retainOnDelete: boolean;
    readonly protect: boolean;
    /** Names of the hooks that run before the creation, before an update, and when either has failed. */
    readonly beforeCreate: readonly string[];
    readonly beforeUpdate: readonly string[];
    readonly onError: readonly string[];
  };
}

/** The outputs of a resource, by its registration. */
export type Outcome = (registration: Registration) => Record<string, unknown>;

/** The parts of a request to the engine that are recorded: @pulumi/pulumi has no types for it. */
interface Request {
  getType(): string;
  getName(): string;
  getCustom(): boolean;
  getParent(): string;
  getDependenciesList(): string[];
  getObject(): { toJavaScript(): Record<string, unknown> };
  getIgnorechangesList(): string[];
  getAdditionalsecretoutputsList(): string[];
  getReplaceonchangesList(): string[];
  getDeletebeforereplace(): boolean;
  getRetainondelete(): boolean;
  getProtect(): boolean;
  getHooks():
    | {
        getBeforeCreateList(): string[];
        getBeforeUpdateList(): string[];
        getOnErrorList(): string[];
      }
    | undefined;
}
type Callback = (error: Error | null, response?: { getUrn(): string }) => void;
type RegisterHook = (
  request: { getName(): string },
  callback: (error: Error | null) => void,
) => void;
interface Monitor {
  newUrn(parent: string, type: string, name: string): string;
  registerResource(request: Request, callback: Callback): Promise<void>;
  registerErrorHook?: RegisterHook;
  registerResourceHook?: RegisterHook;
}

/** An object with this key is a special value; with the second constant as its value it is a secret. */
const signature = "4dabf18193072939515e22adb298388d";
const secretSignature = "1b47061264138c4ac30d75fd1eb44270";

const log: Registration[] = [];
const hooks: string[] = [];
const pending = new Map<string, Registration>();

// Pulumi's mocks receive neither dependencies nor options (pulumi/pulumi#14421), so the request itself is recorded.
// tests/components/registrations.test.ts fails when a new SDK changes the internals that are used here.
const monitor = MockMonitor.prototype as unknown as Monitor;
const register = monitor.registerResource;
monitor.registerResource = function (this: Monitor, request, callback) {
  const { inputs, secretInputs } = unwrapped(request.getObject().toJavaScript());
  const registration: Registration = {
    urn: "",
    type: request.getType(),
    name: request.getName(),
    custom: request.getCustom(),
    parent: request.getParent(),
    dependencies: request.getDependenciesList(),
    inputs,
    secretInputs,
    options: {
      ignoreChanges: request.getIgnorechangesList(),
      additionalSecretOutputs: request.getAdditionalsecretoutputsList(),
      replaceOnChanges: request.getReplaceonchangesList(),
      deleteBeforeReplace: request.getDeletebeforereplace(),
      retainOnDelete: request.getRetainondelete(),
      protect: request.getProtect(),
      beforeCreate: request.getHooks()?.getBeforeCreateList() ?? [],
      beforeUpdate: request.getHooks()?.getBeforeUpdateList() ?? [],
      onError: request.getHooks()?.getOnErrorList() ?? [],
    },
  };
  pending.set(keyOf(registration), registration);
  return register.call(this, request, (error, response) => {
    if (error === null) log.push({ ...registration, urn: response?.getUrn() ?? "" });
    callback(error, response);
  });
};

// The mocks only have the parent's type in a URN; the engine has the types of all ancestors but the stack.
monitor.newUrn = (parent, type, name) => {
  const ancestors = parent.split("::")[2];
  const qualifiedType = ancestors === undefined ? type : `${ancestors}$${type}`;
  return `urn:pulumi:${pulumi.getStack()}::${pulumi.getProject()}::${qualifiedType}::${name}`;
};

// Without an engine no hook ever runs, and the mocks do not implement their registration.
const registerHook: RegisterHook = (request, callback) => {
  hooks.push(request.getName());
  callback(null);
};
monitor.registerErrorHook = registerHook;
monitor.registerResourceHook = registerHook;

/**
 * Runs a Pulumi program without an engine.
 *
 * @param program registers resources.
 * @param outcome the outputs of each resource, in addition to its inputs; they may contain secrets.
 * @param options the stack, and whether this is a preview, in which no output is known.
 * @returns the program's result, every registered resource in the order of registration, and the names of the registered hooks.
 */
export async function registrations<T>(
  program: () => T | Promise<T>,
  outcome: Outcome,
  options: {
    readonly project: string;
    readonly stack: string;
    readonly preview?: boolean;
    /** The names of resources that the state has already. Default: none. */
    readonly inState?: readonly string[];
    /** The outputs that the state has of some of them. */
    readonly outputsInState?: Readonly<Record<string, object>>;
  },
): Promise<{
  readonly resources: readonly Registration[];
  readonly hooks: readonly string[];
  readonly result: T;
}> {
  log.length = hooks.length = 0;
  pending.clear();
  const newResource = ({
    type,
    name,
  }: pulumi.runtime.MockResourceArgs): pulumi.runtime.MockResourceResult => {
    const registration = pending.get(keyOf({ type, name }));
    if (registration === undefined) throw new Error(`${type} ${name} was not recorded`);
    return {
      id: `${name}-id`,
      state: options.preview === true ? {} : { ...registration.inputs, ...outcome(registration) },
    };
  };
  const call = ({ token }: pulumi.runtime.MockCallArgs): { outputs: object } => {
    if (token === "pulumi:pulumi:readStackResourceOutputs") {
      const { inState = [], outputsInState = {} } = options;
      const entries = inState.map((name) => [
        urnInState(name),
        { outputs: outputsInState[name] ?? {} },
      ]);
      return { outputs: Object.fromEntries(entries) };
    }
    throw new Error(`the program calls ${token}, which would happen in every preview, too`);
  };
  await pulumi.runtime.setMocks(
    { newResource, call },
    options.project,
    options.stack,
    options.preview,
    "organization",
  );
  // Pulumi takes a stack trace for every promise and resource, and Jest maps each to its source, which takes most of the time. Both
  // Pulumi and index.ts set the limit themselves, so it has to ignore them.
  const { stackTraceLimit, prepareStackTrace } = Error;
  Object.defineProperty(Error, "stackTraceLimit", { get: () => 0, set: () => undefined });
  try {
    const result = await program();
    await pulumi.runtime.disconnect();
    return { resources: [...log], hooks: [...hooks], result };
  } finally {
    Object.defineProperty(Error, "stackTraceLimit", { value: stackTraceLimit, writable: true });
    Error.prepareStackTrace = prepareStackTrace;
  }
}

/** By the last word of a name. All others are Commands. */
const typesInState: Readonly<Record<string, string>> = {
  format: "kubeadm-ha:index:Format",
  settings: "kubeadm-ha:index:Settings",
  id: "kubeadm-ha:index:ClusterPki$random:index/randomId:RandomId",
  ca: "kubeadm-ha:index:ClusterPki$tls:index/selfSignedCert:SelfSignedCert",
};

/** A resource outside the cluster goes by its whole URN. */
function urnInState(name: string): string {
  if (name.startsWith("urn:")) return name;
  const type = typesInState[name.split("-").at(-1) ?? ""] ?? "command:remote:Command";
  return `urn:pulumi:test::project::kubeadm-ha:index:HighlyAvailableCluster$${type}::${name}`;
}

function keyOf({ type, name }: { type: string; name: string }): string {
  return `${type} ${name}`;
}

function unwrapped(object: Record<string, unknown>): {
  inputs: Record<string, unknown>;
  secretInputs: string[];
} {
  const secretInputs = Object.keys(object).filter((key) => isSecret(object[key]));
  const inputs = Object.fromEntries(
    Object.entries(object).map(([key, value]) => [key, reveal(value)]),
  );
  return { inputs, secretInputs };
}

function isSecret(value: unknown): value is { value: unknown } {
  return isObject(value) && value[signature] === secretSignature;
}

/** A value with the plain text of all secrets in it. */
function reveal(value: unknown): unknown {
  if (isSecret(value)) return reveal(value.value);
  if (Array.isArray(value)) return value.map(reveal);
  if (!isObject(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, reveal(inner)]));
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
