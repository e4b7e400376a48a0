// The entry point of `kubeadm-ha init --from FILE`. It recognizes the file's format, reads its hosts, and corrects roles with which a
// cluster could not work. Each correction adds a line to the list of what was not imported as it stood.
import { Failure } from "../../../../config/common/failure";
import { isTree, type Tree } from "../../../../config/common/tree";
import { parseYamlDocuments, readUsersFile } from "../../../shared/setup/usersFile";
import type { HostList } from "./hostList";
import { iniInventory } from "./iniInventory";
import { k0sctlHosts } from "./k0sctl";
import { kubeOneHosts } from "./kubeOne";
import { kubesprayHosts } from "./kubespray";
import { yamlInventory } from "./yamlInventory";

/**
 * Reads the hosts from a kubespray inventory, a k0sctl.yaml or a KubeOne manifest. The content says which it is.
 *
 * @throws Failure
 */
export function importHosts(file: string): HostList {
  const list = parseHostList(readUsersFile(file), file);
  return { ...list, ...withUsableRoles(list, file) };
}

function withUsableRoles({ hosts, notImported }: HostList, file: string): HostList {
  const count = hosts.filter(({ role }) => role === "control-plane").length;
  if (count === 0) throw new Failure(`${file} has no control plane`);
  // With dedicated etcd hosts, the number of control plane nodes need not be odd.
  if (count % 2 === 0 && !hosts.some(({ role }) => role === "etcd")) {
    return withOddControlPlanes({ hosts, notImported }, count);
  }
  // Without a worker, pods would have no node.
  const hasNodeForPods = hosts.some(
    ({ role, schedulable }) => role === "worker" || schedulable === true,
  );
  if (hasNodeForPods) return { hosts, notImported };
  return {
    hosts: hosts.map((host) => ({ ...host, schedulable: host.role === "control-plane" })),
    notImported: [
      ...notImported,
      "the control planes' taints: there is no worker, so they will run your pods",
    ],
  };
}

/**
 * Makes the number of control plane nodes odd, because each has an etcd member. With two, as is common in kubespray's inventories, a
 * worker is promoted if there is one. Otherwise the last control plane node becomes a worker.
 */
function withOddControlPlanes({ hosts, notImported }: HostList, count: number): HostList {
  const firstWorker = hosts.find(({ role }) => role === "worker");
  const lastControlPlane = hosts.findLast(({ role }) => role === "control-plane");
  const isPromoted = count === 2 && firstWorker !== undefined;
  const changed = isPromoted ? firstWorker : lastControlPlane;
  const role = isPromoted ? "control-plane" : "worker";
  const name = changed?.name ?? changed?.target.host ?? "";
  return {
    hosts: hosts.map((host) =>
      // A promoted worker keeps running the users' pods.
      host === changed ? { ...host, role, schedulable: isPromoted } : host,
    ),
    notImported: [
      ...notImported,
      `the role of ${name}: etcd needs an odd number of control planes, so it will ${isPromoted ? "also be one" : "be a worker"}`,
    ],
  };
}

function parseHostList(text: string, file: string): HostList {
  if (text.startsWith("$ANSIBLE_VAULT")) {
    throw new Failure(`${file} is encrypted`, "use what `ansible-vault view` prints");
  }
  // Without a telling extension, the first line that is no comment decides: YAML begins with `---`, `%YAML`, `{` or `KEY:`.
  const first = /^[ \t]*([^\s#;].*)/m.exec(text)?.[1] ?? "";
  const isYaml =
    /\.(ya?ml|json)$/i.test(file) || /^(---|%YAML|\{|["']?[\w-]+["']?\s*:(\s|$))/.test(first);
  if (!isYaml) return kubesprayHosts(iniInventory(text, file), file);
  const documents = parseYamlDocuments(text, file).filter(isTree);
  const list = hostsInDocuments(documents, file);
  return documents.length > 1
    ? { ...list, notImported: [...list.notImported, "its other YAML documents"] }
    : list;
}

/** Reads the first document that is k0sctl's or KubeOne's. Without one, the first document is taken for an inventory. */
function hostsInDocuments(documents: readonly Tree[], file: string): HostList {
  for (const document of documents) {
    const { apiVersion } = document;
    if (typeof apiVersion !== "string") continue;
    if (apiVersion.startsWith("k0sctl.")) return k0sctlHosts(document, file);
    if (apiVersion.startsWith("kubeone.")) return kubeOneHosts(document, file);
  }
  const [first = {}] = documents;
  if ("apiVersion" in first) {
    throw new Failure(`${file} is not a kubespray inventory, a k0sctl.yaml or a KubeOne manifest`);
  }
  return kubesprayHosts(yamlInventory(first, file), file);
}
