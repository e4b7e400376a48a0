// Turns a kubespray inventory into hosts with roles and SSH logins, for `kubeadm-ha init --from`. The result also lists what is not
// imported, such as other variables.
import { existsSync } from "node:fs";
import path from "node:path";

import { Failure, failureText } from "../../../../config/common/failure";
import type { Tree } from "../../../../config/common/tree";
import { absolutePath } from "../../../../config/sources/readLocalFile";
import { jumpInArguments } from "../../../shared/setup/jumpOption";
import type { Target, WantedHost } from "../../../shared/setup/target";
import { keyFileFrom, notImportedLine, Section, type HostList } from "./hostList";
import type { Inventory } from "./inventory";

/** Returns the hosts of a kubespray inventory. It also accepts the group names of older kubespray releases, such as `kube-master`. */
export function kubesprayHosts(inventory: Inventory, file: string): HostList {
  const controlPlanes = inventory.membersOf(
    "kube_control_plane",
    "kube-control-plane",
    "kube_master",
    "kube-master",
  );
  const nodes = inventory.membersOf("kube_node", "kube-node");
  const etcd = inventory.membersOf("etcd");
  const warnings = misplacedNameWarnings(inventory, file);
  if (controlPlanes.size === 0) {
    const problem = `${file} has no hosts in the group kube_control_plane`;
    throw new Failure(
      warnings.length > 0
        ? [problem, ...warnings].join("\n")
        : failureText(problem, "name a kubespray inventory, a k0sctl.yaml or a KubeOne manifest"),
    );
  }
  const variables = inventory.variables();
  const directory = path.dirname(absolutePath(file));
  const sectionOf = (name: string): Section => {
    const builtIn = { inventory_hostname: name, inventory_dir: directory };
    return new Section(withReferences(variables.get(name) ?? {}, builtIn), `${file}: ${name}`);
  };
  const isInCluster = (name: string): boolean => controlPlanes.has(name) || nodes.has(name);
  // kubeadm-ha runs etcd on exactly the control plane nodes (stacked), or on dedicated hosts. Any other layout becomes stacked.
  const isExternal = etcd.size > 0 && ![...etcd].some(isInCluster);
  const isStacked =
    etcd.size === controlPlanes.size && [...etcd].every((name) => controlPlanes.has(name));
  const becomesStacked = etcd.size > 0 && !isExternal && !isStacked;
  const importedNames = new Set([...controlPlanes, ...(isExternal ? etcd : []), ...nodes]);
  // kubespray's jump host is the first host in the group `bastion`, or the host with that name.
  const bastionName = [
    ...inventory.membersOf("bastion"),
    ...inventory.hosts.filter((name) => name === "bastion"),
  ][0];
  const bastion =
    bastionName === undefined ? undefined : loginOf(bastionName, sectionOf(bastionName));

  const importedSections: Section[] = [];
  const hosts = [...importedNames].map((name): WantedHost => {
    const host = sectionOf(name);
    importedSections.push(host);
    // An `access_ip` that only repeats the address is marked as read, because nothing is lost without it.
    const address = host.address("ip", "access_ip");
    if (host.peek("access_ip") === address) host.markAsRead("access_ip");
    // `text` would throw for a key's path that is a Jinja template. Such a path is skipped, because `init` looks for a key anyway.
    const isTemplate = (variable: string): boolean =>
      JSON.stringify(host.peek(variable) ?? "").includes("{{");
    const keyVariables = ["ansible_ssh_private_key_file", "ansible_private_key_file"];
    const key = host.text(...keyVariables.filter((variable) => !isTemplate(variable)));
    return {
      name,
      address,
      target: loginOf(name, host),
      keyFile: keyFileFrom(file, key),
      jump: bastion ?? jumpOf(host),
      // A control plane node that is also in kube_node runs the users' pods.
      ...(controlPlanes.has(name)
        ? { role: "control-plane", schedulable: nodes.has(name) }
        : { role: nodes.has(name) ? "worker" : "etcd" }),
    };
  });
  const variableDirectories = ["group_vars", "host_vars"].filter((name) =>
    existsSync(path.join(directory, name)),
  );
  const skippedNames = inventory.hosts.filter(
    (name) => !importedNames.has(name) && name !== bastionName,
  );
  return {
    hosts,
    warnings,
    notImported: [
      ...notImportedLine("hosts that are no nodes", skippedNames),
      ...(becomesStacked
        ? [`the group etcd (${[...etcd].join(", ")}): etcd will run on the control planes`]
        : []),
      ...notImportedLine(
        "variables",
        importedSections.flatMap(({ unreadKeys }) => unreadKeys),
      ),
      ...notImportedLine("the directories beside it", variableDirectories),
    ],
  };
}

/** Warns of groups and hosts that are mixed up. Ansible accepts such an inventory too, so it is no error. */
function misplacedNameWarnings(inventory: Inventory, file: string): string[] {
  return inventory
    .misplacedNames()
    .map(({ group, name, is }) =>
      is === "group"
        ? failureText(
            `${file}: ${name} is a group, but ${group} has it as a host; did you mean [${group}:children]?`,
            `move ${name} below [${group}:children], or in YAML below that group's \`children:\``,
          )
        : failureText(
            `${file}: ${name} is a host, but ${group} has it as a group, which is empty; did you mean [${group}]?`,
            `move ${name} below [${group}], or in YAML below that group's \`hosts:\``,
          ),
    );
}

/** Returns a host's SSH address, user and port. As in Ansible, the address defaults to the host's name in the inventory. */
function loginOf(name: string, host: Section): Target {
  return host.target(
    host.text("ansible_ssh_host", "ansible_host") ?? name,
    host.text("ansible_ssh_user", "ansible_user"),
    host.text("ansible_ssh_port", "ansible_port"),
  );
}

/** Finds a jump host in Ansible's SSH arguments. The variables still count as not imported, because they may have other options too. */
function jumpOf(host: Section): Target | string | undefined {
  const sshArguments = ["ansible_ssh_common_args", "ansible_ssh_extra_args"].map((key) =>
    host.peek(key),
  );
  return jumpInArguments(sshArguments.filter((value) => typeof value === "string").join(" "));
}

/** Resolves the simplest templates, such as `ip: "{{ ansible_host }}"`. @param builtIn Ansible's own variables. */
function withReferences(variables: Tree, builtIn: Tree): Tree {
  const resolved = (text: string): string =>
    text.replace(/\{\{\s*(\w+)\s*\}\}/g, (template, name: string) => {
      const value = variables[name] ?? builtIn[name];
      return typeof value === "string" || typeof value === "number" ? String(value) : template;
    });
  return Object.fromEntries(
    Object.entries(variables).map(([key, value]) => [
      key,
      typeof value === "string" ? resolved(value) : value,
    ]),
  );
}
