// `kubeadm-ha adopt` without a host: the recovery of a stack whose Pulumi state is lost, but whose stack file still exists. It also serves
// clusters of kubeadm-ha 0.1.0, whose state later versions cannot use. That state is called "format 1" or "the first format".
import { writeFileSync } from "node:fs";

import { isMap, isScalar, parseDocument, Scalar } from "yaml";

import { Failure } from "../../../../config/common/failure";
import { hostEntriesOf } from "../../../../config/facts/topology";
import { resolveSettings, type StackSettings } from "../../../../config/settings/stackSettings";
import { settingOf } from "../../../../config/sources/stackText";
import { readConfiguration } from "../../../shared/project/configuration";
import type { StackOptions } from "../../../shared/project/stack";
import { withSecrets, type Secrets } from "../../../shared/setup/secrets";
import { say } from "../../../shared/terminal/print";
import { withProgress } from "../../../shared/terminal/progress";
import type { Finding } from "../description";
import { linesOf } from "../report";
import { effectsOf } from "./effects";
import { ensureEmptyStack, findStack, type LostStack } from "./emptyStack";
import {
  digestsOf,
  etcdCaOf,
  firstFormatFindings,
  readFormerState,
  withNewId,
} from "./firstFormat";
import { readIdentities } from "./hostIdentity";
import { keysOf } from "./keys";
import { clusterIdOf, ownerFindings, reinstalledFindings } from "./owner";

/** The stack whose state is lost. */
export type OwnClusterOptions = Pick<StackOptions, "stack" | "configFile">;

/**
 * Reads the cluster's id and keys from the hosts, and adds them to the stack file. The next `pulumi up` then manages the same cluster
 * again. This function changes nothing on the hosts.
 *
 * @throws Failure
 */
export async function adoptOwnCluster(options: OwnClusterOptions): Promise<void> {
  const stack = findStack(options);
  const { reference, name, fileName } = stack;
  // A state of format 1 still gives the cluster's id and etcd's CA.
  const hasPreviousState = (await ensureEmptyStack(stack)) === "first format";
  const previousState = hasPreviousState ? await readFormerState(reference) : undefined;
  const { stackFile, text } = await readConfiguration(name, ["--stack", reference], fileName);
  const settings = resolveSettings(stackFile);
  refuseMaintenance(settings);

  const { sshPrivateKey } = stackFile;
  const identities = readIdentities({ settings, sshPrivateKey });
  const hosts = (await withProgress("reading the hosts", identities)).map(withNewId);
  const clusterId = clusterIdOf(hosts);
  if (clusterId === undefined || !hosts.some(({ sections }) => sections.has("pki/ca.key"))) {
    throw new Failure(
      `no control plane of ${fileName} has the keys of a cluster of kubeadm-ha; nothing was changed`,
      "check their addresses. A cluster that kubeadm-ha has released or not created needs `kubeadm-ha adopt ADDRESS --stack NEW-NAME`",
    );
  }
  // The stack file keeps the keys that it has, and gets the others from a state of format 1 or from the hosts.
  const keysInStackFile = JSON.parse(stackFile.pki ?? "{}") as Readonly<Record<string, string>>;
  const keysInState = etcdCaOf(previousState, settings.spec);
  const keysOnHosts = keysOf(settings.spec, { ...keysInState, ...keysInStackFile }, hosts);
  const keys = { ...keysOnHosts, added: { ...keysInState, ...keysOnHosts.added } };
  const findings = [
    ...ownerFindings(settings, clusterId, hosts),
    ...firstFormatFindings(settings.spec, clusterId, previousState, hosts),
    ...keys.findings,
    ...(keys.lacksEtcdCa ? reinstalledFindings(hosts) : []),
  ];
  const obstacles = findings.filter(({ kind }) => kind === "obstacle");
  if (obstacles.length > 0) {
    const heading = `${fileName} does not fit the cluster; nothing was changed:`;
    throw new Failure([heading, ...obstacles.flatMap(linesOf)].join("\n"));
  }
  // This throws if the stack file would be invalid with the additions.
  resolveSettings({
    ...stackFile,
    values: { ...stackFile.values, adopt: { ...settings.spec.adopt, clusterId } },
    pki: JSON.stringify({ ...keysInStackFile, ...keys.added }),
    encryptedKeys: [...stackFile.encryptedKeys, "pki"],
  });

  const secrets: Secrets = Object.keys(keys.added).length > 0 ? { pki: keys.added } : {};
  const newText = withSecrets(
    withAdoptSection(text, stack, clusterId, digestsOf(hosts)),
    reference,
    secrets,
  );
  writeFileSync(fileName, await withProgress("encrypting the keys", newText));
  report(stack, clusterId, [...findings, ...effectsOf(settings, keys, hosts)]);
  sayNext(stack, hasPreviousState);
}

/** Refuses hosts in maintenance. A run skips such a host and keeps what the state has about it, but an empty state has nothing to keep. */
function refuseMaintenance({ spec }: StackSettings): void {
  const names = hostEntriesOf(spec).flatMap(({ host }) => (host.maintenance ? host.name : []));
  if (names.length === 0) return;
  throw new Failure(
    `a state cannot be rebuilt while hosts are in maintenance: ${names.join(", ")}; nothing was changed`,
    "bring them back and remove `maintenance: true`, or switch them off for good and set `gone: true` instead",
  );
}

/** Sets `adopt.clusterId` and `adopt.hosts` in the stack file's text. The file keeps its comments. */
function withAdoptSection(
  text: string,
  { project }: LostStack,
  clusterId: string,
  digests: ReadonlyMap<string, string>,
): string {
  const document = parseDocument(text);
  const config = document.get("config");
  const configKeys = isMap(config)
    ? config.items.map(({ key }) => String(isScalar(key) && key.value))
    : [];
  // An existing section may have the project's name in front, as in `PROJECT:adopt`.
  const adoptKey = configKeys.find((key) => settingOf(key, project.name) === "adopt") ?? "adopt";
  // Pulumi would take some ids and digests for numbers.
  const quoted = (value: string): Scalar =>
    Object.assign(new Scalar(value), { type: Scalar.QUOTE_DOUBLE });
  document.setIn(["config", adoptKey, "clusterId"], quoted(clusterId));
  for (const [name, digest] of digests) {
    document.setIn(["config", adoptKey, "hosts", name], quoted(digest));
  }
  return document.toString({ lineWidth: 0 });
}

function report({ fileName }: LostStack, id: string, findings: readonly Finding[]): void {
  const listOf = (kind: Finding["kind"]): string[] =>
    findings.filter((finding) => finding.kind === kind).flatMap(linesOf);
  const restarts = listOf("restart");
  const notes = listOf("note");
  say(`${fileName} now has the id and the keys of the cluster ${id}. No host was changed.`);
  say(
    `The first \`pulumi up\` restarts${restarts.length > 0 ? ":" : " nothing."}`,
    ...restarts,
    "It also applies whatever the stack file, or this release of kubeadm-ha, has changed since the last run.",
  );
  if (notes.length > 0) say("Notes:", ...notes);
}

function sayNext({ reference }: LostStack, hasPreviousState: boolean): void {
  say(
    hasPreviousState
      ? "Do not run `pulumi destroy` now: the stack still has its previous state, which would erase the hosts. Save that state, and give it up."
      : "Never use a copy of the previous state again, should one turn up: it would manage the same hosts, and its `pulumi destroy` would erase them.",
  );
  const discardStateCommands = [
    "pulumi stack export --file former-state.json",
    "pulumi state delete --all",
  ];
  const commands = [
    ...(hasPreviousState ? discardStateCommands : []),
    "pulumi up",
    "kubeadm-ha backup",
  ];
  say("Next:", ...commands.map((command) => `  ${command} --stack ${reference}`));
  say(
    "When `pulumi up` has succeeded, remove the section adopt: with it, a run on any empty state would take the hosts.",
  );
}
