import { Failure } from "../../../../config/failure";
import type { Target, WantedHost } from "../../../shared/setup/target";
import { keyFileFrom, lineAbout, Section, type HostList } from "./hostList";

/** The hosts of a k0sctl.yaml. */
export function k0sctlHosts(manifest: unknown, file: string): HostList {
  const top = new Section(manifest, file);
  top.use("apiVersion", "kind");
  const left: string[] = [];
  const entries = top.section("spec").list("hosts");
  const hosts = entries.flatMap((entry, i): WantedHost[] => {
    const kind = ["ssh", "openSSH"].find((key) => entry.peek(key) !== undefined);
    if (entry.peek("reset") === true || kind === undefined) {
      left.push(`spec.hosts[${i}], which ${kind ? "has reset: true" : "is not reached by SSH"}`);
      entry.use(...entry.unread);
      return [];
    }
    const ssh = entry.section(kind);
    // Only OpenSSH's client has a user of its own configuration.
    const loginOf = (one: Section): Target =>
      one.target(
        one.text("address"),
        one.text("user") ?? (kind === "ssh" ? "root" : undefined),
        one.text("port"),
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
  return { hosts, left: [...left, ...lineAbout("settings", top.unread)] };
}

/** k0s taints a controller that is also a worker, unless it has `noTaints`. */
function roleOf(entry: Section): Pick<WantedHost, "role" | "schedulable"> {
  const role = entry.text("role");
  if (role === "worker") return { role };
  if (role === "single") return { role: "control-plane", schedulable: true };
  if (role === "controller") return { role: "control-plane" };
  if (role === "controller+worker") {
    return {
      role: "control-plane",
      schedulable: /^(true|yes)$/i.test(entry.text("noTaints") ?? ""),
    };
  }
  throw new Failure(`${entry.place}: role must be controller, controller+worker, single or worker`);
}
