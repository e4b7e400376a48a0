import type { StepParameters } from "../../components/steps/steps";
import {
  hasEtcd,
  isKubernetesNode,
  loadBalancerOfRole,
  type HostEntry,
} from "../../config/facts/topology";
import { jsonText } from "../../config/json";
import type { Spec } from "../../config/schema/spec";
import { Failure } from "../failure";
import { onFirst } from "../firstHost";
import { logsOf } from "../logs/sources";
import { packageVersion } from "../packageFolder";
import { withProgress } from "../progress";
import { runPulumi } from "../pulumi";
import type { Stack } from "../stack";
import { groupsOf, type StackHosts } from "../stackHosts";
import { waitForHealth } from "../status/waitForHealth";
import { Archive } from "./archive";
import { knownSecretsIn } from "./knownSecrets";
import { redactor } from "./redact";
import { sectionsIn } from "./sections";
import { resourcesText, runsText, settingsText } from "./stackFacts";

/** In seconds. A host starts nothing new after 90 seconds, so it answers within its limit. */
const limits = { here: 60, host: 150 } as const;

/** What {@link collect} has got. */
export interface Collected {
  readonly archive: Archive;
  /** What is not in the archive, each with its reason. */
  readonly missing: readonly string[];
}

/**
 * Collects all that can be had. What fails is noted, and does not stop the rest.
 *
 * @param wanted the hosts to describe.
 * @param name that of the archive's folder.
 */
export async function collect(
  stack: Pick<Stack, "settings" | "state" | "history">,
  hosts: Pick<StackHosts, "run" | "inspect">,
  wanted: readonly HostEntry[],
  name: string,
): Promise<Collected> {
  const { spec } = stack.settings;
  const missing: string[] = [];
  const attempt = async <T>(what: string, work: () => Promise<T>): Promise<T | undefined> => {
    try {
      return await work();
    } catch (error) {
      missing.push(`${what}: ${(error as Error).message}`);
      return undefined;
    }
  };
  const state = await attempt("Pulumi's state", () => inTime(stack.state()));
  const redact = redactor(state === undefined ? [] : knownSecretsIn(state, spec));
  const archive = new Archive(name, redact);
  const add = (file: string, text: () => Promise<string>): Promise<unknown> =>
    attempt(file, async () => archive.add(file, await inTime(text())));
  const addAll = (folder: string, printed: () => Promise<string>): Promise<unknown> =>
    attempt(folder, async () => {
      for (const [file, text] of sectionsIn(await printed()))
        archive.add(`${folder}/${file}`, text);
    });

  archive.add("settings.yaml", settingsText(stack.settings));
  if (state !== undefined) archive.add("pulumi/resources.txt", resourcesText(state));
  // The status comes first, because the collection keeps the hosts busy.
  await add("status.json", async () => {
    const status = await waitForHealth(stack, hosts, 0, { lastRun: true });
    return jsonText(status);
  });
  const ofCluster = Promise.all([
    add("versions.txt", versionsText),
    add("pulumi/runs.txt", async () => runsText(await stack.history())),
    addAll("cluster", () => describeCluster(spec, hosts)),
  ]);
  await withProgress("reading the cluster's objects", ofCluster);
  for (const group of groupsOf(wanted)) {
    const described = group.map((entry) =>
      addAll(`hosts/${entry.host.name}`, () =>
        hosts.inspect(entry.host.name, "describe-host", hostParameters(entry, spec), hostLimit()),
      ),
    );
    await withProgress(
      `reading ${group.map(({ host }) => host.name).join(", ")}`,
      Promise.all(described),
    );
  }
  const lines = missing.map((one) => `${one}\n`).join("");
  archive.add("missing.txt", lines || "Nothing is missing.\n");
  return { archive, missing: missing.map(redact) };
}

/** The parameters that describe a host. */
export function hostParameters(
  { role, host }: HostEntry,
  spec: Spec,
): StepParameters["describe-host"] {
  const has = {
    "load-balancer": loadBalancerOfRole(role, spec) !== undefined,
    node: isKubernetesNode(role),
    "control-plane": role === "control-plane",
    etcd: hasEtcd(role, spec),
  };
  const parts = Object.entries(has).flatMap(([part, isThere]) => (isThere ? [part] : []));
  const logs = [...logsOf(role, spec)].flatMap(([name, { journal, files }]) => [
    ...(journal ? [`${name} journal ${journal.join(" ")}`] : []),
    ...(files ? [`${name}${journal ? "-files" : ""} files ${files.join(" ")}`] : []),
  ]);
  return {
    HOST_NAME: host.name,
    ADDRESS: host.address,
    PARTS: parts.join(" "),
    LOGS: logs.join("\n"),
    LAST_LINES: "3000",
  };
}

async function describeCluster(spec: Spec, hosts: Pick<StackHosts, "inspect">): Promise<string> {
  const { printed } = await onFirst(
    spec.controlPlanes.filter(({ maintenance }) => !maintenance),
    ({ name, address }) =>
      hosts.inspect(name, "describe-cluster", { HOST_NAME: name, ADDRESS: address }, hostLimit()),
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

function hostLimit(): AbortSignal {
  return AbortSignal.timeout(limits.host * 1000);
}

function inTime<T>(work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const late = new Failure(`no answer within ${limits.here} s`);
    setTimeout(() => reject(late), limits.here * 1000).unref();
    work.then(resolve, reject);
  });
}
