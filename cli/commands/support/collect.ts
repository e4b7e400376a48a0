// Collects the files for the archive of `kubeadm-ha support`: settings, status, Pulumi's runs, the cluster's objects and the hosts' logs.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

import { createSync } from "tar";

import { formatList } from "../../../components/plan/words";
import type { Values } from "../../../components/steps/steps";
import { Failure } from "../../../config/common/failure";
import { jsonText } from "../../../config/common/json";
import {
  hasEtcd,
  isKubernetesNode,
  loadBalancerOfRole,
  type HostEntry,
} from "../../../config/facts/topology";
import type { Spec } from "../../../config/schema/spec";
import { waitForHealth } from "../../shared/health/waitForHealth";
import { onFirstWorkingHost } from "../../shared/hosts/firstHost";
import { logsOf } from "../../shared/hosts/logSources";
import { inPool } from "../../shared/hosts/pool";
import { sectionsIn } from "../../shared/hosts/sections";
import type { StackHosts } from "../../shared/hosts/stackHosts";
import { writePrivateFile } from "../../shared/project/privateFile";
import { runPulumi } from "../../shared/project/pulumi";
import type { Stack } from "../../shared/project/stack";
import { knownSecretsIn } from "../../shared/secrets/knownSecrets";
import { redactor } from "../../shared/secrets/redact";
import { packageVersion } from "../../shared/terminal/packageDirectory";
import { withProgress } from "../../shared/terminal/progress";
import { resourcesText, runsText, settingsText } from "./stackFacts";

/**
 * The time limits in seconds for one piece of work on this machine (`here`), and for one step on a host. A step starts no further command
 * after 90 seconds, so that it ends within the limit.
 */
const timeLimits = { here: 60, host: 150 } as const;

/** What {@link collect} has got. */
export interface Collected {
  readonly archive: Archive;
  /** What is not in the archive, each with its reason. */
  readonly missing: readonly string[];
}

/**
 * Collects everything that is available. What fails is noted in missing.txt, and does not stop the rest.
 *
 * @param hostsToDescribe the hosts whose logs go into the archive.
 * @param name the name of the archive's top directory.
 */
export async function collect(
  stack: Pick<Stack, "settings" | "state" | "history">,
  hosts: Pick<StackHosts, "run">,
  hostsToDescribe: readonly HostEntry[],
  name: string,
): Promise<Collected> {
  const { spec } = stack.settings;
  const missing: string[] = [];
  const tryOrNoteMissing = async <T>(
    what: string,
    work: () => Promise<T>,
  ): Promise<T | undefined> => {
    try {
      return await work();
    } catch (error) {
      missing.push(`${what}: ${(error as Error).message}`);
      return undefined;
    }
  };
  const state = await tryOrNoteMissing("Pulumi's state", () => withLocalTimeLimit(stack.state()));
  // Without the state, the user's own secrets are unknown, and only what looks like a secret is redacted.
  const redact = redactor(state === undefined ? [] : knownSecretsIn(state, spec));
  const archive = new Archive(name, redact);
  const addFile = (file: string, text: () => Promise<string>): Promise<unknown> =>
    tryOrNoteMissing(file, async () => archive.add(file, await withLocalTimeLimit(text())));
  const addSections = (directory: string, printed: () => Promise<string>): Promise<unknown> =>
    tryOrNoteMissing(directory, async () => {
      for (const [file, text] of sectionsIn(await printed()))
        archive.add(`${directory}/${file}`, text);
    });

  archive.add("settings.yaml", settingsText(stack.settings));
  if (state !== undefined) archive.add("pulumi/resources.txt", resourcesText(state));
  // The status comes first, because collecting the logs puts load on the hosts, which could distort the status.
  await addFile("status.json", async () => {
    const status = await waitForHealth(stack, hosts, 0, { lastRun: true });
    return jsonText(status);
  });
  const readingCluster = Promise.all([
    addFile("versions.txt", versionsText),
    addFile("pulumi/runs.txt", async () => runsText(await stack.history())),
    addSections("cluster", () => describeCluster(spec, hosts)),
  ]);
  await withProgress("reading the cluster's objects", readingCluster);
  const readingHosts = inPool(hostsToDescribe, (entry) =>
    addSections(`hosts/${entry.host.name}`, () =>
      hosts.run(entry.host.name, "describe-host", hostParameters(entry, spec), hostTimeoutSignal()),
    ),
  );
  const names = hostsToDescribe.map(({ host }) => host.name);
  await withProgress(
    `reading ${names.length > 8 ? formatList(names, 8) : names.join(", ")}`,
    readingHosts,
  );
  const lines = missing.map((reason) => `${reason}\n`).join("");
  archive.add("missing.txt", lines || "Nothing is missing.\n");
  return { archive, missing: missing.map(redact) };
}

/** Returns the parameters of the step `describe-host`: the parts that the host has, and where their logs are. */
export function hostParameters({ role, host }: HostEntry, spec: Spec): Values<"describe-host"> {
  const has = {
    "load-balancer": loadBalancerOfRole(role, spec) !== undefined,
    node: isKubernetesNode(role),
    "control-plane": role === "control-plane",
    etcd: hasEtcd(role, spec),
  };
  const parts = Object.entries(has).flatMap(([part, isThere]) => (isThere ? [part] : []));
  // A line of LOGS names a log, and says where it is: `NAME journal OPTION...` or `NAME files PATTERN...`. If a log is in both places, the
  // second line has the name NAME-files. Otherwise the files would overwrite the journal in the archive.
  const logs = [...logsOf(role, spec)].flatMap(([name, { journal, files }]) => [
    ...(journal ? [`${name} journal ${journal.join(" ")}`] : []),
    ...(files ? [`${name}${journal ? "-files" : ""} files ${files.join(" ")}`] : []),
  ]);
  return {
    ADDRESS: host.address,
    PARTS: parts.join(" "),
    LOGS: logs.join("\n"),
    LAST_LINES: "3000",
  };
}

async function describeCluster(spec: Spec, hosts: Pick<StackHosts, "run">): Promise<string> {
  const { printed } = await onFirstWorkingHost(
    spec.controlPlanes.filter(({ maintenance }) => !maintenance),
    ({ name, address }) =>
      hosts.run(name, "describe-cluster", { ADDRESS: address }, hostTimeoutSignal()),
  );
  return printed;
}

async function versionsText(): Promise<string> {
  const pulumi = (await runPulumi(["version"])).trim();
  return `collected ${new Date().toISOString()}
kubeadm-ha ${packageVersion()}
Pulumi ${pulumi}
Node.js ${process.version} on ${process.platform} ${process.arch}
`;
}

function hostTimeoutSignal(): AbortSignal {
  return AbortSignal.timeout(timeLimits.host * 1000);
}

function withLocalTimeLimit<T>(work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const late = new Failure(`no answer within ${timeLimits.here} s`);
    setTimeout(() => reject(late), timeLimits.here * 1000).unref();
    work.then(resolve, reject);
  });
}

/** A compressed tar archive with one directory. Every text is redacted before it reaches a disk. */
class Archive {
  /** The files are kept in a temporary directory, because those of a large cluster may not fit into memory. */
  private readonly directory = mkdtempSync(path.join(tmpdir(), "kubeadm-ha-"));

  /** @param name the name of the directory in the archive. */
  constructor(
    private readonly name: string,
    private readonly redact: (text: string) => string,
  ) {
    process.once("exit", () => rmSync(this.directory, { recursive: true, force: true }));
  }

  /** Redacts a text, and adds it as a file. `name` is its path below the archive's top directory. */
  add(name: string, text: string): void {
    const file = path.join(this.directory, this.name, name);
    mkdirSync(path.dirname(file), { recursive: true, mode: 0o700 });
    writeFileSync(file, this.redact(text), { mode: 0o600 });
  }

  /** Writes the archive, which only its owner can read. */
  save(file: string): void {
    const packed = path.join(this.directory, "archive");
    createSync({ file: packed, cwd: this.directory, gzip: true, portable: true }, [this.name]);
    writePrivateFile(file, readFileSync(packed));
  }
}
