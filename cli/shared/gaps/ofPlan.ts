// Finds and prints the gaps of a planned run. `kubeadm-ha plan --live` and `kubeadm-ha upgrade` first run a preview, which writes the plan,
// and then pass that plan to `gapsOf`.
import type { WrittenPlan } from "../../../components/plan/rollout";
import { formatList } from "../../../components/plan/words";
import { Failure, ignoreFailure } from "../../../config/common/failure";
import { hostEntriesOf } from "../../../config/facts/topology";
import { settingsIn } from "../../../config/settings/settingsRecord";
import { chartsWithoutSecrets } from "../downloads/charts";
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
  // Without new pods, no chart has to be rendered for its images.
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

/**
 * Returns the passwords of `registries` that may be sent to a host. With `ssh.trustOnFirstUse`, a host whose host key is not known yet
 * gets none, because nothing proves that it is the right machine.
 */
export function passwordsFor(
  { settings: { spec, logins }, registryPasswords }: SettingsAndSecrets,
  host: string,
): Stack["registryPasswords"] {
  return spec.ssh.trustOnFirstUse && logins.get(host)?.hostKey === undefined
    ? {}
    : registryPasswords;
}

/** Lists all images of the stack. The Helm charts are rendered to find the images in them. */
function imagesOf({ name, settings: { spec }, registryPasswords }: SettingsAndSecrets): string[] {
  const charts = chartsWithoutSecrets(spec, `the stack ${name}`, registryPasswords);
  return downloadsOf(spec, undefined, charts).images.map(({ source }) => source);
}

/**
 * Reads the settings and the secrets, usually from the stack file.
 *
 * A user's own Pulumi program may pass the settings to our component as arguments instead. The plan then carries them in
 * `downloads.settings`, because the state only has the settings of the last run. The secrets still come from the state, and so are
 * missing before the first run.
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

/** Returns a line for each gap. It only says that nothing is missing if everything could be checked. */
export function gapLines({ missing, unchecked }: Gaps): string[] {
  const line = ({ problem, hosts }: Omit<Gap, "kind">): string =>
    hosts.length === 0 ? problem : `${formatList(hosts)}: ${problem}`;
  const lines = [...missing.map(line), ...unchecked.map((gap) => uncheckedLabel + line(gap))];
  return lines.length > 0 ? lines : ["no package, image or archive is missing"];
}
