import type { HostEntry, StackFile } from "./stackFile";
import { suite } from "./suites";

/** The stack with one control plane behind HAProxy, and two workers. */
export const small = suite("small");
export const smallHosts = ["lb", "cp1", "w1", "w2"] as const;
export const smallNodes = ["cp1", "w1", "w2"] as const;

/** All hosts' entries in a stack file. */
export function entriesOf({ config }: StackFile): HostEntry[] {
  return [
    ...(config["kubeadm-ha:loadBalancer"].hosts ?? []),
    ...config["kubeadm-ha:controlPlanes"],
    ...config["kubeadm-ha:workers"],
  ];
}
