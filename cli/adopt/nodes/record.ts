import { valueAt } from "../../../config/schema/fragments/tree";
import { addressIn, cidr } from "../../../config/schema/values";
import type { FoundCluster } from "../foundCluster";

/** A text in an object of the API; empty if it has none there. */
export function textAt(object: unknown, path: string): string {
  const value = valueAt(object, path);
  return typeof value === "string" ? value : "";
}

/** A list in an object of the API; empty if it has none there. */
export function listAt(object: unknown, path: string): readonly unknown[] {
  const value = valueAt(object, path);
  return Array.isArray(value) ? value : [];
}

/** The address that kubeadm gives the cluster's DNS; `undefined` with a network that no stack can have. */
export function dnsAddressOf({ configuration }: FoundCluster): string | undefined {
  const network = textAt(configuration, "networking.serviceSubnet") || "10.96.0.0/12";
  return cidr.safeParse(network).success ? addressIn(network, 10) : undefined;
}
