// The entry point of `kubeadm-ha init --from FILE`. It recognizes the file's format, reads its hosts, and corrects roles with which a
// cluster could not work. Each correction adds a line to `notImported`, the list that tells the user what was left out or changed.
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
 * @throws Failure if the file cannot be read, has none of these formats, or has no control plane node.
 */
export function importHosts(file: string): HostList {
  const list = parseHostList(readUsersFile(file), file);
  return { ...list, ...withUsableRoles(list, file) };
}

function withUsableRoles({ hosts, notImported }: HostList, file: string): HostList {
  const controlPlaneCount = hosts.filter(({ role }) => role === "control-plane").length;
  if (controlPlaneCount === 0) throw new Failure(`${file} has no control plane`);
  // With dedicated etcd hosts, the number of control plane nodes need not be odd.
  if (controlPlaneCount % 2 === 0 && !hosts.some(({ role }) => role === "etcd")) {
    // The check below for a node that runs pods is not needed then: the host whose role changes is a worker or schedulable afterwards.
    return withOddControlPlanes({ hosts, notImported }, controlPlaneCount);
  }
  // Pods need a worker, or a control plane node that is `schedulable`. If there is neither, all control plane nodes become schedulable.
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
function withOddControlPlanes(
  { hosts, notImported }: HostList,
  controlPlaneCount: number,
): HostList {
  const firstWorker = hosts.find(({ role }) => role === "worker");
  const lastControlPlane = hosts.findLast(({ role }) => role === "control-plane");
  const isPromoted = controlPlaneCount === 2 && firstWorker !== undefined;
  const changedHost = isPromoted ? firstWorker : lastControlPlane;
  const role = isPromoted ? "control-plane" : "worker";
  const name = changedHost?.name ?? changedHost?.target.host ?? "";
  return {
    hosts: hosts.map((host) =>
      // A promoted worker keeps running the users' pods.
      host === changedHost ? { ...host, role, schedulable: isPromoted } : host,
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
  // The file is YAML if its extension says so, or if the first line that is no comment begins with `---`, `%YAML`, `{` or `KEY:`. Any other
  // file is taken for an Ansible inventory in the INI format.
  const firstLine = /^[ \t]*([^\s#;].*)/m.exec(text)?.[1] ?? "";
  const isYaml =
    /\.(ya?ml|json)$/i.test(file) || /^(---|%YAML|\{|["']?[\w-]+["']?\s*:(\s|$))/.test(firstLine);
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
