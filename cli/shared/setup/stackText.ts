// Renders the commented stack file that commands such as `kubeadm-ha init` write.
import { Document, isMap, isScalar } from "yaml";

import type { Tree } from "../../../config/common/tree";
import { stackFileOf, type StackFile } from "../../../config/sources/stackFile";
import { parseStackText } from "../../../config/sources/stackText";
import type { NewStack } from "./newStack";
import type { Secrets } from "./secrets";

/** The comment above each setting, by the setting's path. */
type Comments = Readonly<Record<string, string>>;

const subnetComment =
  "This cannot change later. It must not hide a network that the hosts or pods have to reach.";

const usualComments: Comments = {
  profile: "The CIS benchmark. Pods must not run as root: docs/configure/hardening.md.",
  protect: "`pulumi destroy` fails until you remove this, and run `pulumi up`.",
  failover:
    "When a machine dies, its pods are replaced within a minute: docs/configure/failover.md.",
  "kubernetes.version": "A new value upgrades the cluster, one minor version at a time.",
  "containerd.package": "Kubernetes needs containerd 2 from 1.39 on: docs/configure/containerd.md.",
  ssh: "How Pulumi logs in, as root or with passwordless sudo. It does not read ~/.ssh/config.",
  "ssh.bastion": "The jump host.",
  loadBalancer:
    "How clients and nodes reach the API. To change it later: docs/operate/endpoint.md.",
  "loadBalancer.onControlPlanes": "The API servers use port 6443 on the same machines.",
  "loadBalancer.virtualIp": "If the machine that has this address fails, it moves to another one.",
  "loadBalancer.endpoint":
    "It forwards TCP to port 6443 of the control planes: docs/configure/load-balancers.md.",
  controlPlanes:
    "`address` is the one that the other hosts use. `hostKey` pins the machine: change it after a reinstallation.\n" +
    "With `schedulable`, your pods run there too.",
  workers: "Add or delete an entry, and run `pulumi up`.",
  "network.podSubnet": subnetComment,
  "network.serviceSubnet": subnetComment,
  "network.ipv6": "Dual stack: docs/configure/pod-networks.md#dual-stack.",
  "network.cni": "The pod network: docs/configure/pod-networks.md.",
  firewall: "Who reaches etcd, the kubelets and the pod network: docs/configure/firewall.md.",
  ingress: "Traefik, behind the ports 80 and 443: docs/start/first-application.md.",
  localStorage: "The default StorageClass. Its volumes are lost with their nodes.",
};

/**
 * The text of a new stack file, with comments.
 *
 * @param docs the directory of kubeadm-ha's manual, relative to the project.
 * @param extraComments are added to the usual comments, or replace them.
 */
export function stackText(settings: Tree, docs: string, extraComments: Comments = {}): string {
  const comments = { ...usualComments, ...extraComments };
  // Pulumi reads words such as `no` and numbers such as `1_000` as YAML 1.1 does, so `compat` puts such texts into quotes.
  const options = { compat: "yaml-1.1", aliasDuplicateObjects: false };
  const document = new Document({ config: settings }, options);
  // Puts the comments above the keys of a map, and of all maps inside it. `prefix` is the map's path with a dot, and empty at the top.
  const annotate = (node: unknown, prefix: string): void => {
    if (!isMap(node)) return;
    for (const [i, { key, value }] of node.items.entries()) {
      if (!isScalar(key)) continue;
      const path = `${prefix}${String(key.value)}`;
      const comment = Object.hasOwn(comments, path) ? comments[path] : undefined;
      // Each line gets a space after its `#`, and `docs/` becomes the path at which the user finds the manual.
      key.commentBefore = comment?.replace(/^/gm, " ").replace("docs/", `${docs}/`) ?? null;
      // An empty line separates the top-level sections.
      key.spaceBefore = prefix === "" && i > 0;
      annotate(value, `${path}.`);
    }
  };
  annotate(document.get("config"), "");
  return (
    `# yaml-language-server: $schema=${docs}/stack-file.schema.json\n` +
    `# \`pulumi up\` applies this file. ${docs}/reference/configuration.md describes every setting.\n` +
    document.toString({ lineWidth: 0 })
  );
}

/**
 * Returns the stack file that a text would become, as the program would get it from Pulumi. So the text can be validated before it is
 * written.
 *
 * @param secrets the secret settings, which are not in the text.
 */
export function plannedStackFile(
  yamlText: string,
  { fileName, name }: Pick<NewStack, "fileName" | "name">,
  secrets: Secrets = {},
): StackFile {
  const projectName = "kubeadm-ha";
  const parsed = parseStackText(yamlText, projectName);
  // Pulumi passes every setting to the program as a string, and a list or a map as JSON.
  const passedValues = Object.entries({ ...parsed?.config, ...secrets }).map(
    ([key, value]) => [key, typeof value === "string" ? value : JSON.stringify(value)] as const,
  );
  // Messages about problems get no line numbers, because the file does not exist yet.
  const withoutLineNumbers = parsed && { ...parsed, lines: [] };
  const file = {
    fileName,
    defaultName: name,
    encryptedKeys: Object.keys(secrets),
    text: withoutLineNumbers,
  };
  return stackFileOf(file, Object.fromEntries(passedValues));
}
