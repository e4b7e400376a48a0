import { Document, isMap, isScalar } from "yaml";

import type { Tree } from "../../components/text/merge";
import { stackFileOf } from "../../config/sources/stackFile";
import {
  InvalidStackFile,
  resolveSettings,
  type StackSettings,
} from "../../config/sources/stackSettings";
import { parseStackText } from "../../config/sources/stackText";
import { Failure } from "../failure";

/** What stands above a setting, by its path. */
const comments: Readonly<Record<string, string>> = {
  "kubernetes.version": "A new value upgrades the cluster, one minor version at a time.",
  "kubernetes.kubeletServingCertificates":
    "The cluster's CA signs the kubelets' certificates, so that their clients can verify them.",
  ssh: "How Pulumi logs in, as root or with passwordless sudo. It does not read ~/.ssh/config.",
  "ssh.bastion": "The jump host.",
  loadBalancer: "How clients and nodes reach the API. Its address and port cannot change later.",
  "loadBalancer.onControlPlanes": "The API servers use port 6443 on the same machines.",
  "loadBalancer.virtualIp": "If the machine that has this address fails, it moves to another one.",
  "loadBalancer.endpoint":
    "It forwards TCP to port 6443 of the control planes: docs/load-balancers.md.",
  controlPlanes:
    "`address` is the one that the other hosts use. `hostKey` pins the machine: change it after a reinstallation.\n" +
    "With `schedulable`, your pods run there too; kubernetes.kubelet.systemReserved keeps them from starving etcd.",
  workers: "Add or delete an entry, and run `pulumi up`.",
  network:
    "These networks cannot change later. They must not hide any that the hosts or pods have to reach.",
  "network.cni": "The pod network: docs/pod-networks.md.",
};

/**
 * The text of a new stack file, with comments.
 *
 * @param docs the folder of kubeadm-ha's manual, relative to the project.
 */
export function stackText(settings: Tree, docs: string): string {
  // Pulumi reads words such as `no` and numbers such as `1_000` as YAML 1.1 does.
  const options = { compat: "yaml-1.1", aliasDuplicateObjects: false };
  const document = new Document({ config: settings }, options);
  const annotate = (node: unknown, prefix: string): void => {
    if (!isMap(node)) return;
    for (const [i, { key, value }] of node.items.entries()) {
      if (!isScalar(key)) continue;
      const path = `${prefix}${String(key.value)}`;
      const comment = Object.hasOwn(comments, path) ? comments[path] : undefined;
      key.commentBefore = comment?.replace(/^/gm, " ").replace("docs/", `${docs}/`) ?? null;
      key.spaceBefore = prefix === "" && i > 0;
      annotate(value, `${path}.`);
    }
  };
  annotate(document.get("config"), "");
  return (
    `# yaml-language-server: $schema=${docs}/stack-file.schema.json\n` +
    `# \`pulumi up\` applies this file. ${docs}/configuration.md describes every setting.\n` +
    document.toString({ lineWidth: 0 })
  );
}

/**
 * Validates the text of a stack file as `pulumi up` will.
 *
 * @throws Failure with all problems.
 */
export function validated(text: string, fileName: string, stack: string): StackSettings {
  const parsed = parseStackText(text, "kubeadm-ha");
  const texts = Object.entries(parsed?.config ?? {}).map(
    ([key, value]) => [key, typeof value === "string" ? value : JSON.stringify(value)] as const,
  );
  const file = { fileName, defaultName: stack, encryptedKeys: [], text: parsed };
  try {
    return resolveSettings(stackFileOf(file, Object.fromEntries(texts)));
  } catch (error) {
    if (!(error instanceof InvalidStackFile)) throw error;
    throw new Failure(
      `the new ${error.message}\n  fix: run init again with other options; --set PATH=VALUE changes any setting. Add settings that need a secret afterwards`,
    );
  }
}
