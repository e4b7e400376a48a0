// Finds and prints the "gaps" of a planned run: what it would download, and its hosts cannot get. A preview has written the plan, and
// `kubeadm-ha plan --live` or `kubeadm-ha upgrade` calls this with it.
import type { WrittenPlan } from "../../../components/plan/rollout";
import { formatList } from "../../../components/plan/words";
import { Failure, ignoreFailure } from "../../../config/common/failure";
import { hostEntriesOf } from "../../../config/facts/topology";
import { settingsIn } from "../../../config/settings/settingsRecord";
import { shownCharts } from "../downloads/charts";
import { downloadsOf } from "../downloads/downloads";
import { StackHosts } from "../hosts/stackHosts";
import { readStack, type Stack, type StackOptions } from "../project/stack";
import { unchecked, uncheckedLabel } from "./finding";
import { findGaps, mergedGaps, type Gap, type Gaps } from "./gaps";
import { hostDownloadsOf } from "./needs";

type SettingsAndSecrets = Pick<Stack, "name" | "settings" | "sshPrivateKey" | "registryPasswords">;

/** Asks the hosts for the gaps. @returns `undefined`, without contacting a host, if the plan names no downloads. @throws Failure */
export async function gapsOf(
  run: WrittenPlan["run"],
  options: StackOptions,
): Promise<Gaps | undefined> {
  const { downloads } = run;
  if (downloads === undefined) return undefined;
  const stack = await settingsAndSecretsOf(run, options);
  const { spec } = stack.settings;
  const { ssh } = spec;
  const hasSshKey = ssh.agent || (stack.sshPrivateKey ?? ssh.privateKeyFile) !== undefined;
  if (!hasSshKey) {
    const why = "all downloads, because only your program has the SSH key before the first run";
    return mergedGaps([{ ...unchecked(why), hosts: [] }]);
  }
  const uncheckedGaps: Gap[] = [];
  // `unknown` names the hosts whose addresses the preview does not know, because the run has yet to create their machines.
  const isKnown = (name: string): boolean => !downloads.unknown.includes(name);
  if (downloads.unknown.length > 0)
    uncheckedGaps.push({
      ...unchecked("the run creates the machine first"),
      hosts: downloads.unknown,
    });
  // The step `prepare` pulls some images itself. All others are `podImages`, which a node only pulls when a pod starts there.
  const pulledByPreparation = new Set(
    hostEntriesOf(spec).flatMap((entry) => hostDownloadsOf(entry, spec, undefined).images),
  );
  const allImages = downloads.withNewPods.length > 0 ? imagesOf(stack) : [];
  const found = await findGaps({
    spec,
    hosts: new StackHosts(stack),
    intermediate: downloads.intermediate,
    prepared: downloads.prepared.filter(isKnown),
    withNewPods: downloads.withNewPods.filter(isKnown),
    podImages: allImages.filter((image) => !pulledByPreparation.has(image)),
    passwordsFor: (host) => passwordsFor(stack, host),
  });
  return mergedGaps([...found, ...uncheckedGaps]);
}

/** The passwords of `registries` that may be sent to a host. A host whose SSH key is only trusted on first use gets none from us. */
export function passwordsFor(
  { settings: { spec, logins }, registryPasswords }: SettingsAndSecrets,
  host: string,
): Stack["registryPasswords"] {
  return spec.ssh.trustOnFirstUse && logins.get(host)?.hostKey === undefined
    ? {}
    : registryPasswords;
}

function imagesOf({ name, settings: { spec }, registryPasswords }: SettingsAndSecrets): string[] {
  const charts = shownCharts(spec, `the stack ${name}`, registryPasswords);
  return downloadsOf(spec, undefined, charts).images.map(({ source }) => source);
}

/**
 * Reads the settings and the secrets, usually from the stack file. If the user's Pulumi program passes the settings as arguments, they come
 * from the preview, because the state only has those of the last run. The SSH key then comes from the state, and is missing before the
 * first run.
 */
async function settingsAndSecretsOf(
  { component, downloads }: WrittenPlan["run"],
  options: StackOptions,
): Promise<SettingsAndSecrets> {
  if (downloads?.settings === undefined) return readStack(options);
  const settings = settingsIn(downloads.settings);
  if (settings === undefined) throw new Failure("the settings of the preview cannot be read");
  const lastRun = await readStack({ ...options, cluster: component }).catch(ignoreFailure);
  const { sshPrivateKey, registryPasswords = {} } = lastRun ?? {};
  return { name: settings.spec.name, settings, sshPrivateKey, registryPasswords };
}

/** A line for each gap. Only a complete check says that nothing is missing. */
export function gapLines({ missing, unchecked }: Gaps): string[] {
  const line = ({ problem, hosts }: Omit<Gap, "kind">): string =>
    hosts.length === 0 ? problem : `${formatList(hosts)}: ${problem}`;
  const lines = [...missing.map(line), ...unchecked.map((gap) => uncheckedLabel + line(gap))];
  return lines.length > 0 ? lines : ["no package, image or archive is missing"];
}
