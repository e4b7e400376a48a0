// Renders the user's `staticPods` for each control plane node, and reads images, ports and paths out of their manifests.
// Manifests and files can have placeholders: `{{host.address}}` is the node's address, `{{values.NAME}}` a value from the stack file,
// and `{{secret.NAME}}` an entry of `secretFiles`. A line with `{{each.name}}` is repeated for every control plane node, and a line with
// `{{peer.name}}` for every other control plane node.
import { isTree, valueAt, type Tree } from "../common/tree";
import { loadYaml } from "../common/yaml";
import type { ControlPlaneSpec, HostAddress, Spec } from "../schema/spec";
import type { StaticPodSpec } from "../schema/staticPods";

/** Where the kubelet looks for static pods. */
export const manifestsDirectory = "/etc/kubernetes/manifests";

/** Matches a placeholder, even with a wrong name. Other text in double braces, such as a Go template, stays as it is. */
export const placeholders = /\{\{ *(host|each|peer|values|secret)\.([^{}\s]*) *\}\}/g;

/** A control plane node, with only the fields that its static pods depend on. `staticPodValues` overrides a pod's `values` on that node. */
export type PodHost = HostAddress & Pick<ControlPlaneSpec, "staticPodValues">;

/** A file of a static pod on one host. Its text still has the placeholders of secrets. */
export interface PodFile {
  readonly path: string;
  readonly text: string;
  readonly mode: string;
}

/** A static pod as it is rendered for one host. `virtualIp` is an address that the pod moves between the control plane nodes. */
export interface HostPod extends Pick<StaticPodSpec, "name" | "virtualIp"> {
  readonly manifest: PodFile;
  readonly files: readonly PodFile[];
}

/** The path of a static pod's manifest. */
export function manifestPathOf(name: string): string {
  return `${manifestsDirectory}/${name}${/\.(ya?ml|json)$/.test(name) ? "" : ".yaml"}`;
}

/** A static pod's file must be below one of `usualPlaces`. `reservedPlaces` are excepted: the system, kubeadm or kubeadm-ha owns them. */
const usualPlaces = /^\/(etc|opt|srv|usr\/local|home|root)\/./;
const reservedPlaces = new RegExp(
  "^/(etc/(hosts|hostname|resolv\\.conf|localtime|timezone|machine-id|os-release|fstab|passwd|group|shadow|sudoers(\\.d)?|" +
    "ssh|ssl/certs|pki|ca-certificates|apt|systemd|containerd|cni|default/kubelet|" +
    "kubernetes/(manifests|files|pki|(admin|super-admin|kubelet|controller-manager|scheduler)\\.conf))|" +
    "opt/cni|usr/local/(lib/kubeadm-ha|share/ca-certificates)|(root|home/[^/]+)/\\.(ssh|kube))(/|$)",
);

/** Whether a static pod's file can have this path. */
export function isPodFilePath(path: string): boolean {
  return usualPlaces.test(path) && !reservedPlaces.test(path);
}

/** Fills the placeholders of one kind, such as `host`. Other kinds stay, and so does a name for which `valueOf` has no text. */
function fillPlaceholders(text: string, kind: string, valueOf: (name: string) => unknown): string {
  return text.replace(placeholders, (whole, foundKind: string, name: string) => {
    const value = foundKind === kind ? valueOf(name) : undefined;
    return typeof value === "string" ? value : whole;
  });
}

/** The names in a text's placeholders of one kind. For the kind `secret`, "{{secret.token}}" gives `token`. */
export function placeholderNamesIn(text: string, kind: string): string[] {
  return [...text.matchAll(placeholders)].flatMap(([, foundKind, name = ""]) =>
    foundKind === kind ? name : [],
  );
}

/**
 * Fills a text's placeholders for one control plane node. Placeholders of secrets stay, and so do placeholders without a value.
 *
 * Repeated lines are sorted by the nodes' names, so that another order in the stack file restarts nothing.
 */
export function podTextFor(
  text: string,
  values: StaticPodSpec["values"],
  host: PodHost,
  controlPlanes: readonly HostAddress[],
): string {
  const hostValues = new Map(Object.entries({ ...values, ...host.staticPodValues }));
  const fillHost = (line: string, kind: string, { name, address }: HostAddress): string =>
    fillPlaceholders(line, kind, (key) => ({ name, address })[key]);
  const sortedNodes = controlPlanes.toSorted((a, b) =>
    a.name.localeCompare(b.name, "en", { numeric: true }),
  );
  const peers = sortedNodes.filter(({ name }) => name !== host.name);
  const repeatLine = (line: string): string[] => {
    const hasKind = (kind: string): boolean => placeholderNamesIn(line, kind).length > 0;
    if (hasKind("each")) return sortedNodes.map((node) => fillHost(line, "each", node));
    if (hasKind("peer")) return peers.map((node) => fillHost(line, "peer", node));
    return [line];
  };
  // `values` are filled first, so that a value may itself contain the other placeholders.
  const withValues = fillPlaceholders(text, "values", (name) => hostValues.get(name));
  const lines = withValues.split("\n").flatMap(repeatLine);
  return fillHost(lines.join("\n"), "host", host);
}

/** Fills a text's `{{secret.NAME}}` placeholders from `secretFiles`. */
export function withSecrets(text: string, secrets: Readonly<Record<string, string>>): string {
  return fillPlaceholders(text, "secret", (name) => secrets[name]);
}

/** Renders a static pod for one control plane node. */
export function podFor(
  pod: StaticPodSpec,
  host: PodHost,
  controlPlanes: readonly HostAddress[],
): HostPod {
  // Unless a mode is given, only root can read a file with a secret.
  const fileOf = (path: string, template: string, mode?: string): PodFile => {
    const text = podTextFor(template, pod.values, host, controlPlanes);
    const hasSecret = placeholderNamesIn(text, "secret").length > 0;
    return { path, text, mode: mode ?? (hasSecret ? "0600" : "0644") };
  };
  return {
    name: pod.name,
    virtualIp: pod.virtualIp,
    manifest: fileOf(manifestPathOf(pod.name), pod.manifest, "0600"),
    files: pod.files.map(({ path, text, mode }) => fileOf(path, text, mode)),
  };
}

/** The static pods of a control plane node. Any other host has none. */
export function staticPodsOf(
  { staticPods = [], controlPlanes }: Pick<Spec, "staticPods" | "controlPlanes">,
  { name }: Pick<HostAddress, "name">,
): HostPod[] {
  const host = controlPlanes.find((node) => node.name === name);
  return host === undefined ? [] : staticPods.map((pod) => podFor(pod, host, controlPlanes));
}

/** The static pods of all control plane nodes. */
export function allPodsOf(spec: Pick<Spec, "staticPods" | "controlPlanes">): HostPod[] {
  return spec.controlPlanes.flatMap((host) => staticPodsOf(spec, host));
}

/** Parses a manifest, with the word SECRET in place of each secret. @throws YAMLException */
export function parsePodManifest(manifest: string): unknown {
  // With `json: true`, the parser accepts a duplicate key, as the kubelet does.
  return loadYaml(
    fillPlaceholders(manifest, "secret", () => "SECRET"),
    { json: true },
  );
}

/** The objects in a list of a Pod's `spec`, such as `containers`. */
export function podListIn(pod: unknown, list: string): Tree[] {
  return [valueAt(pod, `spec.${list}`)].flat().filter(isTree);
}

/** The paths that a Pod mounts from its host. */
export function hostPathsIn(pod: unknown): string[] {
  return podListIn(pod, "volumes")
    .map((volume) => valueAt(volume, "hostPath.path"))
    .filter((path) => typeof path === "string");
}

/** A Pod's `namespace/name`, as its manifest has them. */
export function fullPodNameOf(pod: unknown): string {
  const namespace = valueAt(pod, "metadata.namespace");
  const name = valueAt(pod, "metadata.name");
  return `${typeof namespace === "string" && namespace !== "" ? namespace : "default"}/${String(name)}`;
}

/** The images that these pods pull, under the full names that containerd gives them. */
export function staticPodImagesOf(pods: readonly HostPod[]): string[] {
  const images = pods
    .map(({ manifest }) => parsePodManifest(manifest.text))
    .flatMap((pod) => [...podListIn(pod, "initContainers"), ...podListIn(pod, "containers")])
    .filter(({ imagePullPolicy }) => imagePullPolicy !== "Never")
    .map(({ image }) => fullImageName(String(image)));
  return [...new Set(images)];
}

/** Completes `[REGISTRY/]PATH[:TAG][@DIGEST]`: for example, `nginx` becomes `docker.io/library/nginx:latest`. */
function fullImageName(image: string): string {
  // The first part is a registry only if it has a dot or a port, or is `localhost`.
  const [, registry = "docker.io", path = "", tag = ":latest", digest] =
    /^(?:(localhost|[^/]*[.:][^/]*)\/)?([^:@]*)(:[^@]*)?(@.*)?$/.exec(image) ?? [];
  const library = registry === "docker.io" && !path.includes("/") ? "library/" : "";
  // A digest replaces the tag.
  return `${registry}/${library}${path}${digest ?? tag}`;
}

/** The TCP ports that these pods declare on their host: each `hostPort`, or each `containerPort` of a pod in the host's network. */
export function staticPodPortsOf(pods: readonly HostPod[]): number[] {
  const hostPorts = pods
    .map(({ manifest }) => parsePodManifest(manifest.text))
    .flatMap((pod) => {
      const key = valueAt(pod, "spec.hostNetwork") === true ? "containerPort" : "hostPort";
      return podListIn(pod, "containers")
        .flatMap(({ ports }) => [ports].flat().filter(isTree))
        .filter(({ protocol = "TCP" }) => protocol === "TCP")
        .map((port) => port[key]);
    })
    .filter((port) => typeof port === "number");
  return [...new Set(hostPorts)];
}
