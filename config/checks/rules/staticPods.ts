// Validation rules for the user's `staticPods`. The pods are checked once for each control plane node, after `podFor` has filled in all
// placeholders but the secrets for that node.
import { YAMLException } from "js-yaml";

import type { Problem } from "../../common/problem";
import { setSecretCommand } from "../../common/setSecret";
import { valueAt } from "../../common/tree";
import { staticPods as kubeadmStaticPods } from "../../facts/ownSettings";
import {
  fullPodNameOf,
  hostPathsIn,
  isPodFilePath,
  podListIn,
  manifestPathOf,
  parsePodManifest,
  placeholders,
  placeholderNamesIn,
  podFor,
  type HostPod,
  type PodHost,
} from "../../facts/staticPods";
import { loadBalancerOnControlPlanes, managedLoadBalancerOf } from "../../facts/topology";
import type { StaticPodSpec } from "../../schema/staticPods";
import type { Settings } from "./rule";

type StaticPodSettings = Settings<"staticPods" | "hosts" | "loadBalancer">;

/** The files that our own load balancer writes. With `loadBalancer.onControlPlanes`, they are on the same hosts as the user's pods. */
const loadBalancerConfigPath =
  /^\/etc\/(haproxy\/haproxy\.cfg|nginx\/nginx\.conf|keepalived\/keepalived\.conf)$/;

/** Whether a name belongs to one of kubeadm's static pods, such as `etcd`, or has kubeadm-ha's prefix. */
function isReserved(name: string): boolean {
  return Object.hasOwn(kubeadmStaticPods, name) || name.startsWith("kubeadm-ha-");
}

/** Returns the control plane nodes that are not lost (`gone`), each with the path of its entry, such as `controlPlanes[0]`. */
function controlPlanesIn({ hosts }: Settings<"hosts">): (PodHost & { readonly path: string })[] {
  return hosts
    .filter(({ role, host }) => role === "control-plane" && !host.gone)
    .map(({ host, path }) => ({ ...host, path }));
}

/** The texts of the pod `staticPods[i]`, each with the path of its setting. */
function textsOf(
  { manifest, files }: HostPod,
  i: number,
): (readonly [path: string, text: string])[] {
  return [
    [`staticPods[${i}].manifest`, manifest.text],
    ...files.map(({ text }, j) => [`staticPods[${i}].files[${j}].text`, text] as const),
  ];
}

/** Most problems are found once for each control plane node, and are reported once. */
function withoutDuplicates(problems: readonly Problem[]): Problem[] {
  return [
    ...new Map(problems.map((problem) => [`${problem.path} ${problem.message}`, problem])).values(),
  ];
}

/** Checks that every control plane node gets valid Pods, whose names and files belong to nothing else. */
export function staticPodProblems(settings: StaticPodSettings): Problem[] {
  const { staticPods = [] } = settings;
  const hosts = controlPlanesIn(settings);
  return withoutDuplicates([
    ...staticPods.flatMap((pod, i) => ownershipProblems(settings, pod, i)),
    ...hosts.flatMap((host) => {
      const pods = staticPods.map((pod) => podFor(pod, host, hosts));
      const placeholderErrors = pods
        .flatMap(textsOf)
        .flatMap(([path, text]) => placeholderProblems(host, path, text));
      return [
        ...unusedValueProblems(staticPods, host),
        // A manifest with an unfilled placeholder is not parsed, because it is not yet the text that the node would get.
        ...(placeholderErrors.length > 0 ? placeholderErrors : manifestProblems(pods)),
      ];
    }),
  ]);
}

/** Checks that the secrets which static pods name exist. @param names the names of the entries of `secretFiles`. */
export function staticPodSecretProblems(
  { staticPods = [], hosts = [] }: Partial<Settings>,
  names: readonly string[],
): Problem[] {
  const controlPlanes = controlPlanesIn({ hosts });
  const texts = controlPlanes.flatMap((host) =>
    staticPods.flatMap((pod, i) => textsOf(podFor(pod, host, controlPlanes), i)),
  );
  return withoutDuplicates(
    texts.flatMap(([path, text]) =>
      placeholderNamesIn(text, "secret")
        .filter((name) => !names.includes(name))
        .map((name) => ({
          path,
          message: `there is no secret for {{secret.${name}}}; add it with ${setSecretCommand(`secretFiles ${name} < FILE`)}`,
        })),
    ),
  );
}

/** Checks that the name, virtual IP and files of `staticPods[i]` are not taken by another pod, a host, the load balancer or the system. */
function ownershipProblems(settings: StaticPodSettings, pod: StaticPodSpec, i: number): Problem[] {
  const { staticPods = [] } = settings;
  const problems: Problem[] = [];
  const add = (key: string, message: string): void =>
    void problems.push({ path: `staticPods[${i}].${key}`, message });

  // Names are compared by the manifest files that they lead to, because a name may be written with or without a file extension.
  const firstWithName = staticPods.findIndex(
    ({ name }) => manifestPathOf(name) === manifestPathOf(pod.name),
  );
  if (firstWithName < i)
    add("name", `is already the name of staticPods[${firstWithName}]; choose another one`);
  if (isReserved(pod.name.replace(/\.(ya?ml|json)$/, "")))
    add("name", "is the name of one of the cluster's own static pods; choose another one");

  const owner = pod.virtualIp === undefined ? undefined : ownerOfAddress(pod.virtualIp, settings);
  if (owner !== undefined)
    add("virtualIp", `is already the address of ${owner}; choose a free address`);

  // Several pods may share a file, if all give it the same text and mode.
  const files = staticPods.flatMap((entry) => entry.files);
  for (const [j, { path, text, mode }] of pod.files.entries()) {
    const firstAtPath = files.find((other) => other.path === path);
    if (!isPodFilePath(path)) {
      add(
        `files[${j}].path`,
        "must be below /etc, /opt, /srv, /usr/local, /home or /root, and no file of the system or of Kubernetes; choose another path",
      );
    } else if (loadBalancerConfigPath.test(path) && loadBalancerOnControlPlanes(settings)) {
      add(`files[${j}].path`, "is a file of loadBalancer.onControlPlanes; choose another path");
    } else if (firstAtPath?.text !== text || firstAtPath.mode !== mode) {
      add(`files[${j}].path`, "is already the path of another file; choose another one");
    }
  }
  return problems;
}

/** Returns the path of the setting that already uses an address. */
function ownerOfAddress(address: string, settings: StaticPodSettings): string | undefined {
  const entry = settings.hosts.find(({ host }) => host.address === address);
  if (entry !== undefined) return entry.path;
  return managedLoadBalancerOf(settings)?.virtualIp === address
    ? "loadBalancer.virtualIp"
    : undefined;
}

/** Reports the placeholders that are left in a filled text. Secrets are filled later, and {@link staticPodSecretProblems} checks them. */
function placeholderProblems(
  host: PodHost & { readonly path: string },
  path: string,
  text: string,
): Problem[] {
  return [...text.matchAll(placeholders)].flatMap(([placeholder, kind, name = ""]) => {
    if (kind === "secret") return [];
    const message =
      kind === "values"
        ? `${placeholder} has no value for ${host.name}; set ${host.path}.staticPodValues.${name}, or ${name} in this pod's \`values\``
        : `${placeholder} is not known; host, each and peer have a name and an address, and a line can have only one of each and peer`;
    return [{ path, message }];
  });
}

/** Refuses a node's value that no pod uses. With a misspelled name, the node would silently get the pod's default value. */
function unusedValueProblems(
  pods: readonly StaticPodSpec[],
  { path, staticPodValues = {} }: PodHost & { readonly path: string },
): Problem[] {
  const used = pods
    .flatMap(({ manifest, files }) => [manifest, ...files.map(({ text }) => text)])
    .flatMap((text) => placeholderNamesIn(text, "values"));
  return Object.keys(staticPodValues)
    .filter((name) => !used.includes(name))
    .map((name) => ({
      path: `${path}.staticPodValues.${name}`,
      message: `no text in staticPods has {{values.${name}}}; correct the name, or remove it`,
    }));
}

/** Checks the manifests of one node: each must be a valid Pod, and no two may have the same namespace and name. */
function manifestProblems(pods: readonly HostPod[]): Problem[] {
  const names: string[] = [];
  return pods.flatMap(({ manifest }, i) => {
    const path = `staticPods[${i}].manifest`;
    try {
      const pod = parsePodManifest(manifest.text);
      const isDuplicate = names.includes(fullPodNameOf(pod));
      names.push(fullPodNameOf(pod));
      const duplicateMessage = `another entry has the pod ${fullPodNameOf(pod)}, too; rename one`;
      const message = staticPodFaultOf(pod) ?? (isDuplicate ? duplicateMessage : undefined);
      return message === undefined ? [] : [{ path, message }];
    } catch (error) {
      if (!(error instanceof YAMLException)) throw error;
      return [{ path, message: `is not one valid YAML document: ${error.reason}` }];
    }
  });
}

/** What keeps an object from being one of the user's static pods; `undefined` if nothing does. */
export function staticPodFaultOf(pod: unknown): string | undefined {
  const isName = (name: unknown): name is string =>
    typeof name === "string" && /^[a-z0-9][a-z0-9.-]*$/.test(name);
  const name = valueAt(pod, "metadata.name");
  if (valueAt(pod, "apiVersion") !== "v1" || valueAt(pod, "kind") !== "Pod")
    return "must have apiVersion: v1 and kind: Pod";
  if (!isName(name) || !fullPodNameOf(pod).split("/").every(isName))
    return "must have a metadata.name, and it and the namespace must be DNS names in lowercase";
  if (isReserved(name)) return `${name} is one of the cluster's own static pods; rename the pod`;
  const containers = podListIn(pod, "containers");
  const isComplete = [...containers, ...podListIn(pod, "initContainers")].every(
    (container) =>
      isName(container["name"]) &&
      typeof container["image"] === "string" &&
      /^\w[\w.:/@-]*$/.test(container["image"]),
  );
  if (containers.length === 0 || !isComplete)
    return "must have spec.containers, each with a valid name and image";
  return hostPathsIn(pod).includes("/etc/kubernetes/super-admin.conf")
    ? "mounts super-admin.conf, which only the first control plane has; mount /etc/kubernetes/admin.conf, which also works while the cluster is created"
    : undefined;
}
