import { Failure } from "../../../../config/common/failure";
import type { WantedHost } from "../../../shared/setup/target";
import { keyFileFrom, notImportedLine, Section, type HostList } from "./hostList";

/** Reads the hosts of a KubeOne manifest for `kubeadm-ha init --from`, and lists the settings that are not imported. */
export function kubeOneHosts(manifest: unknown, file: string): HostList {
  const top = new Section(manifest, file);
  top.markAsRead("apiVersion", "kind");
  const controlPlanes = top.section("controlPlane").list("hosts");
  if (controlPlanes.length === 0) {
    throw new Failure(`${file} has no controlPlane.hosts`, {
      fix: `if KubeOne gets them from Terraform, use what \`kubeone config dump --manifest ${file} --tfjson tf.json\` prints`,
    });
  }
  const hosts = [
    ...controlPlanes.map((entry): WantedHost => {
      // KubeOne taints a control plane node, unless its entry has `taints: []`. Only that empty list is imported. `peek` does not count
      // the key as read, so any other taints are reported.
      const taints = entry.peek("taints");
      const schedulable = Array.isArray(taints) && taints.length === 0;
      if (schedulable) entry.markAsRead("taints");
      return { ...hostOf(entry, file), role: "control-plane", schedulable };
    }),
    ...top
      .section("staticWorkers")
      .list("hosts")
      .map((entry): WantedHost => ({ ...hostOf(entry, file), role: "worker" })),
  ];
  return { hosts, notImported: notImportedLine("settings", top.unreadKeys) };
}

/** Converts one entry of `hosts`. */
function hostOf(entry: Section, file: string): Omit<WantedHost, "role"> {
  const user = entry.text("sshUsername") ?? "root";
  const bastion = entry.text("bastion");
  const bastionUser = entry.text("bastionUser") ?? user;
  const bastionPort = entry.text("bastionPort");
  return {
    target: entry.target(
      entry.text("publicAddress", "privateAddress"),
      user,
      entry.text("sshPort"),
    ),
    name: entry.text("hostname"),
    address: entry.address("privateAddress"),
    keyFile: keyFileFrom(file, entry.text("sshPrivateKeyFile")),
    jump: bastion === undefined ? undefined : entry.target(bastion, bastionUser, bastionPort),
  };
}
