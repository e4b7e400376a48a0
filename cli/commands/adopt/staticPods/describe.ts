// Turns the user's own static pods on the control plane nodes, such as kube-vip or HAProxy, into the setting `staticPods`, for
// `kubeadm-ha adopt`. The nodes' copies of a pod become one template with placeholders, so that a new node gets the pod too.
import { isIPv4 } from "node:net";

import { valueAt } from "../../../../config/common/tree";
import {
  podListIn,
  parsePodManifest,
  placeholderNamesIn,
  podFor,
  withSecrets,
} from "../../../../config/facts/staticPods";
import type { StaticPodSpec } from "../../../../config/schema/staticPods";
import { withoutEmpty } from "../controlPlanes/settings";
import type { Describer } from "../description";
import { Findings } from "../findings";
import type { FoundCluster, FoundHost } from "../foundCluster";
import { endpointIn } from "../record";
import { readPods, unmanagedText, type FoundPod } from "./read";
import { PodSecrets } from "./secrets";
import { PodValues, templateOf, wordPattern } from "./template";

/** What all pods of a cluster share while they are described. */
interface Context {
  readonly hosts: readonly FoundHost[];
  readonly findings: Findings;
  /** Collects the secrets that are replaced by placeholders. */
  readonly secrets: PodSecrets;
  /** Collects the texts that differ between the hosts, and become `{{values.NAME}}`. */
  readonly values: PodValues;
}

/** Describes the static pods that all control planes have besides kubeadm's, as the setting `staticPods`. */
export const describeStaticPods: Describer = async (cluster) => {
  const hosts = cluster.controlPlanes;
  const findings = new Findings();
  const secrets = new PodSecrets();
  const values = new PodValues(hosts);
  const context = { hosts, findings, secrets, values };
  const podsPerHost = await Promise.all(
    hosts.map((host) => readPods(host, findings.about(host.name))),
  );
  const sharedPods = onAllHosts(
    context,
    podsPerHost,
    "the static pod",
    ({ manifest }) => manifest.path,
  );
  // A pod that holds the endpoint's address, as kube-vip does, gets that address as its `virtualIp`.
  const addresses = sharedPods.length === 0 ? [] : await endpointAddresses(cluster);
  const staticPods = sharedPods.map((copies) => {
    const pod = podSpecOf(context, copies);
    const virtualIp = addresses.find((address) =>
      copies.every((copy) => holdsVirtualIp(copy, address)),
    );
    reportEffects(context, pod, copies);
    return { ...pod, ...(virtualIp !== undefined && { virtualIp }) };
  });
  return {
    settings: staticPods.length === 0 ? {} : { staticPods },
    entries: Object.fromEntries(
      [...values.ofHosts].map(([name, staticPodValues]) => [name, { staticPodValues }]),
    ),
    secrets: withoutEmpty({ secretFiles: secrets.entries }),
    findings: findings.all,
  };
};

/**
 * Groups the hosts' items by path, and returns the groups that have an item from every host. For a path that some hosts lack, the user is
 * told that it stays unmanaged.
 *
 * @param lists the items of each host, in the order of the hosts.
 * @param noun what an item is called in that message.
 */
function onAllHosts<T>(
  { hosts, findings }: Context,
  lists: readonly (readonly T[])[],
  noun: string,
  pathOfItem: (item: T) => string,
): T[][] {
  return [...new Set(lists.flat().map(pathOfItem))].flatMap((path) => {
    const copies = lists.map((list) => list.find((item) => pathOfItem(item) === path));
    if (copies.every((copy) => copy !== undefined)) return [copies];
    const names = hosts.filter((_, i) => copies[i] !== undefined).map(({ name }) => name);
    const reason = "not all control planes have it";
    findings.about(...names)("note", unmanagedText(`${noun} ${path}`, reason));
    return [];
  });
}

/** Builds an item of the setting `staticPods` from the copies of a pod, one for each host. */
function podSpecOf(context: Context, copies: readonly FoundPod[]): StaticPodSpec {
  const { hosts, secrets } = context;
  const podDefaults: Record<string, string> = {};
  const mergeCopies = (texts: readonly string[]): string =>
    templateOf(texts, hosts, (word, variants) => context.values.add(word, variants, podDefaults));
  const manifestTexts = copies.map(({ manifest: { path, text } }) => secrets.hide(path, text));
  const manifest = mergeCopies(manifestTexts);
  const filesPerHost = copies.map(({ files }) => files);
  const files = onAllHosts(context, filesPerHost, "the file", ({ path }) => path).map(
    (fileCopies) => {
      const { path = "", mode } = fileCopies[0] ?? {};
      const texts = fileCopies.map(({ text }) => secrets.hideInFile(path, text));
      // The mode is left out if it is the default, 0644. A file with a secret has another default, so its mode is written out.
      const hasDefaultMode =
        mode === "0644" && placeholderNamesIn(texts.join(), "secret").length === 0;
      return { path, ...(!hasDefaultMode && { mode }), text: mergeCopies(texts) };
    },
  );
  return { name: copies[0]?.name ?? "", manifest, files, ...withoutEmpty({ values: podDefaults }) };
}

/** Returns the IPv4 addresses of the API's endpoint that may be a virtual IP, because no node has them as its own address. */
async function endpointAddresses(cluster: FoundCluster): Promise<string[]> {
  const { configuration, controlPlanes, workers } = cluster;
  const { host } = endpointIn(configuration);
  if (host === "") return [];
  const printed = isIPv4(host)
    ? host
    : await controlPlanes[0]?.inspect("resolve-names", { NAMES: host });
  const isOfNode = (address: string): boolean =>
    address.startsWith("127.") ||
    [...controlPlanes, ...workers].some((node) => node.address === address);
  return (printed ?? "").split(/\s+/).filter((word) => isIPv4(word) && !isOfNode(word));
}

/** Whether a pod looks like the holder of a virtual IP: it names the address, and has the rights to add it to its host. */
function holdsVirtualIp({ manifest, files }: FoundPod, address: string): boolean {
  const pod = parsePodManifest(manifest.text);
  const rights = JSON.stringify(
    podListIn(pod, "containers").map((container) => container["securityContext"]),
  );
  return (
    valueAt(pod, "spec.hostNetwork") === true &&
    /NET_ADMIN|"privileged":true/.test(rights) &&
    [manifest, ...files].some(({ text }) => wordPattern(address).test(text))
  );
}

/** Reports the hosts on which the pod restarts because the template gives other files than they have now, and adds notes for the user. */
function reportEffects(context: Context, pod: StaticPodSpec, copies: readonly FoundPod[]): void {
  const { hosts, findings, secrets, values } = context;
  for (const [i, host] of hosts.entries()) {
    const staticPodValues = values.ofHosts.get(host.name);
    const { manifest, files } = podFor(pod, { ...host, staticPodValues }, hosts);
    const current = copies[i];
    const changed: string[] = [];
    if (withSecrets(manifest.text, secrets.entries) !== current?.textOnHost)
      changed.push(manifest.path);
    for (const { path, text, mode } of files) {
      const currentFile = current?.files.find((file) => file.path === path);
      if (currentFile?.text !== withSecrets(text, secrets.entries) || currentFile.mode !== mode)
        changed.push(path);
    }
    if (changed.length > 0) {
      const what = `the static pod ${pod.name}, because ${changed.join(" and ")} will have the form that all control planes share`;
      findings.about(host.name)("restart", what);
    }
  }
  const report = findings.about();
  const text = [pod.manifest, ...pod.files.map((file) => file.text)].join("\n");
  report(
    "note",
    `the static pod ${pod.name} and its files are in the setting staticPods, so change them there from now on`,
  );
  const withoutDefault = placeholderNamesIn(text, "values").filter(
    (name) => pod.values?.[name] === undefined,
  );
  if (withoutDefault.length > 0)
    report(
      "note",
      `a new control plane needs staticPodValues in its entry: ${withoutDefault.join(", ")}`,
    );
  // The last note is about hosts' addresses that no placeholder has replaced. They are searched as whole words in the pod's JSON, where an
  // escaped line break (`\n`) would join its "n" to the next word. So each `\n` becomes a space.
  const allText = JSON.stringify([pod, ...values.ofHosts.values()]).replaceAll("\\n", " ");
  const hardCodedHosts = hosts.filter(({ address }) => wordPattern(address).test(allText));
  if (hardCodedHosts.length > 0) {
    report(
      "note",
      `staticPods has the addresses of ${hardCodedHosts.map(({ name }) => name).join(", ")} as plain text, which does not follow new or removed control planes`,
      "put placeholders there (kubeadm-ha/docs/configure/load-balancers.md#static-pods-of-your-own)",
    );
  }
}
