import { readFileSync } from "node:fs";
import { join } from "node:path";

import * as pulumi from "@pulumi/pulumi";
import { transformSync } from "@swc/core";

import type { SpecInput } from "../../config/schema/spec";
import { fullName, shortName } from "../../lab/resourceNames";
import type { StackOutputs } from "../../library/stackOutputs";
import { issuedKubeconfigs } from "./issuedKubeconfigs";
import { projectName, setConfig, stackName } from "./pulumiConfig";
import { registrations, type Outcome, type Registration } from "./registrations";

const root = join(__dirname, "..", "..");

// Loading Pulumi's packages takes longer than Jest's default time limit on a busy machine.
jest.setTimeout(60_000);

/** What the product registers for a stack file. Names are without the prefix that all have in common. */
export interface Plan {
  readonly resources: readonly Registration[];
  readonly outputs: StackOutputs;
  /** The only resource with this type and name. @throws where there is none, or several. */
  get(type: ResourceType, name: string): Registration;
  /** The remote Command with this name. */
  command(name: string): Registration;
  /** All remote Commands, by name. */
  readonly commands: ReadonlyMap<string, Registration>;
  /** The names of the Commands (and of `hosts-ready`) that a Command depends on directly, sorted. */
  edges(name: string): string[];
  /** The names of all Commands that a Command waits for, directly or through other resources, sorted. */
  waitsFor(name: string): string[];
}

/** The types of the product's resources. */
export type ResourceType =
  | "command:remote:Command"
  | "command:remote:CopyToRemote"
  | "random:index/randomId:RandomId"
  | "random:index/randomPassword:RandomPassword"
  | "tls:index/privateKey:PrivateKey"
  | "tls:index/selfSignedCert:SelfSignedCert"
  | "tls:index/certRequest:CertRequest"
  | "tls:index/locallySignedCert:LocallySignedCert"
  | `kubeadm-ha:index:${string}`;

/** A run of Pulumi. */
interface Run {
  readonly preview?: boolean;
  /** What preflights print, by host. Default: that SFTP works. */
  readonly preflights?: Readonly<Record<string, string>>;
  /** What the state has as the output of other Commands, by name, whether they run or not. */
  readonly printed?: Readonly<Record<string, string>>;
  /** The Commands that the state has already, by name. Default: none. */
  readonly inState?: readonly string[];
  /** The outputs that the state has of further resources, by name. */
  readonly state?: Readonly<Record<string, object>>;
  /** The keys of the stack file that are encrypted. Default: none. */
  readonly secrets?: Readonly<Record<string, string>>;
}

/** Runs index.ts, the program that Pulumi runs, for a stack file. */
export async function plan(
  stackFile: SpecInput,
  { preflights = {}, printed = {}, inState = [], state = {}, secrets, ...options }: Run = {},
): Promise<Plan> {
  setConfig(stackFile, secrets);
  process.env["SSH_AUTH_SOCK"] ??= "/nowhere";
  const outcome: Outcome = (registration) => {
    const name = shortName(registration.name);
    const host = /^(.+)-preflight$/.exec(name)?.[1] ?? "";
    return {
      ...outputsOf(registration),
      ...(host in preflights && { stdout: preflights[host] }),
      ...(name in printed && { stdout: printed[name] }),
    };
  };
  const { resources: registered, result } = await registrations(runIndex, outcome, {
    project: projectName,
    stack: stackName,
    inState: [...inState, ...Object.keys(state)].map(fullName),
    outputsInState: Object.fromEntries(
      Object.entries(state).map(([name, outputs]) => [fullName(name), outputs]),
    ),
    ...options,
  });
  const resources = registered.map((one) => ({ ...one, name: shortName(one.name) }));
  const byUrn = new Map(resources.map((resource) => [resource.urn, resource]));
  const commands = new Map(
    resources.filter(({ type }) => type === "command:remote:Command").map((r) => [r.name, r]),
  );
  const get = (type: ResourceType, name: string): Registration => {
    const found = resources.filter((one) => one.type === type && one.name === name);
    if (found[0] === undefined || found.length > 1)
      throw new Error(`${found.length} resources are ${type} ${name}`);
    return found[0];
  };
  const command = (name: string): Registration => get("command:remote:Command", name);
  const edges = (name: string): string[] =>
    command(name)
      .dependencies.map((urn) => byUrn.get(urn))
      .filter((one) => one?.type === "command:remote:Command" || one?.name === "hosts-ready")
      .map((one) => one?.name ?? "")
      .sort();
  const waitsFor = (name: string): string[] => {
    const earlier = new Set(command(name).dependencies);
    for (const urn of earlier) byUrn.get(urn)?.dependencies.forEach((next) => earlier.add(next));
    return [...commands.values()].flatMap((one) => (earlier.has(one.urn) ? one.name : [])).sort();
  };
  return { resources, outputs: result, get, command, commands, edges, waitsFor };
}

/** The parameters at the beginning of a Command's standard input, and the program after them, if there is one. */
export function standardInput({ inputs }: Registration): {
  readonly parameters: Readonly<Record<string, string>>;
  readonly program: string;
} {
  const parameters: Record<string, string> = {};
  const assignment = /^([A-Z0-9_]+)='((?:[^']|'\\'')*)'\n/;
  // A preflight's standard input begins with the line that calls sudo.
  let rest = String(inputs["stdin"]).replace(/^\{ sudo [\s\S]*?exit \$code; \}\n/, "");
  for (let found = assignment.exec(rest); found !== null; found = assignment.exec(rest)) {
    const [whole, name = "", value = ""] = found;
    parameters[name] = value.replaceAll("'\\''", "'");
    rest = rest.slice(whole.length);
  }
  return { parameters, program: rest };
}

/** The step that a Command runs. All preparations are called `prepare`. */
export function stepOf(command: Registration): string {
  if (command.name.endsWith("-teardown")) return "teardown";
  if (command.name.endsWith("-claim")) return "claim";
  return installedStep(command) ?? /-(preflight|prepare)$/.exec(command.name)?.[1] ?? "";
}

/** The installed step that a Command runs; none where the program is on standard input. */
function installedStep({ inputs }: Registration): string | undefined {
  return /\/run ([a-z-]+)$/.exec(String(inputs["create"]))?.[1];
}

/** The value of an output that is known. */
export function valueOf<T>(output: pulumi.Output<T>): Promise<T> {
  return new Promise((resolve) => output.apply((value) => resolve(value)));
}

/** The outputs that the providers would return. Keys are secret, as in the providers' schemas. */
export const outputsOf: Outcome = (registration) => {
  const { type, options } = registration;
  const name = shortName(registration.name);
  switch (type as ResourceType) {
    case "random:index/randomId:RandomId":
      return { hex: "0123456789abcdef" };
    case "random:index/randomPassword:RandomPassword":
      return { result: pulumi.secret(`random text of ${name}`) };
    case "tls:index/privateKey:PrivateKey":
      return {
        privateKeyPem: pulumi.secret(pem("EC PRIVATE KEY", name, 164)),
        publicKeyPem: pem("PUBLIC KEY", name, 124),
      };
    case "tls:index/selfSignedCert:SelfSignedCert":
    case "tls:index/locallySignedCert:LocallySignedCert":
      return {
        certPem: pem("CERTIFICATE", name, 600),
        validityEndTime: "2027-12-17T08:00:00.123456789+01:00",
      };
    case "tls:index/certRequest:CertRequest":
      return { certRequestPem: pem("CERTIFICATE REQUEST", name, 360) };
    case "command:remote:Command": {
      const secret = (key: string, text: string): unknown =>
        options.additionalSecretOutputs.includes(key) ? pulumi.secret(text) : text;
      const step = name.endsWith("-preflight") ? "preflight" : installedStep(registration);
      return {
        stdout: secret("stdout", printedBy(step ?? "", registration)),
        stderr: secret("stderr", ""),
      };
    }
    default:
      return {};
  }
};

/** What a step prints in a healthy cluster. */
function printedBy(step: string, command: Registration): string {
  const host = shortName(command.name).replace(/-join$/, "");
  switch (step) {
    case "preflight":
      return "sftp yes\n";
    case "join":
      return `uid-of-${host}`;
    case "issue-kubeconfig": {
      const { PERSON = "", ROUND } = standardInput(command).parameters;
      return issuedKubeconfigs(PERSON, `round ${ROUND}`);
    }
    case "join-etcd":
      return `id-of-${host}`;
    case "check-members":
      return "w9";
    case "check-etcd-members":
      return "1 etcd9";
    case "reconcile-etcd-members":
      return "id-of-etcd1\nid-of-etcd2\nid-of-etcd3";
    case "verify":
      return '{"nodes":5,"controlPlanes":3,"etcdMembers":3,"podNetwork":true,"unavailable":[],"verifiedAt":"2026-12-17T08:00:00Z"}';
    default:
      return "";
  }
}

/** A text as long as the real PEM text of a P-256 key or certificate (`length`: its base64), with its name in it. */
function pem(kind: string, name: string, length: number): string {
  const lines = Buffer.from(`${kind} of ${name} `.padEnd(length, "."))
    .toString("latin1")
    .match(/.{1,64}/g);
  return [`-----BEGIN ${kind}-----`, ...(lines ?? []), `-----END ${kind}-----`, ""].join("\n");
}

// Evaluated again for each stack, without loading its imports again.
const { code } = transformSync(readFileSync(join(root, "index.ts"), "utf8"), {
  jsc: { parser: { syntax: "typescript" }, target: "esnext" },
  module: { type: "commonjs" },
});

function runIndex(): StackOutputs {
  const module = { exports: {} };
  // eslint-disable-next-line @typescript-eslint/no-require-imports -- the imports of index.ts, by their own paths
  const load = (path: string): unknown => require(join(root, path));
  new Function("require", "module", "exports", code)(load, module, module.exports);
  return module.exports as StackOutputs;
}
