import { Failure } from "../../../../config/common/failure";
import type { Target, WantedHost } from "../../../shared/setup/target";
import { keyFileFrom, notImportedLine, Section, type HostList } from "./hostList";

/** Reads the hosts of a k0sctl.yaml for `kubeadm-ha init --from`, and lists the hosts and settings that are not imported. */
export function k0sctlHosts(manifest: unknown, file: string): HostList {
  const top = new Section(manifest, file);
  top.markAsRead("apiVersion", "kind");
  const skippedHosts: string[] = [];
  const entries = top.section("spec").list("hosts");
  const hosts = entries.flatMap((entry, i): WantedHost[] => {
    const sshClient = ["ssh", "openSSH"].find((key) => entry.peek(key) !== undefined);
    // `reset: true` tells k0sctl to remove the host from its cluster.
    if (entry.peek("reset") === true || sshClient === undefined) {
      skippedHosts.push(
        `spec.hosts[${i}], which ${sshClient ? "has reset: true" : "is not reached by SSH"}`,
      );
      // The host is reported as a whole, so its keys are not listed again.
      entry.markAsRead(...entry.unreadKeys);
      return [];
    }
    const ssh = entry.section(sshClient);
    // k0sctl's built-in client (`ssh`) logs in as root by default. With `openSSH`, the user's SSH configuration decides.
    const loginOf = (section: Section): Target =>
      section.target(
        section.text("address"),
        section.text("user") ?? (sshClient === "ssh" ? "root" : undefined),
        section.text("port"),
      );
    return [
      {
        target: loginOf(ssh),
        name: entry.text("hostname"),
        address: entry.address("privateAddress"),
        device: entry.text("privateInterface"),
        keyFile: keyFileFrom(file, ssh.text("keyPath")),
        jump: ssh.peek("bastion") === undefined ? undefined : loginOf(ssh.section("bastion")),
        ...roleOf(entry),
      },
    ];
  });
  return { hosts, notImported: [...skippedHosts, ...notImportedLine("settings", top.unreadKeys)] };
}

/**
 * Translates a host's role in k0s. A controller that is also a worker has a taint by default. It only takes ordinary pods (`schedulable`)
 * with `noTaints: true` or with the flag `--no-taints`.
 */
function roleOf(entry: Section): Pick<WantedHost, "role" | "schedulable"> {
  const role = entry.text("role");
  if (role === "worker") return { role };
  if (role === "single") return { role: "control-plane", schedulable: true };
  if (role === "controller" && !hasFlag(entry, "enable-worker")) return { role: "control-plane" };
  if (role === "controller" || role === "controller+worker") {
    const hasNoTaints = /^(true|yes)$/i.test(entry.text("noTaints") ?? "");
    return { role: "control-plane", schedulable: hasNoTaints || hasFlag(entry, "no-taints") };
  }
  throw new Failure(`${entry.place}: role must be controller, controller+worker, single or worker`);
}

/** Whether `installFlags` has `--NAME` or `--NAME=true`. The key stays unread, because its other flags are not imported. */
function hasFlag(entry: Section, name: string): boolean {
  const flags = entry.peek("installFlags");
  const isOn = new RegExp(`(^|\\s)--${name}(=["']?(1|t|true)["']?)?(\\s|$)`, "i");
  return Array.isArray(flags) && flags.some((flag) => isOn.test(String(flag)));
}
