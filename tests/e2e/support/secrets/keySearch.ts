import { readFileSync } from "node:fs";

import { pulumi } from "../../../../lab/pulumi";
import { readStack } from "../../../../lab/stack";
import type { Suite } from "../suite/suite";
import { canaries } from "./canary";
import { findsOf, keyFilesOf, scanHosts, type Allowed, type Find } from "./hostScan";
import type { Secrets } from "./secretScan";

/** Files on hosts that may contain keys. */
export const allowed: readonly Allowed[] = [
  { path: /^\/var\/lib\/kubeadm-ha\/(pki\/.+\.key|admin\.conf)$/, owner: "root" },
  { path: /^\/etc\/kubernetes\/(pki\/.+\.key|[a-z-]+\.conf)$/, owner: "root" },
  { path: /^\/var\/lib\/kubelet\/pki\/kubelet(-(client|server)-.+\.pem|\.key)$/, owner: "root" },
  { path: /^\/etc\/etcd\/pki\/(server|peer)\.key$/, owner: "etcd" },
  { path: /^\/etc\/etcd\/pki\/client\.key$/, owner: "root" },
  { path: /^\/home\/admin\/\.kube\/config$/, owner: "admin" },
];

/** The name of the key with which Pulumi logs in. */
export const sshKey = "the SSH key";

/** The name of the keys in the workers' join credentials, which the step of this name prints. */
export const joinKey = "join-credentials stdout";

/** The finds as sorted text: host, place, mode and owner. */
export function places(finds: readonly Find[]): readonly string[] {
  return finds
    .map(({ host, place, mode, owner }) => `${host} ${place} ${mode} ${owner}`.trim())
    .sort();
}

/** Finds the keys of a stack, and searches for them on its hosts. */
export interface KeySearch {
  /**
   * Adds all existing keys: the SSH key, the stack's keys by the short names of their resources, and those that kubeadm and the
   * kubelets have created, by host and file.
   *
   * @returns the stack's export with plain-text secrets.
   */
  readonly learn: (secrets: Secrets) => Promise<string>;
  /** Searches all hosts for the secrets and for the canaries. */
  readonly look: (secrets: Secrets) => Promise<readonly Find[]>;
  /** The hosts on which a secret was found. */
  readonly holders: (finds: readonly Find[], name: string) => readonly string[];
}

/** The search on the hosts of a stack. */
export function keySearch(suite: Suite, hosts: readonly string[]): KeySearch {
  return {
    learn: async (secrets) => {
      secrets.addKeysIn(readFileSync(readStack(suite.lab).privateKeyFile, "utf8"), sshKey);
      const { stdout } = await pulumi(suite.lab, ["stack", "export", "--show-secrets"]);
      secrets.addExport(stdout);
      for (const host of hosts) {
        for (const [file, text] of await keyFilesOf(suite, host)) {
          secrets.addKeysIn(text, `${host} ${file}`);
        }
      }
      return stdout;
    },
    look: (secrets) => scanHosts(suite, hosts, [...secrets.all, ...canaries]),
    holders: (finds, name) => {
      const found = findsOf(finds, [name]).map(({ host }) => host);
      return hosts.filter((host) => found.includes(host));
    },
  };
}
